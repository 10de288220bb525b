// The memory of responses that wait for their readers. Internal to the library.
#pragma once

#include <cstddef>
#include <unordered_map>

#include "base/bytes.h"

namespace grapevine::delivery {

// Counts a buffer once, however many streams share it.
class SendBudget {
 public:
  // These are the eighths of the budget of all clients up to which a stream may queue its only response: if its client
  // has used up its share, and if not. A stream that is known to read has one eighth more.
  static constexpr std::size_t kEighthsBeyondShare = 4;
  static constexpr std::size_t kEighthsWithinShare = 7;

  explicit SendBudget(std::size_t max_bytes) : max_bytes_(max_bytes) {}

  bool full() const { return bytes_ >= max_bytes_; }
  // Streams queue more than one response only while this holds, so that stalled readers do not fill the budget.
  bool is_ample() const { return bytes_ < max_bytes_ / 4; }
  // Returns whether less than so many eighths of it are in use.
  bool IsBelow(std::size_t eighths) const { return bytes_ < max_bytes_ / 8 * eighths; }
  void Add(const base::Bytes& response) {
    Held& held = holders_[response.data()];
    if (++held.count > 1) return;
    held.response = response;
    bytes_ += response.size();
  }
  // Returns a counted buffer with the content of a large `response`, or else `response` itself.
  base::Bytes Share(base::Bytes response) const {
    if (response.size() < kLeastSharedBytes || holders_.contains(response.data())) return response;
    for (const auto& [data, held] : holders_) {
      if (held.response == response) return held.response;
    }
    return response;
  }
  // Precondition: it was added, and its buffer lives.
  void Remove(const base::Bytes& response) {
    const auto found = holders_.find(response.data());
    if (--found->second.count > 0) return;
    holders_.erase(found);
    bytes_ -= response.size();
  }

 private:
  // A smaller response is not worth a search.
  static constexpr std::size_t kLeastSharedBytes = 16UL << 10;

  struct Held {
    base::Bytes response;
    std::size_t count = 0;
  };

  std::size_t max_bytes_;
  std::size_t bytes_ = 0;
  std::unordered_map<const char*, Held> holders_;  // by buffer
};

}  // namespace grapevine::delivery
