// When a member dies, and when it is contacted (docs/protocol/membership.md#contacts).
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "discovery_fixture.h"

namespace grapevine::membership {
namespace {

class MemberContactsTest : public DiscoveryFixture {
 protected:
  // Returns a current alive message of a peer that no host runs.
  wire::Envelope AliveOfAbsent(const base::Bytes& identity, const std::string& name) {
    return sibling_.AliveOf(identity,
                            {.time = {StartedAgo(node_, 0s), 1}, .external = name + ":7051", .embed_identity = true});
  }
  std::uint64_t FailedProbes() const { return node_.Counter("gossip_membership_probes", {{"result", "failed"}}); }

  DiscoveryNode& node_ = AddNode("node", kOrg1, {.external_endpoint = "outside:8051"});
  Stranger& sibling_ = AddStranger("sibling");
};

TEST_F(MemberContactsTest, OwnAndIncompleteEndpointsAreNotContacted) {
  const auto attempts_at = [this](const char* endpoint) {
    node_.discovery.SetAnchorPeers("c", {{endpoint, kOrg1}});
    Run(10s);
    std::uint64_t attempts = 0;
    for (const char* result : {"ok", "unreachable"})
      attempts += node_.Counter("gossip_membership_connects", {{"result", result}});
    return attempts;
  };
  for (const char* endpoint :
       {"node:7051", "outside:8051", "127.0.0.1:7051", "localhost:7051", ":7051", "a:", "a:0", "a"}) {
    EXPECT_EQ(attempts_at(endpoint), 0U) << endpoint;
  }
  EXPECT_GT(attempts_at("localhost:7052"), 0U);
}

TEST_F(MemberContactsTest, ProbesOfADeadMemberBeginSoonAndThenSlowDown) {
  Introduce(sibling_, node_);
  sibling_.node.host.SetListening(false);
  ASSERT_TRUE(RunUntil([&] { return node_.IsDead(sibling_.pki_id()); }, 30s));
  EXPECT_TRUE(node_.discovery.Members().empty());
  Run(10s);
  EXPECT_GE(FailedProbes(), 1U);
  Run(2min);
  const std::uint64_t early = FailedProbes();
  Run(250s);
  EXPECT_NEAR(static_cast<double>(FailedProbes() - early), 10, 2);
}

TEST_F(MemberContactsTest, AllOfManyDeadMembersAreProbedInOneRound) {
  std::vector<wire::Envelope> dead;
  for (int i = 0; i < 70; ++i) {
    const std::string name = "gone" + std::to_string(i);
    dead.push_back(AliveOfAbsent(authority_.Issue(kOrg1, name), name));
  }
  sibling_.Send(node_, Stranger::Response({}, dead));
  ASSERT_TRUE(RunUntil([&] { return FailedProbes() > 0; }, 10s));
  Run(3500ms);  // Four new addresses are dialled every 200 ms.
  EXPECT_EQ(FailedProbes(), 70U);
}

TEST_F(MemberContactsTest, AnOldMessageInAResponseMakesItsAuthorDeadAndContactedAtOnce) {
  Stranger& author = AddStranger("author");
  sibling_.Send(node_, Stranger::Response({author.Alive(
                           {.time = {StartedAgo(node_, 1h), 1}, .internal = "author:7051", .embed_identity = true})}));
  Run(1s);
  EXPECT_TRUE(node_.IsDead(author.pki_id()));
  EXPECT_EQ(author.Received<wire::MembershipRequest>().size(), 1U);
  sibling_.Send(node_, author.Alive({.time = {StartedAgo(node_, 50min), 1}, .internal = "author:7051"}));
  Run(1s);
  EXPECT_TRUE(node_.IsDead(author.pki_id()));
}

TEST_F(MemberContactsTest, FailedDialsSpareAForeignMemberInItsFirstMinuteOnly) {
  Run(2min);
  const base::Bytes foreign = authority_.Issue(kOrg2, "foreign");
  const auto deaths_after = [&](base::Duration time) {
    for (; time > 0s; time -= 5s) {
      sibling_.Send(node_, AliveOfAbsent(foreign, "foreign"));
      Run(5s);
    }
    return node_.Counter("gossip_membership_deaths");
  };
  EXPECT_EQ(deaths_after(55s), 0U);
  EXPECT_GT(deaths_after(40s), 0U);
}

TEST_F(MemberContactsTest, AMemberLivesWhileItsLargeMessageArrives) {
  Introduce(sibling_, node_);
  world_.network().AddSite({&node_.host}, {.download = 10'000});
  sibling_.Send(node_, wire::UnsignedEnvelope(wire::NewMessage(wire::LeadershipMessage(), std::string(400'000, 'x'))));
  Run(35s);
  EXPECT_TRUE(node_.IsAlive(sibling_.pki_id()));
  Run(40s);
  EXPECT_TRUE(node_.IsDead(sibling_.pki_id()));
}

TEST_F(MemberContactsTest, ASilentStreamIsAskedWithARequestThatKeepsTheRulesOfDisclosure) {
  for (const std::string name : {"own", "foreign", "hidden"}) {
    DiscoveryNode& node = AddNode("for-" + name, kOrg1, {.external_endpoint = "outside:1", .sync_peers = 0});
    Stranger& member = AddStranger(name, name == "own" ? kOrg1 : kOrg2);
    Introduce(member, node, {.external = name == "hidden" ? "" : name + ":7051"});
    Run(5s);
    member.received.clear();
    const base::Handle push = node.comm.SendWithAck(wire::NewMessage(wire::PullHello()), 3s, 1,
                                                    {{name + ":7051", member.pki_id()}}, [](const auto&) {});
    Run(1500ms);
    const auto requests = member.Received<wire::MembershipRequest>();
    ASSERT_EQ(requests.size(), name == "hidden" ? 0U : 1U) << name;
    for (const auto& request : requests) {
      EXPECT_EQ(request->message().As<wire::MembershipRequest>()->self_information.has_secret(), name == "own");
    }
  }
}

TEST_F(MemberContactsTest, AResponseToASiblingNamesNoForeignMember) {
  Stranger& foreign = AddStranger("foreign", kOrg2);
  Introduce(foreign, node_, {.external = "foreign:7051"});
  sibling_.Send(node_,
                Stranger::Request(sibling_.Alive({.time = {StartedAgo(node_, 0s), 1}, .internal = "sibling:7051"})));
  Run(1s);
  const auto responses = sibling_.Received<wire::MembershipResponse>();
  ASSERT_EQ(responses.size(), 1U);
  EXPECT_EQ(responses[0]->message().As<wire::MembershipResponse>()->alive.size(), 2U);
}

}  // namespace
}  // namespace grapevine::membership
