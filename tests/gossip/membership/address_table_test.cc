// Contact with bootstrap and anchor peers.
#include "membership/address_table.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "comm_node.h"
#include "membership/requester.h"

namespace grapevine::membership {
namespace {

using namespace std::chrono_literals;
using base::Duration;
using base::SteadyTime;

// How long a dial to an address where nobody listens is tried (CommConfig::dial_timeout).
constexpr Duration kDial = 3s + 1ms;  // the name is looked up first

struct WarningsKept final : base::LogSink {
  bool Enabled(base::LogLevel level, std::string_view) const override { return level >= base::LogLevel::kWarn; }
  void Write(base::LogLevel, std::string_view, std::string_view line) override { lines.emplace_back(line); }

  std::vector<std::string> lines;
};

// The node under test, whose table asks `answers` what became of each introduction.
class AddressTableTest : public ::testing::Test {
 protected:
  struct Introduction {
    SteadyTime at;
    base::Endpoint endpoint;
    wire::PkiId peer;
  };

  AddressTableTest() : node_(world_.AddHost("self"), authority_, kOrg1) {
    environment_.log = base::Logger(&log_, "gossip.discovery");
    const auto introduce = [this](const comm::ConnectionInfo& remote, const base::Endpoint& endpoint,
                                  std::move_only_function<void(bool)> done) {
      introductions_.push_back({Now(), endpoint, remote.pki_id});
      auto timer = std::make_shared<base::Handle>(
          node_.host.executor().After(answer_after_, [this, done = std::move(done)]() mutable { done(answers_); }));
      return base::Handle([this, timer] { ++withdrawn_; });
    };
    addresses_ = std::make_unique<AddressTable>(environment_, *node_.comm, config_, self_, members_, introduce,
                                                [this](const spreading::Peer& dead) { asked_.push_back(dead.pki_id); });
  }

  void See(const CommNode& peer) {
    members_.See({{{peer.host.endpoint(), {}, peer.pki_id()}, {1, 1}}, {}, kOrg1}, Now());
    addresses_->Update(peer.pki_id());
  }
  void Kill(const CommNode& peer) {
    members_.Kill(peer.pki_id());
    addresses_->Update(peer.pki_id());
  }
  CommNode& AddPeer(const std::string& name, const std::string& organization) {
    peers_.push_back(std::make_unique<CommNode>(world_.AddHost(name), authority_, organization));
    return *peers_.back();
  }
  SteadyTime Now() { return world_.scheduler().Now(); }
  std::uint64_t Attempts(const std::string& result) const {
    return node_.Counter("gossip_membership_connects", {{"result", result}});
  }
  // The moments of the next `count` attempts with `result`.
  std::vector<SteadyTime> NextAttempts(std::size_t count, const std::string& result) {
    std::vector<SteadyTime> moments;
    while (moments.size() < count) {
      const std::uint64_t before = Attempts(result);
      if (!world_.scheduler().RunUntil([&] { return Attempts(result) > before; }, 200s)) break;
      moments.push_back(Now());
    }
    return moments;
  }

  simulation::World world_{1};
  simulation::Authority authority_{1};
  CommNode node_;
  std::vector<std::unique_ptr<CommNode>> peers_;
  Duration answer_after_{};
  bool answers_ = true;
  std::vector<Introduction> introductions_;
  int withdrawn_ = 0;
  WarningsKept log_;
  base::Environment environment_ = node_.host.environment();
  const MembershipConfig config_{};
  const spreading::Peer self_{node_.pki_id(), "self:7051", "self:7051", kOrg1};
  MemberTable members_{1000, 0, kOrg1};
  std::vector<wire::PkiId> asked_;
  std::unique_ptr<AddressTable> addresses_;
};

// Expects that attempts which take `spent` end a fifth of the time since `start` apart, give or take an eighth, but
// with a pause of a second at least, and 25 s apart at most.
void ExpectBackoff(SteadyTime start, const std::vector<SteadyTime>& ends, Duration spent) {
  int shorter = 0;
  int longer = 0;
  for (std::size_t i = 1; i < ends.size(); ++i) {
    const Duration expected = std::clamp<Duration>((ends[i - 1] - start) / 5, spent + 1s, 25s);
    EXPECT_GE(ends[i] - ends[i - 1], expected * 7 / 8);
    EXPECT_LE(ends[i] - ends[i - 1], expected * 9 / 8 + 20ms);
    ++(ends[i] - ends[i - 1] < expected ? shorter : longer);
  }
  EXPECT_GT(ends.back() - start, 200s);  // The longest pause was reached.
  EXPECT_GT(shorter, 0);
  EXPECT_GT(longer, 0);
}

TEST_F(AddressTableTest, AnIdentifiedPeerIsAskedOnceAndThenLeftAlone) {
  CommNode& peer = AddPeer("peer", kOrg1);
  addresses_->Want("bootstrap", {{peer.host.endpoint(), kOrg1, true}});
  EXPECT_EQ(addresses_->under_way(), 1U);
  EXPECT_TRUE(introductions_.empty());  // nothing happens within the call

  world_.scheduler().RunFor(1h);
  ASSERT_EQ(introductions_.size(), 1U);
  EXPECT_EQ(introductions_[0].peer, peer.pki_id());
  EXPECT_EQ(introductions_[0].endpoint, peer.host.endpoint());
  EXPECT_EQ(addresses_->under_way(), 0U);
  EXPECT_EQ(Attempts("ok"), 1U);
  EXPECT_TRUE(addresses_->IsWanted(peer.host.endpoint()));
  EXPECT_FALSE(addresses_->IsWanted("other:7051"));
}

TEST_F(AddressTableTest, AnUnreachableEndpointIsTriedForEverWithGrowingJitteredPauses) {
  const SteadyTime start = Now();
  addresses_->Want("bootstrap", {{"nobody:7051", "", true}});
  const auto moments = NextAttempts(24, "unreachable");
  ASSERT_EQ(moments.size(), 24U);
  EXPECT_EQ(moments[0], start + kDial);
  ExpectBackoff(start, moments, kDial);

  // A day later the peer is there.
  world_.scheduler().RunFor(24h);
  EXPECT_EQ(addresses_->under_way(), 1U);
  AddPeer("nobody", kOrg1);
  EXPECT_TRUE(world_.scheduler().RunUntil([&] { return addresses_->under_way() == 0; }, 72s + kDial));
}

TEST_F(AddressTableTest, APeerThatIsGoneIsToldOfOnceUntilThereWasContact) {
  addresses_->Want("bootstrap", {{"nobody:7051", "", true}});
  world_.scheduler().RunFor(24h);
  EXPECT_GT(Attempts("unreachable"), 1000U);
  EXPECT_EQ(log_.lines.size(), 1U);
  // Another trouble is another line.
  AddPeer("nobody", kOrg2);
  world_.scheduler().RunFor(24h);
  EXPECT_EQ(log_.lines.size(), 2U);
  addresses_->Want("channel", {{"nobody:7051", kOrg2, false}});
  addresses_->Want("bootstrap", {});
  ASSERT_TRUE(world_.scheduler().RunUntil([&] { return addresses_->under_way() == 0; }, 2min));
  peers_.clear();
  addresses_->Want("other", {{"nobody:7051", kOrg2, false}});
  world_.scheduler().RunFor(24h);
  EXPECT_EQ(log_.lines.size(), 3U);
}

TEST_F(AddressTableTest, AnIntroductionWaitsWhileThePeersDataArrivesButNotForEver) {
  constexpr std::size_t kRate = 20'000;
  const base::Environment environment = node_.host.environment();
  const MembershipConfig config;
  const spreading::Peer self{};
  OwnAlive own(environment, node_.crypto, config, node_.pki_id(), {});
  Requester requester(environment, *node_.comm, config, self, own);
  for (const auto& [busy, waited] : {std::pair{1U, 5}, std::pair{15U, 16}, std::pair{60U, 30}}) {
    CommNode& peer = AddPeer("peer" + std::to_string(busy), kOrg1);
    world_.network().AddSite({&peer.host}, {.upload = kRate});
    const wire::DataMessage data{.payload = {.number = 1, .block = base::Bytes(std::string(busy * kRate, 'x'))}};
    peer.comm->Send(wire::UnsignedEnvelope(wire::NewMessage(data, "channel")), node_.pki_id(), node_.host.endpoint());
    comm::ConnectionInfo remote;
    remote.pki_id = peer.pki_id();
    const SteadyTime start = Now();
    bool has_ended = false;
    const base::Handle request = requester.Introduce(remote, peer.host.endpoint(), [&](bool) { has_ended = true; });
    ASSERT_TRUE(world_.scheduler().RunUntil([&] { return has_ended; }, 1min));
    EXPECT_NEAR(std::chrono::duration<double>(Now() - start).count(), waited, 2);
  }
}

TEST_F(AddressTableTest, ErrorsOfEveryKindPause) {
  CommNode& peer = AddPeer("peer", kOrg1);
  answers_ = false;
  addresses_->Want("bootstrap", {{peer.host.endpoint(), kOrg1, true}});
  const SteadyTime start = Now();
  const auto moments = NextAttempts(32, "no_response");
  ASSERT_EQ(moments.size(), 32U);
  ExpectBackoff(start, moments, 0s);

  // The pause after a wrong organisation is no shorter.
  CommNode& foreign = AddPeer("foreign", kOrg2);
  addresses_->Want("bootstrap", {{foreign.host.endpoint(), kOrg1, true}});
  const auto refusals = NextAttempts(2, "wrong_organization");
  ASSERT_EQ(refusals.size(), 2U);
  EXPECT_GE(refusals[1] - refusals[0], 800ms);
}

TEST_F(AddressTableTest, AnAddressThatLeadsToThisPeerIsTriedSilentlyWhileNoSiblingIsAlive) {
  addresses_->Want("bootstrap", {{node_.host.endpoint(), kOrg1, true}});
  ASSERT_EQ(NextAttempts(3, "own_address").size(), 3U);
  EXPECT_EQ(addresses_->FindFailure(node_.host.endpoint(), kOrg1), "this peer itself answers there");
  const CommNode& sibling = AddPeer("sibling", kOrg1);
  See(sibling);
  world_.scheduler().RunFor(1h);
  EXPECT_EQ(Attempts("own_address"), 3U);
  Kill(sibling);
  world_.scheduler().RunFor(29s);
  EXPECT_GT(Attempts("own_address"), 3U);
  EXPECT_TRUE(introductions_.empty());
  EXPECT_TRUE(log_.lines.empty());
}

TEST_F(AddressTableTest, ADeadMemberIsPingedAfterFiveSecondsAndThenLessOftenUntilItIsAlive) {
  const CommNode& peer = AddPeer("peer", kOrg1);
  See(peer);
  Kill(peer);
  world_.scheduler().RunFor(4300ms);
  EXPECT_TRUE(asked_.empty());
  world_.scheduler().RunFor(1400ms);
  EXPECT_EQ(asked_, std::vector{peer.pki_id()});
  world_.scheduler().RunFor(115s);
  EXPECT_NEAR(static_cast<double>(asked_.size()), 13, 1);
  asked_.clear();
  See(peer);
  world_.scheduler().RunFor(1h);
  EXPECT_TRUE(asked_.empty());
  EXPECT_EQ(node_.Counter("gossip_comm_dials", {{"result", "authenticated"}}), 0U);
}

TEST_F(AddressTableTest, AnAddressWithTwoReasonsHasOneAttemptAtATime) {
  CommNode& peer = AddPeer("peer", kOrg1);
  peer.host.SetListening(false);
  See(peer);
  Kill(peer);
  addresses_->Want("bootstrap", {{peer.host.endpoint(), kOrg1, true}});
  world_.scheduler().RunFor(5min);
  EXPECT_EQ(node_.Counter("gossip_comm_dials", {{"result", "failed"}}), Attempts("unreachable"));
  EXPECT_FALSE(addresses_->FindFailure(peer.pki_id()).empty());
  addresses_->Want("bootstrap", {});
  peer.host.SetListening(true);
  world_.scheduler().RunFor(29s);
  EXPECT_FALSE(asked_.empty());
  EXPECT_TRUE(introductions_.empty());
}

TEST_F(AddressTableTest, ObsoleteEndpointsAreNotTriedAnyMore) {
  addresses_->Want("channel", {{"old:7051", kOrg2, false}, {"kept:7051", kOrg2, false}});
  ASSERT_EQ(NextAttempts(2, "unreachable").size(), 2U);
  addresses_->Want("channel", {{"kept:7051", kOrg2, false}});
  EXPECT_FALSE(addresses_->IsWanted("old:7051"));
  EXPECT_EQ(addresses_->under_way(), 1U);

  // Given that both are there now, then only the one that is still wanted is asked.
  CommNode& old = AddPeer("old", kOrg2);
  AddPeer("kept", kOrg2);
  world_.scheduler().RunFor(1h);
  ASSERT_EQ(introductions_.size(), 1U);
  EXPECT_EQ(introductions_[0].endpoint, "kept:7051");
  EXPECT_EQ(old.Counter("gossip_comm_handshakes", {{"role", "responder"}, {"result", "ok"}}), 0U);
}

TEST_F(AddressTableTest, WhatIsGivenUpInTheMiddleOfAnAttemptIsWithdrawn) {
  CommNode& peer = AddPeer("peer", kOrg1);
  answer_after_ = 5s;
  addresses_->Want("bootstrap", {{peer.host.endpoint(), kOrg1, true}});
  ASSERT_TRUE(world_.scheduler().RunUntil([&] { return introductions_.size() == 1; }, 5s));
  addresses_->Want("bootstrap", {});
  EXPECT_EQ(withdrawn_, 1);
  EXPECT_EQ(addresses_->under_way(), 0U);

  // In the handshake.
  addresses_->Want("bootstrap", {{peer.host.endpoint(), kOrg1, true}});
  addresses_->Want("bootstrap", {});
  world_.scheduler().RunFor(1h);
  EXPECT_EQ(introductions_.size(), 1U);
  EXPECT_EQ(Attempts("ok"), 0U);
}

TEST_F(AddressTableTest, DestroyingItGivesEverythingUp) {
  CommNode& peer = AddPeer("peer", kOrg1);
  answer_after_ = 5s;
  addresses_->Want("bootstrap", {{peer.host.endpoint(), kOrg1, true}, {"nobody:7051", kOrg1, true}});
  ASSERT_TRUE(world_.scheduler().RunUntil([&] { return introductions_.size() == 1; }, 5s));
  addresses_.reset();
  EXPECT_EQ(withdrawn_, 1);
  world_.scheduler().RunFor(1h);
  EXPECT_EQ(introductions_.size(), 1U);
  EXPECT_EQ(Attempts("unreachable"), 0U);
}

TEST_F(AddressTableTest, OneEndpointOfSeveralOwnersIsContactedOnce) {
  CommNode& peer = AddPeer("peer", kOrg1);
  const Contact contact{peer.host.endpoint(), kOrg1, true};
  addresses_->Want("bootstrap", {contact, contact});
  addresses_->Want("channel one", {contact});
  addresses_->Want("channel two", {contact});
  world_.scheduler().RunFor(1h);
  EXPECT_EQ(introductions_.size(), 1U);

  // As long as one owner wants it, it is wanted.
  addresses_->Want("bootstrap", {});
  addresses_->Want("channel one", {});
  EXPECT_TRUE(addresses_->IsWanted(contact.endpoint));
  addresses_->Want("channel two", {});
  EXPECT_FALSE(addresses_->IsWanted(contact.endpoint));
}

TEST_F(AddressTableTest, AConfigurationThatNamesAnEndpointAsNewContactsItAgain) {
  CommNode& peer = AddPeer("peer", kOrg1);
  const Contact contact{peer.host.endpoint(), kOrg1, true};
  addresses_->Want("bootstrap", {contact});
  world_.scheduler().RunFor(1min);
  addresses_->Want("bootstrap", {contact, {"nobody:7051", kOrg1, true}});  // not new
  world_.scheduler().RunFor(1min);
  EXPECT_EQ(introductions_.size(), 1U);
  addresses_->Want("channel", {contact});  // new for this owner
  world_.scheduler().RunFor(1min);
  EXPECT_EQ(introductions_.size(), 2U);
  addresses_->Want("channel", {});
  addresses_->Want("channel", {contact});  // new again
  world_.scheduler().RunFor(1min);
  EXPECT_EQ(introductions_.size(), 3U);
}

TEST_F(AddressTableTest, WhereTheMemberWasForgottenContactIsMadeAnew) {
  CommNode& peer = AddPeer("peer", kOrg1);
  CommNode& other = AddPeer("other", kOrg2);
  addresses_->Want("bootstrap", {{peer.host.endpoint(), kOrg1, true}});
  addresses_->Want("channel", {{peer.host.endpoint(), kOrg1, true}, {other.host.endpoint(), kOrg2, false}});
  world_.scheduler().RunFor(1h);
  ASSERT_EQ(introductions_.size(), 2U);

  const SteadyTime forgotten = Now();
  addresses_->Update(peer.pki_id());
  EXPECT_EQ(addresses_->under_way(), 1U);
  world_.scheduler().RunFor(1h);
  ASSERT_EQ(introductions_.size(), 3U);
  EXPECT_EQ(introductions_[2].peer, peer.pki_id());
  EXPECT_GE(introductions_[2].at - forgotten, 800ms);  // no tight loop, whatever makes it be forgotten
  EXPECT_LE(introductions_[2].at - forgotten, 1300ms);
  EXPECT_EQ(addresses_->under_way(), 0U);

  // What nobody wants any more stays alone.
  addresses_->Want("channel", {});
  addresses_->Update(other.pki_id());
  world_.scheduler().RunFor(1h);
  EXPECT_EQ(introductions_.size(), 3U);
}

// A new configuration does not wait for the pause of an earlier one.
TEST_F(AddressTableTest, AnEndpointThatIsNewForAnOwnerIsTriedAtOnce) {
  addresses_->Want("bootstrap", {{"late:7051", kOrg1, true}});
  world_.scheduler().RunFor(1h);
  ASSERT_GT(Attempts("unreachable"), 0U);
  ASSERT_TRUE(world_.scheduler().RunUntil(
      [&, before = Attempts("unreachable")] { return Attempts("unreachable") > before; }, 75s));
  AddPeer("late", kOrg1);
  addresses_->Want("channel", {{"late:7051", kOrg1, true}});
  EXPECT_TRUE(world_.scheduler().RunUntil([&] { return addresses_->under_way() == 0; }, 100ms));
  EXPECT_EQ(introductions_.size(), 1U);
}

TEST_F(AddressTableTest, AnAnchorThatIsDeclaredAsOwnAndIsForeignIsRefused) {
  CommNode& foreign = AddPeer("foreign", kOrg2);
  addresses_->Want("channel", {{foreign.host.endpoint(), kOrg1, true}});
  world_.scheduler().RunFor(1h);
  EXPECT_TRUE(introductions_.empty());
  EXPECT_GT(Attempts("wrong_organization"), 60U);
  EXPECT_EQ(addresses_->under_way(), 1U);
}

TEST_F(AddressTableTest, AtAForeignAnchorAnybodyMayAnswer) {
  CommNode& declared = AddPeer("declared", kOrg2);
  CommNode& other = AddPeer("other", kOrg3);
  CommNode& own = AddPeer("own", kOrg1);
  addresses_->Want("channel", {{declared.host.endpoint(), kOrg2, false},
                               {other.host.endpoint(), kOrg2, false},
                               {own.host.endpoint(), kOrg2, false}});
  world_.scheduler().RunFor(1min);
  EXPECT_EQ(introductions_.size(), 3U);
  EXPECT_EQ(addresses_->under_way(), 0U);
}

// Given an endpoint that bootstrap wants to be of the own organisation and a channel declares as foreign, when a
// foreign peer answers, then contact is made for the channel, once, and bootstrap's is still tried.
TEST_F(AddressTableTest, EachOwnerDecidesWhoMayAnswer) {
  CommNode& foreign = AddPeer("foreign", kOrg2);
  addresses_->Want("bootstrap", {{foreign.host.endpoint(), "", true}});
  addresses_->Want("channel", {{foreign.host.endpoint(), kOrg2, false}});
  world_.scheduler().RunFor(1h);
  EXPECT_EQ(introductions_.size(), 1U);
  EXPECT_EQ(addresses_->under_way(), 1U);
  EXPECT_GT(Attempts("wrong_organization"), 60U);
  addresses_->Want("bootstrap", {});
  EXPECT_EQ(addresses_->under_way(), 0U);
  const auto attempts = Attempts("wrong_organization");
  world_.scheduler().RunFor(1h);
  EXPECT_EQ(Attempts("wrong_organization"), attempts);
}

// A channel may have the same address as anchor peer of two organisations.
TEST_F(AddressTableTest, AnEndpointThatIsDeclaredTwiceIsAlsoThatOfTheOther) {
  CommNode& foreign = AddPeer("foreign", kOrg2);
  addresses_->Want("channel", {{foreign.host.endpoint(), kOrg1, true}, {foreign.host.endpoint(), kOrg2, false}});
  world_.scheduler().RunFor(1min);
  EXPECT_EQ(introductions_.size(), 1U);
  EXPECT_EQ(addresses_->under_way(), 0U);
}

TEST_F(AddressTableTest, WhoWasReachedMakesRoomForTheNext) {
  std::vector<Contact> contacts;
  for (std::size_t i = 0; i < AddressTable::kMaxAttempts + 3; ++i) {
    contacts.push_back({AddPeer("peer" + std::to_string(i), kOrg2).host.endpoint(), kOrg2, false});
  }
  addresses_->Want("channel", contacts);
  world_.scheduler().RunFor(1min);
  EXPECT_EQ(introductions_.size(), contacts.size());
  EXPECT_EQ(addresses_->under_way(), 0U);
}

TEST_F(AddressTableTest, OnlySoManyAttemptsAreUnderWay) {
  std::vector<Contact> contacts;
  constexpr std::size_t kContacts = AddressTable::kMaxAttempts * 5 / 2;
  for (std::size_t i = 0; i < kContacts; ++i)
    contacts.push_back({"nobody" + std::to_string(i) + ":7051", kOrg2, false});
  addresses_->Want("channel", contacts);
  world_.scheduler().RunFor(kDial + 1ms);  // So many names are looked up in two batches.
  EXPECT_EQ(Attempts("unreachable"), AddressTable::kMaxAttempts);
  world_.scheduler().RunFor(kDial);
  EXPECT_EQ(Attempts("unreachable"), 2 * AddressTable::kMaxAttempts);
  EXPECT_EQ(addresses_->under_way(), kContacts);

  // Those that waited, and were given up before their turn came, are not tried.
  addresses_->Want("channel", {});
  world_.scheduler().RunFor(1h);
  EXPECT_EQ(Attempts("unreachable"), 2 * AddressTable::kMaxAttempts);
  CommNode& peer = AddPeer("peer", kOrg2);
  addresses_->Want("channel", {{peer.host.endpoint(), kOrg2, false}});
  world_.scheduler().RunFor(1s);
  EXPECT_EQ(Attempts("ok"), 1U);
}

TEST_F(AddressTableTest, AChangedDeclarationIsTriedAtOnceButWarnsNoMoreAndRestartsNoAttempt) {
  AddPeer("peer", kOrg1);
  answers_ = false;
  answer_after_ = 150ms;
  std::string introduced;
  for (const Contact& contact :
       {Contact{"peer:7051", kOrg2, false}, Contact{"peer:7051", kOrg3, false}, Contact{"peer:7051", kOrg1, false},
        Contact{"peer:7051", kOrg1, false}, Contact{"peer:7051", kOrg1, true}}) {
    addresses_->Want("c", {contact});
    world_.scheduler().RunFor(100ms);
    introduced += std::to_string(introductions_.size());
  }
  EXPECT_EQ(introduced, "11223");
  ASSERT_EQ(log_.lines.size(), 1U);
  EXPECT_TRUE(log_.lines[0].contains("peer:7051 of Org3MSP")) << log_.lines[0];
}

TEST_F(AddressTableTest, ForgettingAMemberRestartsThePausesAndWarningsOfItsEndpointOnly) {
  const CommNode& peer = AddPeer("peer", kOrg1);
  answers_ = false;
  addresses_->Want("c", {{"peer:7051", "", false}});
  NextAttempts(20, "no_response");
  answers_ = true;
  for (const std::size_t attempts : {20U, 21U}) {  // The first time is in a pause, and the second after the contact.
    addresses_->Update(node_.pki_id());
    world_.scheduler().RunFor(2s);
    EXPECT_EQ(node_.Counter("gossip_comm_dials", {{"result", "authenticated"}}), attempts);
    world_.scheduler().RunFor(1min);
  }
  answers_ = false;
  addresses_->Update(peer.pki_id());
  world_.scheduler().RunFor(2s);
  ASSERT_EQ(log_.lines.size(), 2U);
  EXPECT_TRUE(log_.lines[1].contains("peer:7051 (no_response)")) << log_.lines[1];
}

TEST_F(AddressTableTest, AnEndpointThatIsDeclaredAsOwnTwiceMustBeOwn) {
  AddPeer("peer", kOrg2);
  addresses_->Want("c", {{"peer:7051", kOrg1, true}, {"peer:7051", kOrg1, true}});
  world_.scheduler().RunFor(100ms);
  EXPECT_EQ(Attempts("wrong_organization"), 1U);
}

}  // namespace
}  // namespace grapevine::membership
