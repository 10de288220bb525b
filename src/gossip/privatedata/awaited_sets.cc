#include "privatedata/awaited_sets.h"

#include <algorithm>
#include <span>
#include <utility>

namespace grapevine::privatedata {

AwaitedSets::AwaitedSets(base::Executor& executor, base::Duration timeout, std::function<void()> timed_out,
                         std::size_t max_sets)
    : executor_(executor), timeout_(timeout), timed_out_(std::move(timed_out)), max_sets_(max_sets) {}

void AwaitedSets::Update(const StoreOutcome& outcome, const StoreConfig& config) {
  if (blocks_.empty() && outcome.gathered.new_missing == 0 && outcome.listed_missing.empty()) return;
  const base::SteadyTime now = executor_.Now();
  for (const MissingSet& set : std::span(outcome.gathered.missing).first(outcome.gathered.new_missing)) {
    Add(set.place, set.is_valid, config.reconciles || config.pull_time > base::Duration::zero(), now + timeout_);
  }
  for (const auto& [place, record] : outcome.listed_missing) {
    // The disk has the time in whole seconds, and the clock may have been set back since.
    const base::Duration age =
        std::max<base::Duration>(executor_.WallNow() - record.since - std::chrono::seconds(1), base::Duration::zero());
    if (age < timeout_) Add(place, /*is_valid=*/true, config.reconciles, now + (timeout_ - age));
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

bool AwaitedSets::IsExpected(const CollectionName& collection, const state::Version& first,
                             const state::Version& last) const {
  if (with_untracked_.lower_bound(first.block) != with_untracked_.upper_bound(last.block)) return true;
  if (first == last &&
      expected_by_keys_.contains({last.block, last.transaction, collection.first, collection.second})) {
    return true;
  }
  const auto found = expected_.find(collection);
  return found != expected_.end() && found->second.lower_bound(first) != found->second.upper_bound(last);
}

void AwaitedSets::Add(const SetPlace& place, bool is_valid, bool is_requested, base::SteadyTime until) {
  Block& block = blocks_.try_emplace(place.block, Block{.until = until}).first->second;
  if (block.sets.contains(place)) return;
  if (sets_ < max_sets_) {
    block.sets.emplace(place, is_valid);
    ++sets_;
    if (is_valid && is_requested) {
      expected_[{place.chaincode, place.collection}].insert(state::Version{place.block, place.transaction});
    }
  } else {
    with_untracked_.insert(place.block);
  }
}

void AwaitedSets::Remove(const SetPlace& place) {
  const auto found = blocks_.find(place.block);
  if (found == blocks_.end()) return;
  sets_ -= found->second.sets.erase(place);
  GiveUp(place);
  if (found->second.sets.empty() && !with_untracked_.contains(place.block)) blocks_.erase(found);
}

void AwaitedSets::ReleaseQueries(const SetPlace& place) {
  if (GiveUp(place)) expected_by_keys_.insert(place);
}

bool AwaitedSets::GiveUp(const SetPlace& place) {
  if (expected_by_keys_.erase(place) > 0) return true;
  const auto found = expected_.find({place.chaincode, place.collection});
  if (found == expected_.end() || found->second.erase(state::Version{place.block, place.transaction}) == 0)
    return false;
  if (found->second.empty()) expected_.erase(found);
  return true;
}

void AwaitedSets::SetTimer() {
  timer_.Reset();
  if (blocks_.empty()) return;
  const base::Duration left = std::max(blocks_.begin()->second.until - executor_.Now(), base::Duration::zero());
  timer_ = executor_.After(left, [this] { RemoveOverdue(); });
}

void AwaitedSets::RemoveOverdue() {
  while (!blocks_.empty() && blocks_.begin()->second.until <= executor_.Now()) {
    for (const auto& [place, is_valid] : blocks_.begin()->second.sets) GiveUp(place);
    sets_ -= blocks_.begin()->second.sets.size();
    with_untracked_.erase(blocks_.begin()->first);
    blocks_.erase(blocks_.begin());
  }
  SetTimer();
  const auto timed_out = timed_out_;  // The callback may destroy this object.
  timed_out();
}

}  // namespace grapevine::privatedata
