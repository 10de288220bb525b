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
// A cluster of five orderers works without two of them.
constexpr std::size_t kMaxRivals = 3;
}  // namespace

SilentSourceWatch::SilentSourceWatch(SourceWatch::Parts parts, SourceWatch::Options options)
    : parts_(std::move(parts)), options_(options) {
  if (!parts_.receiver.connected()) server_.Asked(Now());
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
  if (source.connected()) ProbeIfDue();
  LookAfter(owes_block || server_.owes_answer() ? kLookWhileOwed : base::Silence::kLimit);
  if (!rivals_.empty()) return IsSilent() ? ContinueTrial() : EndLostTrial();
  if (!IsSilent() || Now() < next_trial_) return;
  if (Now() - next_trial_ >= kMemoryOfLostTrials) lost_trials_ = 0;
  AddRival();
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

void SilentSourceWatch::AddRival() {
  last_rival_ = (last_rival_ + 1) % parts_.addresses.size();
  if (last_rival_ == options_.source) last_rival_ = (last_rival_ + 1) % parts_.addresses.size();
  rival_added_ = Now();
  rivals_.try_emplace(last_rival_, parts_.context, parts_.blocks, parts_.addresses[last_rival_],
                      parts_.receiver.received_up_to());
}

// A Raft follower lacks a block if its leader has failed, and the first rival may be that leader. If the source does
// not answer either, this peer's own link is the likelier cause, and another dial would add to its load.
bool SilentSourceWatch::NeedsAnotherRival() const {
  const bool is_late = Now() - rival_added_ >= base::Silence::kLimit && !server_.IsSilent(Now());
  return rivals_.size() < std::min(kMaxRivals, parts_.addresses.size() - 1) &&
         std::ranges::none_of(
             rivals_, [](const auto& rival) { return rival.second.is_reached(); }) &&
         (rivals_.at(last_rival_).result() || is_late);
}

bool SilentSourceWatch::HasWon(const OrdererTrial& rival) {
  if (rival.has_delivered()) {
    // A block that is made during the trial may come from the source a moment later.
    if (!rival_delivered_) rival_delivered_ = Now();
    if (Now() - *rival_delivered_ >= kLookWhileOwed) return true;
  }
  // A large block outlasts the trial. If a part of it has come from the source, the SourceWatch decides.
  return rival.result() && rival.result()->bytes > 0 && server_.IsSilent(Now()) &&
         parts_.receiver.progress().arriving_size == 0;
}

void SilentSourceWatch::ContinueTrial() {
  for (const auto& [index, rival] : rivals_) {
    if (!HasWon(rival)) continue;
    const auto outrun = parts_.outrun;  // Call a copy, because the callback destroys this object.
    return outrun(index,
                  fmt::format("it is silent, and {} has block {}", parts_.addresses[index].endpoint, rival.first()));
  }
  if (NeedsAnotherRival()) return AddRival();
  if (std::ranges::all_of(rivals_, [](const auto& rival) { return rival.second.result().has_value(); })) EndLostTrial();
}

// False heights and congested links cause ever fewer trials. Beside a dead source, trials that cost nothing go on.
void SilentSourceWatch::EndLostTrial() {
  const auto sent_nothing = [](const auto& rival) {
    return rival.second.result() && rival.second.result()->bytes == 0;
  };
  const bool goes_on = server_.IsSilent(Now()) && std::ranges::all_of(rivals_, sent_nothing);
  rivals_.clear();
  rival_delivered_.reset();
  next_trial_ =
      Now() + base::DoublingPause(goes_on ? 0 : lost_trials_++, kFirstPauseAfterLostTrial, kLongestPauseAfterLostTrial);
}

}  // namespace grapevine::delivery
