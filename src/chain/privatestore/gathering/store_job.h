// Everything that changes a channel's private data on the disk: one job at a time on the workers does what has come up.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/executor.h"
#include "base/files.h"
#include "base/result.h"
#include "committer/state_view.h"
#include "ledger/block_store.h"
#include "privatestore/config.h"
#include "privatestore/gathering/gatherer.h"
#include "privatestore/store/transient_store.h"

namespace grapevine::privatestore {

struct StoreWork {
  std::vector<PushedSet> pushed;
  std::vector<ReceivedSet> received;
  std::unique_ptr<committer::StateView> chain;  // null: nothing is validated here
  base::WallTime now{};
  std::uint64_t purge_below = 0;  // pushed sets of lower heights are too old
  // Pushed sets are kept for this many blocks before the first one that was not looked at. Nothing: no block is looked
  // at.
  std::optional<std::uint64_t> retention;
  // The blocks of the ledger that may show pushed sets to be wrong. They are used if there is no chain.
  std::uint64_t first_block = 0;
  std::uint64_t end_block = 0;
  bool garbage_is_gone = false;                                     // nothing that was removed earlier is on the disk
  bool loss_is_final = false;                                       // nobody has what is missing
  std::shared_ptr<const std::vector<IndexedCollection>> indexes{};  // null: the indexes of fields are not known
  std::uint64_t oldest_reader = 0;                                  // No query reads a world state below this height.
  std::shared_ptr<RemovedSets> removed{};                           // It is null if there are no queries.
  std::vector<SetPlace> overdue{};                                  // These sets are no longer awaited.
  std::uint64_t outage = kNoOutage;                                 // See ReaderHeights::outage.
  std::map<CollectionName, std::uint64_t> accepted{};               // See CommittedStore::AcceptLoss.
  std::shared_ptr<ExactIndex> exact{};                              // It is null if there are no queries.
  std::optional<PurgeSweep> sweep{};                                // The job does the next part of it.
};

// Private data that was here and is being looked for.
struct StoreLoss {
  std::uint64_t end = 0;  // the loss concerns blocks below this one
  base::WallTime since{};

  friend bool operator==(const StoreLoss&, const StoreLoss&) = default;
};

struct StoreOutcome {
  std::vector<base::Result<void>> pushed;  // one for each
  std::vector<bool> received;              // one for each: whether it is right; empty if they could not be compared
  base::Result<void> health;               // why not everything could be done
  bool more_to_purge = false;
  Gathered gathered;
  StoreUse pushed_use;
  CollectionUses uses;
  std::uint64_t gathered_to = 0;  // blocks below it have been looked at
  std::optional<StoreLoss> loss;
  std::vector<PurgedValue> purged_values{};
  bool was_foreign = false;  // It is true once if the store has hidden sets of another chain.
  IndexWork indexing{};
  IndexGarbage index_garbage{};
  std::vector<BlockRange> garbage_ranges{};  // Content of these blocks was removed, and may be on the disk.
  std::vector<SetPlace> found{};             // These sets were missing, and no longer are.
  // These are the awaited sets on the disk. Only the first job, and the first after a failure, list them.
  std::vector<std::pair<SetPlace, MissingRecord>> listed_missing{};
  std::vector<SetPlace> partial{};  // Only a part of these received sets came, and nothing wrong.
  // Once the ledger has confirmed the store, this is the lowest block whose sets may wait for their comparison.
  std::optional<std::uint64_t> waiting_from{};
  std::vector<OvertakenSet> overtaken{};
  Removal removal = Removal::kNone;   // This is the most urgent cause of the garbage.
  std::vector<SetPlace> arrived{};    // A copy of each of these `found` sets was stored.
  bool has_accepted = false;          // The accepted losses are durable.
  std::optional<PurgeSweep> sweep{};  // It is absent unless the job has done a part of it.
};

// One thread at a time; blocks on the disk. `index` must outlive it.
class PrivateStore {
 public:
  PrivateStore(base::KeyValueIndex& index, ledger::BlockReader blocks, const std::string& channel,
               const std::string& organization, PrivateDataLimits limits)
      : blocks_(std::move(blocks)),
        max_missing_(limits.max_missing),
        pushed_(index, channel, limits),
        gatherer_(index, channel, organization, pushed_, limits, blocks_) {}

  StoreOutcome Do(const StoreWork& work);

 private:
  base::Result<void> NoticeDamage();
  base::Result<void> DoWithChain(const StoreWork& work, StoreOutcome& outcome);
  base::Result<void> Report(StoreOutcome& outcome);
  std::uint64_t PurgeBelow(const StoreWork& work);
  void ReadNote();
  base::Result<void> WriteNote(base::WallTime now);
  std::size_t DropWrongSets(std::uint64_t first, std::uint64_t end);

  ledger::BlockReader blocks_;
  std::size_t max_missing_;
  TransientStore pushed_;
  Gatherer gatherer_;
  // Beside the blocks, so that a store that was lost, or is an earlier copy, is known as such: private data of blocks
  // below it was looked at. Never more than what is durable here.
  std::optional<std::uint64_t> noted_;
  base::WallTime noted_at_{};
  std::optional<std::string> damage_mark_;  // as the last job without a chain has seen it
  bool has_listed_missing_ = false;
  bool is_first_job_ = true;
  bool has_reported_hidden_ = false;
};

}  // namespace grapevine::privatestore
