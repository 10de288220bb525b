#include "privatestore/sets/collection_rights.h"

#include <algorithm>
#include <limits>
#include <optional>

#include "validation/chaincode_definitions.h"

namespace grapevine::privatestore {

bool CollectionRights::IsMember(const std::string& organization) const {
  return std::ranges::find(organizations, organization) != organizations.end();
}

std::uint64_t CollectionRights::ExpiresWith(std::uint64_t block) const {
  const bool stays = block_to_live == 0 || block_to_live >= std::numeric_limits<std::uint64_t>::max() - block;
  return stays ? 0 : block + block_to_live + 1;
}

base::Result<CollectionRights> RightsFinder::Find(const CollectionName& name, std::uint64_t block) {
  CollectionRights rights;
  for (const std::uint64_t time : {block, std::numeric_limits<std::uint64_t>::max()}) {
    // A definition that the world state has not reached yet may have removed members.
    if (std::min(time, stored_height_) > chain_.height()) continue;
    GRAPEVINE_ASSIGN(const std::optional<CollectionTerms>& terms, FindCollection(chain_, name, time));
    if (!terms || std::ranges::find(rights.policies, terms->member_policy) != rights.policies.end()) continue;
    rights.policies.push_back(terms->member_policy);
    rights.block_to_live = terms->block_to_live;
    for (const std::string& organization : terms->organizations) {
      if (!rights.IsMember(organization)) rights.organizations.push_back(organization);
    }
  }
  return rights;
}

base::Result<std::vector<CollectionName>> ListCollections(const committer::StateView& chain,
                                                          const std::string& organization) {
  GRAPEVINE_ASSIGN(auto&& chaincodes, chain.Chaincodes());
  chaincodes.emplace_back(validation::kLifecycleNamespace);
  std::vector<CollectionName> collections;
  for (const std::string& chaincode : chaincodes) {
    GRAPEVINE_ASSIGN(const auto& package, chain.CollectionsFor(chaincode, UINT64_MAX));
    if (const auto table = validation::ShareCollections(package)) {
      for (const auto& [name, terms] : *table) collections.emplace_back(chaincode, name);
    }
    collections.emplace_back(chaincode, std::string(validation::kImplicitCollectionPrefix) + organization);
  }
  return collections;
}

}  // namespace grapevine::privatestore
