#include "privatedata/waiting/listener_waits.h"

#include <algorithm>

namespace grapevine::privatedata {

void ListenerWaits::Add(LackingSets sets, bool were_all_asked) {
  if (sets_.empty() && were_all_asked) return;
  if (sets_.size() < BlockFetches::kMaxSets) sets_.merge(sets);
  if (executor_.Now() >= next_) GiveUpFirst();
}

void ListenerWaits::Resume(LackingSets sets) {
  if (sets.empty()) return;
  sets_.merge(sets);
  if (executor_.Now() >= next_) SetTimer();
}

void ListenerWaits::NoteRemoved(std::uint64_t block) {
  if (removed_.size() < BlockFetches::kMaxSets) removed_.insert(block);
}

void ListenerWaits::GiveUpFirst() {
  std::uint64_t block = sets_.begin()->first.block;
  if (!removed_.empty()) block = std::min(block, *removed_.begin());
  removed_.erase(block);
  sets_.erase(sets_.begin(), sets_.lower_bound({block + 1, 0, {}, {}}));
  SetTimer();
}

void ListenerWaits::SetTimer() {
  next_ = executor_.Now() + timeout_;
  timer_ = executor_.After(timeout_, [this] {
    if (sets_.empty()) return;
    const auto given_up = given_up_;
    GiveUpFirst();
    given_up();
  });
}

}  // namespace grapevine::privatedata
