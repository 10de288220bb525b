#include "services/broadcast/submission.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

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

// Orderers that may lie, and those that must have taken an envelope, of so many.
std::size_t FaultsOf(std::size_t orderers) { return (orderers - 1) / 3; }
std::size_t QuorumOf(std::size_t orderers) { return (orderers + FaultsOf(orderers) + 2) / 2; }

}  // namespace

Submission::Submission(const base::Environment& environment, OrdererLinks& links, const OrderingService& service,
                       base::Bytes envelope, Done<BroadcastAnswer> done, std::size_t consenters)
    : executor_(environment.executor),
      links_(links),
      orderers_(service.orderers),
      envelope_(std::move(envelope)),
      done_(std::move(done)),
      repeats_from_(executor_.Now() + kSlowSubmissionRound),
      consenters_(consenters) {
  environment.random.Shuffle(orderers_);
  if (orderers_.empty()) {
    last_failure_ = "the channel's configuration names no orderer";
    pending_ = environment.executor.After({}, [this] { GiveUp(); });
  } else if (service.is_byzantine) {
    SendToAll();
  } else {
    SendToNext();
  }
}

std::uint64_t Submission::sent() const {
  std::uint64_t bytes = 0;
  for (const auto& upload : uploads_) bytes += upload();
  return bytes;
}

base::Handle Submission::Send(const delivery::OrdererAddress& orderer, Done<BroadcastAnswer> done) {
  OrdererLinks::Upload upload = links_.StartUpload(orderer, envelope_, std::move(done));
  uploads_.push_back(std::move(upload.sent));
  return std::move(upload.handle);
}

void Submission::SendToNext() {
  if (asked_ == orderers_.size()) {
    if (unavailable_.empty() || executor_.Now() < repeats_from_) return GiveUp();
    repeats_from_ = base::SteadyTime::max();
    orderers_ = std::exchange(unavailable_, {});
    asked_ = refused_ = 0;
  }
  const auto distrusted =
      std::ranges::partition(orderers_.begin() + static_cast<std::ptrdiff_t>(asked_), orderers_.end(),
                             [&](const auto& one) { return !links_.IsDistrusted(one); });
  std::ranges::partition(distrusted, [&](const auto& one) { return !links_.IsSilent(one); });
  const delivery::OrdererAddress& orderer = orderers_[asked_++];
  if (orderers_.size() > 1) links_.Watch(orderer);
  pending_ =
      Send(orderer, [this, &orderer](Result<BroadcastAnswer> answer) { TakeAnswer(orderer, std::move(answer)); });
}

void Submission::TakeAnswer(const delivery::OrdererAddress& orderer, Result<BroadcastAnswer> answer) {
  const bool is_left_to_others = answer && LacksChannel(*answer) && ++refused_ < orderers_.size();
  if (answer && !is_left_to_others && (IsSuccess(*answer) || IsRefusal(*answer))) return End(std::move(answer));
  NoteFailure(orderer, answer);
  if (answer && answer->status == kUnavailableStatus) unavailable_.push_back(orderer);
  SendToNext();
}

// Sends to all orderers, even beyond the quorum: the leader may be any of them.
void Submission::SendToAll() {
  for (const delivery::OrdererAddress& orderer : orderers_) {
    Send(orderer, lifetime_.Guard([this, &orderer](Result<BroadcastAnswer> answer) {
      TakeVote(orderer, std::move(answer));
    })).Detach();
  }
}

void Submission::TakeVote(const delivery::OrdererAddress& orderer, Result<BroadcastAnswer> answer) {
  if (done_ == nullptr) return;
  ++answered_;
  if (answer && (IsSuccess(*answer) || IsKnownAlready(*answer))) {
    // A consenter may have several addresses. A quorum of addresses is enough too, because a proxy may hide consenters.
    acceptors_.insert(answer->certificate.empty() ? orderer.endpoint : answer->certificate.ToString());
    if (++accepted_ == QuorumOf(orderers_.size()) || (consenters_ > 0 && acceptors_.size() == QuorumOf(consenters_))) {
      return End(BroadcastAnswer{.status = kSuccessStatus, .info = {}});
    }
  } else {
    if (answer && IsRefusal(*answer) && ++refused_ > FaultsOf(orderers_.size())) return End(std::move(answer));
    NoteFailure(orderer, answer);
  }
  if (answered_ == orderers_.size()) GiveUp();
}

void Submission::NoteFailure(const delivery::OrdererAddress& orderer, const Result<BroadcastAnswer>& answer) {
  last_failure_ =
      fmt::format("{}: {}", orderer.endpoint,
                  Quote(answer ? fmt::format("status {}, {}", answer->status, answer->info) : answer.error().message));
}

void Submission::GiveUp() {
  End(base::Fail(base::ErrorCode::kUnavailable, "no orderer takes the envelope; the last one asked, {}",
                 last_failure_));
}

void Submission::End(Result<BroadcastAnswer> answer) {
  auto done = std::exchange(done_, nullptr);
  done(std::move(answer));
}

}  // namespace grapevine::services
