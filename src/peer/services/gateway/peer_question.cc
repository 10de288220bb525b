#include "services/gateway/peer_question.h"

#include <algorithm>
#include <utility>

#include "base/grpc_methods.h"
#include "base/inspection.h"
#include "gateway/gateway.pb.h"

namespace grapevine::services {

namespace {

// The search for the newest valid transaction reads at most this many blocks.
constexpr std::uint64_t kMaxSearchedBlocks = 8;
// An overdue peer gets so long to say that it has caught up, if the call would otherwise fail.
constexpr base::Duration kOverduePeerWait = std::chrono::milliseconds(50);

}  // namespace

PeerQuestion::PeerQuestion(GatewayContext& context, GatewayChannel& channel, const Member& peer,
                           PeerConnections::Request request, Done done, Lag lag)
    : context_(context),
      channel_(channel),
      address_(AddressOf(peer)),
      known_height_(channel.progress.HeightOf(peer)),
      request_(std::move(request)),
      done_(std::move(done)),
      lag_(lag) {
  const std::uint64_t height = channel.view.height();
  if (lag == Lag::kRefuse) {
    FindNewestCommit(height, height - std::min(height, kMaxSearchedBlocks));
  } else {
    lag == Lag::kIgnore ? Ask() : LetCatchUp();
  }
}

// Clients also learn of commits from events and reads. Only a valid transaction's id is certain to be in no earlier
// block.
void PeerQuestion::FindNewestCommit(std::uint64_t height, std::uint64_t lowest) {
  if (height <= std::max({lowest, known_height_, channel_.progress.height()})) return LetCatchUp();
  pending_ = channel_.outcomes.Read(height - 1, [this, height, lowest](const base::Result<BlockOutcomePtr>& outcome) {
    if (!outcome) return LetCatchUp();
    for (const auto& [id, transaction] : (*outcome)->transactions) {
      if (transaction.code == 0 && !id.empty()) channel_.progress.Told(id, {.block = height - 1});
    }
    FindNewestCommit(height - 1, lowest);
  });
}

void PeerQuestion::LetCatchUp() {
  if (known_height_ >= channel_.progress.height()) return Ask();
  ::gateway::CommitStatusRequest request;
  request.set_transaction_id(channel_.progress.transaction());
  request.set_channel_id(channel_.view.config()->channel_id());
  request.set_identity(context_.identity.identity.ToString());
  const base::Bytes question(request.SerializeAsString());
  pending_ = context_.identity.crypto.Sign(question, [this, question](const base::Result<base::Bytes>& signature) {
    if (!signature) return Ask();
    ::gateway::SignedCommitStatusRequest signed_request;
    signed_request.set_request(question.ToString());
    signed_request.set_signature(signature->ToString());
    AskForStatus(base::Bytes(signed_request.SerializeAsString()));
  });
}

// The channel owns one question to each peer, so that it learns the outcome even if no call waits that long.
void PeerQuestion::AskForStatus(base::Bytes signed_request) {
  const std::uint64_t height = channel_.progress.height();
  // While this peer is behind itself, a call that did not wait would fail.
  const bool waits = channel_.is_behind() || !channel_.progress.IsOverdue(address_.endpoint, known_height_);
  const bool is_probe = !channel_.probes.contains(address_.endpoint);
  const bool waits_briefly = !waits && is_probe && lag_ == Lag::kRefuse;
  auto go_on = lifetime_.Guard([this, height](const PeerConnections::Answer& answer) {
    if (done_ == nullptr) return;  // The brief wait is over.
    if (!answer) return End(answer);
    answer->status.code == base::StatusCode::kDeadlineExceeded ? GoOnWithout(height) : Ask();
  });
  auto note = [&channel = channel_, peer = address_.endpoint, height, is_awaited = waits || waits_briefly, is_probe,
               go_on = std::move(go_on)](const PeerConnections::Answer& answer) mutable {
    if (answer && answer->status.ok()) channel.progress.Confirmed(peer, height);
    if (answer && answer->status.code == base::StatusCode::kDeadlineExceeded) channel.progress.Missed(peer, height);
    if (is_probe) channel.probes.erase(peer);
    if (is_awaited) go_on(answer);
  };
  if (waits || is_probe) {
    const base::SteadyTime limit = context_.environment.executor.Now() + context_.config.state_wait;
    base::Handle& question = is_probe ? channel_.probes[address_.endpoint] : pending_;
    question = context_.peers.Call(
        address_, {.method = methods::kCommitStatus, .message = std::move(signed_request), .deadline = limit},
        std::move(note));
  }
  if (waits_briefly) {
    pending_ = context_.environment.executor.After(kOverduePeerWait, [this, height] { GoOnWithout(height); });
  } else if (!waits) {
    GoOnWithout(height);
  }
}

// If a sibling has given the commit status, the peer may be cut off from the orderers as this one is.
void PeerQuestion::GoOnWithout(std::uint64_t height) {
  base::MarkRecovery("lagging-endorser");
  if (lag_ != Lag::kRefuse && !channel_.is_behind()) return Ask();
  End(base::Fail(base::ErrorCode::kUnavailable, "it has not committed block {} yet", height - 1));
}

void PeerQuestion::Ask() {
  pending_ = context_.peers.Call(address_, std::move(request_),
                                 [this](PeerConnections::Answer answer) { End(std::move(answer)); });
}

void PeerQuestion::End(PeerConnections::Answer answer) {
  pending_.Reset();
  auto done = std::exchange(done_, nullptr);
  done(std::move(answer));
}

}  // namespace grapevine::services
