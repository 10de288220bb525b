// Overdue members, hints and stored members (docs/protocol/membership.md#schedule).
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "crypto/hash.h"
#include "discovery_fixture.h"
#include "membership/hints.h"
#include "membership/member_watch.h"
#include "membership/stored_members.h"

namespace grapevine::membership {
namespace {

class MemberScheduleTest : public DiscoveryFixture {
 protected:
  static std::uint64_t HintAttempts(const DiscoveryNode& node) {
    return node.Counter("gossip_membership_hints", {{"result", "failed"}}) +
           node.Counter("gossip_membership_hints", {{"result", "answered"}});
  }
  // Gives the node four foreign members, which makes it a consortium, and returns the last one.
  Stranger& JoinConsortium(DiscoveryNode& node) {
    for (int i = 0; i < 4; ++i) {
      Stranger& member = AddStranger("member" + std::to_string(i), kOrg2);
      member.Send(node, member.Alive({.time = {StartedAgo(node, 0s), 1}, .external = member.node.host.endpoint()}));
    }
    Run(6s);
    return *strangers_.back();
  }
};

TEST_F(MemberScheduleTest, AnOverdueMemberIsAskedTwiceBeforeItExpires) {
  DiscoveryNode& node = AddNode("node", kOrg1, {.external_endpoint = "node:7051", .sync_peers = 0});
  Stranger& member = AddStranger("member");
  Introduce(member, node);
  Run(12s);
  EXPECT_TRUE(member.Received<wire::MembershipRequest>().empty());
  Run(11s);
  EXPECT_GE(member.Received<wire::MembershipRequest>().size(), 2U);
  EXPECT_TRUE(node.IsAlive(member.pki_id()));
  Run(4s);
  EXPECT_TRUE(node.IsDead(member.pki_id()));
}

TEST_F(MemberScheduleTest, TheAuthorOfAMessageThatCannotBeVerifiedIsContacted) {
  DiscoveryNode& node = AddNode("node", kOrg1, {.external_endpoint = "node:7051"});
  DiscoveryNode& author = AddNode("author", kOrg2, {.external_endpoint = "author:7051"});
  Stranger& sender = JoinConsortium(node);
  sender.Send(node, sender.AliveOf(author.mapper.own_identity(), {.time = {1, 1}, .external = "author:7051"}));
  Run(6s);
  EXPECT_TRUE(node.IsAlive(author.pki_id()));
  ASSERT_TRUE(author.IsAlive(node.pki_id()));
  EXPECT_EQ(author.discovery.Lookup(node.pki_id())->internal_endpoint, "");
}

TEST_F(MemberScheduleTest, AForeignHeartbeatIsForwardedUnlessItsAuthorSendsItToAll) {
  DiscoveryNode& node = AddNode("node", kOrg1, {.external_endpoint = "node:7051"});
  for (const std::string name : {"a", "b", "c", "d"}) {
    AddNode(name, kOrg2, {.external_endpoint = name + ":7051"}).discovery.SetAnchorPeers("c", {{"node:7051", kOrg1}});
  }
  Stranger& member = JoinConsortium(node);
  const auto forwarded_after = [&](base::Duration pause) {
    Run(pause - 2s);
    node.emissions.clear();
    member.Send(node, member.Alive({.time = {StartedAgo(node, 0s), 1}, .external = member.node.host.endpoint()}));
    Run(2s);
    return std::ranges::count(node.emissions, member.pki_id(), &gossip::Emission::originator);
  };
  for (std::size_t i = 1; i < MemberWatch::kRegularHeartbeats; ++i) EXPECT_EQ(forwarded_after(10s), 1);
  EXPECT_EQ(forwarded_after(10s), 0);
  EXPECT_EQ(forwarded_after(15s), 1);
}

TEST_F(MemberScheduleTest, OneSenderCausesABoundedNumberOfDials) {
  DiscoveryNode& node = AddNode("node", kOrg1, {.external_endpoint = "node:7051", .alive_expiration = 5min});
  Stranger& sender = JoinConsortium(node);
  for (std::size_t i = 0; i < 3 * Hints::kMaxOfSender; ++i) {
    const std::string name = "nobody" + std::to_string(i);
    sender.Send(node, sender.AliveOf(authority_.Issue(kOrg2, name), {.time = {1, 1}, .external = name + ":7051"}));
    Run(200ms);
  }
  Run(1min);
  EXPECT_EQ(HintAttempts(node), Hints::kMaxOfSender);
}

TEST_F(MemberScheduleTest, MembersAreStoredWhenTheyChangeAndKeptWhileThePeerIsAlone) {
  std::vector<std::string> texts;
  DiscoveryNode& node =
      AddNode("node", kOrg1, {.store_members = [&](std::string text) { texts.push_back(std::move(text)); }});
  DiscoveryNode& other = AddNode("other", kOrg1, {.bootstrap = {"node:7051"}});
  Run(1min);
  Kill(other);
  Run(10min);
  EXPECT_EQ(node.discovery.sizes().dead, 0U);
  ASSERT_EQ(texts.size(), 1U);
  EXPECT_EQ(DecodeStoredMembers(texts[0]).value(), (StoredMembers{{"other:7051", true}}));
}

TEST_F(MemberScheduleTest, AStoredMemberIsGivenUpOnlyOnceAnotherOneIsAlive) {
  DiscoveryNode& node = AddNode("node", kOrg1, {.stored_members = EncodeStoredMembers({{"gone:7051", true}})});
  Run(10min);
  const std::uint64_t alone = HintAttempts(node);
  EXPECT_GT(alone, Hints::kAttemptsAtStored);
  AddNode("other", kOrg1, {.bootstrap = {"node:7051"}});
  Run(10min);
  EXPECT_EQ(HintAttempts(node), alone + Hints::kAttemptsAtStored);
}

TEST_F(MemberScheduleTest, AFabricPeersRequestGetsAFreshAliveMessageAtABoundedRate) {
  DiscoveryNode& node = AddNode("node", kOrg1, {.alive_interval = 1h, .sync_interval = 1h});
  Stranger& member = AddStranger("member");
  Introduce(member, node);
  const auto sequence_after = [&](base::Duration pause, std::uint64_t nonce) {
    Run(pause);
    member.Send(node, Stranger::Request(member.Alive({.time = {1, 1}}), nonce));
    Run(50ms);
    return node.discovery.Lookup(node.pki_id())->timestamp.sequence;
  };
  const std::uint64_t first = sequence_after(1s, kFreshAnswerNonce);
  EXPECT_EQ(sequence_after(0s, kFreshAnswerNonce), first);
  EXPECT_EQ(sequence_after(1s, kRoutineNonce), first);
  EXPECT_EQ(sequence_after(0s, kFreshAnswerNonce), first + 1);
  EXPECT_EQ(sequence_after(5s, kRoutineNonce), first + 2);
}

TEST_F(MemberScheduleTest, AHiddenPeerTellsAForeignOneNothingWhateverIsStored) {
  Stranger& foreign = AddStranger("foreign", kOrg2);
  Stranger& mislabelled = AddStranger("mislabelled", kOrg2);
  DiscoveryNode& node = AddNode(
      "node", kOrg1, {.stored_members = EncodeStoredMembers({{"foreign:7051", false}, {"mislabelled:7051", true}})});
  Run(20s);
  EXPECT_EQ(HintAttempts(node), 1U);
  EXPECT_TRUE(mislabelled.received.empty());
  node.discovery.UpdateExternalEndpoint("node:7051");
  Run(6s);
  EXPECT_EQ(foreign.Received<wire::MembershipRequest>().size(), 1U);
}

TEST_F(MemberScheduleTest, DamagedStoredMembersAreIgnored) {
  AddNode("other");
  DiscoveryNode& node = AddNode("node", kOrg1, {.stored_members = EncodeStoredMembers({{"other:7051", true}}) + "x"});
  Run(20s);
  EXPECT_EQ(HintAttempts(node), 0U);
}

std::string WithMembersHeading(const std::string& lines) {
  return "members 1 " + crypto::Sha256(lines).ToHex() + "\n" + lines;
}

TEST(StoredMembersText, HasTheReleasedFormat) {
  const std::string text = WithMembersHeading("foreign [::1]:7051\nown peer1:7051\n");
  const StoredMembers members = {{"[::1]:7051", false}, {"peer1:7051", true}};
  EXPECT_EQ(EncodeStoredMembers(members), text);
  EXPECT_EQ(DecodeStoredMembers(text).value(), members);
  for (std::size_t i = 0; i < text.size(); ++i) {
    std::string changed = text;
    changed[i] = static_cast<char>(changed[i] ^ 1);
    EXPECT_FALSE(DecodeStoredMembers(changed)) << i;
    EXPECT_EQ(DecodeStoredMembers(text.substr(0, i)).has_value(), i == 0) << i;
  }
}

TEST(StoredMembersText, IsBoundedWhateverItsLinesSay) {
  std::string many;
  for (std::size_t i = 0; i <= kMaxStoredMembers; ++i) many += "own peer:" + std::to_string(i) + "\n";
  EXPECT_FALSE(DecodeStoredMembers(WithMembersHeading(many)));
  const std::vector<std::string> pieces = {"own ", "foreign ", "a:1", "\n", " ", {'\0'}, std::string(200, 'x')};
  base::Random random(1);
  for (int i = 0; i < 2000; ++i) {
    std::string lines;
    for (std::uint64_t left = random.Below(7); left > 0; --left) lines += pieces[random.Below(pieces.size())];
    const StoredMembers members = DecodeStoredMembers(WithMembersHeading(lines)).value_or(StoredMembers());
    for (const auto& [endpoint, is_own] : members) EXPECT_TRUE(IsUsableHint(endpoint)) << lines;
  }
}

}  // namespace
}  // namespace grapevine::membership
