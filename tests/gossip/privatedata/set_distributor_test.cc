// Complete nodes of three organisations, one of which endorses: who gets the private data, and what becomes of the
// endorsement if somebody does not take it.
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "privatestore/played_chain.h"
#include "simulation/peer_network.h"
#include "support/private_sets.h"

namespace grapevine::privatedata {
namespace {

using namespace std::chrono_literals;
using simulation::NodePeer;
using simulation::PeerNetwork;
using testing::kChaincode;
using testing::kCollection;
using testing::kOrg1;
using testing::kOrg2;
using testing::PrivateSet;

constexpr char kOrg3[] = "Org3MSP";
constexpr char kNone[] = "";

struct Terms {
  std::vector<std::string> members;
  int required = 0;
  int max = 1;
  std::string collection = kCollection;
};

EndorsedSet SetFor(const Terms& terms, const std::string& value = "42") {
  ::protos::CollectionConfigPackage package;
  package.ParseFromString(testing::ConfigsFor(terms.members, terms.collection));
  auto* config = package.mutable_config(0)->mutable_static_collection_config();
  config->set_required_peer_count(terms.required);
  config->set_maximum_peer_count(terms.max);
  return {.chaincode = kChaincode,
          .collection = terms.collection,
          .rwset = base::Bytes(PrivateSet(value)),
          .collection_config = base::Bytes(package.SerializeAsString())};
}

// The first peer endorses.
class SetDistributorTest : public ::testing::Test {
 protected:
  void Build(std::vector<std::size_t> peers) {
    Start(std::move(peers));
    ASSERT_TRUE(network_->RunUntil(
        [&] {
          for (std::size_t i = 0; i < network_->size(); ++i) {
            if (network_->peer(i).gossip().PeersOfChannel(kChannel).size() + 1 < network_->size()) return false;
          }
          return true;
        },
        120s));
  }
  void Start(std::vector<std::size_t> peers) {
    simulation::PeerNetworkOptions options{.peers = std::move(peers)};
    options.channel.private_data_limits = limits_;
    options.view_state = [this](const ledger::Ledger& ledger) {
      return ledger.height() == 0 ? nullptr : meaning_->View(ledger.height());
    };
    network_ = std::make_unique<PeerNetwork>(1, std::move(options));
    meaning_ = std::make_unique<privatestore::PlayedChain>(network_->chain().block(0));
    network_->StartAll();
  }

  base::Handle Begin(const std::string& tx_id, std::vector<EndorsedSet> sets) {
    outcome_.reset();
    return data(0).Distribute(tx_id, 1, std::move(sets), [this](base::Result<void> outcome) {
      EXPECT_FALSE(outcome_) << "twice";
      outcome_ = std::move(outcome);
    });
  }
  // What the endorsement fails with.
  std::string Distribute(const std::string& tx_id, std::vector<EndorsedSet> sets) {
    const base::SteadyTime since = now();
    const base::Handle distribution = Begin(tx_id, std::move(sets));
    EXPECT_FALSE(outcome_) << "an event of its own";
    EXPECT_TRUE(network_->world().scheduler().RunUntil([&] { return outcome_.has_value(); }, 10s));
    took_ = now() - since;
    if (!outcome_) return "no outcome";
    return *outcome_ ? kNone : outcome_->error().message;
  }
  std::string Distribute(const std::string& tx_id, const Terms& terms) { return Distribute(tx_id, {SetFor(terms)}); }

  // How many transactions the client has endorsed, without submitting any, until one is refused.
  int Fill(const std::string& client, const std::string& organization) {
    EndorsedSet set = SetFor({.members = {kOrg1}, .required = 1, .max = 1}, std::string(1000, 'x'));
    set.client = client;
    set.client_organization = organization;
    int endorsed = 0;
    while (Distribute("tx" + std::to_string(transactions_++), {set}) == kNone) ++endorsed;
    return endorsed;
  }
  std::string refusal() const { return outcome_->error().message; }

  PrivateData& data(std::size_t peer) { return *network_->peer(peer).Find(kChannel)->private_data(); }
  // Sets that each peer keeps for transactions to come, once nothing is under way.
  std::vector<std::uint64_t> Kept() {
    network_->RunFor(100ms);
    std::vector<std::uint64_t> kept;
    for (std::size_t i = 0; i < network_->size(); ++i) kept.push_back(data(i).use().sets);
    return kept;
  }
  std::uint64_t Count(std::size_t peer, const std::string& name) {
    return network_->peer(peer).host().metrics().CounterValue(name, {{"channel", kChannel}});
  }
  // The next push that reaches the peer.
  void RefuseNext(std::size_t peer) {
    simulation::SimulatedDisk& disk = network_->peer(peer).disk();
    disk.FailAt(disk.operations() + 1);
  }
  void SetReachable(std::size_t peer, bool reachable) {
    network_->network().Partition({&network_->peer(peer).host()}, reachable);
  }
  base::SteadyTime now() { return network_->world().scheduler().Now(); }

  static constexpr const char* kChannel = PeerNetwork::kChannel;
  privatestore::PrivateDataLimits limits_;
  std::unique_ptr<privatestore::PlayedChain> meaning_;
  std::unique_ptr<PeerNetwork> network_;
  std::optional<base::Result<void>> outcome_;
  base::Duration took_{};
  int transactions_ = 1000;
};

TEST_F(SetDistributorTest, WhatIsEndorsedIsCommittedWithoutAskingAnybody) {
  Build({2, 1});
  meaning_->Define(kChaincode, 0, testing::ConfigsFor({kOrg1, kOrg2}, kCollection));
  EXPECT_EQ(Distribute("tx", {.members = {kOrg1, kOrg2}, .required = 2, .max = 2}), kNone);
  EXPECT_LT(took_, 100ms);
  EXPECT_EQ(Kept(), (std::vector<std::uint64_t>{1, 1, 1}));

  network_->chain().Order({testing::TransactionWith("tx", "42")});
  meaning_->Add(network_->chain().block(1));
  const privatestore::SetPlace place{1, 0, kChaincode, kCollection};
  ASSERT_TRUE(network_->RunUntil(
      [&] {
        for (std::size_t i = 0; i < network_->size(); ++i) {
          if (data(i).reader().Read(place).value() != PrivateSet("42")) return false;
        }
        return true;
      },
      30s));
  EXPECT_EQ(Kept(), (std::vector<std::uint64_t>{0, 0, 0}));
  for (std::size_t i = 0; i < network_->size(); ++i) EXPECT_EQ(Count(i, "gossip_privdata_answers"), 0U);
}

TEST_F(SetDistributorTest, SlowAcknowledgementsAreRememberedIfTheyAreRequired) {
  Build({2});
  EXPECT_EQ(Distribute("fast", {.members = {kOrg1}, .required = 1}), kNone);
  network_->network().SetLink(network_->peer(0).host(), network_->peer(1).host(), {.bytes_per_second = 8000});
  for (const int required : {0, 1}) {
    const EndorsedSet set = SetFor({.members = {kOrg1}, .required = required}, std::string(5000, 'x'));
    EXPECT_EQ(Distribute(std::to_string(required), {set}), kNone);
    EXPECT_EQ(data(0).has_slow_pushes(), required > 0);
  }
  network_->RunFor(15s);
  EXPECT_FALSE(data(0).has_slow_pushes());
}

TEST_F(SetDistributorTest, EachOrganisationGetsItBeforeAnyHasItTwice) {
  Build({3, 2, 2});
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(Distribute("tx" + std::to_string(i), {.members = {kOrg1, kOrg2, kOrg3}, .required = 1, .max = 3}), kNone);
  }
  const auto kept = Kept();
  EXPECT_EQ(kept[0], 10U);
  EXPECT_EQ(kept[1] + kept[2], 10U);
  EXPECT_EQ(kept[3] + kept[4], 10U);
  EXPECT_EQ(kept[5] + kept[6], 10U);
  for (const std::uint64_t sets : kept) EXPECT_GT(sets, 0U) << "by lot";
}

TEST_F(SetDistributorTest, OnlyMembersOfTheCollectionGetIt) {
  Build({2, 2, 1});
  EXPECT_EQ(Distribute("tx", {.members = {kOrg2}, .max = 10}), kNone);
  EXPECT_EQ(Kept(), (std::vector<std::uint64_t>{1, 0, 1, 1, 0})) << "and who endorses it";
}

TEST_F(SetDistributorTest, ACollectionMayKeepItWithTheEndorserAlone) {
  Build({2, 1});
  EXPECT_EQ(Distribute("tx", {.members = {kOrg1, kOrg2}, .max = 0}), kNone);
  EXPECT_EQ(Kept(), (std::vector<std::uint64_t>{1, 0, 0}));
}

TEST_F(SetDistributorTest, AnImplicitCollectionGoesToItsOrganisation) {
  Build({2, 1});
  EXPECT_EQ(Distribute("tx", {.members = {kOrg1}, .max = 1, .collection = "_implicit_org_Org1MSP"}), kNone);
  EXPECT_EQ(Kept(), (std::vector<std::uint64_t>{1, 1, 0}));
}

TEST_F(SetDistributorTest, WithTooFewMembersNothingIsSent) {
  Build({2, 1});
  network_->RunFor(15s);  // until then more may come
  const Terms enough{.members = {kOrg1, kOrg2}, .required = 1, .max = 2};
  const Terms too_many{.members = {kOrg1}, .required = 2, .max = 2, .collection = "secrets"};
  EXPECT_EQ(Distribute("tx", {SetFor(enough), SetFor(too_many)}),
            "could not build private data dissemination plan for chaincode marbles and collection secrets: required to "
            "disseminate to at least 2 peers, but know of only 1 eligible peers");
  EXPECT_EQ(Kept(), (std::vector<std::uint64_t>{0, 0, 0}));
}

TEST_F(SetDistributorTest, WhoeverHasJustJoinedMeetsTheMembersFirst) {
  Start({2, 1});
  ASSERT_TRUE(network_->RunUntil([&] { return network_->peer(0).Find(kChannel) != nullptr; }, 1s));
  EXPECT_TRUE(network_->peer(0).gossip().PeersOfChannel(kChannel).empty());
  const base::Handle distribution = Begin("tx", {SetFor({.members = {kOrg1}, .required = 1, .max = 1})});
  EXPECT_TRUE(network_->RunUntil([&] { return outcome_.has_value(); }, 20s));
  EXPECT_TRUE(outcome_ && *outcome_);
  EXPECT_EQ(Kept(), (std::vector<std::uint64_t>{1, 1, 0}));
}

TEST_F(SetDistributorTest, ARefusalOfARequiredPeerFailsTheEndorsementAtOnce) {
  Build({2, 1});
  RefuseNext(1);
  EXPECT_EQ(Distribute("tx", {.members = {kOrg1}, .required = 1, .max = 1}),
            "Failed disseminating 1 out of 1 private dissemination plans");
  EXPECT_LT(took_, 100ms);
  EXPECT_EQ(Distribute("tx", {.members = {kOrg1}, .required = 1, .max = 1}), kNone) << "the client tries again";
  EXPECT_EQ(Kept(), (std::vector<std::uint64_t>{1, 1, 0}));
}

TEST_F(SetDistributorTest, TheSetsOfATransactionGoTogether) {
  Build({2, 1});
  const Terms shared{.members = {kOrg1, kOrg2}, .max = 2};
  const Terms own{.members = {kOrg1}, .max = 1, .collection = "secrets"};
  const Terms theirs{.members = {kOrg2}, .required = 1, .max = 1, .collection = "theirs"};
  EXPECT_EQ(Distribute("tx", {SetFor(shared), SetFor(own), SetFor(theirs)}), kNone);
  EXPECT_EQ(Kept(), (std::vector<std::uint64_t>{3, 2, 2}));
  RefuseNext(2);
  EXPECT_EQ(Distribute("refused", {SetFor(own), SetFor(theirs)}),
            "Failed disseminating 1 out of 2 private dissemination plans");
}

TEST_F(SetDistributorTest, AnyOfThoseWhoGetItMayBeTheRequiredOne) {
  Build({2, 1});
  RefuseNext(1);
  EXPECT_EQ(Distribute("tx", {.members = {kOrg1, kOrg2}, .required = 1, .max = 2}), kNone);
  EXPECT_EQ(Kept(), (std::vector<std::uint64_t>{1, 0, 1}));
}

TEST_F(SetDistributorTest, ASilentPeerCostsTheTimeoutAtMost) {
  Build({2, 1});
  SetReachable(1, false);
  EXPECT_EQ(Distribute("required", {.members = {kOrg1}, .required = 1, .max = 1}),
            "Failed disseminating 1 out of 1 private dissemination plans");
  EXPECT_GE(took_, 3s);
  EXPECT_LT(took_, 3100ms);
  EXPECT_EQ(Distribute("optional", {.members = {kOrg1}, .max = 1}), kNone);
  EXPECT_LT(took_, 3100ms);
  EXPECT_EQ(Distribute("another", {.members = {kOrg1, kOrg2}, .max = 2}), kNone);
  EXPECT_LT(took_, 100ms) << "somebody else has it";
  SetReachable(1, true);
}

TEST_F(SetDistributorTest, ASilentPeerIsReplacedByAMemberAndThenGoesLast) {
  Build({3, 1});
  const auto count_slow = [&] {
    int slow = 0;
    for (int i = 0; i < 12; ++i) {
      EXPECT_EQ(Distribute(std::to_string(transactions_++), {.members = {kOrg1}, .required = 1, .max = 1}), kNone);
      if (took_ > 1s) ++slow;
    }
    return slow;
  };
  network_->peer(1).host().executor().Pause();
  network_->RunFor(100ms);
  EXPECT_EQ(count_slow(), 1);
  EXPECT_EQ(Kept(), (std::vector<std::uint64_t>{12, 0, 12, 0}));
  network_->peer(1).host().executor().Resume();
  network_->RunFor(1s);
  EXPECT_EQ(count_slow(), 0);
  EXPECT_GT(Kept()[1], 1U);
}

// One peer of each organisation is chosen first, so the silent peer is one of the two that must acknowledge.
TEST_F(SetDistributorTest, OnlyAsManyOtherMembersGetItAsAcknowledgementsAreMissing) {
  Build({2, 3});
  network_->peer(1).host().executor().Pause();
  EXPECT_EQ(Distribute("tx", {.members = {kOrg1, kOrg2}, .required = 2, .max = 2}), kNone);
  EXPECT_GE(took_, 3s);
  const auto kept = Kept();
  EXPECT_EQ(kept[2] + kept[3] + kept[4], 2U);
  network_->peer(1).host().executor().Resume();
}

TEST_F(SetDistributorTest, WhatCannotBeKeptHereIsNotEndorsed) {
  Build({2, 1});
  RefuseNext(0);
  EXPECT_EQ(Distribute("tx", {.members = {kOrg1}, .max = 0}),
            "this peer cannot keep the private data: its disk does not take it now, and its log says why");
  EXPECT_EQ(Distribute("tx", {.members = {kOrg1}, .max = 0}), kNone);
}

TEST_F(SetDistributorTest, WhoeverGivesUpHearsNothingMore) {
  Build({2, 1});
  const Terms terms{.members = {kOrg1, kOrg2}, .required = 1, .max = 2};
  Begin("at once", {SetFor(terms)}).Reset();
  EXPECT_EQ(Kept(), (std::vector<std::uint64_t>{0, 0, 0}));
  SetReachable(1, false);
  SetReachable(2, false);
  base::Handle distribution = Begin("later", {SetFor(terms)});
  network_->RunFor(1s);
  distribution.Reset();
  network_->RunFor(10s);
  EXPECT_FALSE(outcome_);
  EXPECT_EQ(data(0).use().sets, 1U) << "goes with the retention";
}

TEST_F(SetDistributorTest, AnOrganisationThatTheChannelRemovesGetsNothingMore) {
  Build({2, 2});
  const Terms terms{.members = {kOrg1, kOrg2}, .max = 10};
  EXPECT_EQ(Distribute("before", terms), kNone);
  EXPECT_EQ(Kept(), (std::vector<std::uint64_t>{1, 1, 1, 1}));
  channel::JoinMessage join = network_->configuration().join;
  ++join.sequence;
  join.organizations = {kOrg1};
  const base::Handle distribution = Begin("meanwhile", {SetFor(terms)});
  network_->peer(0).gossip().JoinChannel(kChannel, join);
  EXPECT_EQ(Kept(), (std::vector<std::uint64_t>{2, 2, 1, 1}));
  EXPECT_EQ(Distribute("after", terms), kNone);
  EXPECT_EQ(Kept(), (std::vector<std::uint64_t>{3, 3, 1, 1}));
}

TEST_F(SetDistributorTest, AClientThatNeverSubmitsLeavesRoomForOthers) {
  limits_.max_bytes = 100'000;
  Build({2});
  const int first = Fill("greedy", kOrg2);
  EXPECT_GT(first, 5);
  EXPECT_TRUE(refusal().contains("by this client")) << refusal();
  const auto kept = Kept();
  for (int i = 0; i < 50; ++i) EXPECT_EQ(Fill("greedy", kOrg2), 0);
  EXPECT_EQ(Kept(), kept) << "what is refused here takes no room at other peers";

  EXPECT_GT(Fill("colleague", kOrg2), first / 2);
  for (int i = 0; i < 10; ++i) Fill("invented" + std::to_string(i), kOrg2);
  EXPECT_TRUE(refusal().contains("by this organisation")) << refusal();
  EXPECT_GT(Fill("stranger", kOrg1), first / 2);
}

TEST_F(SetDistributorTest, VerifiesOnlyAsManyMembersAsItNeeds) {
  Build({4, 4});
  const auto count_jobs = [&](const std::string& tx_id, int max) {
    const auto& workers = network_->peer(0).host().workers();
    const std::uint64_t before = workers.submitted();
    const base::Handle distribution = Begin(tx_id, {SetFor({.members = {kOrg1, kOrg2}, .required = 1, .max = max})});
    EXPECT_TRUE(network_->world().scheduler().RunUntil([&] { return workers.submitted() > before; }, 1s));
    return workers.submitted() - before;
  };
  network_->RunFor(10s);
  EXPECT_EQ(count_jobs("two", 2), 2U);
  EXPECT_EQ(count_jobs("all", 10), 7U);
}

// One peer of each organisation is chosen first, and the channel loses the second organisation meanwhile.
TEST_F(SetDistributorTest, VerifiesTheOtherMembersIfAChosenOneHasGone) {
  Build({3, 2});
  const auto& workers = network_->peer(0).host().workers();
  network_->RunFor(10s);
  const std::uint64_t before = workers.submitted();
  const base::Handle distribution = Begin("tx", {SetFor({.members = {kOrg1, kOrg2}, .required = 2, .max = 2})});
  ASSERT_TRUE(network_->world().scheduler().RunUntil([&] { return workers.submitted() == before + 2; }, 1s));
  channel::JoinMessage join = network_->configuration().join;
  ++join.sequence;
  join.organizations = {kOrg1};
  network_->peer(0).gossip().JoinChannel(kChannel, join);
  EXPECT_EQ(Kept(), (std::vector<std::uint64_t>{1, 1, 1, 0, 0}));
  EXPECT_TRUE(outcome_ && *outcome_);
}

}  // namespace
}  // namespace grapevine::privatedata
