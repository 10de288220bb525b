// Counts the work of a search, so that the caller can divide it into short jobs and refuse what cannot be divided.
#pragma once

#include <cstdint>
#include <limits>

namespace grapevine::query {

// A step is about one comparison of two short values, or one try of a part of a regular expression. Steps do not
// depend on the machine, so all nodes refuse the same queries. One thread at a time.
class Effort {
 public:
  explicit Effort(std::uint64_t limit = std::numeric_limits<std::uint64_t>::max()) : limit_(limit) {}

  // Returns false once the limit has been passed.
  bool Spend(std::uint64_t steps) {
    spent_ += steps;
    return !is_exhausted();
  }
  // Passes the limit, because the work cannot be finished. An effort without a limit stays as it is.
  void Exhaust() {
    if (has_limit()) spent_ = limit_ + 1;
  }
  bool has_limit() const { return limit_ != std::numeric_limits<std::uint64_t>::max(); }
  std::uint64_t spent() const { return spent_; }
  bool is_exhausted() const { return spent_ > limit_; }

 private:
  std::uint64_t limit_;
  std::uint64_t spent_ = 0;
};

}  // namespace grapevine::query
