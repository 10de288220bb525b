// A peer on a backup answers no application until it has caught up.
#include <gtest/gtest.h>

#include "committer/new_ledger_note.h"
#include "node/private_data_node.h"
#include "simulation/model_orderer.h"

namespace grapevine::node {
namespace {

// The backup has a private value, and the orderer is down.
struct RestoredNode : PrivateDataNode {
  RestoredNode() : PrivateDataNode(testing::kCollection) {
    Write({{.key = "key", .value = "secret"}});
    EXPECT_TRUE(ShowsSecret());
    orderers.addresses = {orderer_host.endpoint()};
    WriteLedgerNote(committer::kNewLedgerNote, committer::kRestoredLedger);
    Rejoin();
    RunFor(1min);
  }

  bool ShowsSecret() {
    const Call listener = Deliver(services::kPrivateBlocks, block, own.users[1]);
    const bool is_read = Ask({"read:key"}) == "secret";
    return is_read || (!listener().messages.empty() && listener().messages[0].contains("secret"));
  }

  const std::uint64_t block = height();
  simulation::Host& orderer_host = world.AddHost("orderer");
};

TEST(RestoredLedger, AnswersOnlyAtTheEndOfTheChain) {
  RestoredNode node;
  EXPECT_FALSE(node.ShowsSecret());
  EXPECT_EQ(node.channel().serving().state, ServingState::kRecovering);

  // The orderer tells a height with one more block, which the test then gives to the node.
  simulation::Authority authority(1);
  simulation::OrderedChain chain(authority, kChannel);
  chain.Order(node.height(), 200);
  const simulation::ModelOrderer orderer(node.orderer_host, chain, {.withholds_from = 0});
  node.RunFor(1min);
  EXPECT_FALSE(node.ShowsSecret());

  node.Purge("key");
  node.RunFor(15s);
  EXPECT_EQ(node.Ask({"read:key"}), "none");
  EXPECT_FALSE(node.ShowsSecret());
}

TEST(RestoredLedger, AnswersWithoutOrderersOnceItsNoteIsGone) {
  RestoredNode node;
  node.WriteLedgerNote(committer::kNewLedgerNote, "");
  node.Rejoin();
  node.RunFor(1s);
  EXPECT_TRUE(node.ShowsSecret());
}

}  // namespace
}  // namespace grapevine::node
