// Tracks the heights at which private data is being read, so that its indexes keep what these readers need. Internal to
// the library.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>

namespace grapevine::privatestore {

class ExactIndex;
class RemovedSets;
struct QueryGuard;

inline constexpr std::uint64_t kNoOutage = UINT64_MAX;

// One executor.
class ReaderHeights {
 public:
  ReaderHeights();

  // Returns the values that the store has removed, and that these readers may need. Any thread may call it.
  const std::shared_ptr<RemovedSets>& removed() const { return removed_; }

  // Returns what the store has published about its index by key. Any thread may call it.
  const std::shared_ptr<ExactIndex>& exact() const { return exact_; }

  // Returns the rule by which these readers' queries are refused. Any thread may call it.
  QueryGuard& guard() const { return *guard_; }

  // This is the block at which the present outage has begun (see MissingTable), or kNoOutage.
  void SetOutage(std::uint64_t block) { outage_ = block; }
  std::uint64_t outage() const { return outage_; }

  // The height counts as long as a copy of the result lives. Any thread may destroy it.
  std::shared_ptr<const void> Pin(std::uint64_t height) {
    if (newest_ == nullptr || *newest_ != height) {
      newest_ = pins_[height].lock();
      if (newest_ == nullptr) pins_[height] = newest_ = std::make_shared<const std::uint64_t>(height);
      DropExpired();
    }
    return newest_;
  }

  // Returns the lowest height of any reader, if later ones read at `current` or above.
  std::uint64_t Oldest(std::uint64_t current) {
    newest_ = nullptr;
    DropExpired();
    return pins_.empty() ? current : std::min(current, pins_.begin()->first);
  }

 private:
  void DropExpired() {
    std::erase_if(pins_, [](const auto& pin) { return pin.second.expired(); });
  }

  std::shared_ptr<RemovedSets> removed_;
  std::shared_ptr<ExactIndex> exact_;
  std::shared_ptr<QueryGuard> guard_;
  std::uint64_t outage_ = kNoOutage;
  std::map<std::uint64_t, std::weak_ptr<const std::uint64_t>> pins_;
  std::shared_ptr<const std::uint64_t> newest_;  // Keeping it saves an allocation for each reader.
};

}  // namespace grapevine::privatestore
