// Finds the chaincodes that this peer executes in a channel: those that the channel defines, and that its organisation
// has approved and installed.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/environment.h"
#include "chaincode/installed_packages.h"
#include "committer/committer.h"
#include "endorsement/invocable.h"
#include "endorsement/package_indexes.h"
#include "privatedata/private_data.h"
#include "wire/message.h"

namespace grapevine::node {

class ChannelIndexes;
struct ChannelNeeds;

using InvocableChaincodes = std::map<std::string, endorsement::InvocableChaincode>;  // by name

// A Channel owns one while it serves applications. It reads the definitions when it is constructed, and again when they
// may have changed. Errors are logged, and the read is repeated. Use it on one executor.
class ChannelChaincodes {
 public:
  // All channels of a peer share these.
  struct Parts {
    std::string organization;  // the peer's MSP id
    chaincode::InstalledPackages& packages;
    std::function<void()> changed;  // It runs when invocable() has changed.
  };
  // Tells the other peers which chaincodes can be executed here.
  using Advertiser = std::function<void(std::vector<wire::Chaincode>)>;

  // `committer`, whose height is not 0, and `private_data`, which may be null, are borrowed and must outlive it.
  ChannelChaincodes(const base::Environment& environment, Parts parts, std::string channel,
                    committer::Committer& committer, privatedata::PrivateData* private_data, Advertiser advertise);
  ~ChannelChaincodes();
  ChannelChaincodes(const ChannelChaincodes&) = delete;
  ChannelChaincodes& operator=(const ChannelChaincodes&) = delete;

  // Reads the definitions again if they or the installed packages have changed. Call it after each installation.
  void Look();
  // Advertises the chaincodes at once, if they are known.
  void Advertise() const;

  // Returns what can be executed, or null if that is not known yet.
  const InvocableChaincodes* invocable() const { return invocable_ ? &*invocable_ : nullptr; }
  // Returns what the channel's configuration and definitions need, or null if that is not known.
  const ChannelNeeds* needs() const { return needs_.get(); }
  // Works like Endorser::FindIndexes.
  std::shared_ptr<const endorsement::PackageIndexes> FindIndexes(const std::string& chaincode) const;

 private:
  // A look finds the same chaincodes while these stay the same.
  struct Sources {
    std::shared_ptr<const committer::DefinitionsVersion> definitions;
    msp::ChannelConfigPtr config;
    std::shared_ptr<const chaincode::PackageList> packages;

    friend bool operator==(const Sources&, const Sources&) = default;
  };

  void Found(base::Result<InvocableChaincodes> invocable);

  const base::Environment environment_;
  const Parts parts_;
  const std::string channel_;
  const committer::Committer& committer_;
  const Advertiser advertise_;
  std::optional<InvocableChaincodes> invocable_;
  std::string trouble_;   // why the last look has failed
  bool looking_ = false;  // or pausing
  bool changed_ = false;  // since it began to look
  base::Handle growth_;
  base::Handle pending_;
  std::unique_ptr<ChannelIndexes> indexes_;  // null: there are no rich queries
  std::unique_ptr<const ChannelNeeds> needs_;
  std::optional<Sources> sources_;  // The last look has read these without an error.
};

}  // namespace grapevine::node
