// Compares our configuration updates with those of `configtxlator compute_update` in FABRIC_BIN. The case `changes` of
// run.sh has the commands that use them.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>

#include "base/escaping.h"
#include "cli/commands.h"
#include "reconfig/random_changes.h"
#include "support/seeds.h"

namespace grapevine::tools::reconfig {
namespace {

SignedUpdate AskConfigtxlator(const std::string& folder, const ::common::Config& current, const ConfigGroup& wanted) {
  ::common::Config updated = current;
  *updated.mutable_channel_group() = wanted;
  std::ofstream(folder + "/original", std::ios::binary) << current.SerializeAsString();
  std::ofstream(folder + "/updated", std::ios::binary) << updated.SerializeAsString();
  const std::string command = fmt::format(
      "\"$FABRIC_BIN/configtxlator\" compute_update --channel_id mychannel --original {0}/original --updated "
      "{0}/updated --output {0}/update",
      base::QuoteForShell(folder));
  EXPECT_EQ(std::system(command.c_str()), 0);
  return ParseUpdateFile(ContentOf(folder + "/update")).value();
}

// Each seed makes five changes in a row, so that the later ones meet versions above 0.
TEST(ComputeUpdate, GivesTheSameConfigurationAndSignersAsConfigtxlator) {
  ASSERT_NE(std::getenv("FABRIC_BIN"), nullptr) << "FABRIC_BIN must name the folder of Fabric's programs";
  const ScratchFolder folder;
  for (const std::uint64_t seed : testing::Seeds(40)) {
    SCOPED_TRACE(seed);
    std::mt19937_64 random(seed);
    ordering::ChannelRulesPtr current = RulesOf(FirstConfiguration());
    for (int step = 0; step < 5; ++step) {
      const ConfigGroup wanted = ChangeAtRandom(current->tree.channel_group(), random);
      const SignedUpdate ours = ComputeUpdate("mychannel", current->tree.channel_group(), wanted);
      const SignedUpdate theirs = AskConfigtxlator(folder.path(), current->tree, wanted);
      const Rehearsal by_ours = Rehearse(*current, ours, kChangeTime).value();
      const Rehearsal by_theirs = Rehearse(*current, theirs, kChangeTime).value();
      ASSERT_TRUE(testnet::Encode(by_ours.next->tree) == testnet::Encode(by_theirs.next->tree)) << step;
      ASSERT_EQ(PoliciesIn(by_ours.missing), PoliciesIn(by_theirs.missing));
      ASSERT_TRUE(testnet::Encode(ours.content) == testnet::Encode(theirs.content)) << step;
      current = by_ours.next;
    }
  }
}

}  // namespace
}  // namespace grapevine::tools::reconfig
