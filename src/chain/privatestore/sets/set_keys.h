// Keys of what is kept of committed private data, in one index with other things of the same channel.
//
// A key begins with the channel's name, a zero byte and a letter that tells its kind. Internal to the library. Pure
// functions, any thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/executor.h"
#include "base/result.h"
#include "privatestore/sets/missing_set.h"

namespace grapevine::privatestore {

using KeyRange = std::pair<std::string, std::string>;        // the first one, and the first one behind the last
using CollectionName = std::pair<std::string, std::string>;  // chaincode, collection

inline constexpr char kHeldKind = 's';       // place -> private read-write set
inline constexpr char kMissingKind = 'm';    // place, newest block first -> what is known of the set
inline constexpr char kKeyKind = 'k';        // collection, hash of a key, version -> nothing: a set that names the key
inline constexpr char kPurgedKind = 'p';     // collection, hash of a key -> version of its last purge
inline constexpr char kExpiryKind = 'x';     // block, place -> hashes of the set's keys: it goes with this block
inline constexpr char kUseKind = 'u';        // collection -> CollectionUse
inline constexpr char kProgressKind = 'g';   // -> GatherProgress
inline constexpr char kGarbageKind = 'r';    // -> blocks of which removed content may still be on the disk
inline constexpr char kCatalogKind = 'n';    // -> ValueCatalog
inline constexpr char kEntryKind = 'o';      // collection, columns, sort key and key, version -> ValueEntry::value
inline constexpr char kUncheckedKind = 'q';  // place -> nothing: the set may have made entries outdated
inline constexpr char kPrunedKind = 'v';     // PrunedValueKey, version -> nothing: the set's value has lost its entries
inline constexpr char kSampleKind = 'w';     // bit width of a block's number -> version and id of a transaction
inline constexpr char kRemovedKind = 'z';    // collection -> height: states below it may have values that are removed
inline constexpr char kProofKind = 'e';      // place, hash of a key -> hash of its value in the snapshot

inline constexpr char kEarlierSetKind = 'a';     // place, id of an earlier ledger -> private read-write set
inline constexpr char kEarlierLedgerKind = 'b';  // id -> EarlierLedger
inline constexpr char kGapKind = 'y';            // a letter, collection -> see committed_gaps.cc

// Releases 0.6 and 0.7 have left records of these kinds. They are deleted with the other records of their ledger, so
// that those releases cannot apply them to another one.
inline constexpr char kSnapshotKeyKind = 'f';
inline constexpr char kListenerKind = 'l';

// This field of a record of kMissingKind has MissingRecord::is_awaited.
inline constexpr std::uint32_t kAwaitedField = 7;
// This note beside the blocks has a height that the store has reached, so that its loss is noticed.
inline constexpr const char* kStoreHeightNote = "grapevine_private_data";

// A name is stored behind its length.
void AppendName(std::string& out, base::ByteView name);
std::optional<std::string> TakeName(base::ByteView& in);

std::string PlaceKey(const SetPlace& place);
std::optional<SetPlace> TakePlace(base::ByteView& in);

std::string NewestFirstKey(const SetPlace& place);
std::optional<SetPlace> TakeNewestFirst(base::ByteView in);

std::string CollectionKey(const CollectionName& name);
std::optional<CollectionName> TakeCollection(base::ByteView in);

inline CollectionName CollectionOf(const SetPlace& place) { return {place.chaincode, place.collection}; }

// Returns what follows kKeyKind in the key that says that a set names a private key.
std::string NamedKey(const SetPlace& place, base::ByteView key_hash);
// Returns the place that a key of kKeyKind names, from what follows the kind.
std::optional<SetPlace> PlaceOfNamedKey(base::ByteView in);

// Returns a set's key below the number of the block with which it expires.
std::string ExpiryKey(std::uint64_t block, const SetPlace& place);

// A version is a block and the index of a transaction in it.
std::string VersionKey(std::uint64_t block, std::uint64_t transaction);
std::optional<std::pair<std::uint64_t, std::uint64_t>> TakeVersion(base::ByteView& in);

// Records have times in this form.
inline std::uint64_t ToSeconds(base::WallTime time) {
  return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::seconds>(time.time_since_epoch()).count());
}

// Returns the error for a record that does not decode.
std::unexpected<base::Error> Undecodable(base::ByteView what);

}  // namespace grapevine::privatestore
