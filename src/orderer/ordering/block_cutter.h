// Decides which messages share a block (docs/protocol/ordering.md#cutting-blocks). It has no clock: its owner cuts
// when the time is up.
#pragma once

#include <cstddef>
#include <utility>
#include <vector>

namespace grapevine::ordering {

// The value BatchSize of a channel's configuration.
struct BatchSize {
  std::size_t max_message_count = 10;
  std::size_t absolute_max_bytes = 99UL << 20;  // limits a single message
  std::size_t preferred_max_bytes = 512UL << 10;
};

// Batches keep the order of arrival and are never empty. `Item` is whatever the owner keeps for a message.
template <typename Item>
class BlockCutter {
 public:
  using Batch = std::vector<Item>;

  // Adds a message of `bytes` and returns the batches that are complete now: none, one or two.
  std::vector<Batch> Add(Item item, std::size_t bytes, const BatchSize& limits) {
    std::vector<Batch> complete;
    if (has_pending() && pending_bytes_ + bytes > limits.preferred_max_bytes) complete.push_back(Cut());
    pending_.push_back(std::move(item));
    pending_bytes_ += bytes;
    if (bytes > limits.preferred_max_bytes || pending_.size() >= limits.max_message_count) complete.push_back(Cut());
    return complete;
  }

  bool has_pending() const { return !pending_.empty(); }
  std::size_t pending() const { return pending_.size(); }
  // Returns the messages that wait for others. Precondition: has_pending().
  Batch Cut() {
    pending_bytes_ = 0;
    return std::exchange(pending_, {});
  }

 private:
  Batch pending_;
  std::size_t pending_bytes_ = 0;
};

}  // namespace grapevine::ordering
