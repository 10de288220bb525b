#include "privatedata/awaited_sets.h"

#include <algorithm>
#include <span>
#include <utility>

namespace grapevine::privatedata {

AwaitedSets::AwaitedSets(base::Executor& executor, base::Duration timeout, std::function<void()> timed_out,
                         std::size_t max_sets)
    : executor_(executor), timeout_(timeout), timed_out_(std::move(timed_out)), max_sets_(max_sets) {}

void AwaitedSets::Update(const StoreOutcome& outcome) {
  if (blocks_.empty() && outcome.gathered.new_missing == 0 && outcome.listed_missing.empty()) return;
  const base::SteadyTime now = executor_.Now();
  for (const MissingSet& set : std::span(outcome.gathered.missing).first(outcome.gathered.new_missing)) {
    Add(set.place, set.is_valid, now + timeout_);
  }
  for (const auto& [place, record] : outcome.listed_missing) {
    // The disk has the time in whole seconds, and the clock may have been set back since.
    const base::Duration age =
        std::max<base::Duration>(executor_.WallNow() - record.since - std::chrono::seconds(1), base::Duration::zero());
    if (age < timeout_) Add(place, /*is_valid=*/true, now + (timeout_ - age));
  }
  for (const SetPlace& place : outcome.found) Remove(place);
  SetTimer();
}

bool AwaitedSets::InTransaction(std::uint64_t block, std::uint64_t index) const {
  const auto found = blocks_.find(block);
  if (found == blocks_.end()) return false;
  const auto& sets = found->second.sets;
  const auto first = sets.lower_bound({.block = block, .transaction = index, .chaincode = {}, .collection = {}});
  return with_untracked_.contains(block) || (first != sets.end() && first->first.transaction == index && first->second);
}

bool AwaitedSets::InCollection(base::ByteView chaincode, base::ByteView collection, std::uint64_t height) const {
  if (!with_untracked_.empty() && *with_untracked_.begin() < height) return true;
  const auto found = valid_in_.find(Collection(chaincode, collection));
  return found != valid_in_.end() && *found->second.begin() < height;
}

void AwaitedSets::Add(const SetPlace& place, bool is_valid, base::SteadyTime until) {
  Block& block = blocks_.try_emplace(place.block, Block{.until = until}).first->second;
  if (block.sets.contains(place)) return;
  if (sets_ < max_sets_) {
    block.sets.emplace(place, is_valid);
    ++sets_;
    if (is_valid) valid_in_[{place.chaincode, place.collection}].insert(place.block);
  } else {
    with_untracked_.insert(place.block);
  }
}

void AwaitedSets::Remove(const SetPlace& place) {
  const auto found = blocks_.find(place.block);
  if (found == blocks_.end()) return;
  if (const auto removed = found->second.sets.extract(place)) Uncount(place, removed.mapped());
  if (found->second.sets.empty() && !with_untracked_.contains(place.block)) blocks_.erase(found);
}

void AwaitedSets::Uncount(const SetPlace& place, bool is_valid) {
  --sets_;
  if (!is_valid) return;
  const auto found = valid_in_.find({place.chaincode, place.collection});
  found->second.erase(found->second.find(place.block));
  if (found->second.empty()) valid_in_.erase(found);
}

void AwaitedSets::SetTimer() {
  timer_.Reset();
  if (blocks_.empty()) return;
  const base::Duration left = std::max(blocks_.begin()->second.until - executor_.Now(), base::Duration::zero());
  timer_ = executor_.After(left, [this] { RemoveOverdue(); });
}

void AwaitedSets::RemoveOverdue() {
  while (!blocks_.empty() && blocks_.begin()->second.until <= executor_.Now()) {
    for (const auto& [place, is_valid] : blocks_.begin()->second.sets) Uncount(place, is_valid);
    with_untracked_.erase(blocks_.begin()->first);
    blocks_.erase(blocks_.begin());
  }
  SetTimer();
  const auto timed_out = timed_out_;  // The callback may destroy this object.
  timed_out();
}

}  // namespace grapevine::privatedata
