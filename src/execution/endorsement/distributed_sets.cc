#include "endorsement/distributed_sets.h"

#include <utility>

#include "chaincode/definition.h"
#include "endorsement/stored_values.h"
#include "validation/chaincode_definitions.h"

namespace grapevine::endorsement {

using base::Result;
using validation::kImplicitCollectionPrefix;

Result<std::vector<DistributedSet>> DescribeSets(const state::StateReader& state, std::vector<PrivateSet> sets,
                                                 const std::string& organization, const ImplicitCollections& implicit) {
  std::vector<DistributedSet> described;
  for (PrivateSet& set : sets) {
    protos::CollectionConfigPackage package;
    if (set.collection.starts_with(kImplicitCollectionPrefix)) {
      *package.add_config()->mutable_static_collection_config() =
          ImplicitCollection(set.collection.substr(kImplicitCollectionPrefix.size()), organization, implicit);
    } else {
      const auto collections = chaincode::ReadCollections(
          [&](const std::string& key) { return ValueOf(state.Get(validation::kLifecycleNamespace, key)); },
          set.chaincode);
      if (!collections) return std::unexpected(collections.error());
      if (const auto found = (*collections)->find(set.collection); found != (*collections)->end()) {
        package.add_config()->ParseFromString(found->second.config);
      }
    }
    described.push_back({.chaincode = std::move(set.chaincode),
                         .collection = std::move(set.collection),
                         .rwset = std::move(set.rwset),
                         .collection_config = package.SerializeAsString()});
  }
  return described;
}

}  // namespace grapevine::endorsement
