// Keeps purged and expired values in memory for the invocations that read an older world state. So the store removes
// them at once, and no reader delays their erasure from the disk.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/worker_shared.h"
#include "privatestore/store/reader_heights.h"
#include "privatestore/store/value_entries.h"

namespace grapevine::privatestore {

// The store's jobs write it, and the jobs of queries read it through RemovedValues. Only workers use it.
class RemovedSets {
 public:
  // Beyond this size the oldest sets are dropped, and the readers that may need them get an error. The
  // sets that expire during an outage have the same bound, beyond which the newest are not kept.
  static constexpr std::size_t kMaxBytes = std::size_t{64} << 20;

  // Drops the sets that no world state from this height on needs, unless they expired after the block at which an
  // outage has begun.
  void SetOldestReader(std::uint64_t height, std::uint64_t outage = kNoOutage);
  // Keeps values that world states below `height` may have. Call it before their removal is written.
  void Keep(const SetPlace& place, base::ByteView rwset, std::uint64_t height, bool has_expired = false);
  using Sets = std::map<SetPlace, std::shared_ptr<const std::string>>;
  // Returns the expired sets of a block that are kept. They may have keys that were purged later.
  Sets ExpiredIn(std::uint64_t block) const;
  // Reports that values are gone which world states below `height` may have. Their readers get an error.
  void SetLost(const CollectionName& collection, std::uint64_t height);

 private:
  friend class RemovedValues;
  struct Set {
    CollectionName collection;
    std::uint64_t height = 0;
    std::shared_ptr<const std::string> rwset;
  };

  struct Queue {
    void DropFirst();

    std::uint64_t oldest_reader = 0;
    std::deque<Set> sets;
    std::uint64_t dropped = 0;  // So many sets came before the first one.
    std::size_t bytes = 0;
    std::uint64_t needed_below = 0;                      // No state from this height on needs any of the sets.
    std::map<CollectionName, std::uint64_t> lost_below;  // States below these heights may need a dropped set.

    std::uint64_t outage = kNoOutage;
    Sets expired;
    std::deque<std::pair<std::uint64_t, Sets::iterator>> expired_at;  // These are their heights, in ascending order.
    std::size_t expired_bytes = 0;
  };

  base::WorkerShared<Queue> queue_;
};

// Shows one reader the values that were removed from a collection after its world state. The reader asks the store
// first and this object second, so that it finds a value that is being removed. One thread at a time.
class RemovedValues {
 public:
  // `sets` is borrowed. There are no values if it is null, or `height` is 0.
  RemovedValues(const RemovedSets* sets, CollectionName collection, std::uint64_t height)
      : sets_(sets), collection_(std::move(collection)), height_(height) {}

  // Appends the newly removed values to values(). Fails with kUnavailable if some are lost.
  base::Result<void> Update();
  // The caller must compare these values with its world state.
  const std::vector<WrittenValue>& values() const { return values_; }
  // Calls Update, and returns the key's value with this hash if it was removed.
  base::Result<std::optional<std::string>> Find(base::ByteView key, base::ByteView value_hash);

 private:
  const RemovedSets* sets_;
  CollectionName collection_;
  std::uint64_t height_;
  std::uint64_t seen_ = 0;
  std::vector<std::shared_ptr<const std::string>> rwsets_;  // These own the bytes of the values.
  std::vector<WrittenValue> values_;
  std::multimap<base::ByteView, base::ByteView> by_key_;  // It has the first values, as far as Find has needed them.
};

}  // namespace grapevine::privatestore
