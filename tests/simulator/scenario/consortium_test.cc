// Many organisations: no living peer is taken for dead, and no view depends on luck (docs/protocol/membership.md).
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <functional>
#include <string>

#include "scenario/reader.h"
#include "scenario/run.h"
#include "scenario/stage.h"

namespace grapevine::scenario {
namespace {

constexpr char kOneFabricPeer[] = "{peers: 1, gossip: fabric}";

// Returns entries of `organizations`, from org`first` to org`last`.
std::string ConsortiumEntries(int first, int last, const std::string& each) {
  std::string text;
  for (int i = first; i <= last; ++i) text += fmt::format("org{}: {}, ", i, each);
  return text;
}

Scenario ReadConsortium(const std::string& organizations, const std::string& rest) {
  const auto scenario = ReadScenario("organizations: {" + organizations + "}\n" + rest, "test.yaml");
  EXPECT_TRUE(scenario) << scenario.error().message;
  return scenario.value();
}

Figures RunConsortium(const std::string& organizations, const std::string& rest) {
  const Outcome outcome = scenario::Run(ReadConsortium(organizations, rest), 1);
  for (const Violation& violation : outcome.violations) {
    const FigureKind& kind = *FindFigure(violation.expectation.figure);
    ADD_FAILURE() << kind.name << " is " << FigureText(kind.unit, violation.found) << " at " << violation.found.where;
  }
  return outcome.figures;
}

// Half of sixteen organisations run Fabric's rules. Machines 0 and 1 are the orderer and a Grapevine peer.
class MixedConsortiumTest : public ::testing::Test {
 protected:
  static constexpr MachineIndex kFirst = 1;
  static constexpr MachineIndex kLast = 16;

  MixedConsortiumTest() {
    stage_.StartAll();
    RunFor(50s);
  }
  void RunFor(base::Duration duration) { stage_.world().scheduler().RunFor(duration); }
  channel::GossipService& GossipOf(MachineIndex index) { return stage_.machines()[index].peer->gossip(); }
  // Counts the other peers whose record of `subject` in the channel satisfies `matches`.
  std::size_t CountViews(const wire::PkiId& subject, const std::function<bool(const wire::Properties&)>& matches) {
    std::size_t count = 0;
    for (MachineIndex i = kFirst; i <= kLast; ++i) {
      if (!stage_.IsReachable(i)) continue;
      for (const channel::ChannelMember& member : GossipOf(i).PeersOfChannel("mychannel")) {
        if (member.peer.pki_id == subject && matches(member.properties)) ++count;
      }
    }
    return count;
  }

  const Scenario scenario_ =
      ReadConsortium(ConsortiumEntries(1, 8, "1") + ConsortiumEntries(9, 16, kOneFabricPeer), "orderers: 1");
  Stage stage_{scenario_, 1};
};

TEST_F(MixedConsortiumTest, EveryPeerLearnsOfNewChaincodesWithinOneRound) {
  GossipOf(kFirst).UpdateChaincodes("mychannel", {{.name = "shop", .version = "1"}});
  RunFor(6100ms);
  EXPECT_EQ(CountViews(GossipOf(kFirst).Self().pki_id, [](const auto& told) { return told.chaincodes.size() == 1; }),
            kLast - kFirst);
}

// Its connections stay open, and the operating system answers keepalives.
TEST_F(MixedConsortiumTest, AHungPeerIsDeadEverywhereAfterTheExpirationTimeout) {
  const wire::PkiId hung = GossipOf(kFirst).Self().pki_id;
  const auto any = [](const wire::Properties&) { return true; };
  ASSERT_EQ(CountViews(hung, any), kLast - kFirst);
  stage_.Freeze(kFirst, true);
  RunFor(26300ms);
  EXPECT_EQ(CountViews(hung, any), 0U);
}

TEST(Consortium, NoPeerDiesWithLossAndARollingRestartBesideFabricsPeers) {
  const Figures figures = RunConsortium(ConsortiumEntries(1, 8, "1") + ConsortiumEntries(9, 16, kOneFabricPeer), R"(
blocks: 0
links: [{loss: 1%}]
events: [{at: 10s, restart: [org1, org2, org3, org9], every: 10s}]
duration: 90s
expect: {falseDeaths: 0, settled: 30s})");
  EXPECT_GT(figures.at("fabricDeaths").value, 0) << "the control: Fabric's rules fail at this size";
}

// A peer that joins late is no anchor, and has to meet peers whose alive messages no longer carry certificates.
TEST(Consortium, ViewsOfPeersThatAreNoAnchorsBecomeComplete) {
  RunConsortium(ConsortiumEntries(1, 8, "2"), R"(
blocks: 0
events: [{at: 20s, join: peer1.org1}]
expect: {falseDeaths: 0, settled: 20s, recovery: 25s})");
}

TEST(Consortium, AnIdlePeerSendsLessThanHalfOfWhatFabricsRulesCost) {
  const std::string rest = "blocks: 0\nduration: 1m";
  EXPECT_LT(2 * RunConsortium(ConsortiumEntries(1, 12, "1"), rest).at("bytes").value,
            RunConsortium(ConsortiumEntries(1, 12, kOneFabricPeer), rest).at("bytes").value);
}

TEST(Consortium, APeerThatHasStoodStillReadsItsMessagesBeforeItDeclaresDeaths) {
  const Scenario scenario = ReadConsortium(ConsortiumEntries(1, 6, "1"), "orderers: 1");
  Stage stage(scenario, 1);
  stage.StartAll();
  stage.world().scheduler().RunFor(30s);
  // The others stand still as well, so that they close no connection.
  for (const bool frozen : {true, false}) {
    for (MachineIndex i = 1; i <= 6; ++i) stage.Freeze(i, frozen);
    stage.world().scheduler().RunFor(30s);
  }
  for (MachineIndex i = 1; i <= 6; ++i) {
    EXPECT_EQ(stage.machines()[i].host->metrics().CounterValue("gossip_membership_deaths"), 0U) << i;
  }
}

// The peers of org1 are first heard of through others, and are out of reach until they have dialled.
TEST(Consortium, PeersBehindAFirewallStayAliveOnceTheyHaveConnected) {
  RunConsortium(ConsortiumEntries(1, 5, "2"), R"(
blocks: 0
links: [{from: [org2, org3, org4, org5], to: org1, connects: no}]
events: [{at: 5s, join: peer1.org2}]
duration: 90s
expect: {unprovokedDeaths: 0, presumedDead: 0})");
}

TEST(Consortium, AFaultyLinkExplainsOnlyTheDeathsAtItsEnds) {
  // The first peer expects heartbeats more often than the others send them, and does not ask for more.
  const std::string organizations =
      "org1: {peers: 1, gossip: fabric, "
      "core: {peer.gossip.aliveTimeInterval: 1s, peer.gossip.aliveExpirationTimeout: 2s}}, " +
      ConsortiumEntries(2, 4, "1");
  const auto unprovoked = [&](const std::string& ends) {
    return RunConsortium(organizations,
                         "blocks: 0\nduration: 30s\nevents: [{at: 0s, link: {between: " + ends + ", latency: 5ms}}]")
        .at("unprovokedDeaths")
        .value;
  };
  EXPECT_GT(unprovoked("[org3, org4]"), 0);
  EXPECT_EQ(unprovoked("[org1, org4]"), 0);
}

constexpr char kReturnsWithoutAnchors[] = R"(
links: [{from: org2, to: orderers, connects: no}]
blocks: {count: 2, every: 5m, size: 2 kB}
events: [{at: 0s, stop: [peer0.org1, peer0.org2]}, {at: 10s, stop: peer1.org2, for: 10m}]
patience: 1m
)";

// Org1 follows Fabric's rules, so it does not search for the peer that it has forgotten.
TEST(Consortium, AReturningPeerFindsItsStoredMembersWhileTheAnchorsAreDown) {
  RunConsortium("org1: {peers: 2, supply: orderers, gossip: fabric}, org2: 2",
                std::string(kReturnsWithoutAnchors) + "expect: {comeBack: 30s}");
  const Figures control =
      RunConsortium("org1: {peers: 2, supply: orderers, gossip: fabric}, org2: {peers: 2, gossip: fabric}",
                    std::string(kReturnsWithoutAnchors) + "expect: {missing: 1}");
  EXPECT_EQ(control.at("missing").value, 1);
}

}  // namespace
}  // namespace grapevine::scenario
