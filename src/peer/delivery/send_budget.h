// The memory of responses that wait for their readers. Internal to the library.
#pragma once

#include <cstddef>
#include <unordered_map>

#include "base/bytes.h"

namespace grapevine::delivery {

// Counts a buffer once, however many streams share it.
class SendBudget {
 public:
  explicit SendBudget(std::size_t max_bytes) : max_bytes_(max_bytes) {}

  bool full() const { return bytes_ >= max_bytes_; }
  // Streams queue whole runs only while this holds, so that stalled readers of small blocks do not fill the budget.
  bool is_ample() const { return bytes_ < max_bytes_ / 4; }
  void Add(const base::Bytes& response) {
    if (++holders_[response.data()] == 1) bytes_ += response.size();
  }
  // Precondition: it was added, and its buffer lives.
  void Remove(const base::Bytes& response) {
    const auto found = holders_.find(response.data());
    if (--found->second > 0) return;
    holders_.erase(found);
    bytes_ -= response.size();
  }

 private:
  std::size_t max_bytes_;
  std::size_t bytes_ = 0;
  std::unordered_map<const char*, std::size_t> holders_;  // by buffer
};

}  // namespace grapevine::delivery
