// The chaincodes of a node: endorses with those that its channels define and that its organisation has approved and
// installed, and tells the channels which they are.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/environment.h"
#include "chaincode/chaincodes.h"
#include "chaincode/installed_packages.h"
#include "chaincode/launcher.h"
#include "endorsement/endorser.h"
#include "endorsement/invocable.h"
#include "follower/follower.h"
#include "ledger/ledger.h"
#include "node/applications/followed_channel.h"
#include "node/applications/private_set_distributor.h"
#include "privatedata/private_data.h"
#include "services/queries/endorser.h"
#include "wire/message.h"

namespace grapevine::node {

class ChannelIndexes;
struct ChannelNeeds;

// The parts that come from outside the node. They are borrowed, and must outlive it.
struct ChaincodeParts {
  chaincode::Launcher& launcher;
  chaincode::InstalledPackages& packages;  // tells nobody else of what is installed
  // The running chaincodes, if they are to outlive the node. Null: the node has its own, started by `launcher`.
  chaincode::Chaincodes* chaincodes = nullptr;
};

struct ChaincodeSupportConfig {
  chaincode::ChaincodeConfig chaincodes{};
  endorsement::EndorserConfig endorsing{};
  // The least time between two looks at what a channel defines.
  base::Duration pause = std::chrono::milliseconds(200);
};

// What endorsing needs of a channel; borrowed.
struct EndorsedParts {
  privatedata::PrivateData* private_data = nullptr;  // null: there is no place for it
  // Others hear which chaincodes can be executed here.
  std::function<void(std::vector<wire::Chaincode>)> advertise{};
};

// One executor.
class ChaincodeSupport {
 public:
  ChaincodeSupport(const base::Environment& environment, const services::EndorserIdentity& identity,
                   ChaincodeParts parts, ChaincodeSupportConfig config = {});
  ~ChaincodeSupport();
  ChaincodeSupport(const ChaincodeSupport&) = delete;
  ChaincodeSupport& operator=(const ChaincodeSupport&) = delete;

  endorsement::Endorser& endorser() { return endorser_; }

  // Endorses for it from now on. `follower`, whose height is not 0, is borrowed until RemoveChannel or destruction.
  void AddChannel(const std::string& name, follower::Follower& follower, EndorsedParts parts);
  // Others hear that nothing can be executed here any more.
  void RemoveChannel(const std::string& name);

  using Invocable = std::map<std::string, endorsement::InvocableChaincode>;  // by name
  // What can be executed in a channel; null if that is not known yet.
  const Invocable* Find(const std::string& channel) const;
  // Returns what a channel's configuration and definitions need, or null if that is not known.
  const ChannelNeeds* FindNeeds(const std::string& channel) const;
  // Works like Endorser::FindIndexes.
  std::shared_ptr<const endorsement::PackageIndexes> FindIndexes(const std::string& channel,
                                                                 const std::string& chaincode) const;
  // Tells the other peers at once what can be executed in a channel, if that is known.
  void Advertise(const std::string& channel) const;
  // The running ones, and why others do not run.
  const chaincode::Chaincodes& chaincodes() const { return chaincodes_; }

 private:
  // A look finds the same chaincodes while these stay the same.
  struct Sources {
    std::shared_ptr<const follower::DefinitionsVersion> definitions;
    msp::ChannelConfigPtr config;
    std::shared_ptr<const chaincode::PackageList> packages;

    friend bool operator==(const Sources&, const Sources&) = default;
  };
  struct Served {
    const follower::Follower& follower;
    std::unique_ptr<FollowedChannel> channel;
    std::function<void(std::vector<wire::Chaincode>)> advertise;
    std::optional<Invocable> invocable{};
    std::string trouble{};  // why the last look has failed
    bool looking = false;   // or pausing
    bool changed = false;   // since it began to look
    base::Handle growth{};
    base::Handle pending{};
    std::shared_ptr<ChannelIndexes> indexes{};  // null: there are no rich queries
    std::shared_ptr<const ChannelNeeds> needs{};
    std::optional<Sources> sources{};  // The last look has read these without an error.
  };

  void Look(const std::string& channel);
  void Found(const std::string& channel, base::Result<Invocable> invocable);
  void KeepPackages();

  const base::Environment environment_;
  const std::string organization_;
  chaincode::InstalledPackages& packages_;
  const base::Duration pause_;
  std::unique_ptr<chaincode::Chaincodes> own_chaincodes_;  // null: they are borrowed
  chaincode::Chaincodes& chaincodes_;
  PrivateSetDistributor private_sets_;
  endorsement::Endorser endorser_;
  std::map<std::string, Served> channels_;
};

}  // namespace grapevine::node
