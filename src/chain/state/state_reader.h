// The committed world state of one channel, as of one savepoint (the last block that was applied).
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace grapevine::state {

// The transaction that wrote a key last.
struct Version {
  std::uint64_t block = 0;
  std::uint64_t transaction = 0;  // its index in the block

  friend auto operator<=>(const Version&, const Version&) = default;
};

struct StoredValue {
  Version version;
  std::string value;     // never empty; of a hashed key: SHA-256 of the value
  std::string metadata;  // serialised kvrwset.KVMetadataWrite without the key; empty if there is none

  friend bool operator==(const StoredValue&, const StoredValue&) = default;
};

// Where the channel's configuration is, a serialised common.ConfigEnvelope: in the namespace without a name.
inline constexpr base::ByteView kConfigurationKey = "CHANNEL_CONFIG_ENV_BYTES";

// Namespace of the hashes of a collection's keys; their keys are 32 raw bytes.
inline std::string HashedNamespace(base::ByteView chaincode, base::ByteView collection) {
  return std::string(chaincode) + "$$h" + std::string(collection);
}

// A key of a collection whose data lives for a limited number of blocks.
struct ExpiringKey {
  std::string chaincode;
  std::string collection;
  std::string key_hash;
  std::uint64_t written_in = 0;  // the block; a later write of the key has an entry of its own

  friend auto operator<=>(const ExpiringKey&, const ExpiringKey&) = default;
};

// Callable from any thread while no block is being applied.
class StateReader {
 public:
  virtual ~StateReader() = default;

  // Nothing if the key does not exist.
  virtual base::Result<std::optional<StoredValue>> Get(base::ByteView name_space, base::ByteView key) const = 0;
  // Visits start <= key < end in bytewise order until `visit` returns false; an empty `end` means the end of the
  // namespace. `visit` must not use the reader.
  virtual base::Result<void> Scan(base::ByteView name_space, base::ByteView start, base::ByteView end,
                                  const std::function<bool(base::ByteView key, const StoredValue&)>& visit) const = 0;
  // The keys whose life ends with this block, unless they were written again since.
  virtual base::Result<std::vector<ExpiringKey>> ExpiringAt(std::uint64_t block) const = 0;
  // Returns false only if no key of the namespace has metadata.
  virtual base::Result<bool> MayHaveMetadata(base::ByteView /*name_space*/) const { return true; }

  // Returns the metadata of a key, empty if it has none or does not exist. Most namespaces have no metadata at all, and
  // then the key is not read.
  base::Result<std::string> MetadataOf(base::ByteView name_space, base::ByteView key) const {
    GRAPEVINE_ASSIGN(const auto& may_have, MayHaveMetadata(name_space));
    if (!may_have) return std::string();
    GRAPEVINE_ASSIGN(auto&& value, Get(name_space, key));
    return value ? std::move(value->metadata) : std::string();
  }
};

}  // namespace grapevine::state
