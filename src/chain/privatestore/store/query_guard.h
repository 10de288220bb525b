// What the queries of one channel share to decide whether an incomplete collection answers (reading/completeness.h).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <tuple>

#include "base/worker_shared.h"
#include "privatestore/sets/set_keys.h"

namespace grapevine::privatestore {

// The keys of a collection that lack their values in one world state.
struct LackingList {
  std::uint64_t height = 0;
  std::uint64_t accepted_end = 0;
  std::uint64_t searched_to = 0;  // No other key of an earlier block lacks its value. It is less if the list is cut.
  std::set<std::string> key_hashes{};
};

// What earlier queries have found out about one collection.
struct QueryVerdict {
  // The damage mark, the end of the last revisit and the comparison. When these change, old sets can become missing.
  using Epoch = std::tuple<std::string, std::uint64_t, bool>;

  Epoch epoch{};
  std::set<std::uint64_t> heights{};          // No key lacked its value in these world states.
  std::string lacking_key{};                  // The last refusal was for the key with this hash.
  std::uint64_t lacking_from = 0;             // The search that found it began at this block.
  std::shared_ptr<const LackingList> list{};  // It is null until a range has needed it.
};

struct QueryGuard {
  // These two are set before there are readers.
  bool accepts_every_loss = false;
  std::string organization;
  base::WorkerShared<std::map<CollectionName, QueryVerdict>> verdicts;
};

}  // namespace grapevine::privatestore
