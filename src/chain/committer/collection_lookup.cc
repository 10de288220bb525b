#include "committer/collection_lookup.h"

#include <utility>

#include "validation/chaincode_definitions.h"

namespace grapevine::follower {

std::optional<base::Handle> LooksUndefined(const Follower& follower, state::StateDatabase database,
                                           std::string chaincode, std::string collection, std::uint64_t height,
                                           std::move_only_function<void(bool undefined)> done) {
  if (follower.height() == 0 || follower.height() < height) return std::nullopt;
  return follower.Read(
      [database, chaincode = std::move(chaincode), collection = std::move(collection)](const JudgedBlocks& blocks) {
        // Approvals of definitions are private data of the organisations themselves.
        if (chaincode == validation::kLifecycleNamespace) {
          return !base::ByteView(collection).starts_with(validation::kImplicitCollectionPrefix);
        }
        if (blocks.state() == nullptr) return false;
        validation::ChaincodeDefinitions definitions(*blocks.state(), database, /*legacy_only=*/false);
        const auto definition = definitions.Find(chaincode);
        return definition && (*definition == nullptr || !(*definition)->HasCollection(collection));
      },
      std::move(done));
}

}  // namespace grapevine::follower
