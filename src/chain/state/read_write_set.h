// What a transaction read and writes: its results (rwset.TxReadWriteSet), taken apart in place.
//
// Pure functions, any thread. Everything borrows from the serialised set.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "state/state_reader.h"

namespace grapevine::state {

// Public keys are text, keys of collections are SHA-256 of the key.
struct KeyRead {
  base::ByteView key;
  std::optional<Version> version;  // nothing: the key did not exist
};

struct KeyWrite {
  base::ByteView key;
  base::ByteView value;    // in collections: SHA-256 of the value
  bool is_delete = false;  // also true for an empty value, whatever the transaction says
  bool is_purge = false;   // only in collections
};

struct MetadataEntry {
  base::ByteView name;
  base::ByteView value;
  base::ByteView serialized;  // the whole entry, with what this version does not know
};

// Replaces the metadata of a key; without entries there is none afterwards.
struct MetadataWrite {
  base::ByteView key;
  std::vector<MetadataEntry> entries;

  // Returns the metadata in the format of StoredValue::metadata; empty if there are no entries.
  std::string Stored() const;
};

// Summary of a long range query: hashes of a tree whose nodes have up to max_degree + 1 children.
struct MerkleSummary {
  std::uint32_t max_degree = 0;
  std::uint32_t max_level = 0;
  std::vector<base::ByteView> hashes;  // the nodes on that level
};

struct RangeQuery {
  base::ByteView start_key;
  base::ByteView end_key;     // empty: the end of the namespace
  bool exhausted = false;     // otherwise end_key is the last row that was read
  std::vector<KeyRead> rows;  // unless there is a summary
  std::optional<MerkleSummary> summary;
};

struct CollectionSet {
  base::ByteView name;
  std::vector<KeyRead> reads;
  std::vector<KeyWrite> writes;
  std::vector<MetadataWrite> metadata_writes;
  base::ByteView private_set_hash;  // SHA-256 of the private set that endorsers distributed
};

struct NamespaceSet {
  base::ByteView name;
  std::vector<KeyRead> reads;
  std::vector<RangeQuery> range_queries;
  std::vector<KeyWrite> writes;
  std::vector<MetadataWrite> metadata_writes;
  std::vector<CollectionSet> collections;
};

// Everything in the order of the set; a namespace, collection or key may occur more than once.
struct ReadWriteSet {
  std::vector<NamespaceSet> namespaces;
};

// Accepts exactly what Go's protobuf library does, at every level. kInvalid otherwise: BAD_RWSET (22).
base::Result<ReadWriteSet> ParseReadWriteSet(base::ByteView serialized);

}  // namespace grapevine::state
