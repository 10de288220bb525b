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
#include "privatedata/store/value_indexes.h"

namespace grapevine::privatedata {

// A collection's record of kUseKind has this field if the indexes follow its sets. Earlier releases drop it whenever
// they change a set.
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
// Returns the text of an entry, from what follows the prefix.
std::optional<std::string> TextOfValueEntry(base::ByteView rest);

// Returns the bytes with which the records of kPrunedKind of a value begin. They follow from the hashes in its block.
std::string PrunedValueKey(const std::string& channel, const SetPlace& place, base::ByteView key_hash,
                           base::ByteView value_hash);
std::string PrunedValueKey(const std::string& channel, const SetPlace& place, const WrittenValue& write);

// The values of a large set are also stored one by one, so that reading one does not cost the whole set. Returns
// whether that is worthwhile for a value in a set of this size.
bool IsWorthCopying(base::ByteView value, std::size_t set_bytes);
// The catalog lists the copies as an index of this name. Releases up to 0.5 remove an index that they do not know, so
// no copy outlives a purge after a downgrade.
IndexedCollection CopiesIndex();
// Returns the bytes that precede the key in the record of a copy. Copies are ordered like their sets, so erasing
// expired ones does not rewrite the others.
std::string CopiesPrefix(const std::string& channel, const SetPlace& place);

struct ValueEntry {
  std::string key;
  // It is the length of the sort key, and one more byte if the value may have a copy. Releases up to 0.5 read and write
  // only the length.
  std::string value;
};
// Returns the entries of a set's writes in the indexes with these columns. `set_bytes` is the set's size, or 0
// if the entries are to be deleted.
std::vector<ValueEntry> ValueEntriesOf(const std::string& channel, const SetPlace& place,
                                       std::span<const WrittenValue> writes,
                                       std::span<const std::vector<std::string>> indexes, std::size_t set_bytes);

// Returns the copy of the value that the set at `place` gave to a key, or nothing if there is no copy.
base::Result<std::optional<std::string>> ReadCopiedValue(const base::KeyValueIndex& store, const std::string& channel,
                                                         const SetPlace& place, base::ByteView key);

}  // namespace grapevine::privatedata
