// A node that has lost its private data gets it from others, and says so until then.
#include "privatedata/private_data_world.h"

namespace grapevine::privatedata {
namespace {

class RecoveryTest : public PrivateDataWorld {
 protected:
  void SetUp() override {
    validates_ = true;
    Build();
    meaning_->Define(testing::kChaincode, 0, testing::ConfigsFor({kOrg1}, testing::kCollection));
    ASSERT_TRUE(PushAndWait(*endorser_, PushOf("tx", "42")));
    Commit({TransactionWith("tx", "42")});
    ASSERT_TRUE(RunUntil([&] { return data().gathered_to() == 2; }));
    EXPECT_EQ(data().health().trouble(), "");
  }

  const PrivateData& data() { return *node_->Find(kChannel)->private_data(); }
  std::int64_t Metric(const char* name) {
    return node_->host().metrics().GetGauge(name, "", {{"channel", kChannel}}).value();
  }
  // As after a disk error, or a backup without that folder.
  void RestartWithoutStore() {
    node_->Stop();
    node_->disk().RemoveIndex("private_data");
    ASSERT_TRUE(node_->Restart());
    ASSERT_TRUE(RunUntil([&] { return node_->Find(kChannel) != nullptr && data().health().loss(); }));
    EXPECT_NE(data().health().trouble(), "");
    EXPECT_EQ(Metric("grapevine_private_data_trouble"), 1);
    EXPECT_EQ(Metric("gossip_privdata_missing"), 1);
    EXPECT_EQ(node_->Find(kChannel)->status().missing_private_data, 1U);
    EXPECT_EQ(node_->Find(kChannel)->status().private_data_trouble, data().health().trouble());
  }
  // After a restart: the endorser has to notice that its stream is gone.
  void PushAgain(const std::string& tx_id, const std::string& value) {
    ASSERT_TRUE(RunUntil([&] { return Ask(*endorser_, {}).has_value(); }, 60s));
    ASSERT_TRUE(PushAndWait(*endorser_, PushOf(tx_id, value)));
  }
  // The administrator removes the blocks, and joins the channel by the genesis block with this content.
  void JoinAnew(const std::string& genesis) {
    node_->Stop();
    const std::string folder = std::string("chains/") + kChannel;
    const auto files = node_->disk().List(folder);
    ASSERT_TRUE(files);
    for (const std::string& file : *files) ASSERT_TRUE(node_->disk().Remove(folder + "/" + file));
    node_->disk().RemoveIndex("index");
    chain_ = {simulation::MakeBlock(authority_, orderer_, kChannel, 0, "",
                                    {simulation::ConfigTransaction(kChannel, genesis)})};
    earlier_ = std::exchange(meaning_, std::make_unique<privatestore::PlayedChain>(chain_[0]));
    meaning_->Define(testing::kChaincode, 0, testing::ConfigsFor({kOrg1}, testing::kCollection));
    ASSERT_TRUE(
        node_->Join({.name = kChannel, .genesis = chain_[0], .configuration = {.join = join_, .orderers = {}}}));
    ASSERT_TRUE(node_->Restart());
    ASSERT_TRUE(RunUntil([&] { return node_->Find(kChannel) != nullptr && data().gathered_to() > 0; }));
    EXPECT_EQ(node_->height(kChannel), 1U);
  }
  std::optional<std::string> Held(std::uint64_t block) {
    return data().reader().Read({block, 0, testing::kChaincode, testing::kCollection}).value();
  }
  // A member that answers requests with these sets.
  void JoinMember(Sets sets) {
    channel::JoinMessage join = join_;
    join.anchor_peers = {{.endpoint = node_->endpoint(), .organization = kOrg1}};
    member_->Join(kChannel, join);
    requests_ = member_->gossip().AcceptUnvalidated("requests", [](const comm::ReceivedMessage& received) {
      return received.message().As<wire::PrivateDataRequest>() != nullptr;
    });
    requests_.ReceiveAll([sets = std::move(sets)](const comm::ReceivedMessagePtr& request) {
      wire::PrivateDataResponse response;
      for (const auto& digest : request->message().As<wire::PrivateDataRequest>()->digests) {
        response.elements.push_back({.digest = digest, .rwsets = {sets.begin(), sets.end()}});
      }
      request->Respond(
          wire::UnsignedEnvelope(wire::NewMessage(std::move(response), kChannel, request->message().nonce)));
    });
  }

  comm::AcceptedMessages requests_;
  std::unique_ptr<privatestore::PlayedChain> earlier_;
};

TEST_F(RecoveryTest, WhatWasLostComesFromAMemberEachTime) {
  JoinMember({PrivateSet("42")});
  for (int i = 0; i < 2; ++i) {
    RestartWithoutStore();
    ASSERT_TRUE(RunUntil([&] { return !data().health().loss(); }, 60s));
    EXPECT_EQ(data().reader().Read({1, 0, testing::kChaincode, testing::kCollection}).value(), PrivateSet("42"));
    EXPECT_EQ(data().health().trouble(), "");
    EXPECT_EQ(Metric("grapevine_private_data_trouble"), 0);
    EXPECT_EQ(Metric("gossip_privdata_missing"), 0);
  }
}

TEST_F(RecoveryTest, AChannelThatWasLeftHasNoTrouble) {
  RestartWithoutStore();
  PushAgain("waits", "42");
  ASSERT_TRUE(RunUntil([&] { return Metric("gossip_privdata_sets") == 1 && Metric("gossip_privdata_bytes") > 0; }));
  node_->Leave(kChannel);
  for (const char* name :
       {"grapevine_private_data_trouble", "gossip_privdata_missing", "gossip_privdata_sets", "gossip_privdata_bytes"}) {
    EXPECT_EQ(Metric(name), 0) << name;
  }
}

TEST_F(RecoveryTest, AChainOfTheSameNameBeginsWithNothing) {
  ASSERT_TRUE(PushAndWait(*endorser_, PushOf("waits", "42")));
  JoinAnew("another network");
  EXPECT_EQ(Held(1), std::nullopt);
  EXPECT_EQ(data().use().sets, 1U) << "the join may be a mistake, and the transaction can still commit";
  EXPECT_TRUE(data().collections().empty());
  EXPECT_EQ(data().health().trouble(), "");
  PushAgain("new", "43");
  Commit({TransactionWith("new", "43")});
  EXPECT_TRUE(RunUntil([&] { return Held(1) == PrivateSet("43"); }));
  JoinAnew("a third one");
  EXPECT_EQ(Held(1), std::nullopt);
}

TEST_F(RecoveryTest, TheSameChainFindsWhatIsHere) {
  JoinAnew("genesis");
  EXPECT_EQ(Held(1), std::nullopt) << "no block proves it yet";
  Commit({TransactionWith("tx", "42")});
  Commit({TransactionWith("later", "43")});
  ASSERT_TRUE(RunUntil([&] { return data().gathered_to() == 3; }));
  EXPECT_EQ(Held(1), PrivateSet("42"));
  EXPECT_EQ(data().health().missing(), 1U);
}

TEST_F(RecoveryTest, TheAlarmEndsWhenNobodyWhoIsThereHasIt) {
  JoinMember({});
  RestartWithoutStore();
  ASSERT_TRUE(RunUntil([&] { return !data().health().loss(); }, 300s));
  EXPECT_EQ(data().health().trouble(), "");
  EXPECT_EQ(data().health().missing(), 1U);
  EXPECT_EQ(Metric("gossip_privdata_missing"), 1);
  JoinMember({PrivateSet("42")});  // it is asked for all the same
  EXPECT_TRUE(RunUntil([&] { return data().health().missing() == 0; }, 300s));
}

TEST_F(RecoveryTest, TheAlarmStaysForAnHourWhileNobodyIsThere) {
  RestartWithoutStore();
  EXPECT_FALSE(RunUntil([&] { return !data().health().loss(); }, 50min));
  node_->Stop();
  ASSERT_TRUE(node_->Restart());  // as whoever looks after its health may do
  ASSERT_TRUE(RunUntil([&] { return node_->Find(kChannel) != nullptr && data().health().loss(); }));
  EXPECT_FALSE(RunUntil([&] { return !data().health().loss(); }, 9min));
  EXPECT_TRUE(RunUntil([&] { return !data().health().loss(); }, 3min));
  EXPECT_EQ(data().health().missing(), 1U);
}

}  // namespace
}  // namespace grapevine::privatedata
