// Decodes the private data collections of a chaincode's definition. Validation, endorsement, discovery and private data
// all read the same table, which is decoded once for each package.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"

namespace grapevine::validation {

struct CollectionDefinition {
  bool IsMember(const std::string& organization) const;

  std::string member_policy{};               // This common.SignaturePolicyEnvelope names the members.
  std::vector<std::string> organizations{};  // The member policy names these MSP ids.
  bool has_usable_policy = false;            // The member policy can be evaluated.
  std::string endorsement_policy{};          // If this common.ApplicationPolicy is empty, the chaincode's applies.
  std::uint64_t block_to_live = 0;           // With 0, the data never expires.
  bool member_only_read = false;
  bool member_only_write = false;
  // So many other members must have a set, and so many get it, before its transaction is endorsed.
  std::size_t required_peers = 0;
  std::size_t max_peers = 0;
  std::string config{};  // This is the serialised protos.CollectionConfig.
};

// Maps names to collections. Of two collections with one name, the first counts.
using CollectionTable = std::map<std::string, CollectionDefinition, std::less<>>;
using CollectionTablePtr = std::shared_ptr<const CollectionTable>;

// Decodes a serialised protos.CollectionConfigPackage, or returns nothing if it is malformed. Any thread.
std::optional<CollectionTable> ParseCollections(base::ByteView package);

// Returns the table of a package from a world state, or null if it is malformed. The process shares the tables by the
// bytes of their packages, so none is ever outdated. It takes a lock, so call it on workers.
CollectionTablePtr ShareCollections(base::ByteView package);

}  // namespace grapevine::validation
