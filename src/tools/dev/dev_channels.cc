#include "dev/dev_channels.h"

#include <algorithm>
#include <utility>

#include "project/profile_config.h"
#include "testnet/block_maker.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// A channel without a profile is that of the test network; tests/tools/dev/dev_channels_test.cc compares them.
Result<project::Profile> ProfileOfChannel(const project::Configtx& configtx, const DevPlan& plan,
                                          const DevChannel& channel) {
  if (!channel.profile.empty()) {
    auto profile = project::ChannelProfile(configtx, channel.profile);
    if (!profile) return base::Wrap(profile.error(), "{}", channel.place);
    return profile;
  }
  project::Profile profile;
  profile.orderer.max_message_count = 10;
  profile.orderer.absolute_max_bytes = 99U << 20;
  profile.orderer.preferred_max_bytes = 512U << 10;
  profile.orderer.has_addresses = true;
  if (configtx.organizations.empty() && plan.orderer().msp_id == "OrdererMSP") {
    project::ConfigtxOrganization& organization = profile.orderer.organizations.emplace_back();
    organization.name = "OrdererOrg";
    organization.id = plan.orderer().msp_id;
  }
  return profile;
}

Result<void> CompleteChannel(const project::Configtx& configtx, const DevPlan& plan, DevChannel& channel) {
  GRAPEVINE_ASSIGN(const auto& profile, ProfileOfChannel(configtx, plan, channel));
  const bool lists_members = !channel.members.empty();
  for (const DevOrganization& organization : plan.organizations) {
    const auto count = channel.profile.empty()
                           ? std::ranges::count(plan.peers, organization.msp_id, &DevNode::msp_id)
                           : std::ranges::count(profile.application.organizations, organization.msp_id,
                                                &project::ConfigtxOrganization::id);
    if (!lists_members && count > 0) channel.members.push_back(organization.msp_id);
  }
  for (const std::string& name : channel.peers) {
    const std::string& msp_id = plan.peers[plan.PeerIndex(name)].msp_id;
    if (std::ranges::count(channel.members, msp_id) > 0) continue;
    return Fail(ErrorCode::kInvalid, "{}: {} belongs to {}, which is not a member of channel {}: add it to `members`",
                channel.place, name, msp_id, channel.name);
  }
  if (!channel.peers.empty()) return {};
  for (const std::string& member : channel.members) {
    for (const DevNode& peer : plan.peers) {
      if (peer.msp_id == member) channel.peers.push_back(peer.name);
    }
  }
  if (!channel.peers.empty()) return {};
  return Fail(ErrorCode::kInvalid, "{}: no member of channel {} has a peer: name other `members`, or give one `peers`",
              channel.place, channel.name);
}

}  // namespace

Result<void> CompleteChannels(const project::Configtx& configtx, DevPlan& plan) {
  for (DevChannel& channel : plan.channels) {
    GRAPEVINE_TRY(CompleteChannel(configtx, plan, channel));
  }
  return {};
}

Result<std::string> MakeGenesisBlock(const project::Configtx& configtx, const DevPlan& plan, const DevKeys& keys,
                                     const DevChannel& channel, std::set<std::string>& warnings) {
  GRAPEVINE_ASSIGN(const auto& profile, ProfileOfChannel(configtx, plan, channel));
  const auto member_of = [&](const std::string& msp_id, std::vector<testnet::Endpoint> endpoints) {
    return project::ChannelMember{.msp_id = msp_id,
                                  .msp_value = testnet::MspValue(keys.organizations.at(msp_id)),
                                  .endpoints = std::move(endpoints)};
  };
  const testnet::Endpoint orderer{.host = plan.announced_host(), .port = plan.orderer().port};
  project::ChannelSetup setup{.members = {},
                              .orderers = {member_of(plan.orderer().msp_id, {orderer})},
                              .consensus_type = testnet::ConsensusTypeValue({keys.Of(plan.orderer())}, {orderer})};
  for (const std::string& msp_id : channel.members) {
    std::vector<testnet::Endpoint> anchors;
    for (const std::string& name : channel.peers) {
      const DevNode& peer = plan.peers[plan.PeerIndex(name)];
      if (peer.msp_id == msp_id) anchors.push_back({.host = plan.announced_host(), .port = peer.port});
    }
    setup.members.push_back(member_of(msp_id, std::move(anchors)));
  }
  const auto configuration = project::MakeChannelConfiguration(configtx, profile, setup);
  if (!configuration) return base::Wrap(configuration.error(), "channel {}", channel.name);
  warnings.insert(configuration->warnings.begin(), configuration->warnings.end());
  return testnet::GenesisBlock(channel.name, configuration->group, keys.config.not_before + std::chrono::hours(24));
}

}  // namespace grapevine::tools
