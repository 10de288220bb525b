// Private data of committed transactions on the disk, and what is known of sets that are missing.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/executor.h"
#include "base/files.h"
#include "base/result.h"
#include "privatestore/sets/private_set.h"
#include "privatestore/sets/set_keys.h"
#include "privatestore/store/reader_heights.h"
#include "privatestore/store/value_indexes.h"
#include "state/state_reader.h"

namespace grapevine::privatestore {

// The amount of data that the store has of one collection.
struct CollectionUse {
  std::uint64_t held = 0;  // sets that are here
  std::uint64_t bytes = 0;
  std::uint64_t missing = 0;
  std::uint64_t expired = 0;  // sets that are gone, because their time was over
  std::uint64_t purged = 0;   // keys that were purged

  friend bool operator==(const CollectionUse&, const CollectionUse&) = default;
};
using CollectionUses = std::map<CollectionName, CollectionUse>;

// Blocks whose private data was looked at: all below `next`, but for those from `older` up to `older_end`.
struct GatherProgress {
  std::uint64_t next = 0;
  std::uint64_t older = 0;
  std::uint64_t older_end = 0;
  // The stage of the work on the blocks before the ledger's first one. It is empty before and after that work.
  std::string snapshot_key{};

  // The last damage of the index (base::kDamageMark) that was noticed.
  std::string damage{};
  // Private data of blocks below it was here and is lost; 0: nothing is, or nobody has it.
  std::uint64_t lost_to = 0;
  base::WallTime lost_since{};  // in seconds

  // The store was derived from the chain up to the block with this number and header hash, which is empty if unknown.
  std::uint64_t marked_block = 0;
  std::string marked_hash{};
  // The ledger began with this block. Releases up to 0.5 left it out, and marked that block instead of their last one.
  std::optional<std::uint64_t> first_block{};
  // While this is true, records that no block explains are looked for, too.
  bool is_comparing = false;
  // While this is not empty, the store's content is being set aside as that of the earlier ledger with this id.
  std::string set_aside_as{};

  // Returns whether the store has not yet found out which sets it has lost.
  bool is_searching() const { return lost_to > 0 && older < older_end; }
  // Returns whether the store's sets of this block are all that the peer has of it, and were compared with it.
  bool HasSettled(std::uint64_t block) const {
    return !is_comparing && block < next && (block < older || block >= older_end);
  }
  // Has the blocks from `first` on looked at again.
  void Revisit(std::uint64_t first) {
    if (older >= older_end || first <= older) {
      older = first;
      snapshot_key.clear();
    }
    older_end = std::max(older_end, next);
  }

  friend bool operator==(const GatherProgress&, const GatherProgress&) = default;
};

// A value of a key that a purge has removed.
struct PurgedValue {
  SetPlace place;   // where it was written
  std::string key;  // the unhashed key
};

// The transaction at `place` has purged the key with this hash.
struct KeyPurge {
  SetPlace place;
  std::string key_hash;

  friend auto operator<=>(const KeyPurge&, const KeyPurge&) = default;
};

// A purge or expiry has reached a missing set. The states after its block and below `whole_at` lack values for good.
struct OvertakenSet {
  SetPlace place;
  std::uint64_t whole_at = 0;
  bool has_rest = false;  // Its other keys are still missing.
};

// A range that includes both ends.
struct BlockRange {
  std::uint64_t first = 0;
  std::uint64_t last = 0;

  // The smallest one that has all blocks of both.
  static BlockRange Around(const std::optional<BlockRange>& a, const BlockRange& b) {
    return a ? BlockRange{std::min(a->first, b.first), std::max(a->last, b.last)} : b;
  }
  friend bool operator==(const BlockRange&, const BlockRange&) = default;
};

// Says why content was removed, in ascending order of urgency.
enum class Removal : std::uint8_t { kNone, kUncommitted, kExpiry, kOther, kPurge };

// What a CommittedStore has changed. Removed content stays on the disk until KeyValueIndex::Compact has been there.
struct StoreChanges {
  std::vector<BlockRange> garbage{};  // Content of these blocks was removed, after Load also by an earlier process.
  IndexGarbage index_garbage{};       // Entries in these ranges of the indexes were removed.
  Removal removal = Removal::kNone;   // This is the most urgent cause of the garbage.
  std::vector<PurgedValue> purged{};
  std::vector<SetPlace> found{};    // These sets were missing, and no longer are.
  std::vector<SetPlace> arrived{};  // A copy of each of these found sets was stored.
  std::vector<OvertakenSet> overtaken{};
};

// What outlives the block in which a set was committed.
struct SetFacts {
  std::string key_hashes;          // 32 bytes each
  std::uint64_t expires_with = 0;  // the block with which it goes; 0: it stays
};

// The block with which a set goes; 0: it stays.
using FindEnd = std::function<base::Result<std::uint64_t>(const SetPlace& place)>;

// Returns the keys whose values outlive an expired set, and the block with which they are checked again.
using FindRenewed = std::function<base::Result<SetFacts>(const SetPlace& place, base::ByteView rwset)>;

// A set that is held in part counts as kHeld here, and has a MissingRecord too.
enum class Standing : std::uint8_t { kUnknown, kHeld, kMissing };

struct MissingRecord {
  std::string tx_id;
  std::string hash;  // empty: its block was never here, and `facts` need not name all keys
  std::vector<wire::PkiId> endorsers;
  SetFacts facts;
  base::WallTime since{};   // in seconds
  bool is_awaited = false;  // The transaction is valid, its block was new, and the threshold has not passed.
  // These are the hashes of the set's values, in order. Releases up to 0.7 stored them only for sets without a `hash`.
  std::string value_hashes{};
};

// The keys of an index whose values are the held sets of these blocks, or their sets of another kind.
KeyRange ContentKeys(const std::string& channel, const BlockRange& blocks, char kind = kHeldKind);

// Any thread, also while CommittedStore writes. The index must outlive it.
class CommittedReader {
 public:
  CommittedReader(base::KeyValueIndex& index, const std::string& channel) : index_(&index), prefix_(channel + '\0') {}
  // The store's writer looks at `heights` before it prunes the indexes.
  CommittedReader(base::KeyValueIndex& index, const std::string& channel, std::shared_ptr<ReaderHeights> heights)
      : index_(&index), prefix_(channel + '\0'), heights_(std::move(heights)) {}

  // Returns a copy for whose lifetime the indexes serve world states from this height on. Call it on the writer's
  // executor.
  CommittedReader PinnedAt(std::uint64_t height) const;

  // False: what follows waits until the index is open.
  bool IsOpen() const { return index_->IsOpen(); }
  // The private read-write set without purged keys; nothing if it is not here.
  base::Result<std::optional<std::string>> Read(const SetPlace& place) const;
  base::Result<Standing> StandingOf(const SetPlace& place) const;
  base::Result<std::optional<MissingRecord>> FindMissing(const SetPlace& place) const;
  // The transactions whose sets name the key, oldest first: block, index in it.
  base::Result<std::vector<std::pair<std::uint64_t, std::uint64_t>>> TransactionsWith(const CollectionName& collection,
                                                                                      base::ByteView key_hash) const;
  // Visits the same transactions from `oldest` on, until `visit` returns false.
  base::Result<void> ScanTransactionsWith(const CollectionName& collection, base::ByteView key_hash,
                                          const state::Version& oldest,
                                          const std::function<bool(const state::Version&)>& visit) const;
  // Visits what is held of blocks from `first` up to `end` in their order, until `visit` returns false.
  base::Result<void> ForEachHeld(std::uint64_t first, std::uint64_t end,
                                 const std::function<bool(const SetPlace& place, base::ByteView rwset)>& visit) const;
  // Returns whether a long wait for private data had kept this block from listeners when the reader was pinned.
  bool IsInOutage(std::uint64_t block) const { return block >= outage_; }
  // Returns the sets of such a block that have expired during the wait, without purged keys.
  base::Result<std::map<SetPlace, std::string>> ReadExpiredInOutage(std::uint64_t block) const;
  // Lists missing sets in the opposite order to ListMissing.
  base::Result<std::vector<std::pair<SetPlace, MissingRecord>>> ListLaterMissing(const SetPlace& after,
                                                                                 std::size_t max) const;
  // Newest blocks first, behind `after` if that is set.
  base::Result<std::vector<std::pair<SetPlace, MissingRecord>>> ListMissing(const std::optional<SetPlace>& after,
                                                                            std::size_t max) const;
  // Returns the places of the missing sets of one block.
  base::Result<std::vector<SetPlace>> MissingIn(std::uint64_t block) const;

  // Returns whether the key was purged by a transaction that does not come before `place`.
  base::Result<bool> WasPurged(const SetPlace& place, base::ByteView key_hash) const;

  // Returns the progress that has reached the disk.
  base::Result<GatherProgress> ReadProgress() const;

  base::Result<CollectionUse> ReadUse(const CollectionName& collection) const;
  // Returns the block below which the loss of the collection's values is accepted.
  base::Result<std::uint64_t> ReadAcceptedEnd(const CollectionName& collection) const;
  // Returns the block below which the world state of this height may lack values that no missing set names, or 0.
  base::Result<std::uint64_t> ReadUnrecordedEnd(const CollectionName& collection, std::uint64_t height) const;
  // Returns the rule for queries over incomplete collections. It is null for a reader without ReaderHeights.
  QueryGuard* guard() const { return heights_ == nullptr ? nullptr : &heights_->guard(); }

  // Damage may bring purged values back, until the blocks are processed again. Fails with kUnavailable if that may
  // concern sets from `block` on. Call it before reading sets that leave this peer.
  base::Result<void> CheckPurgesHold(std::uint64_t block) const;
  // These also fail while lost sets of the block or collection are searched for, because an answer would lack them.
  // Another thread may recover the store at any time, so call them after reading, too.
  base::Result<void> CheckNothingLost(std::uint64_t block) const;
  base::Result<void> CheckNothingLost(const CollectionName& collection) const;

  // Returns the ids that CommittedStore::SampleTransaction has remembered for blocks below `end`.
  base::Result<std::vector<std::string>> ListSamples(std::uint64_t end) const;
  // Looks for the remembered transactions from before the chain's snapshot. Returns true if there are some, and the
  // snapshot has all of them. Fails with kInvalid if it has none of them, since it is then another network's.
  // A chain without `beginning()` need not know these transactions, and is never taken for another network.
  base::Result<bool> CheckSnapshot(const committer::StateView& chain) const;

 protected:
  std::string Key(char kind, base::ByteView rest) const;

  base::KeyValueIndex* index_;
  std::string prefix_;

 private:
  friend class CommittedValues;
  friend class LackingKeys;
  friend class ValueCursor;
  friend class ValueFinder;

  // Returns the newest sets that name a key, and the older ones that may have its value in a world state of this
  // height. The newest one comes first.
  base::Result<std::vector<state::Version>> CandidatesFor(const CollectionName& collection, base::ByteView key,
                                                          std::uint64_t height) const;

  // Returns the progress if sets from `block` on may be lost. Fails as CheckPurgesHold does.
  base::Result<std::optional<GatherProgress>> FindLoss(std::uint64_t block) const;

  const RemovedSets* removed() const { return heights_ == nullptr ? nullptr : heights_->removed().get(); }

  std::shared_ptr<ReaderHeights> heights_;
  std::shared_ptr<const void> pin_;
  std::uint64_t outage_ = kNoOutage;
};

// The only writer. One thread at a time; every method may block on the disk. Changes are collected until Write; a crash
// loses the last ones, and the progress with them. After an error the store must be loaded again.
class CommittedStore : public CommittedReader {
 public:
  using CommittedReader::CommittedReader;

  // Reads progress and use, unless they are known. Nothing as progress: no block was looked at yet.
  base::Result<void> Load();
  // Forgets all that, and changes that are not written.
  void Reload() {
    loaded_ = false;
    changes_.found = changes_.arrived = {};
    changes_.overtaken.clear();
  }
  const std::optional<GatherProgress>& progress() const { return progress_; }
  // Goes to the disk with the next change, or after some blocks.
  void SetProgress(const GatherProgress& progress) { progress_ = progress; }
  // Goes to the disk now.
  base::Result<void> WriteProgress(const GatherProgress& progress);
  const CollectionUses& uses() const { return uses_; }

  // The set belongs to `place`, where nothing is known yet, or what is known is `missing`.
  base::Result<void> Hold(const SetPlace& place, base::ByteView rwset, const SetFacts& facts, bool was_missing);
  // False if it need not be asked for: all that it wrote was purged since.
  base::Result<bool> Miss(const SetPlace& place, const MissingRecord& record);
  // Call this for a missing set with its hashed writes. Queries then find the values that earlier sets have, too.
  base::Result<void> IndexEarlierValues(const SetPlace& place, const std::vector<const state::KeyWrite*>& writes) {
    return indexes_.Restore(place, writes, batch_);
  }
  // The set is missing already; more is known of it now.
  void Note(const SetPlace& place, const MissingRecord& record);
  // The set was missing, and is whole or no longer needed. It `has_arrived` if a copy of it is being stored.
  void EndMissing(const SetPlace& place, bool has_arrived = false);
  // Changes the held set, which is `before`. Every change of one goes through here, and what it loses is erased.
  void Replace(const SetPlace& place, std::optional<base::ByteView> before, std::optional<base::ByteView> after,
               Removal cause = Removal::kOther);
  // Adds changes that delete values of a block to the batch, and notes in the same batch that they must leave the disk.
  // The cause is kNone only if the store keeps the same values elsewhere. Any block's erasure includes the pushed sets.
  void Erase(base::IndexBatch removal, std::uint64_t block, Removal cause = Removal::kOther);
  // Indexes a set, so that it is found when it expires or one of its keys is purged.
  void Describe(const SetPlace& place, const SetFacts& facts);
  // Clears MissingRecord::is_awaited of the sets that are still missing, and writes.
  base::Result<void> EndWaits(const std::vector<SetPlace>& places);
  // Lets queries and listeners go on without the collection's missing values of blocks below `end`. The sets stay
  // missing, and are still asked for. A lower `end` than the stored one changes nothing.
  base::Result<void> AcceptLoss(const CollectionName& collection, std::uint64_t end);
  // Withdraws every acceptance. Call it when the store has lost data, since nobody has accepted that.
  base::Result<void> ForgetAcceptedLosses();
  // Withdraws the acceptances of release 0.7 that end at or below this height, because its take-over made them by
  // itself. It writes.
  base::Result<void> ForgetTakeOverAcceptances(std::uint64_t taken_over_height);
  // Notes that world states below `height` may have keys of this set, although it is neither held nor missing.
  base::Result<void> NoteUnrecorded(const SetPlace& place, std::uint64_t height);
  base::Result<void> Write() { return Write(false); }
  // A crash loses nothing any more that was written until now, the progress included.
  base::Result<void> Sync();
  // Other changes of the same index that go with the next Write.
  base::IndexBatch& batch() { return batch_; }

  // Whether the time of such a set is over.
  bool IsOver(const SetFacts& facts) const {
    return facts.expires_with != 0 && progress_ && facts.expires_with < progress_->next;
  }
  // Removes at most `max` of the sets that expire with blocks up to this one, and returns whether more are left.
  base::Result<bool> Expire(std::uint64_t block, std::size_t max);
  // This overload leaves the renewed values in their sets.
  base::Result<bool> Expire(std::uint64_t block, std::size_t max, const FindRenewed& find_renewed);
  // A valid transaction has purged the key: nothing that this or an earlier transaction wrote stays.
  base::Result<void> Purge(const CollectionName& collection, base::ByteView key_hash, std::uint64_t block,
                           std::uint64_t transaction);
  // Applies the purges of one block, and rewrites each set once.
  base::Result<void> Purge(const std::vector<KeyPurge>& purges);
  // Returns whether any key of the set's collection was purged.
  bool HasPurges(const SetPlace& place) const;
  // Lists the last purge of up to `max` keys, in the order of collections and hashes, beginning behind `after`.
  base::Result<std::vector<KeyPurge>> ListPurges(const std::optional<KeyPurge>& after, std::size_t max) const;
  // Forgets a listed purge that the chain does not have.
  void ForgetPurge(const KeyPurge& purge);
  // Returns WasPurged as a test for the keys of one set. An error makes the answers worthless and is left in `error`.
  KeyTest PurgedKeysOf(const SetPlace& place, base::Result<void>& error) const;

  // Sets where removed values are kept for readers of older world states. By default they are not kept.
  void SetRemovedSets(std::shared_ptr<RemovedSets> removed) { removed_ = std::move(removed); }
  // Does the same, and reports there what was removed before. Later calls with the same object do nothing.
  base::Result<void> ContinueRemovedSets(const std::shared_ptr<RemovedSets>& removed);
  // Keeps values that are about to be removed, for the readers of world states below `height`.
  void KeepForReaders(const SetPlace& place, base::ByteView rwset, std::uint64_t height);
  // Does the same with a set that expires, and also keeps it for the time of an outage.
  void KeepExpired(const SetPlace& place, base::ByteView rwset, std::uint64_t height);

  // Returns what has changed since the last call. Call it after the last Write of a job.
  StoreChanges TakeChanges();
  // Other code removes content of the block from the same index.
  void LeaveGarbage(std::uint64_t block) { Erase({}, block); }
  // All garbage that TakeChanges has told of has left the disk.
  void GarbageIsGone();

  // Does and writes the next part of the work on the indexes. `wanted` has the indexes of fields, or is null if they
  // are not known. No query reads a world state below the height `oldest_reader`.
  base::Result<IndexWork> UpdateIndexes(const committer::StateView& chain, const std::vector<IndexedCollection>* wanted,
                                        std::uint64_t oldest_reader);

  // Sets where queries learn for which world states the index by key is exact. By default they check every row.
  void SetExactIndex(std::shared_ptr<ExactIndex> exact) { exact_ = std::move(exact); }
  // Tells them what holds now. Call it after UpdateIndexes, with the height of its chain.
  void PublishExactIndex(std::uint64_t height);

  // What the index says of its damage; empty: nothing.
  base::Result<std::string> DamageMark() const;
  // Mends the store after damage, when records may be gone, and removed ones may be back. Puts in order what is left,
  // and counts it; the blocks have to tell what is not. `progress` is that from now on. Takes as long as reading
  // everything.
  base::Result<void> Mend(const FindEnd& find_end, const GatherProgress& progress);
  // Counts the held and missing sets again. It reads all of them.
  base::Result<void> Recount();
  // Call this while the records of the collections are being deleted, so that Write does not store them again.
  void ForgetUses() {
    uses_.clear();
    changed_uses_.clear();
  }
  // Remembers a transaction, by which a later snapshot is recognised. The newest one stays, and one for each doubling
  // of the height.
  void SampleTransaction(const SetPlace& place, base::ByteView id);
  // Remembers transactions of the ledger's snapshot in the same way.
  void SampleSnapshot(std::uint64_t last_block, const std::vector<std::string>& ids);

 private:
  struct Difference {
    base::ByteView lost;   // These entries were taken out of a set that stays.
    bool has_new = false;  // The set has entries that it did not have.
  };

  // Works like Replace, for a caller that knows how the sets differ.
  void Change(const SetPlace& place, std::optional<base::ByteView> before, std::optional<base::ByteView> after,
              const Difference& difference, Removal cause);
  CollectionUse& UseOf(const SetPlace& place);
  bool MustWriteProgress() const;
  void PutProgress();
  void WithdrawExactIndex();
  void NoteRemoval(const SetPlace& place, std::uint64_t height);
  base::Result<void> Write(bool sync);
  base::Result<void> MendHeld(const FindEnd& find_end);
  base::Result<void> MendMissing();
  base::Result<void> MendSet(const SetPlace& place, const SetFacts& facts);
  base::Result<void> ExpireSet(const SetPlace& place, base::ByteView key_hashes, std::uint64_t block,
                               const FindRenewed& find_renewed);
  base::Result<void> Trim(const SetPlace& place, const KeyTest& goes, std::uint64_t readers_below);
  base::Result<bool> LacksOnlyPurged(const SetPlace& place, base::ByteView key_hashes, const SetFacts& facts) const;

  bool loaded_ = false;
  std::optional<GatherProgress> progress_;
  std::optional<GatherProgress> written_progress_;
  CollectionUses uses_;
  std::set<CollectionName> changed_uses_;
  base::IndexBatch batch_;
  std::uint64_t expired_to_ = 0;       // nothing is left that goes with blocks up to this one
  std::optional<BlockRange> garbage_;  // the range that the index records
  StoreChanges changes_;
  std::shared_ptr<RemovedSets> removed_;
  std::shared_ptr<ExactIndex> exact_;
  ValueIndexes indexes_{*index_, prefix_};
};

}  // namespace grapevine::privatestore
