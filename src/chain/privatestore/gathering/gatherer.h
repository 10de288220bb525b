// Brings the private data of committed transactions together: what this node has a right to is kept, what is not here
// is noted.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/executor.h"
#include "base/files.h"
#include "base/result.h"
#include "committer/state_view.h"
#include "ledger/block_store.h"
#include "privatestore/config.h"
#include "privatestore/sets/missing_set.h"
#include "privatestore/store/committed_store.h"
#include "privatestore/store/transient_store.h"

namespace grapevine::privatestore {

struct GatherJob;

struct Gathered {
  std::vector<MissingSet> missing;  // noted just now
  std::size_t wrong = 0;            // pushed sets that are not what the transactions say
  std::size_t blocks = 0;           // blocks that were looked at
  bool more = false;                // there are more of them
  std::size_t new_missing = 0;      // The first so many entries of `missing` belong to new blocks.
  bool has_foreign_sets = false;    // It is true once if the store keeps hidden sets that this chain does not prove.
};

// Everything may be done again after a crash, with the same outcome. Used by one job at a time; every method may block
// on the disk.
class Gatherer {
 public:
  // `organization` is the own MSP id. `pushed` must outlive the gatherer and be used by the same jobs.
  // `blocks` are those of the ledger, which confirm the store while their validation is behind.
  Gatherer(base::KeyValueIndex& index, const std::string& channel, std::string organization, TransientStore& pushed,
           PrivateDataLimits limits, std::optional<ledger::BlockReader> blocks = std::nullopt);

  // Call this first in each job, and do nothing else unless it returns true. If the store was derived from another
  // ledger, each call hides a part of its sets. Gather then brings back the keys that this ledger proves.
  base::Result<bool> Confirm(committer::StateView& chain);
  // Call this next. Compares what is here with what should be: blocks below `noted` were looked at,
  // according to a note that outlives the store. After a loss all blocks are looked at again that may have something to
  // do with it (GatherProgress::lost_to). False: the store is damaged, and as long as the chain tells of fewer blocks
  // than were looked at, nothing else can be done with it.
  base::Result<bool> NoticeLoss(committer::StateView& chain, std::uint64_t noted, base::WallTime now);
  // Reads once how far a Fabric peer has committed this ledger, and withdraws what a take-over by release 0.7 has
  // accepted. Call it before a loss is accepted. Gather calls it too.
  base::Result<void> NoticeTakeOver();
  // Last in each job. It is over when nothing is missing any more, or with `is_in_vain`: nobody has what is.
  base::Result<void> EndLoss(bool is_in_vain);

  // Looks at the next blocks, as many as one job should: new ones first, then older ones that have not been looked at,
  // or in which more is of interest since a collection has admitted the organisation.
  base::Result<Gathered> Gather(committer::StateView& chain, base::WallTime now);
  // A set of this transaction was pushed just now: too late, if the transaction is committed.
  base::Result<Gathered> LookAgain(committer::StateView& chain, const std::string& tx_id, base::WallTime now);
  // Tells for each set whether it is what was committed, or is no longer missing. Each key that the chain proves is
  // kept.
  base::Result<std::vector<bool>> Complete(committer::StateView& chain, std::span<const ReceivedSet> sets);
  // Returns the sets of which the last call of Complete got only a part, and nothing wrong.
  std::vector<SetPlace> TakePartial() { return std::exchange(partial_, {}); }

  // Reads again what is there. Call it after an error, before anything else.
  void Reload();

  // Returns whether the held sets are known to be this ledger's.
  bool is_confirmed() const;
  // Returns the height below which readers find all sets that are here.
  std::uint64_t gathered_to() const;
  // Returns the lowest block for which an imported or hidden set may still become readable.
  std::uint64_t waiting_from() const;
  // Returns the height up to which hidden sets wait for their blocks, or 0.
  std::uint64_t hidden_to() const;
  CommittedStore& store() { return store_; }

 private:
  struct Passes;

  GatherJob NewJob(committer::StateView& chain, base::WallTime now);
  bool IsRestoringSnapshot() const;
  base::Result<void> LookAtNewBlocks(GatherJob& job);
  base::Result<void> LookAtSnapshot(GatherJob& job);
  base::Result<void> LookAtOlderBlocks(GatherJob& job);
  base::Result<void> ContinueComparison(GatherJob& job);
  base::Result<void> UseEarlierSets(GatherJob& job);
  // Returns the next block for which imported sets wait although Gather will not come to it.
  base::Result<std::optional<std::uint64_t>> FindPassedImport(std::uint64_t height);
  base::Result<void> UsePassedImports(GatherJob& job);
  base::Result<void> Mend(committer::StateView& chain, GatherProgress progress, const std::string& damage);

  CommittedStore store_;
  std::string organization_;
  TransientStore& pushed_;
  PrivateDataLimits limits_;
  base::KeyValueIndex& index_;
  std::string channel_;
  // No set from a Fabric peer's store waits for a lower block. Keeping this saves a search past the removed ones.
  std::uint64_t imported_from_ = 0;
  std::vector<SetPlace> partial_;
  std::shared_ptr<Passes> passes_;
};

// Missing sets that are known already, newest blocks first, behind `after` if that is set. Any thread.
base::Result<std::vector<MissingSet>> ListMissingSets(const CommittedReader& store, committer::StateView& chain,
                                                      const std::optional<SetPlace>& after, std::size_t max);
// Lists them in the opposite order.
base::Result<std::vector<MissingSet>> ListLaterMissingSets(const CommittedReader& store, committer::StateView& chain,
                                                           const SetPlace& after, std::size_t max);

}  // namespace grapevine::privatestore
