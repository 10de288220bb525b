#include "privatedata/waiting/outage.h"

#include <algorithm>

namespace grapevine::privatedata {

void Outage::SetOldestWait(std::uint64_t block, base::Duration age) {
  if (block == oldest_) return;
  if (is_long_) {
    ended_.emplace_back(oldest_, executor_.After(kCatchUpTime, [this] {
      ended_.pop_front();
      Publish();
    }));
  }
  oldest_ = block;
  is_long_ = block != kNoOutage && age >= kShortest;
  timer_.Reset();
  if (block != kNoOutage && !is_long_) {
    timer_ = executor_.After(kShortest - age, [this] {
      is_long_ = true;
      Publish();
    });
  }
  Publish();
}

void Outage::Publish() {
  readers_->SetOutage(std::min(ended_.empty() ? kNoOutage : ended_.front().first, is_long_ ? oldest_ : kNoOutage));
}

}  // namespace grapevine::privatedata
