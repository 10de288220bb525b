// Finds what channels need and this peer lacks (docs/reference/take-over.md#what-a-channel-needs). `node check`,
// `node prepare`, the status and /troubles all show this one list. Any thread may call these functions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "chaincode/installed_packages.h"
#include "msp/channel_config.h"
#include "state/state_reader.h"

namespace grapevine::node {

struct ChaincodeNeeds {
  bool is_legacy = false;  // Only the lifecycle of Fabric 1.4 defines it.
  std::string validation_plugin{};
  std::string endorsement_plugin{};
  // This is the hash of the package id with which the peer's organisation has approved the definition, if it has.
  std::optional<std::string> package_hash{};
  std::optional<std::string> next_package_hash{};  // This is the same for the next sequence.
  std::int64_t sequence = 0;
  // These are the hashes of the packages that the organisation has approved for earlier sequences. An approval without
  // a package ends the list, because with that the organisation has given the chaincode up.
  std::vector<std::string> earlier_package_hashes{};
};

struct ChannelNeeds {
  base::Result<msp::ChannelConfigPtr> config;          // It is never null. An error says why it cannot be applied.
  std::map<std::string, ChaincodeNeeds> chaincodes{};  // The keys are names.
  // A take-over would leave live keys of these collections without their values. Each has its chaincode first.
  std::set<std::pair<std::string, std::string>> incomplete{};
};
using NeedsByChannel = std::map<std::string, ChannelNeeds>;

// Reads the definitions, and the approvals of `organization`. It blocks on the disk, and has the errors of `state`.
base::Result<ChannelNeeds> ReadChannelNeeds(const state::StateReader& state, msp::ChannelConfigPtr config,
                                            const std::string& organization);

inline constexpr const char* kRemedyBeforeTakeOver =
    "start a peer that has the data, write the keys again, or run `grapevine privatedata accept-loss` after the "
    "take-over";

// Each line of msp::ChannelConfig::troubles has its own remedy, and this follows it.
inline constexpr const char* kRemedyOfConfigTroubles = "see docs/reference/fabric-releases.md#configurations";

struct PeerAbilities {
  bool validates = true;
  chaincode::PackageList installed{};
  chaincode::PackageList declared{};
};

struct UnmetNeed {
  std::string channel;
  std::string problem;
  std::string remedy;
  // A need that is not certain does harm only if a feature is used, or may be what the operator wants.
  bool is_certain = false;

  // Returns the problem and the remedy as one line, which begins with "warning" unless the need is certain.
  std::string ToString() const;
};

// Takes all channels together, because a declared package may be meant for any of them. `is_complete` is false if
// the needs of some channel are unknown or outdated; a package that seems unused is then only a warning.
std::vector<UnmetNeed> FindUnmetNeeds(const NeedsByChannel& channels, const PeerAbilities& peer,
                                      bool is_complete = true);

// Returns a line, with the remedy, for each chaincode that the peer has an earlier package of, and does not execute
// since an upgrade. That is no obstacle to a take-over, so it is not among the unmet needs.
std::vector<std::string> FindLeftBehind(const ChannelNeeds& needs, const chaincode::PackageList& installed);

}  // namespace grapevine::node
