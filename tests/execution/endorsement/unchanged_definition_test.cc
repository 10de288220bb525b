// The short check of a definition agrees with reading all of it, at each block of a recorded chain.
#include "endorsement/unchanged_definition.h"

#include <gtest/gtest.h>

#include "endorsement/recorded_peer.h"
#include "support/paths.h"

namespace grapevine::endorsement::testing {
namespace {

TEST(UnchangedDefinition, NoticesEachNewSequenceAndEachNewPackage) {
  const RecordedFamily family(grapevine::testing::TestData() / "endorsement/lifecycle");
  const auto& [channel_name, chain] = *family.chains.begin();
  SimulatedWorld world;
  RecordedChannel channel(world, channel_name, chain);
  simulation::SimulatedDisk disk;
  chaincode::InstalledPackages packages(world.environment(), disk, "packages", {}, {});
  for (const auto& [letter, package] : family.packages) {
    const base::Handle installing = packages.Install(base::Bytes(package), [](const auto&) {});
    world.scheduler.RunFor(std::chrono::seconds(2));
  }
  std::map<std::string, InvocableChaincode> before;
  int changes = 0;
  for (std::size_t block = 0; block < chain.blocks.size(); ++block) {
    channel.CommitTo(block);
    const committer::ValidatedBlocks state = channel.committer().blocks();
    const msp::ChannelConfigPtr config = channel.Of("Org1MSP").config();
    auto now = ListInvocable(state, *config, "Org1MSP", *packages.list()).value();
    for (const auto& [name, invocable] : before) {
      const bool is_same = now.contains(name) && now.at(name) == invocable;
      KnownChaincode known{.name = name, .packages = packages.list(), .invocable = invocable};
      Simulation simulation(state.Freeze().value(), "id");
      EXPECT_EQ(IsDefinitionUnchanged(known, simulation, *config, "Org1MSP"), is_same) << name << " at block " << block;
      Simulation recorded(state.Freeze().value(), "id");
      ASSERT_TRUE(RecordDefinition(recorded, name));
      EXPECT_EQ(simulation.Finish()->results, recorded.Finish()->results);
      if (!is_same) ++changes;
      known.invocable.package_id = "approved:earlier";
      EXPECT_FALSE(IsDefinitionUnchanged(known, simulation, *config, "Org1MSP"));
    }
    before = std::move(now);
  }
  EXPECT_GT(changes, 0);
}

}  // namespace
}  // namespace grapevine::endorsement::testing
