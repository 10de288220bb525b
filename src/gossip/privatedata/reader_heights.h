// Tracks the heights at which private data is being read, so that its indexes keep what these readers need. Internal to
// the library.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>

namespace grapevine::privatedata {

class RemovedSets;

// One executor.
class ReaderHeights {
 public:
  ReaderHeights();

  // Returns the values that the store has removed, and that these readers may need. Any thread may call it.
  const std::shared_ptr<RemovedSets>& removed() const { return removed_; }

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
  std::map<std::uint64_t, std::weak_ptr<const std::uint64_t>> pins_;
  std::shared_ptr<const std::uint64_t> newest_;  // Keeping it saves an allocation for each reader.
};

}  // namespace grapevine::privatedata
