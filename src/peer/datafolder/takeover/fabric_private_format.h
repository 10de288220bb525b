// The formats in which a Fabric peer keeps committed private data: sets in `pvtdataStore`, and current values in
// `stateLeveldb`. Internal to the library. Any thread; functions that take a store or a folder block on the disk.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/files.h"
#include "base/result.h"
#include "privatestore/sets/set_keys.h"
#include "state/state_reader.h"

namespace grapevine::datafolder {

// These paths follow that of the Fabric peer's data folder.
inline constexpr const char* kFabricSetsPath = "/ledgersData/pvtdataStore";
inline constexpr const char* kFabricStatePath = "/ledgersData/stateLeveldb";
inline constexpr const char* kFabricRedoLogsPath = "/ledgersData/couchdbRedoLogs";

// Returns false only if the folder is missing or empty.
bool MayHaveFabricDatabase(const std::string& path);
// Returns whether the Fabric peer has kept its world state in CouchDB, as its folder of redo logs shows.
inline bool UsesCouchDb(const std::string& folder) { return MayHaveFabricDatabase(folder + kFabricRedoLogsPath); }

// A version is stored as two numbers that keep their order.
std::string EncodeFabricVersion(const state::Version& version);
std::optional<state::Version> TakeFabricVersion(base::ByteView& in);

// The private data of one collection in a committed transaction. It borrows from its record.
struct FabricPrivateSet {
  privatestore::SetPlace place;
  base::ByteView rwset;  // serialised kvrwset.KVRWSet
};

// Returns the bytes with which the keys of a channel's sets begin. The version follows.
std::string FabricSetsPrefix(const std::string& channel);
std::string FabricSetKey(const std::string& channel, const privatestore::SetPlace& place);
std::string EncodeFabricSet(const std::string& collection, base::ByteView rwset);
// Fails with kCorrupt if the record does not decode.
base::Result<FabricPrivateSet> ParseFabricSet(const std::string& channel, base::ByteView key, base::ByteView value);

// Since release 2.5, `pvtdataStore` has an index in which a purge finds the name of its key and the sets that write it.
base::Result<bool> HasFabricKeyIndex(const base::KeyValueIndex& sets);
// Returns the bytes with which the index's keys begin. A hash and a version follow, and the value is the key's name.
std::string FabricKeyIndexPrefix(const std::string& channel, const privatestore::CollectionName& collection);
// Returns the key in `pvtdataStore` whose value is the version of the last purge of a private key.
std::string FabricPurgeKey(const std::string& channel, const privatestore::CollectionName& collection,
                           base::ByteView key_hash);

// A private value of the world state. It borrows from its record.
struct FabricPrivateValue {
  privatestore::CollectionName collection;
  base::ByteView key;
  base::ByteView value;
  state::Version version;  // This is the last transaction that wrote the value or the key's policy.
};

// These return the bytes with which the keys of a collection's values, and of their hashes, begin in `stateLeveldb`.
std::string FabricValuesPrefix(const std::string& channel, const privatestore::CollectionName& collection);
std::string FabricHashesPrefix(const std::string& channel, const privatestore::CollectionName& collection);
// Fails with kCorrupt if the record is no private value.
base::Result<FabricPrivateValue> ParseFabricValue(const std::string& channel, base::ByteView key, base::ByteView value);
// Visits a channel's private values without reading its public ones. An error of `visit` ends it.
base::Result<void> ForEachFabricValue(const base::KeyValueIndex& state, const std::string& channel,
                                      const std::function<base::Result<void>(const FabricPrivateValue&)>& visit);
// Returns how many blocks of the channel the world state has applied.
base::Result<std::uint64_t> ReadFabricStateHeight(const base::KeyValueIndex& state, const std::string& channel);

}  // namespace grapevine::datafolder
