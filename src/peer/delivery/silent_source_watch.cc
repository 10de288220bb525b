#include "delivery/silent_source_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/backoff.h"

namespace grapevine::delivery {

namespace {
constexpr base::Duration kLookWhileOwed = std::chrono::milliseconds(250);
// The pause between probes is this part of the time for which the channel has been quiet, up to the longest pause.
constexpr int kProbesPerQuietTime = 4;
constexpr base::Duration kLongestProbePause = std::chrono::seconds(20);
constexpr base::Duration kFirstPauseAfterLostTrial = std::chrono::seconds(1);
constexpr base::Duration kLongestPauseAfterLostTrial = std::chrono::minutes(16);
// Lost trials are forgotten if no other has been needed for this long after their pause.
constexpr base::Duration kMemoryOfLostTrials = std::chrono::minutes(1);
}  // namespace

SilentSourceWatch::SilentSourceWatch(SourceWatch::Parts parts, SourceWatch::Options options)
    : parts_(std::move(parts)), options_(options) {
  LookAfter(base::Silence::kLimit);
}

void SilentSourceWatch::LookAfter(base::Duration delay) {
  next_look_ = parts_.context.environment.executor.After(delay, [this] { Look(); });
}

void SilentSourceWatch::Look() {
  const BlockReceiver& source = parts_.receiver;
  const base::StreamProgress progress = source.progress();
  // The blocks count too, because a transport need not report progress.
  const std::uint64_t received = progress.received + source.received_up_to();
  if (std::exchange(received_, received) != received || !source.reading()) {
    active_ = Now();
    stream_.Heard();
    server_.Heard();
  }
  const bool owes_block = progress.arriving_size > 0 || parts_.known_height() > source.received_up_to();
  owes_block ? stream_.Asked(Now()) : stream_.Heard();
  ProbeIfDue();
  LookAfter(owes_block || server_.owes_answer() ? kLookWhileOwed : base::Silence::kLimit);
  if (!trial_) {
    if (IsSilent() && Now() >= next_trial_) BeginTrial();
  } else if (IsSilent() && HasRivalWon()) {
    const auto outrun = parts_.outrun;  // Call a copy, because the callback destroys this object.
    outrun(rival_,
           fmt::format("it is silent, and {} has block {}", parts_.addresses[rival_].endpoint, trial_->first()));
  } else if (!IsSilent() || trial_->result()) {
    EndLostTrial();
  }
}

// If all peers have the same source, none of them learns of a newer block, and only a probe shows the fault.
void SilentSourceWatch::ProbeIfDue() {
  const base::Duration quiet = Now() - active_;
  const base::Duration pause = stream_.owes_answer() ? base::Duration::zero() : quiet / kProbesPerQuietTime;
  if (probe_ || quiet < kLookWhileOwed) return;
  if (Now() - probed_ < std::clamp(pause, base::Silence::kLimit, kLongestProbePause)) return;
  probed_ = Now();
  server_.Asked(Now());
  probe_ = parts_.receiver.stream().Probe([this](bool is_answered) {
    const auto ended = std::exchange(probe_, std::nullopt);
    if (is_answered) server_.Heard();
  });
}

// A BFT source that answers probes and withholds a block is left to the HeaderWatch, which reports the censorship.
bool SilentSourceWatch::IsSilent() const {
  return server_.IsSilent(Now()) || (!options_.censorship_timeout && stream_.IsSilent(Now()));
}

void SilentSourceWatch::BeginTrial() {
  if (Now() - next_trial_ >= kMemoryOfLostTrials) lost_trials_ = 0;
  rival_ = (rival_ + 1) % parts_.addresses.size();
  if (rival_ == options_.source) rival_ = (rival_ + 1) % parts_.addresses.size();
  rival_delivered_.reset();
  trial_.emplace(parts_.context, parts_.blocks, parts_.addresses[rival_], parts_.receiver.received_up_to());
}

bool SilentSourceWatch::HasRivalWon() {
  // A block that is made during the trial may come from the source a moment later.
  if (trial_->has_delivered() && !rival_delivered_) rival_delivered_ = Now();
  if (rival_delivered_ && Now() - *rival_delivered_ >= kLookWhileOwed) return true;
  // A large block outlasts the trial. If a part of it has come from the source, the SourceWatch decides.
  return trial_->result() && trial_->result()->bytes > 0 && server_.IsSilent(Now()) &&
         parts_.receiver.progress().arriving_size == 0;
}

// False heights and congested links cause ever fewer trials. Beside a dead source, trials that cost nothing go on.
void SilentSourceWatch::EndLostTrial() {
  const bool goes_on = server_.IsSilent(Now()) && trial_->result() && trial_->result()->bytes == 0;
  trial_.reset();
  next_trial_ =
      Now() + base::DoublingPause(goes_on ? 0 : lost_trials_++, kFirstPauseAfterLostTrial, kLongestPauseAfterLostTrial);
}

}  // namespace grapevine::delivery
