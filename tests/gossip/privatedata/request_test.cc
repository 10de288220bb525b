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
