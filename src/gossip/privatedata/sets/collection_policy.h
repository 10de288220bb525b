// What a push must be made of, and whom a collection admits. Internal to the library. Pure functions, any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace protos {
class CollectionConfigPackage;
class StaticCollectionConfig;
}  // namespace protos

namespace grapevine::privatedata {

// The member policy of `collection` in a serialised protos.CollectionConfigPackage: a common.SignaturePolicyEnvelope.
// kInvalid if there is none that can be evaluated.
base::Result<std::string> MemberPolicy(base::ByteView collection_configs, base::ByteView collection);

// Whether `rwset` is a serialised kvrwset.KVRWSet that says something.
base::Result<void> CheckPrivateSet(base::ByteView rwset);

struct CollectionTerms {
  std::string member_policy;               // common.SignaturePolicyEnvelope
  std::vector<std::string> organizations;  // MSP ids that it names
  std::uint64_t block_to_live = 0;         // 0: for ever
  bool member_only_read = true;            // applications of other organisations
  // How many other members must have a set, and how many get it, before its transaction is endorsed.
  std::size_t required_peers = 0;
  std::size_t max_peers = 0;

  bool IsMember(const std::string& organization) const;
};

// Reads the terms of one collection from a serialised protos.CollectionConfigPackage. kInvalid if it is not there, or
// its members cannot be determined.
base::Result<CollectionTerms> ReadCollection(base::ByteView collection_configs, base::ByteView collection);

// Finds the terms of a collection in a serialised protos.CollectionConfigPackage, or those of an implicit collection by
// its name. Returns nothing if there is no such collection, or its members cannot be determined.
std::optional<CollectionTerms> FindCollection(base::ByteView collection_configs, base::ByteView collection);

// Decodes a serialised protos.CollectionConfigPackage once, for a caller that asks for many of its collections. A
// package that does not decode has none. Use it on one thread at a time.
class CollectionTable {
 public:
  explicit CollectionTable(base::ByteView collection_configs);

  // Returns the names in the order of the package.
  std::vector<std::string> Names() const;
  // Answers as FindCollection does. The result is valid as long as this object.
  const std::optional<CollectionTerms>& Find(const std::string& collection);

 private:
  std::shared_ptr<const protos::CollectionConfigPackage> package_;
  std::map<base::ByteView, const protos::StaticCollectionConfig*> configs_;  // These point into the package.
  std::map<std::string, std::optional<CollectionTerms>> terms_;
};

}  // namespace grapevine::privatedata
