// The records with which a TransientMirror keeps track of its entries in a Fabric peer's transient store, and one
// atomic change of both. One thread; calls block on the disk.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/files.h"
#include "base/result.h"
#include "datafolder/takeover/fabric_transient_store.h"
#include "privatestore/sets/missing_set.h"
#include "privatestore/sets/set_keys.h"
#include "privatestore/store/transient_store.h"

namespace grapevine::datafolder {

enum class MirrorRecord : char {
  kCommitted = 'c',  // The key is a set's place, and the value is its entry.
  kPending = 'p',    // The key is the id of an uncommitted set, and the value is its entry.
  kTrimmed = 't',    // The key is the collection and version of a held set that can have no entry.
  kUse = 'u',        // It is a copy of the use of a collection, which changes with every committed set.
  kRange = 'r',      // The value has two blocks; all committed sets from the first up to the second have entries.
  kErase = 'x',      // The files may still have removed data of the transactions whose ids begin with the key.
  kErasedTo = 'e',   // The value is the last kErase request that has had its turn.
  kOnlyOwn = 'o',    // The value is an opening of the store during which the channel had only the mirror's entries.
  kCovered = 'f',    // The value is an opening of the store; kErase requests cover all that was deleted before it.
};

// A kErase record has at most so many characters of an id, which bounds the number of these records.
inline constexpr std::size_t kErasedIdDigits = 4;
// A record with fewer characters is not urgent. That of an expired set has so many.
inline constexpr std::size_t kExpiredIdDigits = 3;

// The names of a mirror's entries begin with this. Release 873c6478 wrote a number after kOwnTransientEntry.
inline constexpr base::ByteView kMirrorEntry = "grapevine-m";

// Returns the key of a record. A Fabric peer ignores it, and removes it with the channel. Release 873c6478 removes it
// with the entries, because it contains kOwnTransientEntry.
std::string MirrorKey(const std::string& channel, MirrorRecord kind, base::ByteView rest = {});

// Returns the name of the manifest of the database in `folder`, or an empty text. LevelDB and goleveldb begin a new
// manifest at every opening, before they write anything else.
std::string LastOpeningOf(const std::string& folder);
// Returns whether the channel is known to have only the mirror's entries, if `opening` was the store's last one.
base::Result<bool> HasOnlyMirrorEntries(const base::KeyValueIndex& store, const std::string& channel,
                                        const std::string& opening);

// Returns what follows the kind in the key of a kTrimmed record.
std::string TrimmedKey(const privatestore::SetPlace& place);

// Returns a serialised common.Block, or kNotFound if the ledger does not have it.
using ReadMirroredBlock = std::function<base::Result<base::Bytes>(std::uint64_t number)>;

class MirrorBatch {
 public:
  // The arguments must outlive the batch.
  MirrorBatch(base::KeyValueIndex& store, const std::string& channel, const ReadMirroredBlock& read_block)
      : store_(store), channel_(channel), read_block_(read_block) {}

  // Adds a committed set. A Fabric peer takes only a set with the hash that the block has, so for a set that a purge
  // has changed it writes a kTrimmed record instead, and returns false. Errors of reading the block are passed on.
  base::Result<bool> AddCommitted(const privatestore::SetPlace& place, base::ByteView rwset);
  // Works like AddCommitted for a set from before the ledger's first block. The id of its transaction is not known, so
  // it can only keep an entry that has the same content.
  base::Result<bool> KeepCommitted(const privatestore::SetPlace& place, base::ByteView rwset);
  void AddPending(const std::string& id, const privatestore::PushedSet& set);
  // Removes the entry and record of a committed set, if they exist, and asks for the erasure of its transaction.
  base::Result<void> EraseCommitted(const privatestore::SetPlace& place);
  // Says that the committed sets of this batch have expired, so that their erasure is not urgent.
  void MarkAsExpiry() { erased_id_digits_ = kExpiredIdDigits; }
  // Removes an entry and its record of kind kCommitted or kPending, if they exist.
  base::Result<void> Remove(MirrorRecord kind, base::ByteView rest);
  // Removes an entry. The files keep its value, which a later purge may concern. So unless the batch adds the committed
  // entry of that transaction, it asks the next erasure to include it.
  void Remove(const TransientEntry& entry);
  // Returns the content of the entry that a record names, or nothing if either is missing.
  base::Result<std::optional<std::string>> Read(MirrorRecord kind, base::ByteView rest) const;

  void PutRecord(MirrorRecord kind, base::ByteView rest, std::string value);
  void DeleteRecord(MirrorRecord kind, base::ByteView rest);

  // Returns whether the batch has grown so large that the caller should write it.
  bool is_full() const;
  // Applies the changes and empties the batch. It syncs if an entry was added, or one is to be erased.
  base::Result<void> Write();

 private:
  struct BlockSet {
    std::string tx_id;
    std::string hash;
  };

  void Add(MirrorRecord kind, base::ByteView rest, const privatestore::PushedSet& set);
  base::Result<std::optional<TransientEntry>> Find(MirrorRecord kind, base::ByteView rest) const;
  base::Result<bool> LeaveOut(const privatestore::SetPlace& place, bool has_keys);
  base::Result<void> LoadBlock(std::uint64_t number);

  base::KeyValueIndex& store_;
  const std::string& channel_;
  const ReadMirroredBlock& read_block_;
  base::IndexBatch changes_;
  std::size_t bytes_ = 0;
  bool needs_sync_ = false;
  std::size_t erased_id_digits_ = kErasedIdDigits;
  std::string last_erased_;              // Each key of a removed set asks for the erasure of this place again.
  std::set<std::string> committed_ids_;  // AddCommitted has added entries for these transactions since the last Write.
  std::optional<std::uint64_t> block_;   // It is the block that block_sets_ describes.
  std::map<privatestore::SetPlace, BlockSet> block_sets_;
};

}  // namespace grapevine::datafolder
