// Finds the names of private keys, which blocks have only as hashes, in the private sets that a caller may read.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "client/peer_client.h"
#include "privatestore/store/committed_store.h"

namespace grapevine::tools {

struct NamedWrite {
  std::string key;
  std::optional<std::string> value;  // nothing: only the key's policy was written; empty: the key was deleted
};
using NamedWrites = std::map<std::string, NamedWrite, std::less<>>;  // by the hash of the key

// Takes a serialised kvrwset.KVRWSet apart. If `only_key` is set, the other keys are neither hashed nor copied.
NamedWrites ParseNamedWrites(base::ByteView set, const std::optional<std::string>& only_key = std::nullopt);

// Returns a serialised kvrwset.KVRWSet. It is empty if the peer lacks the set, refuses it, or fails. It blocks.
using ReadPrivateSet = std::function<std::string(const privatestore::SetPlace& place)>;

// Reads a peer's own store, so it is only for a caller who may read that peer's files.
ReadPrivateSet StoredPrivateSets(privatestore::CommittedReader reader);
// Asks for blocks with private data, so the peer decides which collections the user gets. `peer` must outlive it.
ReadPrivateSet DeliveredPrivateSets(PeerClient& peer, const std::string& channel);

}  // namespace grapevine::tools
