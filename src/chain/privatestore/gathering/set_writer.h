// Hands what changes private data on the disk to one job after the other: pushes, sets that others gave, new blocks.
// Internal to the library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "base/files.h"
#include "ledger/block_store.h"
#include "privatestore/config.h"
#include "privatestore/gathering/store_health.h"
#include "privatestore/gathering/store_job.h"
#include "privatestore/store/compaction.h"

namespace grapevine::privatestore {

// Borrowed; must outlive the writer and the workers' jobs.
struct SetWriterParts {
  base::KeyValueIndex& index;
  ledger::BlockReader blocks;  // the ledger's blocks, `height` of them
  std::uint64_t height = 0;
  std::string organization;       // own MSP id
  committer::GetStateView chain;  // empty: nothing is validated here, and sets are kept as they were pushed
  // The store of the channel's previous writer, whose last job the new one waits for. Null: there was none.
  std::weak_ptr<const void>* previous_store = nullptr;
  std::shared_ptr<ReaderHeights> readers = std::make_shared<ReaderHeights>();
  std::function<bool()> is_current = {};  // See PrivateDataParts.
};

// Says which removed values may still be on the disk.
struct Unerased {
  bool purged = false;
  bool expired = false;
  bool uncommitted = false;  // Uncommitted sets may have keys that were purged after their endorsement.
};

// What arrives while a job runs is done together by the next one. One executor. Destroying it suppresses what is
// pending; a job under way goes on.
class SetWriter {
 public:
  using Done = std::move_only_function<void(const base::Result<void>&)>;
  using Compared = std::move_only_function<void(const std::vector<bool>& right)>;

  SetWriter(base::Environment environment, SetWriterParts parts, const std::string& channel,
            const PrivateDataConfig& config, PrivateDataLimits limits);
  ~SetWriter();
  SetWriter(const SetWriter&) = delete;
  SetWriter& operator=(const SetWriter&) = delete;

  // Whether a set of so many bytes has room among those that wait for the disk.
  bool HasRoom(const wire::PkiId& sender, std::size_t bytes) const;
  // Whether so much is kept that a client may be near the end of its share.
  bool IsFillingUp() const;
  // `done` runs once, as an event of its own, with success when the set is durable. See TransientStore::Add.
  void Store(PushedSet set, Done done);
  // Sets that were missing. `done` gets which of them are what was committed; those are kept. Nothing: they could not
  // be compared.
  void Complete(std::vector<ReceivedSet> sets, Compared done);
  // Records that these sets were awaited in vain, so that they are not awaited again after a restart.
  void EndWaits(const std::vector<SetPlace>& places);
  // See CommittedStore::AcceptLoss. `done` runs once, in a later event, with success when that is durable.
  void AcceptLoss(const CollectionName& collection, std::uint64_t end, Done done);
  // The ledger has grown, or more of its blocks are validated.
  void SetHeight(std::uint64_t height);
  // Builds these indexes of rich queries, and removes all others.
  void KeepIndexes(std::vector<IndexedCollection> indexes);

  // The store's use as of the last job; empty until the store was read.
  const StoreUse& use() const { return use_; }
  const CollectionUses& collections() const { return uses_; }
  // Blocks below it have been looked at.
  std::uint64_t gathered_to() const { return gathered_to_; }
  // Returns whether the ledger has confirmed the store. No committed set may leave the peer before that.
  bool is_confirmed() const { return waiting_from_.has_value(); }
  // Returns the lowest block whose sets may be here without being readable yet.
  std::uint64_t waiting_from() const { return waiting_from_.value_or(0); }
  const StoreHealth& health() const { return health_; }
  Unerased unerased() const { return {compaction_.has_purged(), compaction_.has_expired(), has_purged_copies()}; }
  // Everybody who is there was asked in vain for all that is missing: a loss ends with that.
  void GiveUpLoss();
  // Reports that stored data could not be read. The next job finds out what is left.
  void Suspect();
  // Runs after each job: what is held, missing or looked at may have changed. One observer.
  void OnChange(std::function<void()> changed) { on_change_ = std::move(changed); }
  // Runs after each job, before any other callback. It must not destroy the writer. One observer.
  void OnOutcome(std::function<void(const StoreOutcome&)> observe) { on_outcome_ = std::move(observe); }
  // Whether there may be anything that was pushed.
  bool empty() const { return loaded_ && use_.sets == 0; }

 private:
  struct Push {
    PushedSet set;
    Done done;
  };
  struct Comparison {
    std::vector<ReceivedSet> sets;
    Compared done;
  };
  // A job under way, and who waits for it.
  struct Job {
    std::shared_ptr<const StoreWork> work;
    base::SteadyTime since;
    std::vector<Done> pushed;                                  // one for each set
    std::vector<std::pair<std::size_t, Compared>> received{};  // how many of the sets each one asked about
    std::vector<Done> accepted{};
    base::Handle handle{};
  };

  void Begin();
  void WorkIfNeeded();
  void Work();
  void Worked(StoreOutcome outcome);
  void Count(const StoreOutcome& outcome);
  void TellOfPurged(const StoreOutcome& outcome);
  void BeginSweep();
  void ContinueSweep(const StoreWork& work, const StoreOutcome& outcome);
  bool has_purged_copies() const { return needs_sweep_ || sweep_ || swept_.waiting_sets > 0; }
  bool PurgeIsDue() const;
  // Whether blocks have come whose private data may be here.
  bool HasNewBlocks() const { return !parts_.chain && checked_to_ < height_ && !empty(); }

  base::Environment environment_;
  SetWriterParts parts_;
  const std::string channel_;
  PrivateDataConfig config_;
  PrivateDataLimits limits_;
  std::function<void()> on_change_;
  std::function<void(const StoreOutcome&)> on_outcome_;
  const std::shared_ptr<PrivateStore> store_;  // used by the one job only
  base::Counter& wrong_;
  base::Gauge& sets_gauge_;
  base::Gauge& bytes_gauge_;
  base::Histogram& gather_durations_;
  base::Histogram& purge_durations_;
  base::Gauge& copies_gauge_;
  StoreHealth health_;
  Compaction compaction_;

  std::deque<Push> pushes_;
  std::vector<Comparison> comparisons_;
  std::vector<SetPlace> overdue_;
  std::map<CollectionName, std::uint64_t> accepted_;
  std::vector<Done> acceptances_;
  std::optional<Job> job_;
  std::size_t waiting_bytes_ = 0;                // with those that are being written
  std::map<wire::PkiId, std::size_t> bytes_of_;  // their size by sender; no entry is 0
  std::uint64_t height_;
  std::uint64_t checked_to_;  // without a chain: blocks below it have been compared with what is kept
  std::uint64_t purged_at_ = 0;
  bool more_to_purge_ = false;
  bool more_to_gather_ = false;
  bool loss_is_final_ = false;
  bool loaded_ = false;
  StoreUse use_;
  CollectionUses uses_;
  std::uint64_t gathered_to_ = 0;
  std::optional<std::uint64_t> waiting_from_;
  std::shared_ptr<const std::vector<IndexedCollection>> indexes_;  // null: they are not known
  std::uint64_t purged_keys_ = 0;
  bool needs_sweep_ = false;         // No sweep has begun since the last purge.
  std::optional<PurgeSweep> sweep_;  // This sweep is under way.
  PurgeSweep swept_;                 // This one has ended last.
  std::optional<base::Handle> next_sweep_;
  std::optional<std::pair<base::WallTime, std::uint64_t>> current_at_;  // The chain had this height at this time.
  base::Handle retry_;
  bool pauses_ = false;  // before the first job, and after an error
  base::Lifetime lifetime_;
};

}  // namespace grapevine::privatestore
