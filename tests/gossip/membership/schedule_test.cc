// Overdue members, hints and stored members (docs/protocol/membership.md#schedule).
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "crypto/hash.h"
#include "discovery_fixture.h"
#include "membership/address_table.h"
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
    return std::ranges::count(node.emissions, member.pki_id(), &spreading::Emission::originator);
  };
  for (std::size_t i = 1; i < MemberWatch::kRegularHeartbeats; ++i) EXPECT_EQ(forwarded_after(10s), 1);
  EXPECT_EQ(forwarded_after(10s), 0);
  EXPECT_EQ(forwarded_after(15s), 1);
}

TEST_F(MemberScheduleTest, OneSenderCausesABoundedNumberOfDials) {
  DiscoveryNode& node = AddNode("node", kOrg1, {.external_endpoint = "node:7051", .alive_expiration = 5min});
  Stranger& sender = JoinConsortium(node);
  for (std::size_t i = 0; i < 3 * AddressTable::kMaxOfSender; ++i) {
    const std::string name = "nobody" + std::to_string(i);
    sender.Send(node, sender.AliveOf(authority_.Issue(kOrg2, name), {.time = {1, 1}, .external = name + ":7051"}));
    Run(200ms);
  }
  Run(1min);
  EXPECT_EQ(HintAttempts(node), AddressTable::kMaxOfSender);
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
  EXPECT_GT(alone, AddressTable::kAttemptsAtStored);
  AddNode("other", kOrg1, {.bootstrap = {"node:7051"}});
  Run(10min);
  EXPECT_EQ(HintAttempts(node), alone + AddressTable::kAttemptsAtStored);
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
  EXPECT_EQ(sequence_after(1s, kUrgentNonce), first + 3);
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

TEST_F(MemberScheduleTest, OnlyAPeerWithAShortTimeoutAsksForFreshAnswers) {
  for (const auto timeout : {24s, 25s}) {
    const std::string name = std::to_string(timeout.count());
    Stranger& member = AddStranger("member" + name);
    Introduce(member, AddNode("node" + name, kOrg1, {.alive_expiration = timeout}));
    Run(20s);
    std::set<std::uint64_t> nonces;
    for (const auto& request : member.Received<wire::MembershipRequest>()) nonces.insert(request->message().nonce);
    EXPECT_EQ(nonces, (std::set{kRoutineNonce, timeout < 25s ? kUrgentNonce : kRoutineNonce}));
  }
}

TEST_F(MemberScheduleTest, OnlyAConsortiumForwardsAForeignPeersIntroduction) {
  DiscoveryNode& node = AddNode("node", kOrg1, {.external_endpoint = "node:7051", .alive_expiration = 5min});
  const auto is_forwarded = [&](const char* organization, bool is_relayed = false) {
    Stranger& peer = AddStranger("peer" + std::to_string(strangers_.size()), organization);
    const auto alive =
        peer.Alive({.time = {StartedAgo(node, 0s), 1}, .external = peer.node.host.endpoint(), .embed_identity = true});
    if (is_relayed) {
      strangers_.front()->Send(node, Stranger::Response({alive}));
    } else {
      peer.Send(node, Stranger::Request(alive));
    }
    Run(6s);
    EXPECT_TRUE(node.IsAlive(peer.pki_id()));
    return std::ranges::count(node.emissions, peer.pki_id(), &spreading::Emission::originator) > 0;
  };
  for (int foreign = 0; foreign < 5; ++foreign) EXPECT_EQ(is_forwarded(kOrg2), foreign > 3) << foreign;
  EXPECT_FALSE(is_forwarded(kOrg1));
  EXPECT_FALSE(is_forwarded(kOrg2, /*is_relayed=*/true));
}

TEST_F(MemberScheduleTest, AConsortiumContactsTheUnknownLivingAuthorsOfAResponse) {
  DiscoveryNode& node = AddNode("node", kOrg1, {.external_endpoint = "node:7051"});
  DiscoveryNode& author = AddNode("author");
  Stranger& sibling = AddStranger("sibling");
  const auto response =
      Stranger::Response({sibling.AliveOf(author.mapper.own_identity(), {.time = {1, 1}, .internal = "author:7051"})},
                         {sibling.AliveOf(authority_.Issue(kOrg1, "dead"), {.time = {1, 1}, .internal = "dead:7051"})});
  sibling.Send(node, response);
  Stranger& foreign = JoinConsortium(node);
  foreign.Send(node, response);  // Its word on an internal endpoint does not count.
  Run(6s);
  EXPECT_EQ(HintAttempts(node), 0U);
  sibling.Send(node, response);
  Run(10s);
  EXPECT_TRUE(node.IsAlive(author.pki_id()));
  EXPECT_EQ(node.Counter("gossip_membership_hints", {{"result", "answered"}}), 1U);
  EXPECT_EQ(HintAttempts(node), 1U);
}

TEST_F(MemberScheduleTest, AForgottenMemberIsFoundAfterALongPartition) {
  DiscoveryNode& node = AddNode("node");
  AddNode("other", kOrg1, {.bootstrap = {"node:7051"}});
  Stranger& lost = AddStranger("lost");
  Introduce(lost, node);
  lost.node.host.SetListening(false);
  Run(20min);
  ASSERT_FALSE(node.discovery.Lookup(lost.pki_id()));
  lost.received.clear();
  lost.node.host.SetListening(true);
  Run(35s);
  EXPECT_FALSE(lost.Received<wire::MembershipRequest>().empty());
}

TEST_F(MemberScheduleTest, AStoredMemberIsContactedOnceAndOneThatIsGivenUpLeavesTheFile) {
  AddNode("other");
  const auto text = std::make_shared<std::string>(EncodeStoredMembers({{"other:7051", true}, {"gone:7051", true}}));
  DiscoveryNode& node = AddNode(
      "node", kOrg1, {.store_members = [text](std::string now) { *text = std::move(now); }, .stored_members = *text});
  Run(6min);
  EXPECT_EQ(node.Counter("gossip_membership_hints", {{"result", "answered"}}), 1U);
  EXPECT_EQ(DecodeStoredMembers(*text).value(), (StoredMembers{{"other:7051", true}}));
}

TEST(StoredMembersText, HasOnlyShortPrintableEndpointsWithAPort) {
  for (const char* endpoint : {"peer", "a b:1", "a\t:1", "a\x7f:1"}) EXPECT_FALSE(IsUsableHint(endpoint)) << endpoint;
  EXPECT_TRUE(IsUsableHint(std::string(253, 'x') + ":65535"));
  EXPECT_FALSE(IsUsableHint(std::string(300, 'x') + ":1"));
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
  EXPECT_FALSE(DecodeStoredMembers(WithMembersHeading("other peer:1\n")));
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
