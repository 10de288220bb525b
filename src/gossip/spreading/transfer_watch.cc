#include "spreading/transfer_watch.h"

#include <algorithm>

#include "base/inspection.h"

namespace grapevine::spreading {
namespace {

using namespace std::chrono_literals;  // NOLINT: the times below

// The wait before a trial. It is four times as long after each trial that the challenger lost.
constexpr base::Duration kWaitBeforeTrial = 15s;
constexpr int kMaxLostTrials = 2;
// A challenger's rate is measured for this long, and for kAnswerRoundTrips.
constexpr base::Duration kTrialTime = 4s;
// An answer within this time is too short to have a rate, and may have other data than the slow message. The trial goes
// on, until so many have come or nothing more is requested.
constexpr base::Duration kQuickAnswer = 1s;
constexpr int kQuickAnswersToWin = 3;
// The results of trials are forgotten after this time.
constexpr base::Duration kTrialMemory = 10min;
// A flow goes on across a pause between two messages of at most this length.
constexpr base::Duration kLongestPause = 500ms;
// The data of a complete message is verified within this time.
constexpr base::Duration kVerificationTime = 5s;
// A source needs about this long to read an answer from its disk.
constexpr base::Duration kReadingTime = 50ms;
// An answer is awaited this long behind other messages of its sender.
constexpr base::Duration kLongestQueueing = 30s;
constexpr int kAnswerRoundTrips = 3;

std::uint64_t BytesPerSecond(std::uint64_t bytes, base::Duration time) {
  return bytes * std::uint64_t{1s / 1ms} / (static_cast<std::uint64_t>(time / 1ms) + 1);
}

// A challenger that shares the bottleneck cannot exceed the rate before the trial.
bool IsClearlyFaster(std::uint64_t rate, std::uint64_t before) { return rate > before + before / 2; }

}  // namespace

struct TransferWatch::Wait {
  wire::PkiId peer;
  base::SteadyTime since;
  base::Task expired;
  bool is_queued = false;  // the timeout has passed while the peer was sending
  base::Handle timer{};
};

std::uint64_t TransferWatch::Flow::rate() const { return BytesPerSecond(bytes, last_seen - first_seen); }

base::Handle TransferWatch::WatchOrderer(std::function<base::StreamProgress()> progress) {
  orderer_ = std::move(progress);
  return base::Handle(lifetime_.Guard([this] { orderer_ = nullptr; }));
}

// ---- What is arriving

void TransferWatch::Look() {
  const base::SteadyTime now = executor_.Now();
  if (flows_.empty()) waiting_since_ = now;
  if (now - last_flow_ > kTrialMemory) lost_trials_ = 0;
  for (comm::Arrival& arrival : comm_.Arrivals()) {
    if (filter_(arrival)) See(std::move(arrival));
  }
  if (auto arrival = orderer_ ? comm::ArrivalOf(orderer_(), now) : std::nullopt) {
    arrival->cargo = comm::Cargo::kPushedBlock;
    See(std::move(*arrival));
  }
  // A message on a fast link is seen once, and its flow ends with it.
  std::erase_if(flows_, [now](const auto& entry) {
    const Flow& flow = entry.second;
    return now - flow.last_seen >
           std::min(kLongestPause, flow.last_seen - std::min(flow.first_seen, flow.message.since));
  });
  std::erase_if(slow_, [&](const auto& entry) { return entry.second <= now && !IsSending(entry.first); });
  if ((flows_.empty() && !trial_) || std::exchange(ticking_, true)) return;
  tick_ = executor_.After(kLookInterval, [this] { Tick(); });
}

void TransferWatch::See(comm::Arrival arrival) {
  const base::SteadyTime now = last_flow_ = executor_.Now();
  Flow& flow =
      flows_.try_emplace(arrival.peer, Flow{.message = arrival, .first_seen = now, .last_seen = now}).first->second;
  if (flow.last_seen == now) return;  // of a sender with several streams, one counts
  if (arrival.since != flow.message.since && !flow.useless_since) flow.useless_since = flow.last_seen;
  if (flow.useless_since && advanced_ >= *flow.useless_since) flow.useless_since.reset();
  if (flow.useless_since && now - *flow.useless_since > kVerificationTime) slow_[arrival.peer] = now + kTrialMemory;
  flow.bytes += std::max(arrival.stream_bytes, flow.message.stream_bytes) - flow.message.stream_bytes;
  flow.last_seen = now;
  flow.message = std::move(arrival);
}

bool TransferWatch::ShouldWait(comm::Cargo except) {
  Look();
  const auto is_arriving = [&](const auto& flow) {
    return flow.second.message.cargo != except && IsWaitingFor(flow.first);
  };
  const auto may_begin = [&](const auto& answer) { return answer.first != except && executor_.Now() < answer.second; };
  return std::ranges::any_of(flows_, is_arriving) || std::ranges::any_of(expected_, may_begin);
}

// ---- Requests

void TransferWatch::Requested(const wire::PkiId& peer, comm::Cargo cargo) {
  expected_[cargo] = executor_.Now() + 2 * comm_.RoundTrip(peer) + kReadingTime;
  if (IsSending(peer)) return;
  slow_.erase(peer);
  if (!WantsChallenger()) return;
  trial_->challenger = peer;
  trial_->since = executor_.Now();
}

base::Handle TransferWatch::AwaitAnswer(const wire::PkiId& peer, base::Duration timeout, base::Task expired) {
  auto wait = std::make_unique<Wait>(Wait{.peer = peer, .since = executor_.Now(), .expired = std::move(expired)});
  wait->timer = executor_.After(std::max(timeout, kAnswerRoundTrips * comm_.RoundTrip(peer)),
                                [this, &waiting = *wait] { Check(waiting); });
  return base::Handle([wait = std::move(wait)]() mutable { wait.reset(); });
}

void TransferWatch::Check(Wait& wait) {
  Look();
  const base::SteadyTime now = executor_.Now();
  // A message that has been arriving for a while shows a slow link, on which the answer may be queued.
  const auto is_ahead = [&](const comm::Arrival& arrival) { return now - arrival.since >= kLookInterval; };
  const bool waits = IsSending(wait.peer)
                         ? IsWaitingFor(wait.peer)
                         : now - wait.since < kLongestQueueing &&
                               (wait.is_queued ? comm_.IsArriving(wait.peer)
                                               : std::ranges::any_of(comm_.ArrivalsFrom(wait.peer), is_ahead));
  if (!waits) return std::exchange(wait.expired, nullptr)();
  wait.is_queued = true;
  wait.timer = executor_.After(kLookInterval, [this, &wait] { Check(wait); });
}

void TransferWatch::Answered(const wire::PkiId& peer, comm::Cargo cargo, std::uint64_t bytes) {
  expected_.erase(cargo);
  if (bytes == 0) return;
  advanced_ = executor_.Now();
  if (IsSending(peer)) {
    waiting_since_ = advanced_;
    if (WantsChallenger()) trial_.reset();
  }
  if (!trial_ || trial_->challenger != peer) return;
  const base::Duration time = executor_.Now() - trial_->since;
  const bool is_quick = time < kQuickAnswer + kAnswerRoundTrips * comm_.RoundTrip(peer);
  if (!is_quick || !trial_->has_long_message)
    return EndTrial(IsClearlyFaster(BytesPerSecond(bytes, time), trial_->rate));
  if (++trial_->quick_answers == kQuickAnswersToWin) return EndTrial(true);
  trial_->challenger.reset();
  trial_->since = executor_.Now();
}

// ---- Trials

void TransferWatch::Tick() {
  ticking_ = false;
  Look();
  if (!trial_) return ConsiderTrial();
  const std::optional<wire::PkiId> challenger = trial_->challenger;
  const base::Duration round_trip = challenger ? comm_.RoundTrip(*challenger) : base::Duration::zero();
  if (executor_.Now() - trial_->since < kTrialTime + kAnswerRoundTrips * round_trip) return;
  const auto flow = challenger ? flows_.find(*challenger) : flows_.end();
  if (flow == flows_.end()) {
    if (trial_->quick_answers > 0) return EndTrial(true);
    trial_.reset();
    waiting_since_ = executor_.Now();
    return;
  }
  const bool wins = IsClearlyFaster(flow->second.rate(), trial_->rate);
  const bool senders_failed =
      advanced_ < trial_->since &&
      std::ranges::none_of(trial_->senders, [this](const auto& peer) { return IsSending(peer); });
  // The protocol has no message that cancels an answer.
  if (!wins && !senders_failed) comm_.CancelArrival(*challenger);
  EndTrial(wins);
}

void TransferWatch::ConsiderTrial() {
  const base::SteadyTime now = executor_.Now();
  Trial trial{.since = now};
  base::Duration left{};
  for (const auto& [peer, flow] : flows_) {
    if (!IsWaitingFor(peer)) continue;
    trial.senders.push_back(peer);
    trial.rate += flow.rate();
    trial.has_long_message = trial.has_long_message || now - flow.message.since >= kWaitBeforeTrial;
    left = std::max(left, base::TransferTime(flow.message.size - flow.message.received, flow.rate() + 1));
  }
  if (trial.senders.empty()) waiting_since_ = now;
  const base::Duration patience = kWaitBeforeTrial * (1 << (2 * lost_trials_));
  // Messages that will end soon get twice the time.
  if (now - waiting_since_ >= (left > patience ? patience : 2 * patience)) trial_ = std::move(trial);
}

void TransferWatch::EndTrial(bool challenger_wins) {
  waiting_since_ = executor_.Now();
  lost_trials_ = challenger_wins ? 0 : std::min(lost_trials_ + 1, kMaxLostTrials);
  if (challenger_wins) {
    base::MarkRecovery("slow-source-replaced");
    for (const wire::PkiId& peer : trial_->senders) slow_[peer] = executor_.Now() + kTrialMemory;
  }
  trial_.reset();
}

}  // namespace grapevine::spreading
