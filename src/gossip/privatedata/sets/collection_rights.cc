#include "privatedata/sets/collection_rights.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "validation/chaincode_definitions.h"

namespace grapevine::privatedata {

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
    const auto package = chain_.CollectionsFor(name.first, time);
    if (!package) return std::unexpected(package.error());
    const auto& terms = tables_.try_emplace(*package, *package).first->second.Find(name.second);
    if (!terms || std::ranges::find(rights.policies, terms->member_policy) != rights.policies.end()) continue;
    rights.policies.push_back(terms->member_policy);
    rights.block_to_live = terms->block_to_live;
    for (const std::string& organization : terms->organizations) {
      if (!rights.IsMember(organization)) rights.organizations.push_back(organization);
    }
  }
  return rights;
}

base::Result<std::vector<CollectionName>> ListCollections(const follower::JudgedState& chain,
                                                          const std::string& organization) {
  auto chaincodes = chain.Chaincodes();
  if (!chaincodes) return std::unexpected(chaincodes.error());
  chaincodes->emplace_back(validation::kLifecycleNamespace);
  std::vector<CollectionName> collections;
  for (const std::string& chaincode : *chaincodes) {
    const auto package = chain.CollectionsFor(chaincode, UINT64_MAX);
    if (!package) return std::unexpected(package.error());
    for (std::string& name : CollectionTable(*package).Names()) collections.emplace_back(chaincode, std::move(name));
    collections.emplace_back(chaincode, std::string(validation::kImplicitCollectionPrefix) + organization);
  }
  return collections;
}

}  // namespace grapevine::privatedata
