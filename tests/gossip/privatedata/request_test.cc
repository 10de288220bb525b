// Requests for private data to a complete node.
#include "privatedata/private_data_world.h"

namespace grapevine::privatedata {
namespace {

using SetRequestTest = PrivateDataWorld;

TEST_F(SetRequestTest, OnlyWhomTheCollectionAdmitsGetsIt) {
  Build();
  ASSERT_TRUE(PushAndWait(*endorser_, PushOf("ours", "1", {kOrg1})));
  ASSERT_TRUE(PushAndWait(*endorser_, PushOf("theirs", "2", {kOrg2})));
  ASSERT_TRUE(PushAndWait(*endorser_, PushOf("common", "3", {kOrg1, kOrg2})));
  const std::vector<wire::PrivateDataDigest> all = {DigestOf("ours"), DigestOf("theirs"), DigestOf("common"),
                                                    DigestOf("unknown")};
  using Answer = std::map<wire::PrivateDataDigest, Sets>;
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(Ask(*member_, all),
              (Answer{{DigestOf("ours"), {PrivateSet("1")}}, {DigestOf("common"), {PrivateSet("3")}}}));
    EXPECT_EQ(Ask(*stranger_, all),
              (Answer{{DigestOf("theirs"), {PrivateSet("2")}}, {DigestOf("common"), {PrivateSet("3")}}}));
  }
}

// The node validates, and the stranger's organisation joins and leaves the collection.
class ChangingMembersTest : public PrivateDataWorld {
 protected:
  void SetUp() override {
    validates_ = true;
    Build();
  }
  // Commits a block that defines the collection.
  void Define(const std::vector<std::string>& members) {
    meaning_->Define(testing::kChaincode, chain_.size(), testing::ConfigsFor(members, testing::kCollection));
    Commit({"definition"});
  }
  void PushForBoth(const std::string& id, std::uint64_t height) {
    wire::PrivateDataMessage push = PushOf(id, "1", {kOrg1, kOrg2});
    push.simulation_height = height;
    ASSERT_TRUE(PushAndWait(*endorser_, std::move(push)));
  }
  bool Gets(simulation::GossipPeer& peer, const std::string& id, std::uint64_t block = 100) {
    return !AskFor(peer, DigestOf(id, block)).empty();
  }
};

TEST_F(ChangingMembersTest, AnOrganisationThatHasLeftGetsNoUncommittedSet) {
  Define({kOrg1, kOrg2});
  PushForBoth("tx", 2);
  Commit({"another transaction"});
  EXPECT_TRUE(Gets(*stranger_, "tx"));
  Define({kOrg1});
  PushForBoth("of an endorser that is behind", 2);
  for (const char* id : {"tx", "of an endorser that is behind"}) {
    for (const std::uint64_t block : {0U, 1U, 2U, 3U, 100U}) EXPECT_FALSE(Gets(*stranger_, id, block)) << block;
    EXPECT_TRUE(Gets(*member_, id));
  }
  // This digest names a place that the block lacks.
  EXPECT_EQ(AskFor(*stranger_, DigestOf("tx", 2, 7)), Sets());
}

TEST_F(ChangingMembersTest, APeerThatIsBehindRefusesNoNewMember) {
  PushForBoth("of a new collection", 5);
  EXPECT_TRUE(Gets(*stranger_, "of a new collection"));
  Define({kOrg1});
  PushForBoth("after a block that is not here", 3);
  EXPECT_TRUE(Gets(*stranger_, "after a block that is not here"));
  validated_ = 2;
  Define({kOrg1, kOrg2});
  EXPECT_TRUE(Gets(*stranger_, "after a block that is not here"));
  validated_ = 3;
  EXPECT_TRUE(Gets(*stranger_, "after a block that is not here"));
}

TEST_F(SetRequestTest, ThereIsAlwaysAnAnswer) {
  Build();
  EXPECT_EQ(Ask(*member_, {}), (std::map<wire::PrivateDataDigest, Sets>()));
  EXPECT_EQ(AskFor(*member_, DigestOf("tx")), Sets());
  ASSERT_TRUE(PushAndWait(*endorser_, PushOf("tx", "1")));
  EXPECT_EQ(AskFor(*member_, DigestOf("other")), Sets());
  EXPECT_EQ(AskFor(*member_, DigestOf("", 77)), Sets());
}

TEST_F(SetRequestTest, AfterTheCommitItsPlaceInTheChainNamesIt) {
  Build();
  ASSERT_TRUE(PushAndWait(*endorser_, PushOf("tx", "42")));
  Commit({"something else", TransactionWith("tx", "42")});
  EXPECT_EQ(AskFor(*member_, DigestOf("tx", 1, 1)), Sets{PrivateSet("42")});
  EXPECT_EQ(AskFor(*member_, DigestOf("", 1, 1)), Sets{PrivateSet("42")});
  EXPECT_EQ(AskFor(*stranger_, DigestOf("", 1, 1)), Sets());
  EXPECT_EQ(AskFor(*member_, DigestOf("", 1, 0)), Sets());
  EXPECT_EQ(AskFor(*member_, DigestOf("another", 1, 1)), Sets());
}

TEST_F(SetRequestTest, AfterTheCommitOnlyWhatTheBlockHasTheHashOfIsGiven) {
  Build();
  ASSERT_TRUE(PushAndWait(*endorser_, PushOf("tx", "42")));
  ASSERT_TRUE(PushAndWait(*stranger_, PushOf("tx", "a lie")));
  EXPECT_EQ(AskFor(*member_, DigestOf("tx", 1, 0)).size(), 2U);  // nobody knows yet
  Commit({TransactionWith("tx", "42")});
  EXPECT_EQ(AskFor(*member_, DigestOf("tx", 1, 0)), Sets{PrivateSet("42")});
  // The other one goes, and makes place.
  EXPECT_TRUE(RunUntil([&] { return node_->Find(kChannel)->status().private_data.sets == 1; }));
  EXPECT_EQ(node_->host().metrics().CounterValue("gossip_privdata_wrong", {{"channel", kChannel}}), 1U);
  EXPECT_EQ(AskFor(*member_, DigestOf("tx", 100, 0)), Sets{PrivateSet("42")});
}

TEST_F(SetRequestTest, WhatWasCommittedAfterACrashIsFoundToo) {
  Build();
  ASSERT_TRUE(PushAndWait(*endorser_, PushOf("tx", "42")));
  node_->Crash(simulation::CrashKind::kMachine);
  ASSERT_TRUE(node_->Restart());
  ASSERT_TRUE(RunUntil([&] { return node_->Find(kChannel) != nullptr; }));
  Commit({TransactionWith("tx", "42")});
  ASSERT_TRUE(RunUntil([&] { return Ask(*member_, {}).has_value(); }, 60s));  // connected again
  EXPECT_EQ(AskFor(*member_, DigestOf("", 1, 0)), Sets{PrivateSet("42")});
}

TEST_F(SetRequestTest, ALongAnswerIsCutButNeverEmpty) {
  Build({.max_answer_bytes = 2500});
  std::vector<wire::PrivateDataDigest> digests;
  for (int i = 0; i < 5; ++i) {
    const std::string id = "tx" + std::to_string(i);
    ASSERT_TRUE(PushAndWait(*endorser_, PushOf(id, std::string(1000, 'x'))));
    digests.push_back(DigestOf(id));
  }
  ASSERT_TRUE(PushAndWait(*endorser_, PushOf("large", std::string(9000, 'x'))));
  EXPECT_EQ(Ask(*member_, digests)->size(), 2U);
  EXPECT_EQ(AskFor(*member_, DigestOf("large")).size(), 1U);
}

TEST_F(SetRequestTest, TheSetOfALaterBlockDoesNotMakeAnAnswerTooLong) {
  Build({.max_answer_bytes = 1500});
  for (const char* id : {"a", "b"}) ASSERT_TRUE(PushAndWait(*endorser_, PushOf(id, std::string(1000, 'x'))));
  EXPECT_EQ(Ask(*member_, {DigestOf("a", 1), DigestOf("b", 2)})->size(), 1U);
}

TEST_F(SetRequestTest, AReconcilerGetsEmptyElementsOnlyForWhatDidNotFit) {
  Build({.max_answer_bytes = 1500});
  EXPECT_EQ(CountElements(*member_, {DigestOf("", 1, 0)}), 0U);
  const std::string value(1000, 'x');
  for (const char* id : {"a", "b"}) ASSERT_TRUE(PushAndWait(*endorser_, PushOf(id, value)));
  Commit({TransactionWith("a", value), TransactionWith("b", value), TransactionWith("lost", value)});
  EXPECT_EQ(CountElements(*member_, {DigestOf("", 1, 0), DigestOf("", 1, 1)}), 2U);
  EXPECT_EQ(CountElements(*member_, {DigestOf("", 1, 1), DigestOf("", 1, 2)}), 1U);
}

// What is on its way makes answers shorter, but only until it has arrived.
TEST_F(SetRequestTest, AnswersThatHaveArrivedMakePlaceForOthers) {
  Build({.max_unsent_bytes = 10'000});
  for (const char* id : {"a", "b"}) ASSERT_TRUE(PushAndWait(*endorser_, PushOf(id, std::string(1000, 'x'))));
  for (int i = 0; i < 20; ++i) {
    const auto answer = Ask(*member_, {DigestOf("a"), DigestOf("b")});
    ASSERT_TRUE(answer) << i;
    EXPECT_EQ(answer->size(), 2U) << i;
  }
}

}  // namespace
}  // namespace grapevine::privatedata
