// Sizes requests by the measured rate (docs/protocol/slow-links.md#the-size-of-requests).
#pragma once

#include <cstdint>

#include "base/executor.h"

namespace grapevine::spreading {

// Says how many items, blocks or private data sets, may be requested and unanswered: as many as arrive in a few seconds
// and round trips. It counts all sources together, because they share the requester's line. A plain data structure.
class RequestBudget {
 public:
  // The state at the time of a request.
  struct Mark {
    base::SteadyTime sent{};
    std::uint64_t delivered = 0;
  };

  // `first_items` may be requested while their size is unknown.
  explicit RequestBudget(std::uint64_t first_items) : items_(first_items) {}

  std::uint64_t items() const { return items_; }
  // Returns the likely size of an item; 0 before the first answer.
  std::uint64_t item_bytes() const { return item_bytes_; }

  Mark Sent(base::SteadyTime now) const { return {now, delivered_}; }
  // Takes an answer with `items` > 0 items of `bytes` in all.
  void Answered(const Mark& mark, std::uint64_t items, std::uint64_t bytes, base::SteadyTime now,
                base::Duration round_trip);
  // Takes an empty answer to a request for `items`. It tells nothing about sizes, so the budget grows gradually.
  void Refused(std::uint64_t items) { items_ += items; }

 private:
  std::uint64_t items_;
  std::uint64_t delivered_ = 0;
  std::uint64_t item_bytes_ = 0;
};

}  // namespace grapevine::spreading
