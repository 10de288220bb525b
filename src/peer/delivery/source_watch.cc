#include "delivery/source_watch.h"

#include <algorithm>
#include <utility>

#include "base/backoff.h"

namespace grapevine::delivery {

namespace {
constexpr base::Duration kRatePeriod = 20s;
constexpr int kLooksPerRatePeriod = 10;
// A moment without waiting outweighs so many with it: a link that is busy 80 % of the time keeps up.
constexpr int kWeightOfRest = 4;
constexpr base::Duration kWaitBeforeTrial = 30s;
// 50 MB take less at 0.5 Mbit/s, so every block gets through between two trials in the end.
constexpr base::Duration kLongestTrialPause = 16min;
// A rival that only takes a share of the peer's own link cannot be this many times as fast.
constexpr std::uint64_t kWinningFactor = 2;
// Fewer bytes than these say nothing about a rate.
constexpr std::uint64_t kFewestWinningBytes = 4096;
}  // namespace

SourceWatch::SourceWatch(Parts parts, Options options)
    : parts_(std::move(parts)),
      options_(options),
      period_(std::min(kRatePeriod, options.censorship_timeout.value_or(kRatePeriod))),
      wait_before_trial_(std::min(kWaitBeforeTrial, options.censorship_timeout.value_or(kWaitBeforeTrial))),
      meter_(period_),
      first_(parts_.receiver.received_up_to()) {
  if (options_.watches_backlog) backlog_.emplace(parts_.context, parts_.addresses[options_.source], parts_.receiver);
  Sample();
}

void SourceWatch::Sample() {
  const base::StreamProgress progress = parts_.receiver.progress();
  meter_.Sample(executor().Now(), progress.received);
  if (options_.censorship_timeout && progress.arriving_size > 0) {
    sending_until_ = progress.last_received + *options_.censorship_timeout;
  }
  next_look_ = executor().After(period_ / kLooksPerRatePeriod, [this] { Look(); });
}

bool SourceWatch::IsWaiting() const {
  const BlockReceiver& source = parts_.receiver;
  return source.reading() && (source.progress().arriving_size > 0 || parts_.known_height() > source.received_up_to());
}

void SourceWatch::Look() {
  Sample();
  const base::Duration step = period_ / kLooksPerRatePeriod;
  waited_ =
      std::clamp(waited_ + (IsWaiting() ? step : -kWeightOfRest * step), base::Duration::zero(), wait_before_trial_);
  if (waited_ == base::Duration::zero() && parts_.receiver.received_up_to() > first_) {
    parts_.schedule = {.last_rival = parts_.schedule.last_rival};
  }
  if (backlog_) backlog_->Look();
  if (!trial_) {
    if (waited_ == wait_before_trial_ && executor().Now() >= parts_.schedule.not_before) BeginTrial();
  } else if (trial_->result()) {
    EndTrial();
  }
}

void SourceWatch::BeginTrial() {
  const std::size_t orderers = parts_.addresses.size();
  // A second connection to the only orderer helps only if the first one is stuck.
  if (is_sending() ? orderers == 1 : options_.censorship_timeout.has_value()) return;
  std::size_t& rival = parts_.schedule.last_rival;
  rival = (rival + 1) % orderers;
  if (rival == options_.source) rival = (rival + 1) % orderers;
  rate_before_trial_ = bytes_per_second();
  bytes_before_trial_ = parts_.receiver.progress().received;
  trial_.emplace(parts_.context, parts_.blocks, parts_.addresses[rival], parts_.receiver.received_up_to());
}

void SourceWatch::EndTrial() {
  const OrdererTrial::Result rival = *trial_->result();
  const std::uint64_t block = trial_->first();
  trial_.reset();
  TrialSchedule& schedule = parts_.schedule;
  // A trial that has brought nothing has cost nothing, and the next orderer is tried soon.
  const std::uint64_t doublings = rival.bytes > 0 ? ++schedule.doublings : 0;
  schedule.not_before = executor().Now() + base::DoublingPause(doublings, kWaitBeforeTrial, kLongestTrialPause);

  const bool is_ahead = rival.has_delivered && parts_.receiver.received_up_to() == block;
  const bool is_faster = rival.bytes > kFewestWinningBytes &&
                         rival.bytes_per_second > kWinningFactor * rate_before_trial_ &&
                         rival.bytes > kWinningFactor * (parts_.receiver.progress().received - bytes_before_trial_);
  if (!IsWaiting() || (!is_ahead && !is_faster)) return;
  const base::Endpoint& winner = parts_.addresses[schedule.last_rival].endpoint;
  const auto outrun = parts_.outrun;
  outrun(schedule.last_rival, is_ahead ? fmt::format("it has not delivered block {}, which {} has", block, winner)
                                       : fmt::format("it sends {} kB/s, and {} sends {} kB/s",
                                                     rate_before_trial_ / 1000, winner, rival.bytes_per_second / 1000));
}

}  // namespace grapevine::delivery
