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
#include "privatedata/value_indexes.h"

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

// The index by key has copies of the values of larger sets, so that reading one value does not cost the whole set.
inline constexpr std::size_t kMaxUncopiedSetBytes = 4096;

struct ValueEntry {
  std::string key;
  // It begins with the length of the sort key. If the value is copied, it follows in the index by key, and one byte
  // follows in an index of fields. Releases up to 0.5 read and write only the length.
  std::string value;
};
// Returns the entries of a set's writes in the indexes with these columns. `set_bytes` is the set's size, or 0
// if the entries are to be deleted.
std::vector<ValueEntry> ValueEntriesOf(const std::string& channel, const SetPlace& place,
                                       std::span<const WrittenValue> writes,
                                       std::span<const std::vector<std::string>> indexes, std::size_t set_bytes);

// Returns the index's copy of the value that the set at `place` gave to a key, or nothing if there is no copy.
base::Result<std::optional<std::string>> ReadCopiedValue(const base::KeyValueIndex& store, const std::string& channel,
                                                         const SetPlace& place, base::ByteView key);

}  // namespace grapevine::privatedata
