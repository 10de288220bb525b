// The private data collections that a chaincode had at each time.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "committer/validated_blocks.h"
#include "state/state_reader.h"

namespace grapevine::committer {

// Serves one job on one thread. It caches what it has read, while chaincodes may be redefined. All calls block on the
// disk. Implicit collections are nowhere defined, so they are not part of it. Errors are those of ValidatedBlocks.
class CollectionHistory {
 public:
  explicit CollectionHistory(ValidatedBlocks blocks) : blocks_(std::move(blocks)) {}

  // The serialised peer.CollectionConfigPackage that is in force for the transactions of `block`: that of the newest
  // definition in a block below it. Empty if there is none, or if it has no collections.
  base::Result<std::string> PackageBefore(base::ByteView chaincode, std::uint64_t block);

  // All chaincodes that are defined, ascending.
  base::Result<std::vector<std::string>> Chaincodes() const;
  // The blocks that define or update a chaincode, newest first: also those that leave its collections as they are.
  base::Result<std::vector<std::uint64_t>> DefinedIn(base::ByteView chaincode);

 private:
  // A transaction's write of a package, and what it wrote once that is read.
  struct Package {
    base::ByteView name_space;
    std::string key;
    state::Version version;
    std::optional<std::string> content;
  };
  // A chaincode's collection definitions by block, newest first. Null: there are no collections.
  using PackagePtr = std::shared_ptr<Package>;
  using Definitions = std::map<std::uint64_t, PackagePtr, std::greater<>>;

  base::Result<const Definitions*> Find(base::ByteView chaincode);
  base::Result<void> AddDefinitions(base::ByteView name_space, const std::string& definition_key,
                                    const std::string& package_key, const PackagePtr& earlier,
                                    Definitions& definitions) const;
  base::Result<std::string> ReadPackage(const Package& package) const;

  ValidatedBlocks blocks_;
  std::map<std::string, Definitions, std::less<>> known_;
};

}  // namespace grapevine::committer
