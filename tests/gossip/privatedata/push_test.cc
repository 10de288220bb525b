// Pushes of private data to a complete node.
#include <algorithm>

#include "privatedata/private_data_world.h"

namespace grapevine::privatedata {
namespace {

using base::ErrorCode;

using PushTest = PrivateDataWorld;

TEST_F(PushTest, WhatWasPushedIsAcknowledgedWithinMilliseconds) {
  Build();
  ASSERT_TRUE(PushAndWait(*endorser_, PushOf("first", "1")));  // connects
  const base::SteadyTime before = world_.scheduler().Now();
  ASSERT_TRUE(PushAndWait(*endorser_, PushOf("tx", "42")));
  EXPECT_LT(world_.scheduler().Now() - before, 5ms);
  EXPECT_EQ(AskFor(*member_, DigestOf("tx")), Sets{PrivateSet("42")});
  EXPECT_EQ(node_->Find(kChannel)->status().private_data.sets, 2U);
}

TEST_F(PushTest, WhatWasAcknowledgedOutlivesACrashAtAnyMoment) {
  Build();
  int acknowledged = 0;
  int lost = 0;
  for (std::uint64_t operation = 1; operation <= 6; ++operation) {
    SCOPED_TRACE(operation);
    std::map<std::string, std::optional<base::Result<void>>> outcomes;
    node_->disk().CrashAt(node_->disk().operations() + operation);
    for (int i = 0; i < 5; ++i) {
      const std::string id = std::to_string(operation) + "-" + std::to_string(i);
      Push(*endorser_, PushOf(id, id), [&, id](const base::Result<void>& outcome) { outcomes[id] = outcome; });
      world_.scheduler().RunFor(300us);
    }
    world_.scheduler().RunFor(4s);
    node_->Crash(simulation::CrashKind::kMachine);
    ASSERT_TRUE(node_->Restart());
    ASSERT_TRUE(RunUntil([&] { return node_->Find(kChannel) != nullptr; }));
    ASSERT_TRUE(RunUntil([&] { return Ask(*member_, {}).has_value(); }, 60s));  // connected again
    for (const auto& [id, outcome] : outcomes) {
      ASSERT_TRUE(outcome);
      ++(*outcome ? acknowledged : lost);
      if (!*outcome) continue;
      EXPECT_EQ(AskFor(*member_, DigestOf(id)), Sets{PrivateSet(id)}) << id;
    }
  }
  EXPECT_GT(acknowledged, 0);
  EXPECT_GT(lost, 0);
}

TEST_F(PushTest, ManyPushesShareOneWrite) {
  Build();
  ASSERT_TRUE(PushAndWait(*endorser_, PushOf("first", "1")));
  const std::uint64_t before = node_->disk().operations();
  int acknowledged = 0;
  for (int i = 0; i < 100; ++i) {
    Push(*endorser_, PushOf("tx" + std::to_string(i), "1"),
         [&](const base::Result<void>& outcome) { acknowledged += outcome ? 1 : 0; });
  }
  ASSERT_TRUE(RunUntil([&] { return acknowledged == 100; }));
  EXPECT_LT(node_->disk().operations() - before, 20U);
}

TEST_F(PushTest, EqualSetsOfSeveralEndorsersAreKeptOnce) {
  Build();
  ASSERT_TRUE(PushAndWait(*endorser_, PushOf("tx", "42")));
  ASSERT_TRUE(PushAndWait(*stranger_, PushOf("tx", "42")));
  EXPECT_EQ(node_->Find(kChannel)->status().private_data.sets, 1U);
}

TEST_F(PushTest, WhatCannotBeKeptIsRefusedWithTheReason) {
  Build({.max_set_bytes = 5000, .max_name_bytes = 300, .max_config_bytes = 1000});
  struct Case {
    std::string reason;
    std::string message;  // part of it
    std::function<void(wire::PrivateDataMessage&)> spoil;
  };
  const std::vector<Case> cases = {
      {"too_large", "5000 are kept at most",
       [](auto& push) { push.rwset = base::Bytes(PrivateSet(std::string(5000, 'x'))); }},
      {"too_large", "300 are kept at most", [](auto& push) { push.tx_id = std::string(301, 'x'); }},
      {"too_large", "1000 are kept at most",
       [](auto& push) { push.collection_configs = base::Bytes(std::string(1001, 'x')); }},
      {"malformed", "without a transaction id", [](auto& push) { push = {}; }},
      {"malformed", "read-write set is empty", [](auto& push) { push.rwset = {}; }},
      {"malformed", "read-write set does not decode",
       [](auto& push) { push.rwset = base::Bytes(std::string("\x1a\x05x")); }},
      {"malformed", "read-write set does not decode",
       [](auto& push) { push.rwset = base::Bytes(std::string("\x1a\x02\x0a\x05")); }},
      {"malformed", "no member policy for collection 'prices'", [](auto& push) { push.collection_configs = {}; }},
      {"malformed", "no member policy for collection 'prices'",
       [](auto& push) { push.collection_configs = base::Bytes(testing::ConfigsFor({kOrg1}, "other")); }},
      {"malformed", "configuration does not decode",
       [](auto& push) { push.collection_configs = base::Bytes(std::string("\x0a\x05x")); }}};
  std::map<std::string, std::uint64_t> refused;
  for (const Case& bad : cases) {
    SCOPED_TRACE(bad.message);
    auto push = PushOf("tx", "42");
    bad.spoil(push);
    const auto outcome = PushAndWait(*endorser_, push);
    ASSERT_FALSE(outcome);
    EXPECT_EQ(outcome.error().code, ErrorCode::kDenied) << outcome.error().message;
    EXPECT_NE(outcome.error().message.find(bad.message), std::string::npos) << outcome.error().message;
    EXPECT_EQ(Refused(bad.reason), ++refused[bad.reason]);
  }
  EXPECT_EQ(node_->Find(kChannel)->status().private_data, privatestore::StoreUse());
  EXPECT_TRUE(PushAndWait(*endorser_, PushOf("tx", "42")));
}

TEST_F(PushTest, OnlyReadersOfTheChannelPush) {
  Build();
  authority_.SetReaders(kChannel, {kOrg1});
  authority_.SetReaders("another", {kOrg2});
  const auto outcome = PushAndWait(*stranger_, PushOf("tx", "42"));
  ASSERT_FALSE(outcome);
  EXPECT_NE(outcome.error().message.find("not among the readers"), std::string::npos) << outcome.error().message;
  EXPECT_EQ(Refused("not_reader"), 1U);
  EXPECT_TRUE(PushAndWait(*endorser_, PushOf("tx", "42")));
  EXPECT_FALSE(PushAndWait(*stranger_, PushOf("tx", "42")));
  EXPECT_EQ(Refused("not_reader"), 2U);
}

TEST_F(PushTest, AChannelThatIsNotJoinedIsNamedAtOnce) {
  Build();
  const auto outcome = PushAndWait(*endorser_, PushOf("tx", "42"), "elsewhere");
  ASSERT_FALSE(outcome);
  EXPECT_EQ(outcome.error().code, ErrorCode::kDenied);
  EXPECT_NE(outcome.error().message.find("channel 'elsewhere'"), std::string::npos) << outcome.error().message;
  EXPECT_EQ(Refused("channel_not_joined"), 1U);
}

TEST_F(PushTest, AFullStoreRefusesTheNewAndKeepsTheOld) {
  Build({.max_bytes = 40'000});
  const auto fill = [&](simulation::GossipPeer& from, const std::string& name) {
    int taken = 0;
    while (PushAndWait(from, PushOf(name + std::to_string(taken), std::string(1000, 'x')))) ++taken;
    return taken;
  };
  const int first = fill(*endorser_, "a");
  const int second = fill(*stranger_, "b");  // there is room for others
  EXPECT_GT(first, 5);
  EXPECT_GT(second, first / 3);
  EXPECT_LT(second, first);
  EXPECT_EQ(Refused("full"), 2U);
  for (int i = 0; i < first; ++i) EXPECT_EQ(AskFor(*member_, DigestOf("a" + std::to_string(i))).size(), 1U);
}

TEST_F(PushTest, WhatIsPurgedMakesPlaceForOthers) {
  Build({.max_bytes = 40'000}, {.transient_store_blocks = 2});
  const auto fill = [&] {
    int taken = 0;
    while (PushAndWait(*endorser_, PushOf(std::to_string(taken), std::string(1000, 'x')))) ++taken;
    return taken;
  };
  const int first = fill();
  for (int i = 0; i < 6; ++i) Commit({"transaction"});
  ASSERT_TRUE(RunUntil([&] { return node_->Find(kChannel)->status().private_data.sets == 0; }));
  EXPECT_EQ(node_->Find(kChannel)->status().private_data, privatestore::StoreUse());
  EXPECT_EQ(fill(), first);
}

TEST_F(PushTest, WhatIsDurableWaitsNoMore) {
  Build({.max_waiting_bytes = 5000});
  for (int i = 0; i < 10; ++i) {
    EXPECT_TRUE(PushAndWait(*endorser_, PushOf(std::to_string(i), std::string(1000, 'x')))) << i;
  }
}

TEST_F(PushTest, ADiskThatRefusesIsNamedAndTriedAgain) {
  Build();
  ASSERT_TRUE(PushAndWait(*endorser_, PushOf("first", "1")));
  node_->disk().FailAt(node_->disk().operations() + 1);
  const auto outcome = PushAndWait(*endorser_, PushOf("tx", "42"));
  ASSERT_FALSE(outcome);
  EXPECT_NE(outcome.error().message.find("disk does not take"), std::string::npos) << outcome.error().message;
  EXPECT_EQ(Refused("disk"), 1U);
  EXPECT_TRUE(PushAndWait(*endorser_, PushOf("tx", "42")));
  EXPECT_EQ(node_->Find(kChannel)->status().private_data.sets, 2U);
}

TEST_F(PushTest, OldSetsGoWhenTheChainHasGrownByTheRetention) {
  Build({.max_purged = 1}, {.transient_store_blocks = 5});
  for (const char* tx_id : {"old", "as old", "likewise"}) {
    ASSERT_TRUE(PushAndWait(*endorser_, PushOf(tx_id, "1")));  // at height 1
  }
  for (int i = 0; i < 3; ++i) Commit({"transaction"});
  auto later = PushOf("later", "2");
  later.simulation_height = 4;
  ASSERT_TRUE(PushAndWait(*endorser_, later));
  for (int i = 0; i < 2; ++i) Commit({"transaction"});  // height 6
  world_.scheduler().RunFor(1s);
  EXPECT_EQ(AskFor(*member_, DigestOf("old", 100)).size(), 1U);
  Commit({"transaction"});
  ASSERT_TRUE(RunUntil([&] { return node_->Find(kChannel)->status().private_data.sets == 1; }));
  EXPECT_EQ(AskFor(*member_, DigestOf("old", 100)).size(), 0U);
  EXPECT_EQ(AskFor(*member_, DigestOf("later", 100)).size(), 1U);
  const std::uint64_t jobs = node_->host().workers().submitted();
  world_.scheduler().RunFor(10s);
  EXPECT_LT(node_->host().workers().submitted(), jobs + 1000) << "then there is nothing to do";
}

// As while the world state is built anew.
TEST_F(PushTest, NothingIsTooOldForABlockThatIsNotValidated) {
  validates_ = true;
  Build({}, {.transient_store_blocks = 2});
  meaning_->Define(testing::kChaincode, 0, testing::ConfigsFor({kOrg1}, testing::kCollection));
  validated_ = 1;
  ASSERT_TRUE(PushAndWait(*endorser_, PushOf("tx", "42")));
  ASSERT_TRUE(PushAndWait(*endorser_, PushOf("never committed", "42")));
  Commit({TransactionWith("tx", "42")});
  for (int i = 0; i < 6; ++i) Commit({"transaction"});
  world_.scheduler().RunFor(1s);
  EXPECT_EQ(node_->Find(kChannel)->status().private_data.sets, 2U);
  validated_ = UINT64_MAX;
  Commit({"transaction"});
  ASSERT_TRUE(RunUntil([&] { return node_->Find(kChannel)->status().private_data.sets == 0; }));
  const privatestore::CommittedReader reader = node_->Find(kChannel)->private_data()->reader();
  EXPECT_EQ(reader.Read({1, 0, testing::kChaincode, testing::kCollection}).value(), PrivateSet("42"));
}

TEST_F(PushTest, WhereNoBlockIsEverValidatedOldSetsGoAllTheSame) {
  validates_ = true;
  validated_ = 0;
  Build({}, {.transient_store_blocks = 2});
  ASSERT_TRUE(PushAndWait(*endorser_, PushOf("tx", "42")));
  for (int i = 0; i < 6; ++i) Commit({"transaction"});
  EXPECT_TRUE(RunUntil([&] { return node_->Find(kChannel)->status().private_data.sets == 0; }));
}

TEST_F(PushTest, AFalseHeightKeepsNothingForEver) {
  Build({}, {.transient_store_blocks = 2});
  auto push = PushOf("tx", "1");
  push.simulation_height = ~std::uint64_t{0};
  ASSERT_TRUE(PushAndWait(*endorser_, push));
  for (int i = 0; i < 6; ++i) Commit({"transaction"});
  EXPECT_TRUE(RunUntil([&] { return node_->Find(kChannel)->status().private_data.sets == 0; }));
}

}  // namespace
}  // namespace grapevine::privatedata
