// Asking other peers for missing private data.
#include "privatedata/asking/set_requester.h"

#include <gtest/gtest.h>

#include <set>

#include "privatedata/requester_world.h"
#include "support/seeds.h"
#include "wire/field_writer.h"

namespace grapevine::privatedata {
namespace {

constexpr base::Duration kRoundTrip = 2 * RequesterWorld::kLinkLatency;

// Returns the private data of one transaction as a state response carries it.
base::Bytes CarriedPayload(std::uint64_t index, const std::string& rwset) {
  const std::string collection = wire::FieldWriter().Bytes(1, testing::kCollection).Bytes(2, rwset).Take();
  const std::string name_space = wire::FieldWriter().Bytes(1, testing::kChaincode).Bytes(2, collection).Take();
  return base::Bytes(
      wire::FieldWriter().Integer(1, index).Bytes(2, wire::FieldWriter().Bytes(2, name_space).Take()).Take());
}

class SetRequesterTest : public ::testing::Test, public RequesterWorld {
 protected:
  SetRequesterTest() : RequesterWorld(1) {}
};

TEST_F(SetRequesterTest, AnEndorserGivesItInOneRoundTrip) {
  Build(3, 2);
  EXPECT_EQ(AskAndWait({Missing("tx", {Id(3)})}), kRoundTrip);
  EXPECT_EQ(found(), (std::map<std::string, wire::PkiId>{{"tx", Id(3)}}));
  EXPECT_EQ(Requests(), 1U);
  const wire::Message& request = giver(3).requests.front().message->message();
  EXPECT_EQ(request.tag, wire::Tag::kChannelOnly);
  EXPECT_EQ(giver(3).requests.front().digests, (std::vector{DigestOf("tx", 1, 0)}));
  EXPECT_EQ(Counted("gossip_privdata_sets_received"), 1U);
  EXPECT_EQ(Counted("gossip_privdata_wrong_sets_received"), 0U);
}

TEST_F(SetRequesterTest, ThenComesWhoseLedgerHasTheBlock) {
  Build(4);
  giver(2).peer.gossip().UpdateLedgerHeight(kChannel, 2);
  ASSERT_TRUE(RunUntil(
      [&] {
        return std::ranges::any_of(node_->gossip().PeersOfChannel(kChannel), [](const channel::ChannelMember& member) {
          return member.properties.ledger_height == 2;
        });
      },
      60s));
  EXPECT_EQ(AskAndWait({Missing("tx")}), kRoundTrip);
  EXPECT_EQ(found().at("tx"), Id(2));
}

TEST_F(SetRequesterTest, ASetOfTheBacklogGoesFirstOnceItIsAwaited) {
  Build(1);
  requester_.reset();
  std::uint64_t awaited_block = 0;
  SetRequester requester(
      node_->host().environment(), node_->gossip(), kChannel, {},
      {.received = [](const auto&, const auto&) {},
       .not_found = [](const auto&, const auto&) {},
       .is_awaited = [&](const privatestore::SetPlace& place) { return place.block == awaited_block; }});
  std::vector sets{Missing("old"), Missing("new")};
  sets[1].place.block = 9;
  requester.Ask(sets);
  awaited_block = 9;
  requester.Ask({sets[1]});
  ASSERT_TRUE(RunUntil([&] { return !giver(0).requests.empty(); }, 1s));
  EXPECT_EQ(giver(0).requests.front().digests.at(0).tx_id, "new");
}

TEST_F(SetRequesterTest, ARefusalCostsOneRoundTrip) {
  Build(2);
  giver(0).play = PlayedGiver::Refuse;
  EXPECT_EQ(AskAndWait({Missing("tx", {Id(0)})}), 2 * kRoundTrip);
  EXPECT_EQ(found().at("tx"), Id(1));
}

TEST_F(SetRequesterTest, ASilentPeerCostsASecondAndIsNotAskedBeforeOthersAgain) {
  Build(2);
  giver(0).play = PlayedGiver::BeSilent;
  EXPECT_EQ(AskAndWait({Missing("tx", {Id(0)})}), 1s + kRoundTrip);
  EXPECT_EQ(AskAndWait({Missing("next", {Id(0)})}), kRoundTrip);
}

TEST_F(SetRequesterTest, AMemberIsAskedAgainWhenAnotherIsSilent) {
  Build(2);
  giver(0).play = [&](const PlayedGiver::Request& request) {
    Requests() < 3 ? PlayedGiver::Refuse(request) : PlayedGiver::GiveAll(request);
  };
  giver(1).play = PlayedGiver::BeSilent;
  EXPECT_EQ(AskAndWait({Missing("tx", {Id(0)})}), 1s + 2 * kRoundTrip);
  EXPECT_EQ(found().at("tx"), Id(0));
}

TEST_F(SetRequesterTest, WhatComesLateIsTaken) {
  Build(1);
  giver(0).play = [&](const PlayedGiver::Request& request) {
    world_.After(5s, [request] { PlayedGiver::GiveAll(request); });
  };
  EXPECT_EQ(AskAndWait({Missing("tx")}), 5s + kRoundTrip);
  EXPECT_EQ(found().at("tx"), Id(0));
  EXPECT_EQ(Requests(), 1U);
}

TEST_F(SetRequesterTest, AFasterPeerWinsAgainstOneThatTrickles) {
  Build(2);
  world_.network().SetLink(giver(0).peer.host(), node_->host(), {.bytes_per_second = 2 * base::kLowestRate});
  giver(0).play = [](const PlayedGiver::Request& request) {
    PlayedGiver::Give(request, [](const std::string&) { return std::string(2'000'000, 'x'); });
  };
  const base::Duration time = AskAndWait({Missing("a", {Id(0)}), Missing("b", {Id(0)})});
  EXPECT_GT(time, 15s);
  EXPECT_LT(time, 20s);
  EXPECT_EQ(found(), (std::map<std::string, wire::PkiId>{{"a", Id(1)}, {"b", Id(1)}}));
}

TEST_F(SetRequesterTest, SetsFromAStateResponseAreNotAskedForUnlessTheyAreWrongOrOld) {
  Build(1);
  const std::vector<privatestore::MissingSet> sets = ManyMissing(3);
  const wire::BlockPayload block{.number = 1,
                                 .block = base::Bytes("block"),
                                 .private_data = {CarriedPayload(0, ContentOf("tx0")), CarriedPayload(1, "a lie"),
                                                  CarriedPayload(2, ContentOf("tx2"))}};
  giver(0).peer.gossip().Send(wire::NewMessage(wire::StateResponse{{block}}, kChannel, 1),
                              {{.endpoint = node_->endpoint(), .pki_id = node_->pki_id()}});
  world_.scheduler().RunFor(1s);
  EXPECT_EQ(AskAndWait({sets[0]}), 0s);
  EXPECT_EQ(AskAndWait({sets[1]}), kRoundTrip);
  world_.scheduler().RunFor(4min);
  EXPECT_EQ(AskAndWait({sets[2]}), kRoundTrip);
  EXPECT_EQ(found().size(), 3U);
}

TEST_F(SetRequesterTest, SetsFromAStateResponseCountOnlyIfItsSenderIsInTheChannel) {
  Build(1);
  simulation::GossipPeer outsider(world_, authority_, Options("outsider", kOrg1));
  outsider.Start();
  const auto time_after_response = [&](simulation::GossipPeer& sender, const std::string& tx_id) {
    const privatestore::MissingSet set = Missing(tx_id);
    const wire::BlockPayload block{.number = 1,
                                   .block = base::Bytes("block"),
                                   .private_data = {CarriedPayload(set.place.transaction, ContentOf(tx_id))}};
    sender.gossip().Send(wire::NewMessage(wire::StateResponse{{block}}, kChannel, 1),
                         {{.endpoint = node_->endpoint(), .pki_id = node_->pki_id()}});
    world_.scheduler().RunFor(1s);
    return AskAndWait({set});
  };
  for (const std::string round : {"1", "2"}) {
    EXPECT_EQ(time_after_response(outsider, "outside" + round), kRoundTrip);
    EXPECT_EQ(time_after_response(giver(0).peer, "inside" + round), 0s);
  }
}

TEST_F(SetRequesterTest, ForWhatIsWrongOthersAreAsked) {
  Build(2);
  giver(0).play = [](const PlayedGiver::Request& request) {
    PlayedGiver::Give(request, [](const std::string&) { return "a lie"; });
  };
  EXPECT_EQ(AskAndWait({Missing("tx", {Id(0)})}), 2 * kRoundTrip);
  EXPECT_EQ(found().at("tx"), Id(1));
  EXPECT_EQ(Counted("gossip_privdata_wrong_sets_received"), 1U);
  EXPECT_EQ(AskAndWait({Missing("next", {Id(0)})}), kRoundTrip);  // not of the liar
}

// A peer in good faith may have a lie besides, until it knows the block.
TEST_F(SetRequesterTest, OneOfSeveralMayBeRight) {
  Build(1);
  giver(0).play = [](const PlayedGiver::Request& request) {
    PlayedGiver::Answer(request, {{.digest = request.digests.front(),
                                   .rwsets = {base::Bytes("a lie"), {}, base::Bytes(ContentOf("tx"))}}});
  };
  AskAndWait({Missing("tx")});
  EXPECT_TRUE(found().contains("tx"));
  EXPECT_EQ(Counted("gossip_privdata_wrong_sets_received"), 0U);
}

TEST_F(SetRequesterTest, OnlyWhatAPeerWasAskedForIsTakenFromIt) {
  Build(1, 1);
  const auto lie = [](const PlayedGiver::Request& request) {
    wire::PrivateDataDigest other = request.digests.front();
    other.tx_id = "other";
    PlayedGiver::Answer(request, {{.digest = other, .rwsets = {base::Bytes(ContentOf("tx"))}},
                                  {.digest = DigestOf("foreign", 1, 1), .rwsets = {base::Bytes("a lie")}},
                                  {.digest = DigestOf("nobody's", 7, 7), .rwsets = {base::Bytes("a lie")}}});
  };
  giver(0).play = lie;
  AskAndWait({Missing("tx", {}, {kOrg1}), Missing("foreign", {}, {kOrg2})});
  EXPECT_EQ(found(), (std::map<std::string, wire::PkiId>{{"foreign", Id(1)}}));
  EXPECT_TRUE(not_found().contains("tx"));
  EXPECT_EQ(Counted("gossip_privdata_wrong_sets_received"), 0U);
}

TEST_F(SetRequesterTest, NobodyOutsideTheCollectionIsAsked) {
  Build(2, 2);
  for (std::size_t i = 0; i < 4; ++i) giver(i).play = PlayedGiver::Refuse;
  EXPECT_EQ(AskAndWait({Missing("ours", {Id(3)}, {kOrg1})}), 2 * kRoundTrip);
  EXPECT_EQ(giver(2).requests.size() + giver(3).requests.size(), 0U);
  const auto& asked = not_found().at("ours");
  EXPECT_EQ(std::set(asked.begin(), asked.end()), (std::set{Id(0), Id(1)}));
  EXPECT_EQ(AskAndWait({Missing("theirs", {}, {"Org3MSP"})}), 0s);
  EXPECT_TRUE(not_found().at("theirs").empty());
}

TEST_F(SetRequesterTest, SeveralPeersAreAskedAtATime) {
  Build(3);
  EXPECT_EQ(AskAndWait({Missing("a", {Id(0)}), Missing("b", {Id(1)}), Missing("c", {Id(2)})}), kRoundTrip);
  EXPECT_EQ(found(), (std::map<std::string, wire::PkiId>{{"a", Id(0)}, {"b", Id(1)}, {"c", Id(2)}}));
}

TEST_F(SetRequesterTest, ManySetsGoInFewRequests) {
  Build(2, 1);
  EXPECT_LT(AskAndWait(ManyMissing(5000)), 1s);
  EXPECT_EQ(found().size(), 5000U);
  EXPECT_EQ(giver(0).digests() + giver(1).digests() + giver(2).digests(), 5000U) << "some are asked for twice";
  EXPECT_LE(Requests(), 30U);
  for (std::size_t i = 0; i < 3; ++i) EXPECT_GE(giver(i).digests(), 1000U) << "the load is not shared";
}

TEST_F(SetRequesterTest, WhatAnAnswerHasNoRoomForIsAskedForAgain) {
  Build(1);
  giver(0).play = [](const PlayedGiver::Request& request) { PlayedGiver::Give(request, ContentOf, 3); };
  EXPECT_LT(AskAndWait(ManyMissing(100)), 1s);
  EXPECT_EQ(found().size(), 100U);
}

// As a peer does whose answer would be larger than gRPC allows.
TEST_F(SetRequesterTest, WhoIsSilentIsAskedForLess) {
  Build(1);
  giver(0).play = [](const PlayedGiver::Request& request) {
    if (request.digests.size() <= 4) PlayedGiver::GiveAll(request);
  };
  AskAndWait(ManyMissing(40));
  EXPECT_EQ(found().size(), 40U);
}

TEST_F(SetRequesterTest, ADeadPeerDoesNotHoldManySetsUp) {
  Build(2);
  giver(0).play = PlayedGiver::BeSilent;
  giver(1).play = PlayedGiver::Refuse;
  EXPECT_LT(AskAndWait(ManyMissing(1000)), 20s);
  EXPECT_EQ(not_found().size(), 1000U);
}

// What the user has not looked at yet takes memory.
TEST_F(SetRequesterTest, NobodyIsAskedWhileTooMuchIsUnchecked) {
  Build(1, 0, {.first_request_sets = 1, .max_unchecked_bytes = 1});
  std::vector<std::move_only_function<void(const std::vector<bool>&)>> verdicts;
  SetRequester requester(node_->host().environment(), node_->gossip(), kChannel,
                         {.first_request_sets = 1, .max_unchecked_bytes = 1},
                         {.received = [&](const std::vector<privatestore::ReceivedSet>&,
                                          auto done) { verdicts.push_back(std::move(done)); },
                          .not_found = [](const privatestore::MissingSet&, const std::vector<wire::PkiId>&) {}});
  requester.Ask(ManyMissing(2));
  EXPECT_FALSE(RunUntil([&] { return Requests() == 2; }, 30s));
  ASSERT_EQ(verdicts.size(), 1U);
  verdicts.front()({true});
  EXPECT_EQ(requester.size(), 1U);
  EXPECT_TRUE(RunUntil([&] { return verdicts.size() == 2; }, 1s));
  verdicts.clear();  // a verdict too
  EXPECT_TRUE(RunUntil([&] { return requester.size() == 0; }, 1s));
}

TEST_F(SetRequesterTest, ItMayBeDestroyedInItsCallbacks) {
  Build(1);
  for (const bool found : {true, false}) {
    giver(0).play = found ? PlayedGiver::GiveAll : PlayedGiver::Refuse;
    std::unique_ptr<SetRequester> requester;
    requester = std::make_unique<SetRequester>(
        node_->host().environment(), node_->gossip(), kChannel, privatestore::PrivateDataLimits(),
        SetRequester::Observers{
            .received =
                [&](const std::vector<privatestore::ReceivedSet>&, auto done) {
                  requester.reset();
                  done({true});
                },
            .not_found = [&](const privatestore::MissingSet&, const std::vector<wire::PkiId>&) { requester.reset(); }});
    requester->Ask(ManyMissing(30));
    EXPECT_TRUE(RunUntil([&] { return requester == nullptr; }, 1s));
  }
}

// Whatever an honest peer has is found; nothing else is, and everything comes to an end.
TEST(SetRequesterRandomTest, WhatAnHonestPeerHasIsFound) {
  for (const std::uint64_t seed : testing::Seeds(5)) {
    SCOPED_TRACE("GRAPEVINE_SEED=" + std::to_string(seed));
    RequesterWorld world(seed);
    base::Random random(seed);
    constexpr std::size_t kPeers = 6;
    world.Build(3, 3);
    std::map<std::string, bool> can_be_found;
    std::vector<privatestore::MissingSet> sets = world.ManyMissing(300);
    std::vector<std::set<std::string>> has(kPeers);
    for (privatestore::MissingSet& set : sets) {
      for (int i = 0; i < 2; ++i) set.endorsers.push_back(world.Id(random.Below(kPeers)));
      can_be_found[set.tx_id] = false;
      for (auto& sets_of_peer : has) {
        if (random.Chance(1, 4)) sets_of_peer.insert(set.tx_id);
      }
    }
    for (std::size_t i = 0; i < kPeers; ++i) {
      const auto honest = [sets_of_peer = has[i]](const std::string& tx_id) {
        return sets_of_peer.contains(tx_id) ? ContentOf(tx_id) : std::string();
      };
      const std::uint64_t kind = random.Below(5);
      if (kind == 0) {
        world.giver(i).play = PlayedGiver::BeSilent;
      } else if (kind == 1) {
        world.giver(i).play = [](const PlayedGiver::Request& request) {
          PlayedGiver::Give(request, [](const std::string& tx_id) { return "not " + tx_id; }, 5);
        };
      } else {
        for (const std::string& tx_id : has[i]) can_be_found[tx_id] = true;
        const std::size_t max_sets = kind == 2 ? 3 : SIZE_MAX;
        world.giver(i).play = [=](const PlayedGiver::Request& request) {
          PlayedGiver::Give(request, honest, max_sets);
        };
      }
    }
    world.AskAndWait(sets);
    for (const auto& [tx_id, can] : can_be_found) {
      EXPECT_EQ(world.found().contains(tx_id), can) << tx_id;
      EXPECT_EQ(world.not_found().contains(tx_id), !can) << tx_id;
    }
  }
}

}  // namespace
}  // namespace grapevine::privatedata
