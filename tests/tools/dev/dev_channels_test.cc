// The channel of a development network without a configtx.yaml equals that of fabric-samples' test network.
#include "dev/dev_channels.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/commands.h"
#include "client/temporary_folder.h"
#include "ledger/block.h"
#include "project/channel_elements.h"
#include "validation/transaction.h"

namespace grapevine::tools {
namespace {

// Adds the values whose content is the network's own with their mod_policy, so that only addresses and keys may differ.
void AddOwnValues(const common::ConfigGroup& group, const std::string& path, nlohmann::json& elements) {
  for (const auto& [name, value] : group.values()) {
    if (project::IsNetworksOwn("/" + name)) elements[fmt::format("value {}/{}", path, name)] = value.mod_policy();
  }
  for (const auto& [name, inner] : group.groups()) AddOwnValues(inner, fmt::format("{}/{}", path, name), elements);
}

nlohmann::json ElementsOfGenesis(const std::string& block) {
  const auto transaction = validation::ParseTransaction(ledger::ParseBlock(block).value().transactions.at(0));
  const auto envelope = project::Parsed<common::ConfigEnvelope>(std::string(transaction.data));
  nlohmann::json elements = project::ChannelElements(envelope.config().channel_group());
  AddOwnValues(envelope.config().channel_group(), "/Channel", elements);
  return elements;
}

TEST(DevChannels, TheBuiltInChannelEqualsThatOfTheTestNetwork) {
  const auto folder = TemporaryFolder::Make("test").value();
  DevPlan plan = TestNetworkPlan({"Org1MSP", "Org2MSP"}, {"mychannel"});
  ASSERT_TRUE(CompleteChannels({}, plan));
  const DevKeys keys = MakeKeys({.root = folder->path()}, plan).value();
  std::set<std::string> warnings;
  const std::string built_in = MakeGenesisBlock({}, plan, keys, plan.channels.front(), warnings).value();

  nlohmann::json expected = ElementsOfGenesis(ContentOf(testing::TestData() / "projects" / "test-network.block"));
  // The test network's script adds these by an update, once the peers have joined.
  expected["value /Channel/Application/Org1MSP/AnchorPeers"] = "Admins";
  expected["value /Channel/Application/Org2MSP/AnchorPeers"] = "Admins";
  EXPECT_EQ(nlohmann::json::diff(expected, ElementsOfGenesis(built_in)).dump(1), "[]");
}

}  // namespace
}  // namespace grapevine::tools
