#include "committer/committer_heights.h"

#include <algorithm>

#include "base/inspection.h"

namespace grapevine::committer {

void CommitterHeights::CheckOrder() const {
  GRAPEVINE_INVARIANT(shown_ <= validated_ && validated_ <= reach_);
  GRAPEVINE_INVARIANT(shown_ <= limit_);
  GRAPEVINE_INVARIANT(owed_ <= std::max(former_, validated_));
}

void CommitterHeights::Open(std::uint64_t height, std::uint64_t limit) {
  former_ = std::max(former_, validated_);
  owed_ = std::min(owed_, limit);
  wanted_limit_ = limit_ = limit;
  shown_ = validated_ = reach_ = height;
  CheckOrder();
}

void CommitterHeights::Close() { reach_ = validated_; }

void CommitterHeights::Rebuild(std::uint64_t seen) {
  former_ = std::max(former_, reach_);
  owed_ = std::max(owed_, seen);
  shown_ = validated_ = reach_ = 0;
  CheckOrder();
}

void CommitterHeights::BeginValidation(std::uint64_t end) {
  reach_ = end;
  CheckOrder();
}

void CommitterHeights::EndValidation(std::uint64_t height) {
  GRAPEVINE_INVARIANT(height > validated_);
  validated_ = height;
  CheckOrder();
}

void CommitterHeights::Owe(std::uint64_t height) {
  owed_ = std::max(owed_, height);
  CheckOrder();
}

void CommitterHeights::Show(std::uint64_t height) {
  GRAPEVINE_INVARIANT(height > shown_);
  shown_ = height;
  CheckOrder();
}

void CommitterHeights::PlanLimit(std::uint64_t whole, bool is_long_wait) {
  wanted_limit_ = is_long_wait ? whole : kUnlimited;
  if (limit_ != kUnlimited && whole <= limit_) wanted_limit_ = limit_;
}

void CommitterHeights::BeginLimitWrite() {
  limit_ = std::min(limit_, wanted_limit_);
  CheckOrder();
}

void CommitterHeights::EndLimitWrite(std::uint64_t limit) {
  limit_ = limit;
  CheckOrder();
}

}  // namespace grapevine::committer
