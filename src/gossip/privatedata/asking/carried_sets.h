// The private data that comes with blocks in state responses (docs/protocol/state-transfer.md#private-data-of-blocks).
#pragma once

#include <cstddef>
#include <map>
#include <optional>

#include "base/executor.h"
#include "privatestore/sets/missing_set.h"

namespace grapevine::privatedata {

// Keeps unverified sets in memory until their blocks are validated, so that they need not cross the line again. What
// does not fit into `max_bytes`, or is not taken within `lifetime` to twice that time, is dropped. One executor.
class CarriedSets {
 public:
  struct Set {
    wire::PkiId sender;
    base::Bytes rwset;
    base::SteadyTime since;
  };

  CarriedSets(base::Executor& executor, std::size_t max_bytes, base::Duration lifetime)
      : executor_(executor), max_bytes_(max_bytes), lifetime_(lifetime) {}
  CarriedSets(const CarriedSets&) = delete;
  CarriedSets& operator=(const CarriedSets&) = delete;

  void Add(const wire::PkiId& sender, const wire::StateResponse& response);
  std::optional<Set> Take(const privatestore::SetPlace& place);

 private:
  void AddTransaction(const wire::PkiId& sender, std::uint64_t block, base::ByteView payload);
  void Expire();

  base::Executor& executor_;
  std::size_t max_bytes_;
  base::Duration lifetime_;
  std::map<privatestore::SetPlace, Set> sets_;
  std::size_t bytes_ = 0;
  base::Handle expiry_;
};

}  // namespace grapevine::privatedata
