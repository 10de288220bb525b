#include "services/gateway/commit_status.h"

#include <algorithm>

#include "base/grpc_methods.h"
#include "gateway/gateway.pb.h"
#include "services/gateway/peer_choice.h"
#include "services/gateway/peer_question.h"
#include "wire/in_place.h"

namespace grapevine::services {

using base::StatusCode;

void CommitStatus::Start() {
  base::Bytes message = call_.request();
  const auto signed_request = wire::ReadInPlace<::gateway::SignedCommitStatusRequest>(message);
  base::Bytes content = signed_request ? message.Slice(signed_request->bytes[1]) : base::Bytes();
  const auto request = wire::ReadInPlace<::gateway::CommitStatusRequest>(content);
  if (!signed_request || !request) {
    return call_.Fail(StatusCode::kInvalidArgument, "the commit status request is malformed");
  }
  transaction_ = request->bytes[1];
  channel_name_ = request->bytes[2];
  const base::ByteView identity = request->bytes[3];
  if (transaction_.empty() || channel_name_.empty() || identity.empty()) {
    return call_.Fail(StatusCode::kInvalidArgument,
                      "a commit status request needs a transaction id, a channel and an identity");
  }
  channel_ = context_.channels.Find(channel_name_);
  // This looks like a refusal, so that a client that may not read a channel does not learn whether it exists.
  if (channel_ == nullptr) {
    return context_.RefuseChannel(call_,
                                  {.code = StatusCode::kPermissionDenied, .message = "access denied", .details = {}});
  }
  // Another peer's gateway asks in order to learn this peer's own height, so a sibling's answer would mislead it.
  const auto is_caller = [&](const RankedPeer& peer) { return peer.member->identity.view() == identity; };
  const bool may_forward =
      channel_->submitter && std::ranges::none_of(ListPeers(context_, *channel_, {})->others, is_caller);
  permission_.emplace(context_.environment, context_.checks, context_.proofs,
                      msp::ProofTurns::ClientAt(call_.stream().peer()), channel_->clients, channel_->view,
                      "gateway/CommitStatus",
                      msp::SignedData{.data = message.Slice(signed_request->bytes[1]),
                                      .identity = content.Slice(identity),
                                      .signature = message.Slice(signed_request->bytes[2])});
  permission_->Ask([this, may_forward](const base::Result<void>& granted) {
    if (!granted) return call_.Fail(StatusCode::kPermissionDenied, "access denied: " + granted.error().message);
    Wait();
    if (may_forward && channel_->submitter) AskSibling(*channel_->submitter);
  });
}

void CommitStatus::Wait() {
  waiting_ = channel_->commits.Wait(transaction_, [this](const base::Result<Commit>& commit) {
    if (!commit) return call_.Fail(StatusCode::kUnavailable, commit.error().message);
    forwarding_.Reset();
    Answer(*commit);
  });
}

void CommitStatus::AskSibling(const PeerAddress& sibling) {
  auto place = context_.forwarded_statuses.Take(call_.client());
  if (!place) return AskSiblingLater();
  base::Handle question = context_.peers.Call(
      sibling, {.method = methods::kCommitStatus, .message = call_.request(), .deadline = call_.deadline()},
      [this, sibling](const PeerConnections::Answer& answer) { TakeSiblingsAnswer(sibling, answer); });
  forwarding_ = base::Handle([place = std::move(place), question = std::move(question)]() mutable {
    question.Reset();
    place.reset();
  });
}

void CommitStatus::AskSiblingLater() {
  forwarding_ = context_.environment.executor.After(context_.config.state_wait, [this] {
    const auto peers = ListPeers(context_, *channel_, {});
    for (const RankedPeer& peer : peers->Of(context_.identity.msp->id())) {
      if (peer.takes_calls) return AskSibling(AddressOf(*peer.member));
    }
    AskSiblingLater();
  });
}

void CommitStatus::TakeSiblingsAnswer(const PeerAddress& sibling, const PeerConnections::Answer& answer) {
  if (!answer || !answer->status.ok()) return AskSiblingLater();
  const auto status = wire::Decode<::gateway::CommitStatusResponse>(answer->response);
  if (!status) return AskSiblingLater();
  const Commit commit{.block = status->block_number(), .code = static_cast<std::uint8_t>(status->result())};
  committed_at_ = sibling.endpoint;
  // A peer that still gets blocks answers by itself meanwhile, so that it can go on serving proposals.
  const base::Duration delay = channel_->is_behind() ? base::Duration::zero() : context_.config.state_wait;
  forwarding_ = context_.environment.executor.After(delay, [this, commit] {
    waiting_.Reset();
    Answer(commit);
  });
}

// It may have taken long: the client may be another one's by now.
void CommitStatus::Answer(const Commit& commit) {
  if (const auto undisputed = channel_->view.CheckUndisputed(commit.block); !undisputed) {
    return call_.Fail(StatusCode::kUnavailable, undisputed.error().message);
  }
  if (!permission_->holds()) {
    return permission_->Ask([this, commit](const base::Result<void>& granted) {
      if (!granted) return call_.Fail(StatusCode::kPermissionDenied, "access denied: " + granted.error().message);
      Answer(commit);
    });
  }
  channel_->progress.Told(transaction_, commit);
  if (!committed_at_.empty() && channel_->is_behind()) {
    channel_->progress.Confirmed(committed_at_, commit.block + 1);
    channel_->recent_members.Clear();
  }
  ::gateway::CommitStatusResponse response;
  response.set_result(commit.code);
  response.set_block_number(commit.block);
  call_.Finish({.status = {}, .response = base::Bytes(response.SerializeAsString())});
}

}  // namespace grapevine::services
