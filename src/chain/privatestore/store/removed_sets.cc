#include "privatestore/store/removed_sets.h"

#include <algorithm>
#include <iterator>

#include "base/error_cause.h"
#include "base/error_texts.h"
#include "crypto/hash.h"
#include "privatestore/store/exact_index.h"
#include "privatestore/store/query_guard.h"

namespace grapevine::privatestore {

ReaderHeights::ReaderHeights()
    : removed_(std::make_shared<RemovedSets>()),
      exact_(std::make_shared<ExactIndex>()),
      guard_(std::make_shared<QueryGuard>()) {}

void RemovedSets::SetOldestReader(std::uint64_t height, std::uint64_t outage) {
  queue_.Change([&](Queue& queue) {
    queue.oldest_reader = height;
    while (!queue.sets.empty() && queue.sets.front().height <= height) queue.DropFirst();
    queue.outage = outage;
    for (auto& all = queue.expired_at; !all.empty() && all.front().first <= std::min(height, outage); all.pop_front()) {
      queue.expired_bytes -= kBytesOfValueRecord + all.front().second->second->size();
      queue.expired.erase(all.front().second);
    }
  });
}

void RemovedSets::Keep(const SetPlace& place, base::ByteView rwset, std::uint64_t height, bool has_expired) {
  queue_.Change([&](Queue& queue) {
    if (height <= std::min(queue.oldest_reader, queue.outage)) return;
    const auto content = std::make_shared<const std::string>(rwset);
    if (has_expired && queue.expired_bytes < kMaxBytes && !queue.expired.contains(place)) {
      queue.expired_at.emplace_back(height, queue.expired.emplace(place, content).first);
      queue.expired_bytes += kBytesOfValueRecord + rwset.size();
    }
    if (height <= queue.oldest_reader) return;
    queue.sets.push_back({{place.chaincode, place.collection}, height, content});
    queue.bytes += kBytesOfValueRecord + rwset.size();
    queue.needed_below = std::max(queue.needed_below, height);
    while (queue.bytes > kMaxBytes && queue.sets.size() > 1) {
      std::uint64_t& lost_below = queue.lost_below[queue.sets.front().collection];
      lost_below = std::max(lost_below, queue.sets.front().height);
      queue.DropFirst();
    }
  });
}

RemovedSets::Sets RemovedSets::ExpiredIn(std::uint64_t block) const {
  return queue_.Read([&](const Queue& queue) {
    return Sets(queue.expired.lower_bound({block, 0, {}, {}}), queue.expired.lower_bound({block + 1, 0, {}, {}}));
  });
}

void RemovedSets::SetLost(const CollectionName& collection, std::uint64_t height) {
  queue_.Change([&](Queue& queue) {
    queue.needed_below = std::max(queue.needed_below, height);
    queue.lost_below[collection] = height;
  });
}

void RemovedSets::Queue::DropFirst() {
  bytes -= kBytesOfValueRecord + sets.front().rwset->size();
  sets.pop_front();
  ++dropped;
}

base::Result<void> RemovedValues::Update() {
  if (sets_ == nullptr || height_ == 0) return {};
  std::size_t next = rwsets_.size();
  const bool is_complete = sets_->queue_.Read([&](const RemovedSets::Queue& queue) {
    if (height_ >= queue.needed_below) return true;
    const auto lost = queue.lost_below.find(collection_);
    if (lost != queue.lost_below.end() && height_ < lost->second) return false;
    for (seen_ = std::max(seen_, queue.dropped); seen_ - queue.dropped < queue.sets.size(); ++seen_) {
      const RemovedSets::Set& set = queue.sets[seen_ - queue.dropped];
      if (height_ < set.height && set.collection == collection_) rwsets_.push_back(set.rwset);
    }
    return true;
  });
  if (!is_complete) {
    return base::WithCause(
        base::ErrorCause::kRemovedValues,
        base::Fail(base::ErrorCode::kUnavailable, "{} of collection '{}': try again, or ask another peer",
                   texts::kValuesWereRemoved, collection_.second));
  }
  for (; next < rwsets_.size(); ++next) std::ranges::copy(WrittenValuesOf(*rwsets_[next]), std::back_inserter(values_));
  return {};
}

base::Result<std::optional<std::string>> RemovedValues::Find(base::ByteView key, base::ByteView value_hash) {
  GRAPEVINE_TRY(Update());
  while (by_key_.size() < values_.size()) by_key_.emplace(values_[by_key_.size()].key, values_[by_key_.size()].value);
  for (auto [write, end] = by_key_.equal_range(key); write != end; ++write) {
    if (crypto::Sha256(write->second).view() == value_hash) return std::string(write->second);
  }
  return std::nullopt;
}

}  // namespace grapevine::privatestore
