// Decides when all missing sets are asked for again. A round goes through the store's records from the newest, a page
// at a time. The pauses between rounds grow, and end when a round is owed. It has no callbacks, timers or I/O.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>

#include "base/executor.h"
#include "privatestore/sets/missing_set.h"

namespace grapevine::privatedata {

class Rounds {
 public:
  static constexpr base::Duration kFirstPause = std::chrono::seconds(1);

  // Begins a pause, and returns true, unless a round is already planned or under way.
  bool Start(base::SteadyTime now) {
    if (due_) return false;
    due_ = now + pause_;
    return true;
  }
  // Reports that a reachable peer may not have been asked for a set.
  void Owe() { is_next_owed_ = true; }
  // Reports that sets went missing.
  void NoteMissing() { result_ = Result::kMoreMissing; }
  // Reports that a set has come, or may have.
  void NoteProgress() { result_ = std::max(result_, Result::kProgress); }
  // Reports that there was no peer to ask for a set.
  void NoteAlone() { result_ = std::max(result_, Result::kAlone); }

  bool IsDue(base::SteadyTime now) const { return now >= due_ || is_next_owed_; }
  // Returns whether the last round shows that a loss of this age is final.
  bool IsInVain(base::Duration loss_age) const {
    constexpr base::Duration kLeastPause = std::chrono::seconds(16);  // Earlier rounds may precede some peers.
    constexpr base::Duration kLongestLoneliness = std::chrono::hours(1);
    const Result most = loss_age > kLongestLoneliness ? Result::kAlone : Result::kInVain;
    return !last_ && !is_next_owed_ && pause_ >= kLeastPause && result_ <= most;
  }
  // Returns the end of the previous page, or nothing if this page begins a round.
  std::optional<privatestore::SetPlace> BeginPage(base::SteadyTime now) {
    if (last_) return last_;
    is_owed_ = std::exchange(is_next_owed_, false);
    result_ = Result::kInVain;
    due_ = since_ = now;
    return std::nullopt;
  }
  void Continue(privatestore::SetPlace last) { last_ = std::move(last); }
  // Returns whether an empty page shows that nothing is missing.
  bool IsDoneIfEmpty() const { return !last_ && result_ != Result::kMoreMissing; }
  // Ends the round, and returns its duration. Start plans the next one, which comes soon if this one `is_done`.
  base::Duration End(bool is_done, base::SteadyTime now) {
    constexpr base::Duration kLastPause = std::chrono::seconds(60);
    constexpr int kPausesPerRound = 10;  // Sets that no peer has must not keep all peers busy.
    last_.reset();
    due_.reset();
    is_owed_ = false;
    pause_ = is_done ? kFirstPause : std::max(std::min(2 * pause_, kLastPause), kPausesPerRound * (now - since_));
    return now - since_;
  }

  bool is_owed() const { return is_owed_; }
  bool is_any_owed() const { return is_owed_ || is_next_owed_; }

 private:
  // This is the most that has happened since the last round began.
  enum class Result : std::uint8_t { kInVain, kAlone, kProgress, kMoreMissing };

  std::optional<base::SteadyTime> due_;  // It is empty while no round is planned.
  std::optional<privatestore::SetPlace> last_;
  Result result_ = Result::kProgress;
  bool is_owed_ = false;
  bool is_next_owed_ = true;
  base::Duration pause_ = kFirstPause;
  base::SteadyTime since_;
};

}  // namespace grapevine::privatedata
