// The member table and its users with a second kind of member, at their bounds, and while cryptography fails.
#include <gtest/gtest.h>

#include "membership/address_table.h"
#include "membership/discovery_fixture.h"
#include "membership/identity_exchange.h"
#include "membership/member_watch.h"

namespace grapevine::membership {
namespace {

class MemberBookkeepingTest : public DiscoveryFixture {
 protected:
  static wire::PkiId IdOf(char name) { return *wire::PkiId::From(std::string(32, name)); }
  MemberTable::Change See(char name, const wire::Envelope& envelope = {}) { return SeeIn(table_, name, envelope); }
  MemberTable::Change SeeIn(MemberTable& table, char name, const wire::Envelope& envelope = {}) {
    const wire::AliveMessage alive{{std::string(1, name) + ":1", {}, IdOf(name)}, {1, 1}};
    return table.See({alive, envelope, kOrg2}, Now());
  }
  std::string Due() {
    std::string names;
    for (const spreading::Peer& peer : watch_.Due(Now())) names += peer.endpoint[0];
    return names;
  }

  MembershipConfig config_;
  MemberTable table_{100, 0, kOrg1};
  MemberWatch watch_{config_, table_};
};

TEST_F(MemberBookkeepingTest, TheMembersOfAnOrganisationAreAskedInTurnWithGrowingPauses) {
  for (int life = 0; life < 2; ++life) {
    std::string asked;
    for (int second = 0; second <= 255; second += 5) {
      for (const char name : {'a', 'b', 'c', 'd'}) See(name);
      if (const std::string due = Due(); !due.empty()) asked += due + std::to_string(second) + " ";
      Run(5s);
    }
    EXPECT_EQ(asked, "a5 b15 c35 d75 a155 b255 ");
    for (const char name : {'a', 'b', 'c', 'd'}) table_.Kill(IdOf(name));
    EXPECT_EQ(Due(), "");
  }
}

TEST_F(MemberBookkeepingTest, TheLongestOverdueMembersAreAskedFirst) {
  See('z');
  Run(1s);
  for (char name = 'a'; name <= 'q'; ++name) See(name);
  Run(20s);
  EXPECT_EQ(Due(), "zabcdefghijklmno");
  config_.alive_expiration = 20s;
  Run(5s);
  EXPECT_EQ(Due(), "zabcdefghijklmnopq");
}

TEST_F(MemberBookkeepingTest, ASecretThatIsOnlySignedAgainIsNoMove) {
  const auto with_secret = [](const char* endpoint, const char* signature) {
    return wire::Envelope::Make("x", "x", wire::SecretEnvelope{wire::EncodeSecret(endpoint), base::Bytes(signature)});
  };
  See('a', with_secret("here:1", "first"));
  EXPECT_EQ(See('a', with_secret("here:1", "second")), MemberTable::Change::kRefreshed);
  EXPECT_EQ(See('a', with_secret("there:1", "third")), MemberTable::Change::kMoved);
}

TEST_F(MemberBookkeepingTest, ATableMayKeepNoTombstones) {
  See('a');
  EXPECT_TRUE(table_.Forget(IdOf('a')));
  EXPECT_FALSE(table_.Kill(IdOf('a')));
  EXPECT_EQ(table_.tombstones(), 0U);
}

TEST_F(MemberBookkeepingTest, AMemberExpiresOnTimeUnlessThisPeerWasPaused) {
  CommNode& node = AddStranger("node").node;
  const base::Environment environment = node.host.environment();
  Roster roster(
      environment, *node.comm, config_, kOrg1, [](const MemberRecord&) { return false; }, [](const wire::PkiId&) {});
  const wire::AliveMessage dead{{"a:1", {}, IdOf('a')}, {1, 1}};
  const wire::AliveMessage alive{{"b:1", {}, IdOf('b')}, {1, 1}};
  const wire::Envelope envelope;
  roster.AdoptDead({dead, envelope, kOrg1});
  roster.See({alive, envelope, kOrg1});
  Run(27s);
  EXPECT_EQ(roster.table().alive(), 0U) << "the earlier deadline replaces that of the dead member";
  roster.See({alive, envelope, kOrg1});
  for (const std::size_t left : {1U, 0U}) {  // Only the first pause gives the member time.
    node.host.executor().Pause();
    Run(1min);
    node.host.executor().Resume();
    Run(1ms);
    EXPECT_EQ(roster.table().alive(), left);
  }
}

TEST_F(MemberBookkeepingTest, HintsAreBoundedAndOnlyLostMembersAreStored) {
  CommNode& node = AddStranger("node").node;
  const base::Environment environment = node.host.environment();
  StoredMembers stored;
  config_.store_members = [&](const std::string& text) { stored = DecodeStoredMembers(text).value(); };
  const spreading::Peer self{node.pki_id(), "node:1", "node:1", kOrg1};
  AddressTable hints(environment, *node.comm, config_, self, table_, nullptr, nullptr);
  const auto attempts_after_hints = [&](char author) {
    for (const char* unusable : {"no port", "\x7f:1"}) hints.AddAuthor(IdOf('t'), IdOf(author), unusable, false);
    for (std::size_t i = 0; i < 4 * AddressTable::kMaxOfSender; ++i)
      hints.AddAuthor(IdOf('s'), IdOf(author), "x:" + std::to_string(i / 2), false);
    hints.FollowHints();
    Run(20s);
    return node.Counter("gossip_membership_hints", {{"result", "failed"}});
  };
  See('a');
  See('l');
  hints.AddLost(*table_.Find(IdOf('l')));
  table_.Forget(IdOf('l'));
  EXPECT_EQ(attempts_after_hints('b'), AddressTable::kMaxOfSender + 1);
  EXPECT_TRUE((stored == StoredMembers{{"a:1", false}, {"l:1", false}}));
  See('b');
  hints.FollowHints();
  EXPECT_EQ(attempts_after_hints('c'), 2 * AddressTable::kMaxOfSender + 2) << "the sender has its share back";
}

TEST_F(MemberBookkeepingTest, AFailedVerificationIsCountedByItsCause) {
  DiscoveryNode& node = AddNode("node");
  Stranger& stranger = AddStranger("stranger");
  Introduce(stranger, node);
  const base::Bytes third = authority_.Issue(kOrg1, "third");
  const auto send = [&] {
    stranger.Send(node, stranger.AliveOf(third, {.time = {StartedAgo(node, 0s), 1}, .embed_identity = true}));
    Run(10ms);
    return node.discovery.Lookup(*simulation::Authority::PkiIdOf(third)).has_value();
  };
  node.crypto.busy_validations = 1;
  EXPECT_FALSE(send());
  for (const auto error : {base::ErrorCode::kExhausted, base::ErrorCode::kNotFound}) {
    node.crypto.verify_error = error;
    EXPECT_FALSE(send());
  }
  EXPECT_EQ(node.Refused("alive", "busy"), 2U);
  EXPECT_EQ(node.Refused("alive", "unknown_identity"), 1U);
  node.crypto.verify_error.reset();
  EXPECT_TRUE(send());
}

TEST_F(MemberBookkeepingTest, APeerWhoseOwnIdentityIsRefusedTakesNoMembers) {
  const base::Bytes identity = authority_.IssueByUnknownCa(kOrg1, "node");
  DiscoveryNode& node = MakeNode(world_.AddHost("node"), identity);
  DiscoveryNode& healthy = AddNode("healthy");
  Stranger& stranger = AddStranger("stranger");
  Introduce(stranger, healthy);
  Run(6s);
  node.discovery.Handle(stranger.Received<wire::AliveMessage>().at(0), nullptr);
  Run(10ms);
  EXPECT_EQ(node.Counter("gossip_membership_unready"), 1U);
  EXPECT_TRUE(node.discovery.Alive().empty());
}

TEST_F(MemberBookkeepingTest, ARequestThatCannotBeSignedOrIsCancelledIsNotSent) {
  DiscoveryNode& node = AddNode("node");
  Stranger& stranger = AddStranger("stranger");
  const base::Environment environment = node.host.environment();
  OwnAlive own(environment, node.crypto, config_, node.pki_id(), {});
  Requester requester(environment, node.comm, config_, node.discovery.Self(), own);
  const spreading::Peer peer{stranger.pki_id(), stranger.node.host.endpoint(), {}, kOrg1};
  const comm::ConnectionInfo remote{peer.pki_id, {}, kOrg1, {}, {}, {}};
  node.crypto.failing_signatures = 1;
  requester.Ask({peer}, Requester::News::kFresh);
  std::optional<bool> answered;
  const base::Handle pending = requester.Introduce(remote, peer.endpoint, [&](bool outcome) { answered = outcome; });
  Run(1s);
  requester.Introduce(remote, peer.endpoint, [](bool) { ADD_FAILURE(); }).Reset();
  own.SetExternalEndpoint("changed:1");
  Run(6s);
  EXPECT_EQ(node.Counter("gossip_membership_requests_not_signed"), 2U);
  EXPECT_EQ(answered, false);
  EXPECT_TRUE(stranger.received.empty());
  EXPECT_TRUE(own.latest().payload_view().contains("changed:1")) << "a change restarts the signature";
  EXPECT_FALSE(own.Outrank(UINT64_MAX));
}

TEST_F(MemberBookkeepingTest, AnIdentityThatABusyPeerCouldNotCheckIsStillWanted) {
  DiscoveryNode& node = AddNode("node");
  Stranger& stranger = AddStranger("stranger");
  IdentityExchange exchange(node.host.environment(), node.comm, node.rounds, node.mapper, node.crypto, node.discovery,
                            {});
  const auto update = std::make_shared<comm::ReceivedMessage>(std::make_shared<comm::ConnectionInfo>(), nullptr);
  const wire::Envelope item = stranger.Signed(
      stranger.identity, wire::NewMessage(wire::PeerIdentity{stranger.pki_id(), stranger.identity}), "");
  node.crypto.verify_error = base::ErrorCode::kExhausted;
  node.crypto.busy_validations = 1;
  for (const char* reason : {"not_verified", "not_validated"}) {
    exchange.Receive(update, {item}, nullptr);
    Run(10ms);
    EXPECT_EQ(node.Refused("peer_identity", reason), 1U) << reason;
    node.crypto.verify_error.reset();
  }
  exchange.Receive(update, {item}, nullptr);
  exchange.Receive(update, std::vector(70, item), nullptr);
  Run(10ms);
  EXPECT_EQ(exchange.stored(), 1U);
  EXPECT_EQ(node.Refused("peer_identity", "not_wanted"), 70U);
  EXPECT_TRUE(exchange.Find(update->connection(), {base::Bytes("short")}).empty());
}

TEST_F(MemberBookkeepingTest, APeerThatHidesWhileItSignsDoesNotAnswerAnotherOrganisation) {
  DiscoveryNode& node = AddNode("node", kOrg1, {.external_endpoint = "node:7051"});
  Stranger& stranger = AddStranger("stranger", kOrg2);
  const AliveText text{.time = {StartedAgo(node, 0s), 1}, .external = "stranger:7051"};
  Introduce(stranger, node, text);
  node.discovery.UpdateMetadata(base::Bytes("needs a new signature"));
  node.host.workers().Stall(base::WorkKind::kSign, 200ms);
  stranger.Send(node, Stranger::Request(stranger.Alive(text)));
  Run(100ms);
  node.discovery.UpdateExternalEndpoint("");
  Run(1s);
  EXPECT_EQ(node.Refused("request", "not_disclosed"), 1U);
  EXPECT_TRUE(stranger.Received<wire::MembershipResponse>().empty());
}

TEST_F(MemberBookkeepingTest, TheMetricsFollowAMemberThroughItsLife) {
  CommNode& node = AddStranger("node").node;
  const base::Environment environment = node.host.environment();
  int changes = 0;
  Roster roster(
      environment, *node.comm, config_, kOrg1, [](const MemberRecord&) { return false; },
      [&](const wire::PkiId&) { ++changes; });
  const auto metrics = [&] {
    auto all = node.host.metrics().Snapshot();
    std::string digits;
    for (const std::string name : {"alive", "dead", "tombstones", "deaths", "resurrections"}) {
      digits += std::to_string(all["gossip_membership_" + name]);
    }
    return digits;
  };
  const wire::AliveMessage alive{{"a:1", {}, IdOf('a')}, {1, 1}};
  const wire::Envelope envelope;
  const Sighting sighting{alive, envelope, kOrg2};
  roster.AdoptDead(sighting);
  EXPECT_EQ(metrics(), "01000");
  roster.See(sighting);
  roster.PresumeDead(IdOf('a'));
  EXPECT_EQ(metrics(), "10001") << "a new foreign member may still be connecting";
  Run(1min);
  roster.See(sighting);
  roster.PresumeDead(IdOf('a'));
  roster.PresumeDead(IdOf('a'));
  EXPECT_EQ(metrics(), "01022");
  roster.Purge(IdOf('a'), "test");
  roster.Purge(IdOf('a'), "test");
  EXPECT_EQ(metrics(), "00122");
  Run(1min);
  roster.AdoptDead(sighting);
  EXPECT_EQ(metrics(), "01022");
  Run(10min);
  EXPECT_EQ(metrics(), "00122");
  EXPECT_EQ(changes, 8);
}

TEST_F(MemberBookkeepingTest, HeartbeatsAreRegularOnlyWithoutAGap) {
  std::string regular;
  for (const int pause : {5, 5, 5, 5, 15, 5, 5, 5}) {
    Run(pause * 1s);
    regular += watch_.NoteHeartbeat(IdOf('a'), Now()) ? 'y' : 'n';
  }
  EXPECT_EQ(regular, "nnnynnny");
}

TEST_F(MemberBookkeepingTest, TheNewestTombstonesAreKeptAndOneIsNoWayIntoAFullTable) {
  MemberTable table(1, 2, kOrg1);
  std::string newest;
  for (const char name : std::string("abcbdace")) {
    SeeIn(table, name);
    table.Forget(IdOf(name));
    std::erase(newest, name);
    newest = (name + newest).substr(0, 2);
    for (char other = 'a'; other <= 'e'; ++other) {
      EXPECT_EQ(table.Test(IdOf(other), nullptr, {1, 1}, false) == MemberTable::Acceptance::kDuplicate,
                newest.contains(other))
          << newest;
    }
  }
  SeeIn(table, 'a');
  EXPECT_EQ(table.Test(IdOf('e'), nullptr, {2, 1}, false), MemberTable::Acceptance::kFull);
}

TEST_F(MemberBookkeepingTest, TheNextExpiryIsTheEarliestAndOnlyLivingLocalMembersCountAsSilent) {
  for (const bool is_local : {false, true}) {
    MemberTable table(10, 0, is_local ? kOrg2 : kOrg1);
    SeeIn(table, 'a');
    Run(1s);
    SeeIn(table, 'b');
    EXPECT_EQ(table.Expire(Now(), 25s, 500s, nullptr).next, Now() + 24s);
    EXPECT_EQ(table.IsAnybodySilent(Now()), is_local);
    table.Kill(IdOf('a'));
    EXPECT_FALSE(table.IsAnybodySilent(Now()));
  }
}

TEST_F(MemberBookkeepingTest, HalfTheTimeoutMakesAMemberOverdueAndItsHeartbeatsIrregular) {
  See('a');
  for (int i = 0; i < 4; ++i) watch_.NoteHeartbeat(IdOf('a'), Now());
  Run(12499ms);
  EXPECT_EQ(Due(), "");
  Run(1ms);
  EXPECT_EQ(Due(), "a");
  EXPECT_FALSE(watch_.NoteHeartbeat(IdOf('a'), Now()));
}

}  // namespace
}  // namespace grapevine::membership
