// The records of the indexes of private data. Any thread; functions that take a store block on the disk. `channel` is
// the prefix of the channel's keys.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/files.h"
#include "base/result.h"
#include "privatestore/store/value_indexes.h"

namespace grapevine::privatestore {

// A collection's record of kUseKind has this field if the indexes follow its sets. A release without indexes drops it
// whenever it changes a set. The indexes are then built again, because they may have purged keys.
inline constexpr std::uint32_t kIndexedUseField = 6;

// One part of the work on an index handles about so many bytes, which takes some milliseconds. A record counts as so
// many more.
inline constexpr std::size_t kBytesOfValuePart = std::size_t{256} << 10;
inline constexpr std::size_t kBytesOfValueRecord = 200;

// Returns nothing if the catalog is missing or does not decode.
base::Result<std::optional<ValueCatalog>> ReadValueCatalog(const base::KeyValueIndex& store,
                                                           const std::string& channel);
std::string EncodeValueCatalog(const ValueCatalog& catalog);

struct WrittenValue {
  base::ByteView key;
  base::ByteView value;  // It is empty if the key is deleted.
};
// Returns views of the writes of a serialised kvrwset.KVRWSet.
std::vector<WrittenValue> WrittenValuesOf(base::ByteView rwset);

// Returns the bytes with which the entries of a collection in an index begin.
std::string ValueEntryPrefix(const std::string& channel, const IndexedCollection& index);
// Returns the bytes with which all entries of a text begin: that is a sort key and a key. They keep the order of texts.
std::string ValueEntryStart(const std::string& prefix, base::ByteView text);
// Takes the text of an entry from what follows the prefix, and leaves its version.
std::optional<std::string> TakeTextOfValueEntry(base::ByteView& rest);

// Returns the bytes with which the records of kPrunedKind of a value begin. They follow from the hashes in its block.
std::string PrunedValueKey(const std::string& channel, const SetPlace& place, base::ByteView key_hash,
                           base::ByteView value_hash);
std::string PrunedValueKey(const std::string& channel, const SetPlace& place, const WrittenValue& write);

// An entry of the index by key carries a value of at most this size. Scattered entries are rewritten by each erasure
// in their collection, which would cost too much with larger values.
inline constexpr std::size_t kMaxCarriedBytes = 512;

// The values of a large set are also stored one by one, so that reading one does not cost the whole set. Returns
// whether that is worthwhile for a value in a set of this size. A value that its entry carries needs no other copy.
bool IsWorthCopying(base::ByteView value, std::size_t set_bytes);
// The catalog lists the copies as an index of this name. Releases up to 0.5 remove an index that they do not know, so
// no copy outlives a purge after a downgrade.
IndexedCollection CopiesIndex();
// Returns the bytes that precede the key in the record of a copy. Copies are ordered like their sets, so erasing
// expired ones does not rewrite the others.
std::string CopiesPrefix(const std::string& channel, const SetPlace& place);

// Says where an entry's value is, apart from its set.
enum class ValueMark : char {
  kNone = 0,
  kCopied = 'c',   // ReadCopiedValue may find it.
  kTrusted = 'v',  // It follows in the entry. The pruning deletes the entry or marks it kDoubted unless it is current.
  kDoubted = 'd',  // It follows in the entry, but only the world state can tell whether it is current.
};

struct EntryContent {
  bool carries_value() const { return mark == ValueMark::kTrusted || mark == ValueMark::kDoubted; }

  std::size_t sort_key_bytes = 0;  // An entry of a release up to 0.5 has only this.
  ValueMark mark = ValueMark::kNone;
  base::ByteView value{};
};
std::string EncodeEntryContent(const EntryContent& content);
// Returns nothing if it does not decode. The result borrows the bytes.
std::optional<EntryContent> DecodeEntryContent(base::ByteView bytes);

// Returns the key of the entry that the set at `place` has for a private key in the index by key.
std::string KeyEntryOf(const std::string& channel, const SetPlace& place, base::ByteView key);

struct ValueEntry {
  std::string key;
  std::string value;  // It is an encoded EntryContent.
};
// Returns the entries of a set's writes in the indexes with these columns. `set_bytes` is the set's size, or 0
// if the entries are to be deleted. The entries by key carry small values with the mark `carried`, unless it is kNone.
std::vector<ValueEntry> ValueEntriesOf(const std::string& channel, const SetPlace& place,
                                       std::span<const WrittenValue> writes,
                                       std::span<const std::vector<std::string>> indexes, std::size_t set_bytes,
                                       ValueMark carried = ValueMark::kNone);

// Returns the value that the set at `place` gave to a key, if it has a copy or its entry carries it.
base::Result<std::optional<std::string>> ReadCopiedValue(const base::KeyValueIndex& store, const std::string& channel,
                                                         const SetPlace& place, base::ByteView key);

}  // namespace grapevine::privatestore
