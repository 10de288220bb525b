// Private data of committed transactions as chaincodes see it: values of keys.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "committer/collection_history.h"
#include "privatestore/store/committed_store.h"
#include "state/state_reader.h"

namespace grapevine::privatestore {

struct WrittenValue;

using KeyValue = committer::PrivateValue;

// Bounds the memory of CommittedValues::Scan.
struct ScanLimits {
  // A collection with more keys is found by reading all sets of the channel.
  std::size_t max_keys = 50'000;
  // A range with more bytes takes several passes.
  std::size_t max_bytes = std::size_t{32} << 20;
};

// The world state says which keys there are, and what their values hash to; the values are in the sets that are held.
// Any thread; all calls block on the disk.
class CommittedValues {
 public:
  // `sets` and `state` must outlive this object.
  CommittedValues(const CommittedReader& sets, const state::StateReader& state) : sets_(sets), state_(state) {}
  // The state's height lets Find use the index instead of all sets of a key. If `sets` is pinned at that height,
  // values that were purged or have expired since are found, too.
  CommittedValues(const CommittedReader& sets, const state::StateReader& state, std::uint64_t height)
      : sets_(sets), state_(state), height_(height) {}

  // The newest value that is here of a key that exists; nothing if there is none.
  base::Result<std::optional<KeyValue>> Find(base::ByteView chaincode, base::ByteView collection,
                                             base::ByteView key) const;
  // Visits start <= key < end in bytewise order until `visit` returns false, as far as values are here and up to date;
  // an empty `end` means the end of the collection. It reads the whole collection, so HeldState calls it only while
  // there is no index.
  base::Result<void> Scan(base::ByteView chaincode, base::ByteView name, base::ByteView start, base::ByteView end,
                          const std::function<bool(base::ByteView key, base::ByteView value)>& visit,
                          const ScanLimits& limits = {}) const;

 private:
  class FirstValues;

  // Returns false if the collection has more than `max_keys` keys.
  base::Result<bool> FindByState(const CollectionName& collection, std::size_t max_keys, FirstValues& values) const;
  base::Result<void> FindInAllSets(const CollectionName& collection, FirstValues& values) const;
  // Adds those of `writes` that the world state has.
  base::Result<void> AddCurrent(const CollectionName& collection, const std::vector<WrittenValue>& writes,
                                FirstValues& values) const;

  const CommittedReader& sets_;
  const state::StateReader& state_;
  std::uint64_t height_ = 0;
};

// The validated state together with the private values that this peer holds. It serves one job or one simulation, and
// remembers the collections that it has looked up.
class HeldState : public committer::ValidatedBlocks {
 public:
  // No values are held unless `sets` is given.
  explicit HeldState(committer::ValidatedBlocks blocks, std::optional<CommittedReader> sets = std::nullopt)
      : ValidatedBlocks(std::move(blocks)), sets_(std::move(sets)) {}

  base::Result<std::shared_ptr<const StateView>> Freeze() const override;
  base::Result<std::string> CollectionsFor(base::ByteView chaincode, std::uint64_t block) const override;
  base::Result<std::optional<KeyValue>> ReadPrivate(base::ByteView chaincode, base::ByteView collection,
                                                    base::ByteView key) const override;
  base::Result<void> CheckPrivateQuery(base::ByteView chaincode, base::ByteView collection,
                                       const std::string& caller) const override;
  base::Result<void> ScanPrivate(base::ByteView chaincode, base::ByteView collection, base::ByteView start,
                                 base::ByteView end, const VisitPrivate& visit) const override;
  base::Result<std::shared_ptr<committer::PrivateCursor>> OpenPrivate(base::ByteView chaincode,
                                                                      base::ByteView collection,
                                                                      const query::IndexRange& range) const override;

 private:
  std::optional<CommittedReader> sets_;
  mutable std::optional<committer::CollectionHistory> collections_;
};

}  // namespace grapevine::privatestore
