#include "services/gateway/peer_question.h"

#include <algorithm>
#include <utility>

#include "base/grpc_methods.h"
#include "base/inspection.h"
#include "services/gateway/endorser_answer.h"
#include "services/gateway/height_probe.h"
#include "services/gateway/own_requests.h"
#include "services/gateway/peer_choice.h"

namespace grapevine::services {

namespace {

// The search for the newest valid transaction reads at most this many blocks.
constexpr std::uint64_t kMaxSearchedBlocks = 8;
// An overdue peer gets so long to say that it has caught up, if the call would otherwise fail.
constexpr base::Duration kOverduePeerWait = std::chrono::milliseconds(150);
constexpr base::Duration kFirstEndInterval = std::chrono::milliseconds(50);

}  // namespace

PeerQuestion::PeerQuestion(GatewayContext& context, GatewayChannel& channel, const Member& peer,
                           PeerConnections::Request request, Done done, Lag lag, History history)
    : context_(context),
      channel_(channel),
      address_(AddressOf(peer)),
      known_height_(channel.progress.HeightOf(peer)),
      request_(std::move(request)),
      done_(std::move(done)),
      lag_(lag),
      must_tell_history_(history == History::kWhole && !IsGrapevine(peer)) {
  const std::uint64_t height = channel.view.height();
  if (lag == Lag::kRefuse) {
    FindNewestCommit(height, std::max(channel.view.first_block(), height - std::min(height, kMaxSearchedBlocks)));
  } else {
    lag == Lag::kIgnore ? Ask() : LetCatchUp();
  }
}

// Clients also learn of commits from events and reads. Blocks without a valid transaction change no state, and only a
// valid transaction's id is certain to be in no earlier block. Where the search ends early, the height itself counts.
void PeerQuestion::FindNewestCommit(std::uint64_t height, std::uint64_t lowest) {
  if (height <= std::max(known_height_, channel_.progress.height())) return LetCatchUp();
  // Fabric does not answer a waiting question for the status of a configuration update, whose header has no id.
  if (height <= lowest || height - 1 == channel_.view.config_number()) {
    channel_.progress.Told({}, {.block = height - 1});
    return LetCatchUp();
  }
  pending_ = channel_.outcomes.Read(height - 1, [this, height, lowest](const base::Result<BlockOutcomePtr>& outcome) {
    if (!outcome) return FindNewestCommit(height, /*lowest=*/height);
    for (const auto& [id, transaction] : (*outcome)->transactions) {
      if (transaction.code == 0 && !id.empty()) channel_.progress.Told(id, {.block = height - 1});
    }
    FindNewestCommit(height - 1, lowest);
  });
}

void PeerQuestion::LetCatchUp() {
  // A new ledger learns within seconds which height the answer must have, or that no node tells it.
  if (const auto& catch_up = channel_.view.first_catch_up(); catch_up && catch_up->end == 0) {
    pending_ = context_.environment.executor.After(kFirstEndInterval, [this] { LetCatchUp(); });
    return;
  }
  needed_height_ = channel_.needed_height();
  if (known_height_ >= needed_height_) return Ask();
  ProbeHeight(context_, channel_, address_);
  // While this peer is behind itself, a call that did not wait would fail.
  const bool is_overdue = !channel_.is_behind() && channel_.progress.IsOverdue(address_.endpoint, known_height_);
  if (is_overdue && lag_ == Lag::kWait) return GoOnWithout(StillBehind());
  probed_ = channel_.probed.Add([this](const base::Endpoint& peer, const base::Result<std::uint64_t>& height) {
    if (peer == address_.endpoint) TakeHeight(height);
  });
  pending_ = context_.environment.executor.After(is_overdue ? kOverduePeerWait : context_.config.state_wait,
                                                 [this, is_overdue] {
                                                   if (!is_overdue)
                                                     channel_.progress.Missed(address_.endpoint, needed_height_);
                                                   GoOnWithout(StillBehind());
                                                 });
}

// The probe may have begun before this question, for a lower height or with less time left.
void PeerQuestion::TakeHeight(const base::Result<std::uint64_t>& height) {
  if (height) return *height >= needed_height_ ? Ask() : ProbeHeight(context_, channel_, address_);
  if (height.error().code != base::ErrorCode::kDenied) return End(std::unexpected(height.error()));
  GoOnWithout({base::ErrorCode::kUnavailable, height.error().message});
}

// If a sibling has given the commit status, the peer may be cut off from the orderers as this one is.
void PeerQuestion::GoOnWithout(const base::Error& reason) {
  base::MarkRecovery("lagging-endorser");
  lag_ == Lag::kWait && !channel_.is_behind() ? Ask() : End(std::unexpected(reason));
}

base::Error PeerQuestion::StillBehind() const {
  return base::Fail(base::ErrorCode::kUnavailable, "it has not committed block {} yet", needed_height_ - 1).error();
}

void PeerQuestion::Ask() {
  probed_.Reset();
  if (std::exchange(must_tell_history_, false)) {
    const base::Bytes proposal(MakeChainInfoProposal(context_, channel_.view.config()->channel_id()));
    return CallAsThisPeer(context_, address_,
                          {.method = methods::kProcessProposal, .message = proposal, .deadline = request_.deadline},
                          pending_, [this](const PeerConnections::Answer& answer) { TakeChainInfo(answer); });
  }
  pending_ = context_.peers.Call(address_, std::move(request_),
                                 [this](PeerConnections::Answer answer) { End(std::move(answer)); });
}

// The answer is not remembered, because the peer may join again from a snapshot at any time.
void PeerQuestion::TakeChainInfo(const PeerConnections::Answer& answer) {
  if (!answer) return End(answer);
  const EndorserAnswer info = Understand(answer, /*is_own=*/false);
  if (!info.status.ok()) {
    return End(
        base::Fail(base::ErrorCode::kUnavailable,
                   "it is not asked, because it does not tell by qscc/GetChainInfo whether it has all blocks: {}",
                   info.status.message));
  }
  if (!ReadChainInfo(info.response).is_from_snapshot) return Ask();
  End(base::Fail(base::ErrorCode::kUnavailable, "it is not asked, because it has joined from a snapshot too"));
}

void PeerQuestion::End(PeerConnections::Answer answer) {
  probed_.Reset();
  pending_.Reset();
  auto done = std::exchange(done_, nullptr);
  done(std::move(answer));
}

}  // namespace grapevine::services
