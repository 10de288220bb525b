// Which clients get private data with the events of a block, and how long these wait for data that this peer lacks.
#include "node/applications/held_private_blocks.h"

#include <gtest/gtest.h>

#include <optional>
#include <vector>

#include "base/damage_mark.h"
#include "ledger/rwset/rwset.pb.h"
#include "node/given_channel.h"
#include "privatestore/played_chain.h"
#include "simulation/gossip_peer.h"
#include "simulation/simulated_disk.h"
#include "simulation/simulated_state_folder.h"
#include "support/private_sets.h"
#include "testnet/block_maker.h"

namespace grapevine::node {
namespace {

using namespace std::chrono_literals;
using Sets = services::PrivateBlocks::Sets;

// A node of Org1MSP with an endorser that pushes.
class HeldPrivateBlocksTest : public ::testing::Test {
 protected:
  HeldPrivateBlocksTest() {
    authority_.SetReaders(kChannel, {testing::kOrg1});
    for (simulation::GossipPeer* peer : {&node_, &endorser_}) {
      peer->Start();
      peer->Join(kChannel, {.organizations = {testing::kOrg1}, .anchor_peers = {}});
    }
    const base::Handle commit = ledger_->Commit(base::Bytes(blocks_.genesis()), [](const auto&) {});
    EXPECT_TRUE(RunUntil([&] { return ledger_->height() == 1; }));
    crypto_.emplace(environment_, authority_, node_.identity());
    committer_.emplace(environment_, *ledger_, state_, kChannel, committer::CommitterConfig());
    EXPECT_TRUE(RunUntil([&] { return committer_->height() == 1; }));
    meaning_.Define(testing::kChaincode, 0, testing::ConfigsFor({testing::kOrg1}, testing::kCollection));
    const auto chain = [this] { return meaning_.View(meaning_.height()); };
    data_.emplace(environment_,
                  privatedata::PrivateDataParts{.gossip = node_.gossip(),
                                                .crypto = *crypto_,
                                                .ledger = *ledger_,
                                                .index = *private_data_,
                                                .is_undefined = {},
                                                .chain = chain},
                  kChannel, privatestore::PrivateDataConfig{.pull_retry_threshold = 12s});
    held_.emplace(environment_, *data_, *committer_, chain, HeldPrivateBlocksConfig{.max_wait = 5s});
    EXPECT_TRUE(RunUntil([&] { return data_->gathered_to() == 1; }));
  }

  // The next block, with one transaction that wrote private data.
  void Add(const std::string& tx_id) {
    meaning_.AddUnsigned({"something else", testing::TransactionWith(tx_id, "42")});
    data_->HeightChanged();
  }
  void Push(const std::string& tx_id) {
    endorser_.gossip()
        .comm()
        .SendWithAck(wire::NewMessage(testing::PushOf(tx_id, "42"), kChannel), 3s, 1,
                     {{.endpoint = node_.endpoint(), .pki_id = node_.pki_id()}},
                     [](const std::vector<comm::AckResult>& results) {
                       ASSERT_EQ(results.size(), 1U);
                       EXPECT_TRUE(results.front().outcome);
                     })
        .Detach();
  }
  void Read(std::uint64_t block, const msp::SignedData& request = {}) {
    answer_.reset();
    reading_ = held_->Read(block, request, [this](base::Result<Sets> sets) { answer_ = std::move(sets); });
    EXPECT_FALSE(answer_) << "never within the call";
  }
  // When the answer comes, and the value in it; nothing if there is none.
  std::pair<base::Duration, std::string> Answer() {
    const base::SteadyTime since = world_.scheduler().Now();
    EXPECT_TRUE(RunUntil([&] { return answer_.has_value(); }));
    const base::Duration waited = world_.scheduler().Now() - since;
    if (!answer_ || !*answer_) return {waited, "an error"};
    if ((*answer_)->empty()) return {waited, ""};
    EXPECT_EQ((*answer_)->begin()->first, 1U) << "the second transaction";
    ::rwset::TxPvtReadWriteSet set;
    EXPECT_TRUE(set.ParseFromString((*answer_)->begin()->second));
    return {waited, set.ns_pvt_rwset(0).collection_pvt_rwset(0).rwset()};
  }
  // Nothing comes, and that is said when the wait is over.
  void ExpectVain() {
    const auto [waited, value] = Answer();
    EXPECT_GE(waited, 5s);
    EXPECT_LT(waited, 5100ms);
    EXPECT_EQ(value, "an error");
  }
  bool RunUntil(const std::function<bool()>& reached) { return world_.scheduler().RunUntil(reached, 1min); }

  const testnet::Network network_{{}};
  testnet::BlockMaker blocks_{network_, testnet::LoopbackChannel(network_, 17050)};
  simulation::World world_{1};
  simulation::Authority authority_{1};
  simulation::GossipPeer node_{
      world_, authority_, {.name = "node", .organization = testing::kOrg1, .gossip = {}, .host = {}}};
  simulation::GossipPeer endorser_{
      world_, authority_, {.name = "endorser", .organization = testing::kOrg1, .gossip = {}, .host = {}}};
  base::Environment environment_ = node_.host().environment();
  simulation::SimulatedDisk disk_;
  simulation::SimulatedStateFolder state_{disk_, "state"};
  std::unique_ptr<base::KeyValueIndex> index_ = disk_.OpenIndex("index").value();
  std::unique_ptr<base::KeyValueIndex> private_data_ = disk_.OpenIndex("private_data").value();
  std::unique_ptr<ledger::Ledger> ledger_ =
      ledger::Ledger::Open(environment_, disk_, *index_, {"chain", kChannel, {}, {}}).value();
  privatestore::PlayedChain meaning_{blocks_.genesis()};
  std::optional<simulation::SimulatedCrypto> crypto_;
  std::optional<committer::Committer> committer_;
  std::optional<privatedata::PrivateData> data_;
  std::optional<HeldPrivateBlocks> held_;
  std::optional<base::Result<Sets>> answer_;
  base::Handle reading_;
};

TEST_F(HeldPrivateBlocksTest, TwoReadsRunAtATimeAndCancelledOnesMakeRoom) {
  std::size_t answers = 0;
  const std::uint64_t jobs = node_.host().workers().submitted();
  std::vector<base::Handle> reads(6);
  for (base::Handle& read : reads) read = held_->Read(0, {}, [&](const base::Result<Sets>&) { ++answers; });
  EXPECT_EQ(node_.host().workers().submitted() - jobs, 2U);
  reads[0].Reset();
  reads[1].Reset();
  EXPECT_TRUE(RunUntil([&] { return answers == 4; }));
}

TEST_F(HeldPrivateBlocksTest, WhatComesLateIsWaitedFor) {
  Add("tx1");
  Read(1);
  world_.scheduler().RunFor(3s);
  EXPECT_FALSE(answer_);
  Push("tx1");
  const auto [waited, value] = Answer();
  EXPECT_LT(waited, 100ms);
  EXPECT_EQ(value, testing::PrivateSet("42"));

  Read(1);  // now that it is here
  EXPECT_LT(Answer().first, 10ms);
  Read(2);  // a block that is validated, and not looked at yet
  world_.scheduler().RunFor(1s);
  EXPECT_FALSE(answer_);
  Push("tx2");
  world_.scheduler().RunFor(1s);
  Add("tx2");
  EXPECT_EQ(Answer().second, testing::PrivateSet("42"));
}

TEST_F(HeldPrivateBlocksTest, OnlyMembersGetACollectionWithMemberOnlyRead) {
  meaning_.Define(testing::kChaincode, 0, testing::ConfigsFor({testing::kOrg1}, testing::kCollection, 0, true));
  Add("tx1");
  Push("tx1");
  const auto read_as = [&](const testnet::Member& client) {
    Read(1, {.data = base::Bytes("data"),
             .identity = client.SerializedIdentity(),
             .signature = base::Bytes(client.key.Sign("data"))});
    return Answer().second;
  };
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(read_as(network_.organizations()[0].users[1]), testing::PrivateSet("42"));
    EXPECT_EQ(read_as(network_.organizations()[1].users[1]), "");
  }

  // A revocation counts as soon as its block is stored, before it is validated.
  const testnet::Organization& own = network_.organizations()[0];
  const std::string list =
      testnet::IssueRevocationList(own.ca.issuer, {own.users[1].serial}, network_.config().not_before);
  const std::string block = blocks_.NextConfig(
      {{.group = {"Application", own.msp_id}, .key = "MSP", .value = testnet::MspValue(own, {list})}});
  committer_->SetStoredConfig(msp::ChannelConfig::FromBlock(block).value());
  EXPECT_EQ(read_as(own.users[1]), "");
  EXPECT_EQ(read_as(own.admin()), testing::PrivateSet("42"));
}

TEST_F(HeldPrivateBlocksTest, ARunHasWhatSingleReadsGiveAndEndsBeforeAWait) {
  meaning_.Define(testing::kChaincode, 0, testing::ConfigsFor({testing::kOrg1}, testing::kCollection, 0, true));
  for (const char* id : {"tx1", "tx3", "late"}) {
    Add(id);
    meaning_.AddUnsigned({"public"});
    data_->HeightChanged();
  }
  Push("tx1");
  Push("tx3");
  world_.scheduler().RunFor(1s);
  for (const std::size_t organization : {0U, 1U}) {
    const testnet::Member& client = network_.organizations()[organization].users[1];
    const msp::SignedData request{.data = base::Bytes("data"),
                                  .identity = client.SerializedIdentity(),
                                  .signature = base::Bytes(client.key.Sign("data"))};
    std::vector<Sets> singly;
    for (std::uint64_t block = 0; block < 5; ++block) {
      Read(block, request);
      EXPECT_EQ(Answer().second.empty(), organization == 1 || block % 2 == 0) << block;
      singly.push_back(answer_->value());
    }
    EXPECT_EQ(held_->PrepareRun(0, request)(6).value(), singly);
    EXPECT_EQ(held_->PrepareRun(1, request)(2).value().size(), 2U);
    EXPECT_FALSE(held_->PrepareRun(5, request));
    EXPECT_FALSE(held_->PrepareRun(7, request));
  }
}

TEST_F(HeldPrivateBlocksTest, ARunOfADamagedStoreFailsInsteadOfLackingSets) {
  for (int i = 0; i < 2; ++i) meaning_.AddUnsigned({"public"});
  data_->HeightChanged();
  ASSERT_TRUE(RunUntil([&] { return data_->gathered_to() == 3; }));
  auto read = held_->PrepareRun(0, {});
  base::IndexBatch batch;
  batch.Put(std::string(base::kDamageMark), "new");
  ASSERT_TRUE(private_data_->Write(batch, true));
  EXPECT_FALSE(read(2));
}

TEST_F(HeldPrivateBlocksTest, WhatDoesNotComeHoldsEventsUpForAWhileOnly) {
  Add("tx1");
  Read(1);
  ExpectVain();
  Read(1);  // for the next client likewise
  ExpectVain();
  world_.scheduler().RunFor(5s);
  Read(1);
  EXPECT_LT(Answer().first, 10ms) << "it may never come";
  Add("tx2");
  Read(2);
  ExpectVain();  // what is missing of other blocks says nothing
  Read(2);
  reading_.Reset();
  world_.scheduler().RunFor(1min);
  EXPECT_FALSE(answer_);
}

}  // namespace
}  // namespace grapevine::node
