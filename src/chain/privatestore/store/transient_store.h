// Private read-write sets of one channel that were pushed at endorsement, on the disk.
//
// Each set is kept with the configuration of its collection as it came, because that says who may have it. Equal sets
// that several endorsers push are kept once.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/executor.h"
#include "base/files.h"
#include "base/result.h"
#include "crypto/hash.h"
#include "privatestore/config.h"
#include "privatestore/sets/set_keys.h"
#include "wire/pki_id.h"

namespace grapevine::privatestore {

// Identifies a set by its transaction and collection.
struct SetName {
  std::string tx_id;
  std::string chaincode;
  std::string collection;

  friend auto operator<=>(const SetName&, const SetName&) = default;
};

struct PushedSet {
  SetName name;
  base::Bytes rwset;               // serialised kvrwset.KVRWSet
  base::Bytes collection_configs;  // serialised protos.CollectionConfigPackage
  std::uint64_t height = 0;        // its age counts from this height
  wire::PkiId sender;
  // Digests that stand for the client that this peer has endorsed it for, and its organisation. Zero for pushes.
  wire::PkiId organization{};
  wire::PkiId client{};
  base::WallTime time{};  // when it came

  std::size_t size() const {
    return name.tx_id.size() + name.chaincode.size() + name.collection.size() + rwset.size() +
           collection_configs.size();
  }
};

// What is kept.
struct StoreUse {
  std::uint64_t sets = 0;
  std::uint64_t bytes = 0;

  friend bool operator==(const StoreUse&, const StoreUse&) = default;
};

// A set as a reader finds it, without its content.
struct StoredSet {
  std::string id;  // the argument for TransientReader::Read
  base::Bytes collection_configs;
  std::size_t bytes = 0;
  std::uint64_t height = 0;  // The set was endorsed at this height, or earlier.
};

// A walk through the uncommitted sets, in search of keys that were purged after their endorsement.
struct PurgeSweep {
  base::WallTime remove_until{};  // The keys that a walk has found until this time are removed.
  std::string next{};             // The walk continues at this id. It is empty before and after the walk.
  std::uint64_t parts = 0;
  std::uint64_t waiting_sets = 0;  // So many sets still have such keys.
  std::size_t removed_keys = 0;    // The last part has removed so many.
};
class CommittedStore;

// The keys of an index whose values are what was pushed.
KeyRange ContentKeys(const std::string& channel);

// Looks sets up. Any thread, also while TransientStore writes. The index must outlive it.
class TransientReader {
 public:
  TransientReader(base::KeyValueIndex& index, const std::string& channel) : index_(index), prefix_(channel + '\0') {}

  // Sets of that name; with `hash`, SHA-256 of the content, that one only. The same content under several
  // configurations is several sets.
  base::Result<std::vector<StoredSet>> Find(const SetName& name, const std::optional<std::string>& hash) const;
  // Nothing if it was removed meanwhile.
  base::Result<std::optional<std::string>> Read(const std::string& id) const;
  // Visits all sets with name, content and configuration. An error of `visit` ends it.
  base::Result<void> ForEach(const std::function<base::Result<void>(const PushedSet&)>& visit) const;

 private:
  base::KeyValueIndex& index_;
  std::string prefix_;
};

// The only writer of a channel's sets. One thread at a time; every method blocks on the disk.
class TransientStore {
 public:
  // Alone, a sender gets a half of max_bytes, an organisation a quarter, and a client an eighth; with others, less.
  static constexpr std::uint64_t kSenderParts = 2;
  static constexpr std::uint64_t kOrganizationParts = 4;
  static constexpr std::uint64_t kClientParts = 8;
  // The records of up to this many sets are also kept in memory, at about 500 bytes each.
  static constexpr std::size_t kMaxRecordsInMemory = 5'000;

  TransientStore(base::KeyValueIndex& index, const std::string& channel, PrivateDataLimits limits)
      : index_(index), prefix_(channel + '\0'), limits_(limits) {}

  // Reads what is kept, unless that is known. Any method does by itself.
  base::Result<void> Load();
  // Checks the sets and makes the good ones durable with one write; a result for each. kInvalid: it can never be kept,
  // kExhausted: no room for it, kIo: the disk refuses.
  std::vector<base::Result<void>> Add(std::span<const PushedSet> sets);
  // Removes sets whose height is below `height`, the oldest first and max_purged at most. True if more are left.
  base::Result<bool> Purge(std::uint64_t height);

  // Does and writes the next part of the walk. `committed` knows the purges, and has the removed bytes erased. A set
  // keeps its id and its other keys, which its transaction can still prove.
  base::Result<void> Sweep(PurgeSweep& sweep, CommittedStore& committed, base::WallTime now);

  // Removes the sets of that name, but for those with content of this hash. How many.
  base::Result<std::size_t> Drop(const SetName& name, base::ByteView kept_hash);

  // What is known of a set without reading it.
  struct AgeRecord {
    std::uint64_t height = 0;
    std::string id;
    std::uint64_t bytes = 0;
    wire::PkiId sender;
    wire::PkiId organization{};
    wire::PkiId client{};
    base::WallTime time{};  // zero: not known
  };

  // What was pushed for a committed transaction.
  struct Taken {
    std::optional<std::string> content;  // with the right hash
    std::size_t wrong = 0;               // sets that have another one
  };
  // All sets of that name go with `batch`, which the caller writes next, before it takes this name again. After an
  // error it calls Reload.
  base::Result<Taken> Take(const SetName& name, base::ByteView hash, base::IndexBatch& batch);
  void Reload() { loaded_ = false; }

  // Mends the store after damage of the index: a set that lacks its content or configuration is removed entirely.
  base::Result<void> Mend();
  // Call this before Mend to keep a set that lacks only its configuration, as if it had been pushed at this height. It
  // can be committed here, and no other peer gets it until then.
  base::Result<void> KeepBareContent(std::uint64_t height);

  const StoreUse& use() const { return use_; }
  TransientReader reader() const { return {index_, prefix_.substr(0, prefix_.size() - 1)}; }

  // Returns whether sets were deleted since the last call, or by a process that did not erase them. The caller then
  // has ContentKeys compacted, and passes true to a later call once that is done. The caller of Take decides itself.
  base::Result<bool> TakeGarbage(bool earlier_is_gone);

 private:
  base::Result<std::vector<AgeRecord>> RecordsOf(const SetName& name) const;
  void DeleteKeys(const AgeRecord& record, base::IndexBatch& batch) const;
  void Remove(const AgeRecord& record, base::IndexBatch& batch);
  base::Result<void> Remove(const SetName& name, base::ByteView id, base::IndexBatch& batch);
  base::Result<void> SweepSet(const std::string& id, PurgeSweep& sweep, CommittedStore& committed, base::WallTime now);
  base::Result<void> Put(const PushedSet& set, base::IndexBatch& batch, std::set<std::string>& added);
  // SHA-256 of a set's configuration. kInvalid if that does not say who may have the set.
  base::Result<crypto::Digest> CheckConfig(const PushedSet& set);
  base::Result<void> Write(base::IndexBatch& batch, bool sync);
  void Count(const AgeRecord& record);
  void Discount(const AgeRecord& record);
  // kExhausted if `wanted` does not fit into the share of `name`, even without its abandoned sets.
  base::Result<void> MakeRoom(const AgeRecord& wanted, const wire::PkiId& name, std::uint64_t parts, const char* kind);

  // What is kept for one sender, organisation or client.
  struct Account {
    std::uint64_t bytes = 0;
    base::WallTime oldest{};  // none of its sets came before this
  };

  base::KeyValueIndex& index_;
  std::string prefix_;
  PrivateDataLimits limits_;
  bool loaded_ = false;  // else what follows means nothing
  enum class Garbage : std::uint8_t { kNone, kNew, kTaken } garbage_ = Garbage::kNone;
  StoreUse use_;
  std::map<wire::PkiId, Account> accounts_;  // none has 0 bytes
  std::uint64_t lowest_height_ = 0;          // no set has a lower one
  // The records of all sets by id, which saves a search of the index for each. Nothing while there are too many.
  std::optional<std::map<std::string, AgeRecord>> records_;
  // Good configurations of each collection, and their digests: nearly every push brings the same one.
  std::map<std::string, std::pair<std::string, crypto::Digest>> configs_;
};

}  // namespace grapevine::privatestore
