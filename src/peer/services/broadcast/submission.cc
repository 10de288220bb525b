#include "services/broadcast/submission.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "delivery/full_orderer.h"

namespace grapevine::services {

using base::Result;

namespace {

constexpr std::int32_t kSuccessStatus = 200;
constexpr std::int32_t kBadRequestStatus = 400;
constexpr std::int32_t kNotFoundStatus = 404;
constexpr std::int32_t kFirstServerError = 500;
constexpr std::int32_t kUnavailableStatus = 503;
// A Raft follower holds an envelope for 7 s by default while it tries to reach a leader that has stopped, and then says
// 503. By then there is usually a new leader. After a quicker round, nothing is likely to have changed.
constexpr base::Duration kSlowSubmissionRound = std::chrono::seconds(5);
constexpr std::size_t kMaxQuoted = 256;  // cuts the reason that an orderer gives

// The answer to clients must be text.
std::string Quote(std::string text) {
  if (text.size() > kMaxQuoted) text.resize(kMaxQuoted);
  std::ranges::replace_if(text, [](char c) { return c < ' ' || c > '~'; }, '?');
  return text;
}

bool IsSuccess(const BroadcastAnswer& answer) { return answer.status == kSuccessStatus; }
// Whether the answer says that the envelope is wrong, so that every orderer would refuse it.
bool IsRefusal(const BroadcastAnswer& answer) {
  return answer.status >= kBadRequestStatus && answer.status < kFirstServerError;
}
// Returns whether the orderer has not joined the channel, as after the loss of its disk. Fabric 2 says 404 if it has
// a system channel, and gives the second text if it has none.
bool LacksChannel(const BroadcastAnswer& answer) {
  return (answer.status == kBadRequestStatus || answer.status == kNotFoundStatus) &&
         (answer.info == "channel does not exist" ||
          answer.info == "channel creation request not allowed because the orderer system channel is not defined");
}
// What a Byzantine orderer says that has the envelope from another one.
bool IsKnownAlready(const BroadcastAnswer& answer) {
  return answer.status >= kFirstServerError && answer.info == "failed to submit request: request already exists";
}
// Returns whether a Byzantine orderer has removed the envelope from its pool: a block was quicker than this copy, or
// the orderer has dropped an earlier submission.
bool IsProcessedAlready(const BroadcastAnswer& answer) {
  return answer.status >= kFirstServerError && answer.info == "failed to submit request: request already processed";
}
bool IsFullOrderer(const Result<BroadcastAnswer>& answer) {
  return !answer && answer.error().code == base::ErrorCode::kExhausted;
}

// Orderers that may lie, and those that must have taken an envelope, of so many.
std::size_t FaultsOf(std::size_t orderers) { return (orderers - 1) / 3; }
std::size_t QuorumOf(std::size_t orderers) { return (orderers + FaultsOf(orderers) + 2) / 2; }

}  // namespace

Submission::Submission(const base::Environment& environment, OrdererLinks& links, const OrderingService& service,
                       base::Bytes envelope, Done<BroadcastAnswer> done, std::size_t consenters,
                       std::optional<base::SteadyTime> deadline)
    : executor_(environment.executor),
      random_(environment.random),
      links_(links),
      orderers_(service.orderers),
      envelope_(std::move(envelope)),
      done_(std::move(done)),
      deadline_(deadline),
      repeats_from_(executor_.Now() + kSlowSubmissionRound),
      consenters_(consenters) {
  random_.Shuffle(orderers_);
  if (orderers_.empty()) {
    last_failure_ = "the channel's configuration names no orderer";
    timers_.push_back(executor_.After({}, [this] { GiveUp(); }));
  } else if (service.is_byzantine) {
    uploads_.resize(orderers_.size());
    for (std::size_t index = 0; index < orderers_.size(); ++index) AskForVote(index, 0);
  } else {
    uploads_.resize(1);
    SendToNext();
  }
}

std::uint64_t Submission::sent() const {
  std::uint64_t bytes = 0;
  for (const OrdererLinks::Upload& upload : uploads_) bytes += upload.sent();
  return bytes;
}

bool Submission::is_waiting() const {
  return sent() == 0 && (last_failure_.empty() || full_since_ ||
                         std::ranges::any_of(uploads_, [](const auto& upload) { return upload.is_queued(); }));
}

void Submission::SendToNext() {
  const auto distrusted =
      std::ranges::partition(orderers_.begin() + static_cast<std::ptrdiff_t>(asked_), orderers_.end(),
                             [&](const auto& one) { return !links_.IsDistrusted(one); });
  std::ranges::partition(distrusted, [&](const auto& one) { return !links_.IsSilent(one); });
  const delivery::OrdererAddress& orderer = orderers_[asked_++];
  if (orderers_.size() > 1) links_.Watch(orderer);
  uploads_[0] =
      links_.StartUpload(orderer, envelope_, OrdererLinks::IfAbandoned::kCancel,
                         [this, &orderer](Result<BroadcastAnswer> answer) { TakeAnswer(orderer, std::move(answer)); });
}

void Submission::TakeAnswer(const delivery::OrdererAddress& orderer, Result<BroadcastAnswer> answer) {
  const bool is_left_to_others = answer && LacksChannel(*answer) && ++refused_ < addresses_;
  if (answer && !is_left_to_others && (IsSuccess(*answer) || IsRefusal(*answer))) return End(std::move(answer));
  NoteFailure(orderer, answer);
  if (answer && answer->status == kUnavailableStatus) unavailable_.push_back(orderer);
  if (IsFullOrderer(answer)) full_.push_back(orderer);
  asked_ < orderers_.size() ? SendToNext() : BeginNextRound();
}

void Submission::BeginNextRound() {
  orderers_ = std::exchange(full_, {});
  asked_ = 0;
  if (!unavailable_.empty() && executor_.Now() >= repeats_from_) {
    repeats_from_ = base::SteadyTime::max();
    orderers_.insert(orderers_.end(), unavailable_.begin(), unavailable_.end());
    return SendToNext();
  }
  if (orderers_.empty() || !RepeatLater(timers_.size(), [this] { SendToNext(); })) GiveUp();
}

// An upload goes on after the quorum is reached, because the leader may be any of the orderers.
void Submission::AskForVote(std::size_t index, std::uint64_t repeats) {
  auto answered = [this, index, repeats](Result<BroadcastAnswer> answer) {
    if (done_ == nullptr) return;
    if (IsFullOrderer(answer) && RepeatLater(repeats, [this, index, repeats] { AskForVote(index, repeats + 1); }))
      return;
    TakeVote(orderers_[index], std::move(answer));
  };
  uploads_[index] = links_.StartUpload(orderers_[index], envelope_, OrdererLinks::IfAbandoned::kFinish, answered);
}

void Submission::TakeVote(const delivery::OrdererAddress& orderer, Result<BroadcastAnswer> answer) {
  ++answered_;
  const bool is_pooled = answer && (IsSuccess(*answer) || IsKnownAlready(*answer));
  is_pooled_ = is_pooled_ || is_pooled;
  if (is_pooled || (answer && IsProcessedAlready(*answer))) {
    // A consenter may have several addresses. A quorum of addresses is enough too, because a proxy may hide consenters.
    acceptors_.insert(answer->certificate.empty() ? orderer.endpoint : answer->certificate.ToString());
    const bool has_quorum =
        ++accepted_ >= QuorumOf(orderers_.size()) || (consenters_ > 0 && acceptors_.size() >= QuorumOf(consenters_));
    if (has_quorum && is_pooled_) return End(BroadcastAnswer{.status = kSuccessStatus, .info = {}});
  } else if (answer && IsRefusal(*answer) && ++refused_ > FaultsOf(orderers_.size())) {
    return End(std::move(answer));
  }
  if (!is_pooled) NoteFailure(orderer, answer);
  if (answered_ == orderers_.size()) GiveUp();
}

// The pause is random, so that the envelopes of a burst do not return together.
bool Submission::RepeatLater(std::uint64_t repeats, base::Task repeat) {
  const base::SteadyTime now = executor_.Now();
  if (!full_since_) full_since_ = now;
  const base::Duration longest = delivery::PauseAtFullOrderer(repeats);
  const base::Duration pause = random_.Between(longest / 2, longest);
  if (now + pause - *full_since_ >= links_.config().answer_timeout || (deadline_ && now + pause >= *deadline_)) {
    has_stayed_full_ = true;
    return false;
  }
  timers_.push_back(executor_.After(pause, std::move(repeat)));
  return true;
}

void Submission::NoteFailure(const delivery::OrdererAddress& orderer, const Result<BroadcastAnswer>& answer) {
  last_failure_ =
      fmt::format("{}: {}", orderer.endpoint,
                  Quote(answer ? fmt::format("status {}, {}", answer->status, answer->info) : answer.error().message));
}

void Submission::GiveUp() {
  End(base::Fail(has_stayed_full_ ? base::ErrorCode::kExhausted : base::ErrorCode::kUnavailable,
                 "no orderer takes the envelope; the last one asked, {}", last_failure_));
}

void Submission::End(Result<BroadcastAnswer> answer) {
  auto done = std::exchange(done_, nullptr);
  done(std::move(answer));
}

}  // namespace grapevine::services
