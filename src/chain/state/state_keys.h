// Keys and values of the state store's index.
//
// A key begins with a letter that tells its kind. Names within keys end unambiguously whatever bytes they hold, and
// keep their order: all keys of a namespace lie together, in the order of the namespace's keys.
//
// Pure functions, any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "state/key_changes.h"
#include "state/state_reader.h"

namespace grapevine::state {

inline constexpr base::ByteView kFormatKey = "f";     // kFormat
inline constexpr base::ByteView kSavepointKey = "s";  // the last block, its hash and its commit hash
inline constexpr base::ByteView kMetadataKey = "m";   // see state/metadata_namespaces.h

// "d" namespace key -> value with version and metadata
inline constexpr base::ByteView kDataKind = "d";
std::string DataPrefix(base::ByteView name_space);
// Takes the prefix off such a key.
std::optional<std::string> TakeNamespace(base::ByteView& full_key);
// Replaces the content of `encoded`, whose memory is used again.
void EncodeValueInto(const ChangedKey& value, std::string& encoded);
std::optional<StoredValue> DecodeValue(base::ByteView encoded);
// Decodes into `value`, whose memory is used again. Returns false if `encoded` is damaged.
bool DecodeValueInto(base::ByteView encoded, StoredValue& value);

// "b" block -> commit hash and codes
std::string BlockKey(std::uint64_t block);

// "h" namespace key version -> nothing; newest first
std::string HistoryPrefix(base::ByteView name_space, base::ByteView key);
void AppendHistoryVersion(std::string& prefix, const Version& version);
std::optional<Version> DecodeHistoryVersion(base::ByteView rest);

// "x" last block, chaincode, collection, key hash -> the block that wrote it
std::string ExpiryPrefix(std::uint64_t last_block);
std::string ExpiryKey(std::uint64_t last_block, const ExpiringKey& key);
std::optional<ExpiringKey> DecodeExpiry(base::ByteView rest, base::ByteView value);

// "t" length id -> nothing
inline constexpr base::ByteView kSnapshotIdKind = "t";
std::string SnapshotIdKey(base::ByteView transaction_id);

// "c" chaincode block -> package; newest first
std::string CollectionsPrefix(base::ByteView chaincode);

// The keys that begin with "u" undo the newest blocks: see committer/undo_log.h.
inline constexpr base::ByteView kUndoKind = "u";

// The keys that begin with "y" hold the indexes of rich queries: see committer/index_catalog.h.
inline constexpr base::ByteView kQueryIndexKind = "y";

// Eight bytes, big-endian.
void AppendNumber(std::string& out, std::uint64_t number);
std::optional<std::uint64_t> TakeNumber(base::ByteView& in);

}  // namespace grapevine::state
