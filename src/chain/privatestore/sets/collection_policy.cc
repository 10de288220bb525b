#include "privatestore/sets/collection_policy.h"

#include <string>

#include "validation/chaincode_definitions.h"
#include "validation/policy_resolver.h"

namespace grapevine::privatestore {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

std::optional<CollectionTerms> FindUsableTerms(const validation::CollectionTable& table, base::ByteView collection) {
  const auto found = table.find(collection);
  if (found == table.end() || !found->second.has_usable_policy) return std::nullopt;
  return found->second;
}

}  // namespace

Result<CollectionTerms> ReadCollection(base::ByteView collection_configs, base::ByteView collection) {
  const auto table = validation::ParseCollections(collection_configs);
  if (!table) return Fail(ErrorCode::kInvalid, "the collection's configuration does not decode");
  if (auto terms = FindUsableTerms(*table, collection)) return std::move(*terms);
  return Fail(ErrorCode::kInvalid, "the configuration has no member policy for collection '{}' that can be evaluated",
              collection);
}

Result<std::optional<CollectionTerms>> FindCollection(const committer::StateView& chain, const CollectionName& name,
                                                      std::uint64_t block) {
  if (name.second.starts_with(validation::kImplicitCollectionPrefix)) {
    const std::string owner = name.second.substr(validation::kImplicitCollectionPrefix.size());
    return CollectionTerms{.member_policy = validation::MembersPolicy(1, {owner}),
                           .organizations = {owner},
                           .has_usable_policy = true,
                           .member_only_read = true};
  }
  GRAPEVINE_ASSIGN(const auto& package, chain.CollectionsFor(name.first, block));
  const validation::CollectionTablePtr table = validation::ShareCollections(package);
  return table == nullptr ? std::nullopt : FindUsableTerms(*table, name.second);
}

}  // namespace grapevine::privatestore
