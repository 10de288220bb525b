// A Bloom filter of a chain's transaction ids, which spares new transactions the search in the ledger's index.
// Internal to the library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/bytes.h"

namespace grapevine::committer {

// It grows by two bytes for each id, in steps. One thread.
class TransactionIdFilter {
 public:
  // A filter that is given more ids than this gives its memory back, and may contain any id from then on.
  static constexpr std::size_t kMaxIds = 4'000'000;

  // `is_complete`: the chain has no ids but those that will be added. Otherwise it may contain any id.
  explicit TransactionIdFilter(bool is_complete, std::size_t max_ids = kMaxIds)
      : ids_left_(is_complete ? max_ids : 0) {}

  void Add(base::ByteView id);
  // Returns false only if the chain does not have the id.
  bool MayContain(base::ByteView id) const;
  bool is_complete() const { return ids_left_ > 0; }

 private:
  std::size_t ids_left_;
  std::size_t room_ = 0;                           // for ids in the last part
  std::vector<std::vector<std::uint64_t>> parts_;  // an id sets bits in one word of one part
};

}  // namespace grapevine::committer
