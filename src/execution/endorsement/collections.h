// Private data collections as a running chaincode meets them: whether they exist, and who may read and write them.
// Internal to the library.
#pragma once

#include <map>
#include <span>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "endorsement/simulation.h"
#include "msp/channel_config.h"
#include "peer/collection.pb.h"
#include "validation/collection_table.h"

namespace grapevine::endorsement {

// How many peers get what is written into implicit collections of the own organisation.
struct ImplicitCollections {
  std::int32_t required_peers = 0;
  std::int32_t max_peers = 1;
};

// The collection that each organisation of a channel has in each chaincode without a definition.
protos::StaticCollectionConfig ImplicitCollection(const std::string& organization, const std::string& own_organization,
                                                  const ImplicitCollections& terms);

// The collections of one chaincode. What is looked up is part of what the transaction reads. One thread at a time.
class Collections {
 public:
  using Signers = std::span<const msp::IdentityPtr>;

  // `simulation` and `config` must outlive it.
  Collections(Simulation& simulation, const msp::ChannelConfig& config, std::string chaincode)
      : simulation_(simulation), config_(config), chaincode_(std::move(chaincode)) {}

  // Errors are those that the chaincode gets.
  base::Result<void> CheckExists(const std::string& collection);
  // These check the rights of the client, whose signature was verified under `config`. Call them first.
  base::Result<void> CheckRead(const std::string& collection, Signers signers);
  base::Result<void> CheckWrite(const std::string& collection, Signers signers);

  // Makes every look-up fail with kUnavailable, because a later block has another definition. Call it first.
  void SetOutdated() { is_outdated_ = true; }
  // Returns whether a look-up has failed for that reason.
  bool has_refused() const { return has_refused_; }

 private:
  struct Permission {
    bool read = true;
    bool write = true;
  };

  base::Result<void> Load();
  base::Result<Permission> PermissionOf(const std::string& collection, Signers signers);
  base::Result<void> Check(const std::string& collection, Signers signers, bool Permission::* what, const char* name);

  Simulation& simulation_;
  const msp::ChannelConfig& config_;
  const std::string chaincode_;
  bool is_outdated_ = false;
  bool has_refused_ = false;
  validation::CollectionTablePtr defined_;  // It is null until Load has succeeded.
  std::map<std::string, Permission, std::less<>> permissions_;
};

}  // namespace grapevine::endorsement
