// Committed private data of a complete node
// that knows what its blocks mean.
#include "committer/empty_state.h"
#include "committer/trusted_blocks.h"
#include "ledger/rwset/rwset.pb.h"
#include "privatedata/private_data_world.h"
#include "privatestore/reading/value_cursor.h"
#include "privatestore/reading/visible_sets.h"
#include "privatestore/sets/collection_policy.h"
#include "wire/field_reader.h"

namespace grapevine::privatedata {
namespace {

class CommittedTest : public PrivateDataWorld {
 protected:
  // Both organisations have the collection.
  void SetUp() override {
    validates_ = true;
    Build();
    meaning_->Define(testing::kChaincode, 0, testing::ConfigsFor({kOrg1}, testing::kCollection));
  }
  // What goes with block `number`, by transaction.
  std::map<std::uint64_t, std::string> TransferTo(simulation::GossipPeer& peer, std::uint64_t number) {
    auto& messages = answers_.at(&peer).messages;
    messages.clear();
    peer.gossip().Send(wire::NewMessage(wire::StateRequest{number, number}, kChannel, 1), {Target()});
    std::map<std::uint64_t, std::string> sets;
    if (!RunUntil([&] { return !messages.empty(); }, 3s)) return sets;
    const auto& payloads = messages.front().As<wire::StateResponse>()->payloads;
    EXPECT_EQ(payloads.size(), 1U);
    for (const base::Bytes& payload : payloads.at(0).private_data) {
      std::uint64_t index = 0;
      ::rwset::TxPvtReadWriteSet set;
      wire::FieldReader reader(payload);
      while (reader.Next()) {
        if (reader.field().IsVarint(1)) index = reader.field().integer;
        if (reader.field().IsBytes(2)) set.ParseFromString(std::string(reader.field().bytes));
      }
      EXPECT_EQ(set.ns_pvt_rwset(0).namespace_(), testing::kChaincode);
      EXPECT_EQ(set.ns_pvt_rwset(0).collection_pvt_rwset(0).collection_name(), testing::kCollection);
      sets[index] = set.ns_pvt_rwset(0).collection_pvt_rwset(0).rwset();
    }
    return sets;
  }
  bool Gathered(std::uint64_t height) {
    return RunUntil([&] { return node_->Find(kChannel)->private_data()->gathered_to() == height; });
  }
};

TEST_F(CommittedTest, IndexesAreBuiltWithoutFurtherBlocks) {
  const std::string value = R"({"owner":"ann","size":1})";
  ASSERT_TRUE(PushAndWait(*endorser_, PushOf("tx", value)));
  meaning_->SetKey(testing::kChaincode, testing::kCollection,
                   {crypto::Sha256("key").ToString(), crypto::Sha256(value).ToString(), 1, 0});
  Commit({TransactionWith("tx", value)});
  ASSERT_TRUE(Gathered(2));
  PrivateData& data = *node_->Find(kChannel)->private_data();
  const privatestore::CollectionName collection{testing::kChaincode, testing::kCollection};
  data.KeepIndexes({{collection, {"owner"}}, {collection, {"size"}}});
  const privatestore::CommittedReader reader = data.reader();
  const auto state = meaning_->View(2);
  const auto has_entry = [&] {
    privatestore::ValueCursor cursor(reader, *state, collection, {.columns = {"size"}, .first = "", .end = "\xff"});
    return cursor.Open().value() && !cursor.is_over();
  };
  EXPECT_FALSE(has_entry());
  EXPECT_TRUE(RunUntil(has_entry));
}

TEST_F(CommittedTest, GoesWithItsBlockToMembersOnly) {
  ASSERT_TRUE(PushAndWait(*endorser_, PushOf("tx", "42")));
  Commit({"something else", TransactionWith("tx", "42")});
  ASSERT_TRUE(Gathered(2));
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(TransferTo(*member_, 1), (std::map<std::uint64_t, std::string>{{1, PrivateSet("42")}}));
    EXPECT_TRUE(TransferTo(*stranger_, 1).empty());
  }
  EXPECT_TRUE(TransferTo(*member_, 0).empty());
}

TEST_F(CommittedTest, IsHandedOutLongAfterItsCommit) {
  ASSERT_TRUE(PushAndWait(*endorser_, PushOf("tx", "42")));
  Commit({TransactionWith("tx", "42")});
  for (int i = 0; i < 10; ++i) Commit({"something else"});
  ASSERT_TRUE(Gathered(12));
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(AskFor(*member_, DigestOf("", 1, 0)), Sets{PrivateSet("42")});
    EXPECT_EQ(AskFor(*stranger_, DigestOf("", 1, 0)), Sets());
  }
}

TEST_F(CommittedTest, AnAnswerForManyBlocksTakesTwoJobsAndReadsNoBlock) {
  std::vector<wire::PrivateDataDigest> digests;
  for (std::uint64_t block = 1; block <= 8; ++block) {
    const std::string id = std::to_string(block);
    ASSERT_TRUE(PushAndWait(*endorser_, PushOf(id, "42")));
    Commit({TransactionWith(id, "42"), TransactionWith("lost" + id, "43")});
    digests.insert(digests.begin(), {DigestOf(block % 2 == 0 ? id : "", block, 0), DigestOf("lost" + id, block, 1)});
  }
  ASSERT_TRUE(Gathered(9));
  EXPECT_EQ(AskFor(*member_, DigestOf("2", 1, 0)), Sets()) << "another transaction is at that place";
  node_->host().SetCosts({.disk = 1100ms});
  const auto answer = Ask(*member_, digests);
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->size(), 8U);
  EXPECT_EQ(answers_.at(member_.get()).messages[0].As<wire::PrivateDataResponse>()->elements[0].digest, digests[0]);
}

TEST_F(CommittedTest, ARequestForANewBlockOvertakesThoseForOldOnes) {
  ASSERT_TRUE(PushAndWait(*endorser_, PushOf("tx", "42")));
  while (chain_.size() < 102) Commit({"something else"});
  ASSERT_TRUE(Gathered(102));
  node_->host().SetCosts({.disk = 100ms});
  for (std::uint64_t nonce = 1; nonce <= 20; ++nonce) {
    const wire::PrivateDataRequest request{{nonce < 20 ? DigestOf("", 1, 0) : DigestOf("tx", 102, 0)}};
    member_->gossip().Send(wire::NewMessage(request, kChannel, nonce), {Target()});
  }
  const auto& messages = answers_.at(member_.get()).messages;
  ASSERT_TRUE(RunUntil([&] { return messages.size() == 20; }));
  EXPECT_LT(std::ranges::find(messages, 20U, &wire::Message::nonce) - messages.begin(), 10);
}

class TakenOverSetsTest : public CommittedTest, public ::testing::WithParamInterface<bool> {};
INSTANTIATE_TEST_SUITE_P(IsFirstTakeOver, TakenOverSetsTest, ::testing::Bool());

TEST_P(TakenOverSetsTest, WhatAFabricPeerHasCommittedWithoutIsNotAwaited) {
  ASSERT_TRUE(Gathered(1));
  ASSERT_TRUE(PushAndWait(*endorser_, PushOf("tx", "42")));
  Commit({TransactionWith("tx", "42")});
  ASSERT_TRUE(Gathered(2));
  validated_ = 2;
  Commit({TransactionWith("lost", "43")});
  Commit({TransactionWith("new", "44")});
  const ledger::BlockReader blocks = node_->Find(kChannel)->ledger().reader();
  const base::Bytes last = blocks.Read(GetParam() ? 2 : 1).value();
  const std::string trusted = committer::DescribeTrustedBlocks(ledger::ParseBlock(last).value());
  ASSERT_TRUE(blocks.WriteNote(committer::kTrustedBlocksNote, trusted));
  ASSERT_TRUE(GetParam() || blocks.WriteNote(committer::kContinuedBlocksNote, "3"));
  base::IndexBatch accepted_by_07;
  const std::string name = privatestore::CollectionKey({testing::kChaincode, testing::kCollection});
  accepted_by_07.Put(std::string(kChannel) + '\0' + privatestore::kGapKind + 'a' + name,
                     privatestore::VersionKey(3, 0));
  ASSERT_TRUE(node_->private_data().Write(accepted_by_07, true));
  node_->Crash(simulation::CrashKind::kProcess);
  validated_ = UINT64_MAX;
  ASSERT_TRUE(node_->Restart());
  ASSERT_TRUE(RunUntil([&] { return node_->Find(kChannel) != nullptr; }) && Gathered(4));
  const PrivateData& data = *node_->Find(kChannel)->private_data();
  EXPECT_EQ(data.health().missing(), 2U);
  EXPECT_FALSE(data.IsAwaited(2, 3));
  EXPECT_TRUE(data.IsAwaited(3, 4));
  EXPECT_EQ(data.reader().ReadAcceptedEnd({testing::kChaincode, testing::kCollection}), 0U)
      << "a take-over accepts no loss, and withdraws what 0.7 has accepted for it";
}

// Fabric's reconciler postpones a set only if the answer has no element for it.
TEST_F(CommittedTest, AReconcilerGetsEmptyElementsOnlyWhileValidationIsBehind) {
  ASSERT_TRUE(PushAndWait(*endorser_, PushOf("tx", "42")));
  Commit({TransactionWith("tx", "42"), TransactionWith("lost", "43")});
  Commit({"something else"});
  ASSERT_TRUE(Gathered(3));
  const std::vector both = {DigestOf("", 1, 0), DigestOf("", 1, 1)};
  EXPECT_EQ(CountElements(*member_, both), 1U);
  EXPECT_EQ(CountElements(*stranger_, both), 0U);
  EXPECT_EQ(CountElements(*member_, {DigestOf("lost", 1, 1)}), 1U) << "a commit would wait for it";
  validated_ = 2;
  EXPECT_EQ(CountElements(*stranger_, both), 2U) << "the last block may admit it";
}

TEST_F(CommittedTest, AnExpiredSetIsNotServedThoughItsValueIsRenewed) {
  meaning_->Define(testing::kChaincode, 0, testing::ConfigsFor({kOrg1}, testing::kCollection, 1));
  meaning_->SetKey(testing::kChaincode, testing::kCollection,
                   {crypto::Sha256("key").ToString(), crypto::Sha256("42").ToString(), 2, 0});
  ASSERT_TRUE(PushAndWait(*endorser_, PushOf("tx", "42")));
  Commit({TransactionWith("tx", "42")});
  const privatestore::CommittedReader reader = node_->Find(kChannel)->private_data()->reader();
  for (const std::size_t served : {1U, 0U}) {
    Commit({"writes no value"});
    ASSERT_TRUE(Gathered(chain_.size()));
    EXPECT_EQ(reader.Read({1, 0, testing::kChaincode, testing::kCollection}).value(), PrivateSet("42"));
    EXPECT_EQ(AskFor(*member_, DigestOf("", 1, 0)).size(), served);
    EXPECT_EQ(TransferTo(*member_, 1).size(), served);
    const auto visible =
        privatestore::ReadVisibleSets(reader, *meaning_->View(chain_.size()), 1, [](const auto&) { return true; });
    EXPECT_EQ(visible.value().size(), served);
  }
}

TEST_F(CommittedTest, WhoIsAdmittedLaterMayHaveIt) {
  ASSERT_TRUE(PushAndWait(*endorser_, PushOf("tx", "42")));
  Commit({TransactionWith("tx", "42")});
  meaning_->Define(testing::kChaincode, 2, testing::ConfigsFor({kOrg2}, testing::kCollection));
  Commit({"something else"});
  ASSERT_TRUE(Gathered(3));
  EXPECT_EQ(AskFor(*stranger_, DigestOf("", 1, 0)), Sets{PrivateSet("42")});
  EXPECT_EQ(AskFor(*member_, DigestOf("", 1, 0)), Sets{PrivateSet("42")}) << "was admitted when it was committed";
}

// What applications see: the collection lets everybody read, an organisation's own one its members only.
TEST_F(CommittedTest, ApplicationsSeeWhatCollectionsLetThemRead) {
  ASSERT_TRUE(PushAndWait(*endorser_, PushOf("tx", "42")));
  Commit({"something else", TransactionWith("tx", "42")});
  ASSERT_TRUE(Gathered(2));
  const privatestore::CommittedReader reader = node_->Find(kChannel)->private_data()->reader();
  const auto read = [&](std::uint64_t block, bool is_member) {
    const auto chain = meaning_->View(2);
    const auto sets =
        privatestore::ReadVisibleSets(reader, *chain, block, [&](const std::string&) { return is_member; });
    std::set<std::uint64_t> transactions;
    for (const auto& [index, set] : *sets) transactions.insert(index);
    return transactions;
  };
  EXPECT_EQ(read(1, true), std::set<std::uint64_t>{1});
  EXPECT_EQ(read(0, true), std::set<std::uint64_t>{});
  EXPECT_EQ(read(1, false), std::set<std::uint64_t>{1});
  meaning_->Define(testing::kChaincode, 0, testing::ConfigsFor({kOrg1}, testing::kCollection, 0, true));
  EXPECT_EQ(read(1, false), std::set<std::uint64_t>{});
  EXPECT_EQ(read(1, true), std::set<std::uint64_t>{1});
}

TEST_F(CommittedTest, WhatIsMissingComesFromAMemberWithinMilliseconds) {
  channel::JoinMessage join = join_;
  join.anchor_peers = {{.endpoint = node_->endpoint(), .organization = kOrg1}};
  member_->Join(kChannel, join);
  ASSERT_TRUE(RunUntil([&] { return node_->gossip().PeersOfChannel(kChannel).size() == 1; }, 60s));
  auto requests = member_->gossip().AcceptUnvalidated("requests", [](const comm::ReceivedMessage& received) {
    return received.message().As<wire::PrivateDataRequest>() != nullptr;
  });
  requests.ReceiveAll([](const comm::ReceivedMessagePtr& request) {
    const auto& digest = request->message().As<wire::PrivateDataRequest>()->digests.at(0);
    request->Respond(wire::UnsignedEnvelope(
        wire::NewMessage(wire::PrivateDataResponse{{{.digest = digest, .rwsets = {base::Bytes(PrivateSet("42"))}}}},
                         kChannel, request->message().nonce)));
  });
  const base::SteadyTime since = world_.scheduler().Now();
  Commit({TransactionWith("tx", "42")});
  const privatestore::CommittedReader reader = node_->Find(kChannel)->private_data()->reader();
  ASSERT_TRUE(RunUntil(
      [&] { return reader.Read({1, 0, testing::kChaincode, testing::kCollection}).value() == PrivateSet("42"); }));
  EXPECT_LT(world_.scheduler().Now() - since, 100ms);
}

// The second organisation is a member from block 2 on, and no longer from block 4 on.
TEST_F(CommittedTest, AStateThatIsBehindAdmitsNoFormerMember) {
  meaning_->Define(testing::kChaincode, 2, testing::ConfigsFor({kOrg1, kOrg2}, testing::kCollection));
  meaning_->Define(testing::kChaincode, 3, testing::ConfigsFor({kOrg1}, testing::kCollection));
  ASSERT_TRUE(PushAndWait(*endorser_, PushOf("early", "1")));
  ASSERT_TRUE(PushAndWait(*endorser_, PushOf("late", "4")));
  for (const std::string& transaction :
       {TransactionWith("early", "1"), std::string("adds"), std::string("removes"), TransactionWith("late", "4")}) {
    Commit({transaction});
  }
  ASSERT_TRUE(Gathered(5));
  validated_ = 3;  // The state is being rebuilt.
  for (const std::uint64_t block : {1U, 4U}) {
    EXPECT_EQ(AskFor(*stranger_, DigestOf("", block, 0)), Sets()) << block;
    EXPECT_TRUE(TransferTo(*stranger_, block).empty()) << block;
  }
  EXPECT_EQ(AskFor(*member_, DigestOf("", 1, 0)), Sets{PrivateSet("1")}) << "its right at the commit is known";
  EXPECT_EQ(AskFor(*member_, DigestOf("", 4, 0)), Sets());
  validated_ = 5;
  EXPECT_EQ(AskFor(*member_, DigestOf("", 4, 0)), Sets{PrivateSet("4")});
}

TEST(ImplicitCollection, IsShownInEventsToItsOrganisationOnly) {
  const privatestore::CollectionTerms terms =
      privatestore::FindCollection(committer::testing::EmptyState(), {"cc", "_implicit_org_Org1MSP"}, 1)
          .value()
          .value();
  EXPECT_TRUE(terms.member_only_read);
  EXPECT_TRUE(terms.IsMember(kOrg1));
  EXPECT_FALSE(terms.IsMember(kOrg2));
}

}  // namespace
}  // namespace grapevine::privatedata
