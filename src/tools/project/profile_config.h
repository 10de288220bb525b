// The configuration of a development network's channel, made from a profile of configtx.yaml.
//
// Policies, ACLs, capabilities and sizes are what configtxgen makes of the profile. Members, their certificates, the
// addresses and the ordering service are the network's own. Pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "common/configtx.pb.h"
#include "project/configtx.h"
#include "testnet/channel_config.h"

namespace grapevine::tools::project {

struct ChannelMember {
  std::string msp_id;
  std::string msp_value;                     // a serialised msp.MSPConfig
  std::vector<testnet::Endpoint> endpoints;  // its anchor peers, or where its orderer serves
};

struct ChannelSetup {
  std::vector<ChannelMember> members;          // the Application group has these, whatever the profile lists
  std::vector<ChannelMember> orderers;         // the Orderer group has these; with V3_0 only those that have endpoints
  std::string consensus_type;                  // a serialised orderer.ConsensusType
  std::optional<std::string> batch_timeout{};  // replaces the profile's
  std::optional<std::uint32_t> max_message_count{};  // replaces the profile's
};

struct ChannelConfiguration {
  common::ConfigGroup group;          // /Channel
  std::vector<std::string> warnings;  // policies that were added, and capabilities that were raised
};

// An organisation's name and policies are those of the profile, else of the file, else the test network's. An empty
// `configtx` and `profile` give the test network's channel. kInvalid names the line of a wrong policy or size.
base::Result<ChannelConfiguration> MakeChannelConfiguration(const Configtx& configtx, const Profile& profile,
                                                            const ChannelSetup& setup);

}  // namespace grapevine::tools::project
