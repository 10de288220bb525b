// Settings from files, and the verdict on them.
#include "scenario/verdict.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>

#include "scenario/reader.h"
#include "scenario/settings.h"

namespace grapevine::scenario {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class VerdictTest : public ::testing::Test {
 protected:
  base::Result<Scenario> Load(const std::string& text) const {
    return ReadScenario(text, "test.yaml", {}, [this](const std::string& path) -> base::Result<std::string> {
      if (!files_.contains(path)) return base::Fail(base::ErrorCode::kNotFound, "{} does not exist", path);
      return files_.at(path);
    });
  }
  Verdict VerdictOn(const std::string& text) const {
    const Scenario scenario = Load(text).value();
    return ReachVerdict(scenario, {scenario::Run(scenario, 1)});
  }

  const std::map<std::string, std::string> files_ = {
      {"static.yaml",
       "peer: {id: a, gossip: {orgLeader: true, bootstrap: 'a:1', pullIntervall: 9s}}\n"
       "vm: {endpoint: 'unix:///none', docker: {attachStdout: true}}"},
      {"both.yaml", "peer: {gossip: {orgLeader: true, useLeaderElection: true}}"},
      {"orderer.yaml", "General: {ListenPort: 7050}"},
      {"broken.yaml", "peer: ["}};
};

TEST_F(VerdictTest, AFileHasThePeersDefaultsAndLaterKeysChangeIt) {
  const Scenario scenario = Load(R"(
organizations:
  org1:
    core: [static.yaml, {peer.gossip.pullPeerNum: 5}]
    peerCore: {peer1: {peer.gossip.orgLeader: false}, peer2.org1: static.yaml})")
                                .value();
  const Organization& organization = scenario.organizations.front();
  EXPECT_FALSE(ConfigurationOf(organization, 0).state.enabled);
  EXPECT_TRUE(ConfigurationOf(organization, 0).election.org_leader);
  EXPECT_FALSE(ConfigurationOf(organization, 1).election.org_leader);
  EXPECT_EQ(ConfigurationOf(organization, 1).gossip.pull_peers, 5U);
  EXPECT_EQ(ConfigurationOf(organization, 2).gossip.pull_peers, 3U);
}

TEST_F(VerdictTest, BadSettingsAreRefusedWithTheirCause) {
  const std::map<std::string, std::string> causes = {{"core: none.yaml", "none.yaml does not exist"},
                                                     {"core: broken.yaml", "broken.yaml: "},
                                                     {"core: orderer.yaml", "is not a core.yaml"},
                                                     {"core: both.yaml", "both.yaml: peer.gossip.useLeaderElection"},
                                                     {"core: [{peer.id: a}, static.yaml]", "must be the first"},
                                                     {"core: static.yaml, supply: leader", "remove supply"},
                                                     {"peerCore: {peer4: static.yaml}", "peer0 to peer3"},
                                                     {"anchors: [orderer0]", "not a peer of org1"}};
  for (const auto& [fields, cause] : causes) {
    const auto read = Load("organizations: {org1: {" + fields + "}}");
    ASSERT_FALSE(read) << fields;
    EXPECT_THAT(read.error().message, HasSubstr(cause));
  }
}

TEST_F(VerdictTest, StaticLeadersPassAndKeysThatAreNotModelledAreNamed) {
  const Verdict verdict = VerdictOn("organizations: {org1: {peers: 2, core: static.yaml}}\nblocks: 3");
  EXPECT_EQ(verdict.sentences.front(), "PASSED: every expectation was met.");
  EXPECT_THAT(verdict.notes, Contains(HasSubstr("peer.gossip.bootstrap, peer.gossip.pullIntervall, peer.id, vm.*.")));
  EXPECT_THAT(verdict.notes, Contains(HasSubstr("Warning: static.yaml: peer.gossip.pullIntervall")));
}

TEST_F(VerdictTest, NamesTheKeysThatCanStrandASibling) {
  const auto warnings = [&](const std::string& fields) {
    return Load("organizations: {org1: {peers: 2, " + fields + "}}").value().warnings;
  };
  const auto pushes = HasSubstr("org1: peer.deliveryclient.blockGossipEnabled = true: can strand");
  EXPECT_THAT(warnings("core: static.yaml"), Contains(pushes));
  EXPECT_THAT(warnings("fabric: 1, peerCore: {peer0: static.yaml}"), Contains(pushes));
  EXPECT_THAT(warnings("fabric: 1, peerCore: {peer1: static.yaml}"), Contains(pushes));
  EXPECT_THAT(warnings("fabric: 1, core: {grapevine.gossip.rescue: true}"), ElementsAre(HasSubstr("rescue = true")));
  EXPECT_THAT(warnings("fabric: 1, peerCore: {peer0: {peer.gossip.state.enabled: false}, "
                       "peer1: {peer.deliveryclient.blockGossipEnabled: false}}"),
              ElementsAre(HasSubstr("strands followers")));
  EXPECT_THAT(warnings("fabric: 1"), ElementsAre());
  EXPECT_THAT(warnings("fabric: 1, supply: orderers"), ElementsAre());
}

TEST_F(VerdictTest, AdviceToRescueMentionsFabric3) {
  const Verdict verdict = VerdictOn(
      "organizations: {org1: {peers: 2, supply: orderers}}\nblocks: 5\n"
      "events: [{at: 1s, cut: peer0.org1, from: orderers, for: 90s}]");
  EXPECT_THAT(verdict.sentences, Contains(HasSubstr("But grapevine.gossip.rescue can strand a Fabric 3 sibling")));
}

TEST_F(VerdictTest, ACoreYamlNeedsNoPeerSection) {
  EXPECT_TRUE(IsCoreYaml("operations: {listenAddress: ':9443'}\nchaincode: {mode: net}"));
  EXPECT_FALSE(IsCoreYaml("General: {ListenPort: 7050}\nOperations: {ListenAddress: ':9443'}"));
  EXPECT_FALSE(IsCoreYaml("{}"));
}

TEST_F(VerdictTest, NamesOnlyTheKeyAtFault) {
  const Verdict verdict = VerdictOn(R"(
organizations:
  org1: {peers: 2, core: {peer.gossip.election.leaderAliveThreshold: 2m, peer.gossip.pullPeerNum: 2}}
events: [{at: 1s, freeze: leaders, for: 1m}]
expect: {standStill: 18s})");
  EXPECT_EQ(verdict.sentences.front(), "FAILED.");
  EXPECT_THAT(verdict.sentences.back(),
              HasSubstr("Change peer.gossip.election.leaderAliveThreshold from 2m to 10s in org1:"));
}

TEST_F(VerdictTest, APeerThatLosesTheOrderersForGoodFailsOnlyAStrictRun) {
  const std::string text = "organizations: {org1: 1}\nblocks: 9\nevents: [{at: 1500ms, cut: org1, from: orderers}]\n";
  EXPECT_EQ(VerdictOn(text + "expect: {recovery: 1m}").sentences.front(), "PASSED, with a warning.");
  EXPECT_THAT(
      VerdictOn(text + "strict: true").sentences,
      ElementsAre("FAILED.", "peer0.org1 never caught up; blocks missing on all peers: 7.", HasSubstr("No key")));
}

TEST_F(VerdictTest, WarnsOfWhatTheScenarioDoesNotBound) {
  for (const std::string cut : {"org1", "org1, from: orderers, for: 90s"}) {
    const Verdict verdict = VerdictOn("organizations: {org1: 1}\nblocks: 5\nevents: [{at: 1s, cut: " + cut + "}]");
    EXPECT_EQ(verdict.sentences.at(0), "PASSED, with a warning.");
    EXPECT_THAT(verdict.sentences.at(1), HasSubstr("peer0.org1"));
  }
}

TEST_F(VerdictTest, OrganisationsWithoutAnchorsNeverMeet) {
  EXPECT_THAT(VerdictOn("organizations: {a: {peers: 1, anchors: []}, b: {peers: 1, anchors: []}}\nblocks: 0").sentences,
              Contains(HasSubstr("more than 2 min to find each other")));
}

}  // namespace
}  // namespace grapevine::scenario
