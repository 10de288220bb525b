#include "committer/collection_lookup.h"

#include <utility>

#include "validation/chaincode_definitions.h"

namespace grapevine::committer {

std::optional<base::Handle> LooksUndefined(const Committer& committer, state::StateDatabase database,
                                           std::string chaincode, std::string collection, std::uint64_t height,
                                           std::move_only_function<void(bool undefined)> done) {
  if (committer.height() == 0 || committer.height() < height) return std::nullopt;
  return committer.Read(
      [database, chaincode = std::move(chaincode), collection = std::move(collection)](const ValidatedBlocks& blocks) {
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

}  // namespace grapevine::committer
