// What a peer refuses to send, take or answer when a policy, a bound or its disk says no.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/damage_mark.h"
#include "privatedata/channel_world.h"
#include "privatestore/reading/visible_sets.h"
#include "privatestore/store/imported_sets.h"

namespace grapevine::privatedata {
namespace {

using ::testing::HasSubstr;

using PrivateRefusalsTest = PrivateChannelWorld;

TEST_F(PrivateRefusalsTest, APeerOfAMemberOrganisationThatFailsThePolicyGetsNothing) {
  Open();
  Commit("committed");
  crypto_->fails_policies = giver(0).peer.identity();
  for (int i = 0; i < 6; ++i) EXPECT_EQ(Distribute({Endorsed(1)}), "ok");
  EXPECT_THAT(Distribute({Endorsed(2)}), HasSubstr("only 1 eligible"));
  EXPECT_EQ(pushed_to_, "111111");
  EXPECT_EQ(Request({DigestOf("tx")}), "0");
  EXPECT_EQ(Carried(), 0U);
  crypto_->fails_policies.reset();
  EXPECT_EQ(Request({DigestOf("tx")}), "1");
  EXPECT_EQ(Carried(), 1U);
}

TEST_F(PrivateRefusalsTest, AnEndorsementWithAnUnusableSetFails) {
  Open({.max_waiting_bytes = 1000});
  const base::SteadyTime began = Now();
  EXPECT_EQ(Distribute({}), "ok");
  EXPECT_THAT(Distribute({Endorsed(1, std::string(1000, 'x'))}), HasSubstr("waits for this peer's disk"));
  EndorsedSet set = Endorsed(0);
  set.rwset = {};
  EXPECT_THAT(Distribute({set}), HasSubstr("is empty"));
  set.collection = "other";
  EXPECT_THAT(Distribute({Endorsed(1), set}), HasSubstr("no member policy"));
  EXPECT_EQ(pushed_to_, "");
  EXPECT_LT(Now() - began, 1s);
}

TEST_F(PrivateRefusalsTest, APushIsRefusedByABusyPeerAndForAnUnknownCollection) {
  Open({.max_waiting_bytes = 1000});
  wire::PrivateDataMessage push = PushOf("tx", std::string(400, 'x'));
  crypto_->busy_verifications = 1;
  EXPECT_THAT(Push(push), HasSubstr("not taken"));
  for (int i = 0; i < 3; ++i) EXPECT_EQ(Push(push), "ok");
  EXPECT_THAT(Push(PushOf("tx", std::string(1000, 'x'))), HasSubstr("waits for the disk"));
  node_->host().workers().Stall(base::WorkKind::kDisk, 1s);
  EXPECT_EQ(Push(push), "");
  EXPECT_THAT(Push(push), HasSubstr("waits for the disk")) << "one sender gets only a part of the room";
  EXPECT_EQ(node_->host().metrics().CounterValue("gossip_privdata_refused", {{"reason", "busy"}}), 3U);
  push.chaincode = "none";
  EXPECT_THAT(Push(push), HasSubstr("has no collection"));
}

TEST_F(PrivateRefusalsTest, RequestsAreAnsweredWithinTheirBounds) {
  Open({.max_blocks = 1});
  for (const auto& push : {PushOf("a", "1"), PushOf("a", "1", {kOrg1, kOrg2}), PushOf("b", "1")}) Push(push);
  EXPECT_EQ(Request({DigestOf("a", 1), DigestOf("b", 2), DigestOf("b", 1)}), "110");
  Open({.max_answer_bytes = 1});
  EXPECT_EQ(Request({DigestOf("a", 1), DigestOf("b", 2)}), "10");
  Open({.max_requests = 0});
  EXPECT_EQ(Request({DigestOf("a", 1)}), "");
  EXPECT_EQ(Counted("gossip_privdata_requests_dropped"), 1U);
}

// Without an element, Fabric's reconciler postpones the set, and then retries only ten blocks in an hour.
TEST_F(PrivateRefusalsTest, AReconcilerIsToldToAskAgainForAnImportedSetThatWaits) {
  base::IndexBatch batch;
  privatestore::ImportedSets(index_, kChannel).Add(privatestore::PlaceOf(DigestOf("")), PrivateSet("1"), batch);
  ASSERT_TRUE(index_.Write(batch, true));
  Open({}, {.reconciliation_enabled = false});
  chain_.AddUnsigned({testing::TransactionWith("imported", "1")});
  EXPECT_EQ(Request({DigestOf("")}), "0");
  data_->HeightChanged();
  Pass();
  chain_.SetFirstBlock(2);  // The ledger of this test has no blocks.
  EXPECT_EQ(Request({DigestOf(""), DigestOf("", 1, 1)}), "1");
}

TEST_F(PrivateRefusalsTest, AnotherNetworkGetsNoSets) {
  Open({}, {.reconciliation_enabled = false});
  Commit("committed");
  chain_.SetSnapshot(1);
  const auto deliver = [this] {
    return privatestore::ReadVisibleSets({index_, kChannel}, *chain_.View(2), 1,
                                         [](const std::string&) { return true; });
  };
  ASSERT_EQ(Request({DigestOf("")}), "1");
  ASSERT_EQ(Carried(), 1U);
  ASSERT_EQ(deliver().value().size(), 1U);
  chain_.ForgetTransaction("committed");
  index_.left = 0;  // The first job fails, so the store stays unconfirmed until it is repeated.
  Open({}, {.reconciliation_enabled = false});
  EXPECT_EQ(Request({DigestOf("")}), "0");
  EXPECT_EQ(Carried(), 0U);
  Pass(2s);
  EXPECT_EQ(Request({DigestOf("")}), "");
  EXPECT_EQ(Carried(), 0U);
  EXPECT_TRUE(deliver().value().empty());
}

TEST_F(PrivateRefusalsTest, AFailingOrDamagedStoreGivesEmptyAnswers) {
  Open({}, {.reconciliation_enabled = false});
  Commit("committed");
  Push(PushOf("pushed", "1"));
  chain_.SetFirstBlock(2);
  const auto request = [&] { return Request({DigestOf(""), DigestOf("pushed", 1, 1), DigestOf("", 1, 2)}); };
  for (std::int64_t operation = 0; index_.left < 0; ++operation) {
    index_.left = operation;
    const std::string sets = request();
    EXPECT_EQ(sets, index_.left < 0 ? "000" : "11") << operation;
  }
  index_.left = -1;
  for (std::int64_t operation = 0; index_.left < 0; ++operation) {
    index_.left = operation;
    const std::size_t blocks = Carried();
    EXPECT_EQ(blocks, index_.left < 0 ? 0U : 1U) << operation;
  }
  index_.left = -1;
  EXPECT_EQ(Carried(1), 0U);
  index_.records[std::string(base::kDamageMark)] = "repaired";
  EXPECT_EQ(request(), "000");
  EXPECT_EQ(Carried(), 0U);
}

TEST_F(PrivateRefusalsTest, NeitherNewSetsNorRetriesExceedTheBoundOfWantedSets) {
  Open({.max_wanted = 1}, {.reconciliation_enabled = false});
  giver(0).play = giver(1).play = PlayedGiver::Refuse;
  Commit("first");
  Commit("second");
  giver(0).play = giver(1).play = PlayedGiver::BeSilent;
  const auto digests = [this] { return giver(0).digests() + giver(1).digests(); };
  EXPECT_EQ(digests(), 4U);
  Pass(1s);
  Commit("third");
  EXPECT_EQ(digests(), 5U);
}

TEST_F(PrivateRefusalsTest, AStoreThatIsNotOpenCarriesNothingAndFailsReadsSoon) {
  Open();
  Commit("first");
  std::string error;
  const auto wait =
      data_->AwaitSets({testing::kChaincode, testing::kCollection}, {}, {2, 0},
                       [&](const base::Result<void>& result) { error = result ? "none" : result.error().message; });
  Pass(3 * PrivateData::kMaxWait);
  EXPECT_EQ(error, "") << "a healthy store gets more time";
  index_.is_open = false;
  EXPECT_EQ(Carried(), 0U);
  Pass(PrivateData::kMaxWait);
  EXPECT_THAT(error, HasSubstr("block 2 is not stored yet"));
}

TEST_F(PrivateRefusalsTest, ADistributionMayBeCancelledWhileItsSetIsWritten) {
  Open({.max_group_bytes = 1});
  node_->host().workers().Stall(base::WorkKind::kDisk, 100ms);
  base::Handle pending = data_->Distribute("tx", 1, {Endorsed(0, "1"), Endorsed(0, "2"), Endorsed(0, "3")},
                                           [](const base::Result<void>&) { ADD_FAILURE(); });
  Pass();
  pending.Reset();
  std::string sets;
  data_->OnChange([&] { sets += std::to_string(data_->use().sets); });
  Pass(200ms);
  EXPECT_EQ(sets, "123") << "each set exceeds the bound of a group";
}

TEST_F(PrivateRefusalsTest, TheMetricsCountWhatWasDoneAndTheGaugesEndWithTheChannel) {
  Open();
  Push(PushOf("committed", "wrong"));
  Commit("committed");
  EXPECT_EQ(Distribute({Endorsed(1)}), "ok");
  EXPECT_EQ(Request({DigestOf("tx"), DigestOf("unknown")}), "10");
  Pass(2s);
  const std::string prefix = "gossip_privdata_";
  const base::Labels labels{{"channel", kChannel}};
  base::Metrics& metrics = node_->host().metrics();
  for (const char* name : {"stored", "wrong", "sets_received", "answers", "sets_sent"})
    EXPECT_EQ(Counted(prefix + name), 1U) << name;
  for (const char* name : {"send", "retrieve", "pull", "fetch", "commit_block", "list_missing"}) {
    EXPECT_GT(metrics.GetTimeHistogram(prefix + name + "_duration", "", labels).count(), 0U) << name;
  }
  for (const char* name : {"sets", "bytes"}) EXPECT_GT(metrics.GetGauge(prefix + name, "", labels).value(), 0) << name;
  data_.reset();
  for (const char* name : {"sets", "bytes"}) EXPECT_EQ(metrics.GetGauge(prefix + name, "", labels).value(), 0) << name;
}

}  // namespace
}  // namespace grapevine::privatedata
