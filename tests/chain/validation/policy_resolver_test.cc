// Policies that stand in for those that a configuration does not have.
#include "validation/policy_resolver.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "common/configtx.pb.h"
#include "testnet/channel_config.h"

namespace grapevine::validation {
namespace {

// As after an upgrade from Fabric 1.
msp::ChannelConfigPtr ConfigWithoutPolicies(const testnet::Network& network) {
  ::common::ConfigEnvelope envelope;
  ::common::ConfigGroup& channel = *envelope.mutable_config()->mutable_channel_group();
  channel = testnet::ChannelGroup(network, testnet::LoopbackChannel(network, 7000));
  ::common::ConfigGroup& application = channel.mutable_groups()->at("Application");
  application.mutable_policies()->erase("LifecycleEndorsement");
  for (auto& [name, organization] : *application.mutable_groups())
    organization.mutable_policies()->erase("Endorsement");
  return msp::ChannelConfig::FromEnvelope("mychannel", envelope.SerializeAsString()).value();
}

bool Accepts(const msp::PolicyPtr& policy, const std::vector<const testnet::Member*>& signers) {
  std::vector<msp::SignedData> signatures;
  for (const testnet::Member* signer : signers) {
    signatures.push_back({.data = base::Bytes("a definition"),
                          .identity = signer->SerializedIdentity(),
                          .signature = base::Bytes(signer->key.Sign("a definition"))});
  }
  return policy->Evaluate(signatures).has_value();
}

TEST(PolicyResolverTest, MoreThanHalfOfTheOrganisationsDefineChaincodes) {
  const std::vector<std::pair<std::size_t, std::size_t>> majorities = {{1, 1}, {2, 2}, {3, 2}, {4, 3}, {5, 3}, {6, 4}};
  for (const auto& [organizations, majority] : majorities) {
    const testnet::Network network({.organizations = organizations, .peers = 1});
    PolicyResolver resolver(ConfigWithoutPolicies(network), msp::PolicyVersions::kAll);
    std::vector<const testnet::Member*> signers;
    while (signers.size() + 1 < majority) signers.push_back(&network.peer(signers.size(), 0));
    if (!signers.empty()) signers.push_back(signers.front());  // who signs twice counts once
    EXPECT_FALSE(Accepts(resolver.Lifecycle(), signers)) << organizations;
    signers.push_back(&network.organizations()[organizations - 1].users[1]);  // any member
    EXPECT_TRUE(Accepts(resolver.Lifecycle(), signers)) << organizations;
  }
}

TEST(PolicyResolverTest, AnyMemberWritesTheOwnCollection) {
  const testnet::Network network({});
  PolicyResolver resolver(ConfigWithoutPolicies(network), msp::PolicyVersions::kAll);
  const msp::PolicyPtr policy = resolver.ImplicitCollection("Org2MSP");
  EXPECT_TRUE(Accepts(policy, {&network.organizations()[1].users[1]}));
  EXPECT_FALSE(Accepts(policy, {&network.peer(0, 0)}));
  EXPECT_FALSE(Accepts(resolver.ImplicitCollection("Org3MSP"), {&network.peer(0, 0), &network.peer(1, 0)}));
}

}  // namespace
}  // namespace grapevine::validation
