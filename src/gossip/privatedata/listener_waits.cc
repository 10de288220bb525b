#include "privatedata/listener_waits.h"

namespace grapevine::privatedata {

void ListenerWaits::Add(LackingSets sets, bool were_all_asked) {
  if (sets_.empty() && were_all_asked) return;
  if (sets_.empty() && executor_.Now() >= next_) return SetTimer();
  if (sets_.size() < BlockFetches::kMaxSets) sets_.merge(sets);
}

void ListenerWaits::SetTimer() {
  next_ = executor_.Now() + timeout_;
  timer_ = executor_.After(timeout_, [this] {
    if (sets_.empty()) return;
    sets_.erase(sets_.begin(), sets_.lower_bound({sets_.begin()->first.block + 1, 0, {}, {}}));
    const auto given_up = given_up_;
    SetTimer();
    given_up();
  });
}

}  // namespace grapevine::privatedata
