// A store of private data that loses what it has: all of it, the newest part, or any record.
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/damage_mark.h"
#include "privatestore/gathering/set_writer.h"
#include "privatestore/gathering/store_job.h"
#include "privatestore/played_chain.h"
#include "simulation/simulated_disk.h"
#include "simulation/workers.h"
#include "support/kept_log.h"
#include "support/private_sets.h"
#include "support/seeds.h"

namespace grapevine::privatestore {
namespace {

using testing::ConfigsFor;
using testing::kChaincode;
using testing::kCollection;
using testing::kOrg1;
using testing::PrivateWrite;
using testing::WriteSet;

constexpr char kBrief[] = "brief";  // a collection whose data goes after two more blocks

// The jobs of a node of Org1MSP, which the test does itself.
class LossTest : public ::testing::Test {
 protected:
  using Records = std::map<std::string, std::string>;

  LossTest() {
    chain_.Define(kChaincode, 0, ConfigsFor({kOrg1}, kCollection) + ConfigsFor({kOrg1}, kBrief, 2));
    Open();
  }

  void Open() {
    store_.reset();
    ledger_.reset();
    block_index_ = disk_.OpenIndex("blocks").value();
    ledger_ = ledger::BlockStore::Open(disk_, *block_index_,
                                       {.folder = "chain", .channel = "mychannel", .limits = {}, .start = {}})
                  .value();
    index_ = disk_.OpenIndex("private_data").value();
    store_.emplace(*index_, ledger_->reader(), "mychannel", kOrg1, PrivateDataLimits{.max_gathered_blocks = 2});
  }
  // Jobs until there is nothing more to do. A minute has passed since the last ones.
  StoreOutcome Work(std::vector<ReceivedSet> received = {}, bool loss_is_final = false) {
    now_ += std::chrono::minutes(1);
    std::vector<MissingSet> missing;
    for (;;) {
      StoreWork work;
      work.received = std::exchange(received, {});
      work.chain = chain_.View(validated_.value_or(chain_.height()));
      work.now = now_;
      work.loss_is_final = loss_is_final;
      StoreOutcome outcome = store_->Do(work);
      std::ranges::move(outcome.gathered.missing, std::back_inserter(missing));
      if (outcome.health && outcome.gathered.more) continue;
      outcome.gathered.missing = std::move(missing);
      return outcome;
    }
  }
  void Push(const std::string& tx_id, const std::string& collection, const std::vector<PrivateWrite>& writes) {
    StoreWork work;
    work.pushed.push_back({.name = {tx_id, kChaincode, collection},
                           .rwset = base::Bytes(WriteSet(writes)),
                           .collection_configs = base::Bytes(ConfigsFor({kOrg1}, collection)),
                           .height = chain_.height(),
                           .sender = {}});
    EXPECT_TRUE(store_->Do(work).pushed.front());
  }
  // A block with one transaction whose private data was pushed.
  void Commit(const std::string& tx_id, const std::string& collection, const std::vector<PrivateWrite>& writes) {
    Push(tx_id, collection, writes);
    given_[{chain_.height(), 0, kChaincode, collection}] = WriteSet(writes);
    chain_.AddUnsigned({testing::PrivateTransaction(tx_id, {{collection, writes}})});
    const auto outcome = Work();
    EXPECT_TRUE(outcome.health) << outcome.health.error().message;
    EXPECT_TRUE(outcome.gathered.missing.empty());
  }
  void CommitNothing() {
    chain_.AddUnsigned({});
    Work();
  }
  void WriteProgressOfRelease05() {
    CommittedStore store(*index_, "mychannel");
    ASSERT_TRUE(store.Load() && store.WriteProgress({.next = chain_.height()}));
  }
  // Another member gives what is missing, purged keys included.
  StoreOutcome TakeWhatIsMissing() {
    const CommittedReader reader(*index_, "mychannel");
    std::vector<ReceivedSet> sets;
    auto all = ListMissingSets(reader, *chain_.View(chain_.height()), std::nullopt, 1000).value();
    for (MissingSet& missing : all) {
      const std::string& rwset = given_.at(missing.place);
      sets.push_back({.wanted = std::move(missing), .rwset = base::Bytes(rwset), .sender = {}});
    }
    return Work(std::move(sets));
  }

  Records Dump() const {
    Records records;
    EXPECT_TRUE(index_->Scan({}, [&](base::ByteView key, base::ByteView value) {
      records.emplace(key, value);
      return true;
    }));
    return records;
  }
  // What committed and pushed sets are there, and which are missing.
  Records Content() const {
    Records content;
    for (const auto& [key, value] : Dump()) {
      if (key.starts_with(Prefix()) && std::string_view("smcdh").contains(key[Prefix().size()])) {
        content.emplace(key, key[Prefix().size()] == 'h' ? "" : value);
      }
    }
    return content;
  }
  void Fill(const Records& records) {
    disk_.RemoveIndex("private_data");
    Open();
    base::IndexBatch batch;
    for (const auto& [key, value] : records) batch.Put(key, value);
    ASSERT_TRUE(index_->Write(batch, true));
  }
  static Records Damaged(Records records) {
    records.emplace(base::kDamageMark, "once");
    return records;
  }
  bool IsAnywhere(const std::string& text) const {
    return std::ranges::any_of(Dump(), [&](const auto& record) { return record.second.contains(text); });
  }
  static std::string Prefix() { return std::string("mychannel") + '\0'; }

  // Of what there is something: a purged key, sets whose time is over or not, one that waits for its transaction.
  // Returns the records as they were before anything was removed.
  Records FillWithEverything() {
    Commit("first", kCollection, {{.key = "a", .value = "purged"}, {.key = "b", .value = "stays"}});
    Commit("second", kBrief, {{.key = "c", .value = "is over"}});
    Commit("third", kCollection, {{.key = "a", .value = "purged too"}});
    const Records before = Dump();
    given_[{chain_.height(), 0, kChaincode, kCollection}] = WriteSet({{.key = "a", .is_delete = true}});
    Push("purge", kCollection, {{.key = "a", .is_delete = true}});
    chain_.AddUnsigned(
        {testing::PrivateTransaction("purge", {{kCollection, {{.key = "a", .is_delete = true, .is_purge = true}}}})});
    Commit("fourth", kBrief, {{.key = "c", .value = "has time"}});
    CommitNothing();
    Push("waits", kCollection, {{.key = "d", .value = "is not committed"}});
    EXPECT_FALSE(IsAnywhere("purged"));
    EXPECT_FALSE(IsAnywhere("is over"));
    return before;
  }
  // Everything that is missing comes, and then it is as if nothing had been lost.
  void ExpectRecovery(const Records& content, CollectionUses uses) {
    ASSERT_TRUE(Work().health);
    const StoreOutcome outcome = TakeWhatIsMissing();
    ASSERT_TRUE(outcome.health) << outcome.health.error().message;
    EXPECT_EQ(outcome.loss, std::nullopt);
    EXPECT_EQ(Content(), content);
    for (auto& [collection, use] : uses) {
      const auto now = outcome.uses.find(collection);
      ASSERT_NE(now, outcome.uses.end());
      use.expired = now->second.expired;  // some may be counted again, or no more
      EXPECT_EQ(now->second, use);
    }
  }

  simulation::SimulatedDisk disk_;
  PlayedChain chain_{::common::Block().SerializeAsString()};
  std::optional<std::uint64_t> validated_;  // so many blocks, if not all
  std::map<SetPlace, std::string> given_;
  base::WallTime now_{std::chrono::hours(1'000'000)};
  std::unique_ptr<base::KeyValueIndex> block_index_;
  std::unique_ptr<ledger::BlockStore> ledger_;
  std::unique_ptr<base::KeyValueIndex> index_;
  std::optional<PrivateStore> store_;
};

TEST_F(LossTest, WithoutAChainASetThatARepairBringsBackIsPurgedAgain) {
  Push("old", kCollection, {{.key = "a", .value = "secret"}});
  const Records before = Dump();
  StoreWork purge;
  purge.purge_below = 1000;
  ASSERT_TRUE(store_->Do(purge).health);
  ASSERT_FALSE(IsAnywhere("secret"));
  base::IndexBatch repair;
  for (const auto& [key, value] : Damaged(before)) repair.Put(key, value);
  ASSERT_TRUE(index_->Write(repair, true));
  ASSERT_TRUE(store_->Do(purge).health);
  EXPECT_FALSE(IsAnywhere("secret"));
}

TEST_F(LossTest, AnotherNetworksBlocksDoNotLetASetExpire) {
  CommitNothing();
  const PlayedChain other = chain_;
  Commit("first", kBrief, {{.key = "a", .value = "only copy"}});
  CommitNothing();
  const Records content = Content();
  const PlayedChain own = std::exchange(chain_, other);
  for (int i = 0; i < 7; ++i) chain_.AddUnsigned({});
  chain_.SetSnapshot(2);
  Open();
  EXPECT_TRUE(Work().health);
  EXPECT_TRUE(Content().empty());

  chain_ = own;
  chain_.SetSnapshot(2);
  Open();
  EXPECT_TRUE(Work().health);
  EXPECT_EQ(Content(), content);
}

TEST_F(LossTest, AStoreThatRelease05LeftWithAnotherChainsRecordsHeals) {
  const PlayedChain recreated = chain_;
  Commit("old", kCollection, {{.key = "a", .value = "of the old network"}});
  Commit("stray", kCollection, {{.key = "b", .value = "of the old network too"}});
  chain_.AddUnsigned({testing::PrivateTransaction("missed", {{kCollection, {{"c", "1"}}}})});
  chain_.AddUnsigned(
      {testing::PrivateTransaction("purge", {{kCollection, {{.key = "d", .is_delete = true, .is_purge = true}}}})});
  Work();
  WriteProgressOfRelease05();
  chain_ = recreated;
  const std::vector<PrivateWrite> writes{{"a", "new"}, {"d", "never purged"}};
  const SetPlace place{1, 0, kChaincode, kCollection};
  given_[place] = WriteSet(writes);
  Push("new", kCollection, writes);
  chain_.AddUnsigned({testing::PrivateTransaction("new", {{kCollection, writes}})});
  while (chain_.height() < 5) chain_.AddUnsigned({});
  Open();
  const CollectionUse use = Work().uses.at({kChaincode, kCollection});
  EXPECT_EQ(Content(), (Records{{Prefix() + kHeldKind + PlaceKey(place), given_[place]}}));
  EXPECT_TRUE(use.held == 1 && use.missing == 0);
  EXPECT_TRUE(IsAnywhere(given_.at({2, 0, kChaincode, kCollection})));
}

TEST_F(LossTest, AStoreOfRelease05ServesWhileItsSilentLossesAreFound) {
  FillWithEverything();
  Commit("cut", kCollection, {{"e", "1"}, {"f", "2"}});
  const CollectionUses uses = Work().uses;
  const Records content = Content();
  WriteProgressOfRelease05();
  Records records = Dump();
  ASSERT_EQ(records.erase(Prefix() + kHeldKind + PlaceKey({1, 0, kChaincode, kCollection})), 1U);
  records.at(Prefix() + kHeldKind + PlaceKey({7, 0, kChaincode, kCollection})) = WriteSet({{"e", "1"}});
  Fill(records);
  StoreWork work;
  work.chain = chain_.View(chain_.height());
  const StoreOutcome first = store_->Do(work);
  EXPECT_TRUE(first.gathered.more && first.gathered_to == chain_.height());
  EXPECT_TRUE(CommittedReader(*index_, "mychannel").CheckNothingLost(7));
  ExpectRecovery(content, uses);
  Open();
  EXPECT_EQ(store_->Do(work).gathered.blocks, 0U) << "the comparison is done once";
}

TEST_F(LossTest, ALargeStoreIsSetAsideInPartsAndSurvivesEachRestart) {
  for (const char* key : {"a", "b", "c"}) Commit(key, kCollection, {{key, std::string(std::size_t{3} << 20, 'x')}});
  chain_.AddUnsigned({testing::PrivateTransaction("lost", {{kCollection, {{"d", "1"}}}})});
  const CollectionUses uses = Work().uses;
  StoreWork work;
  work.chain = chain_.View(chain_.height());
  work.overdue = {{4, 0, kChaincode, kCollection}};
  ASSERT_TRUE(store_->Do(work).health);
  work.chain = chain_.View(1);
  int parts = 0;
  for (Open(); !store_->Do(work).waiting_from; Open()) ASSERT_LT(++parts, 5);
  EXPECT_GT(parts, 0);
  EXPECT_TRUE(Content().empty());
  const StoreOutcome outcome = Work();
  EXPECT_EQ(outcome.uses, uses);
  EXPECT_FALSE(outcome.loss);
  EXPECT_FALSE(CommittedReader(*index_, "mychannel").FindMissing(work.overdue[0]).value().value().is_awaited);
}

TEST_F(LossTest, APushedSetThatItsRetentionEndsIsErasedAlsoAfterARestart) {
  Push("abandoned", kCollection, {{.key = "a", .value = "secret"}});
  StoreWork work;
  EXPECT_TRUE(store_->Do(work).garbage_ranges.empty());
  work.purge_below = 1000;
  work.garbage_is_gone = true;
  const StoreOutcome removed = store_->Do(work);
  EXPECT_FALSE(removed.garbage_ranges.empty());
  EXPECT_EQ(removed.removal, Removal::kUncommitted);
  Open();
  const StoreOutcome restarted = store_->Do(work);
  EXPECT_FALSE(restarted.garbage_ranges.empty());
  EXPECT_EQ(restarted.removal, Removal::kOther);
  EXPECT_TRUE(store_->Do(work).garbage_ranges.empty());
  EXPECT_TRUE(Dump().empty());
}

TEST_F(LossTest, ARestartResumesTheWaitForASetBehindManyNewerOnes) {
  Work();
  CommittedStore store(*index_, "mychannel");
  ASSERT_TRUE(store.Load());
  MissingRecord record;
  for (std::uint64_t block = 100; block < 10'103; ++block) {
    record.is_awaited = block == 101;
    store.Note({block, 0, kChaincode, kCollection}, record);
  }
  ASSERT_TRUE(store.Write());
  Open();
  StoreWork work;
  work.chain = chain_.View(chain_.height());
  const StoreOutcome outcome = store_->Do(work);
  ASSERT_EQ(outcome.listed_missing.size(), 1U);
  EXPECT_EQ(outcome.listed_missing.front().first.block, 101U);
  work.overdue = {{101, 0, "", ""}};
  ASSERT_TRUE(store_->Do(work).health);
  EXPECT_FALSE(
      CommittedReader(*index_, "mychannel").FindMissing({101, 0, kChaincode, kCollection}).value().value().is_awaited);
}

TEST_F(LossTest, AWriterWaitsForTheLastJobOfThePreviousOne) {
  simulation::Scheduler scheduler;
  simulation::SimulatedExecutor executor(scheduler, 1);
  simulation::SimulatedWorkers workers(executor, 2, {});
  base::Random random(1);
  base::Metrics metrics;
  grapevine::testing::KeptLog log;
  auto previous_job = std::make_shared<int>();
  std::weak_ptr<const void> previous_store = previous_job;
  SetWriter writer({executor, workers, random, metrics, log.logger()},
                   {.index = *index_,
                    .blocks = ledger_->reader(),
                    .organization = kOrg1,
                    .chain = {},
                    .previous_store = &previous_store},
                   "mychannel", {}, {});
  scheduler.RunFor(std::chrono::seconds(1));
  EXPECT_EQ(workers.submitted(), 0U);
  previous_job.reset();
  scheduler.RunFor(std::chrono::seconds(1));
  EXPECT_GT(workers.submitted(), 0U);
  EXPECT_FALSE(previous_store.expired()) << "the next writer waits for this one";
}

TEST_F(LossTest, ALostStoreIsNoticedEachTimeAndFilledAgain) {
  FillWithEverything();
  const std::uint64_t height = chain_.height();
  CollectionUses uses = Work().uses;
  for (int i = 0; i < 2; ++i) {
    disk_.RemoveIndex("private_data");
    Open();
    StoreOutcome outcome = Work();
    const StoreLoss loss{.end = height, .since = now_};
    EXPECT_EQ(outcome.loss, loss);
    EXPECT_EQ(outcome.uses.at({kChaincode, kCollection}).missing, 1U) << "nothing would be left of two others";
    EXPECT_EQ(outcome.uses.at({kChaincode, kBrief}).missing, 1U) << "the other one's time is over";
    Open();  // it is known after a restart
    EXPECT_EQ(Work().loss, loss);
    outcome = TakeWhatIsMissing();
    EXPECT_EQ(outcome.loss, std::nullopt);
    for (auto& [collection, use] : uses) {
      use.expired = outcome.uses.at(collection).expired;
      EXPECT_EQ(outcome.uses.at(collection), use);
    }
    EXPECT_FALSE(IsAnywhere("purged"));
    Open();
    EXPECT_EQ(Work().loss, std::nullopt);
  }
}

TEST_F(LossTest, ALossLastsUntilEveryCollectionIsComplete) {
  Commit("kept", kCollection, {{.key = "a", .value = "old"}});
  const Records earlier = Dump();
  Commit("lost", kBrief, {{.key = "b", .value = "new"}});
  Fill(Damaged(earlier));
  const StoreOutcome outcome = Work();
  EXPECT_EQ(outcome.uses.at({kChaincode, kCollection}).missing, 0U);
  EXPECT_TRUE(outcome.loss);
  EXPECT_FALSE(TakeWhatIsMissing().loss);
}

TEST_F(LossTest, AnEarlierCopyIsNoticedAndCompleted) {
  const Records earlier = FillWithEverything();
  Commit("fifth", kCollection, {{.key = "e", .value = "new"}});
  const CollectionUses uses = Work().uses;
  Records content = Content();
  std::erase_if(content, [](const auto& record) { return record.first.contains("waits"); });
  Fill(earlier);
  EXPECT_TRUE(Work().loss);
  ExpectRecovery(content, uses);
}

TEST_F(LossTest, AnyRecordMayBeLost) {
  FillWithEverything();
  const CollectionUses uses = Work().uses;
  const Records records = Dump();
  const Records content = Content();
  for (const auto& [lost, value] : records) {
    SCOPED_TRACE("without " + lost);
    if (lost.starts_with(Prefix() + 'c')) continue;  // The next test has this case.
    Records rest = records;
    rest.erase(lost);
    Fill(Damaged(rest));
    Records expected = content;
    // Nothing names what was pushed for transactions that have not come.
    if (lost.contains("waits")) std::erase_if(expected, [](const auto& one) { return one.first.contains("waits"); });
    if (lost.contains("waits") && lost[Prefix().size()] == 'h') expected = content;  // it can be told from the rest
    ExpectRecovery(expected, uses);
    if (HasFailure()) return;
  }
}

TEST_F(LossTest, AnUncommittedSetNeedsOnlyItsContent) {
  FillWithEverything();
  CommitNothing();
  Records rest = Dump();
  ASSERT_EQ(std::erase_if(rest, [](const auto& record) { return record.first.starts_with(Prefix() + 'c'); }), 1U);
  Fill(Damaged(rest));
  EXPECT_EQ(Work().pushed_use.sets, 1U);
  chain_.AddUnsigned(
      {testing::PrivateTransaction("waits", {{kCollection, {{.key = "d", .value = "is not committed"}}}})});
  const StoreOutcome outcome = Work();
  EXPECT_TRUE(outcome.gathered.missing.empty());
  EXPECT_EQ(outcome.pushed_use.sets, 0U);
}

TEST_F(LossTest, AnOldPushedCopyOfALostSetIsUsedBeforeItsRetentionEnds) {
  for (int i = 0; i < 9; ++i) CommitNothing();
  Push("old", kCollection, {{.key = "a", .value = "the only copy"}});
  const Records pushed = Dump();
  Commit("old", kCollection, {{.key = "a", .value = "the only copy"}});
  for (int i = 0; i < 9; ++i) CommitNothing();
  Fill(Damaged(pushed));
  StoreWork work;
  work.chain = chain_.View(chain_.height());
  work.retention = 2;
  work.purge_below = chain_.height() - 2;
  ASSERT_TRUE(store_->Do(work).health);
  EXPECT_EQ(Work().uses.at({kChaincode, kCollection}).held, 1U);
}

TEST_F(LossTest, WhatOutlastsDamageIsCheckedAgainstTheChain) {
  FillWithEverything();
  const CollectionUses uses = Work().uses;
  const Records content = Content();
  Records records = Dump();
  records.at(Prefix() + kHeldKind + PlaceKey({1, 0, kChaincode, kCollection})) = WriteSet({{"b", "wrong"}});
  Fill(Damaged(records));
  ExpectRecovery(content, uses);
}

TEST_F(LossTest, RemovedDataThatComesBackGoesAgain) {
  const Records earlier = FillWithEverything();
  const CollectionUses uses = Work().uses;
  const Records content = Content();
  for (const std::uint64_t seed : testing::Seeds(100)) {
    SCOPED_TRACE("GRAPEVINE_SEED=" + std::to_string(seed) + " GRAPEVINE_SEEDS=1");
    base::Random random(seed);
    Records mixed = Dump();
    std::erase_if(mixed, [&](const auto& record) { return !record.first.contains("waits") && random.Below(2) == 0; });
    for (const auto& [key, value] : earlier) {
      if (random.Below(2) == 0) mixed.emplace(key, value);
    }
    mixed[std::string(base::kDamageMark)] = std::to_string(seed);
    Fill(mixed);
    ExpectRecovery(content, uses);
    EXPECT_FALSE(IsAnywhere("purged"));
    EXPECT_FALSE(IsAnywhere("is over"));
    if (HasFailure()) return;
  }
  for (int i = 0; i < 3; ++i) CommitNothing();
  EXPECT_FALSE(IsAnywhere("has time"));
}

TEST_F(LossTest, ACrashOnTheWayChangesNothing) {
  FillWithEverything();
  const CollectionUses uses = Work().uses;
  const Records records = Dump();
  const Records content = Content();
  base::Random random(1);
  bool has_crashed = true;
  for (std::uint64_t step = 1; has_crashed; ++step) {
    SCOPED_TRACE("crash at step " + std::to_string(step));
    Records rest = records;
    std::erase_if(rest, [&](const auto& record) { return !record.first.contains("waits") && random.Below(2) == 0; });
    Fill(Damaged(rest));
    disk_.CrashAt(disk_.operations() + step);
    Work();
    if (!disk_.crashed()) TakeWhatIsMissing();
    has_crashed = disk_.crashed();
    disk_.CrashAt(0);  // no more
    if (has_crashed) disk_.Restart(simulation::Unsynced::kScrambled, random);
    Open();
    ExpectRecovery(content, uses);
    if (HasFailure()) return;
  }
}

TEST_F(LossTest, ACrashIsNoLoss) {
  for (const std::uint64_t seed : testing::Seeds(100)) {
    SCOPED_TRACE("GRAPEVINE_SEED=" + std::to_string(seed) + " GRAPEVINE_SEEDS=1");
    base::Random random(seed);
    for (int i = 0; i < 5; ++i) {
      const std::string name = std::to_string(seed) + "." + std::to_string(i);
      Commit(name, kCollection, {{.key = name, .value = "price"}});
    }
    disk_.Crash();
    disk_.Restart(random.Below(2) == 0 ? simulation::Unsynced::kLost : simulation::Unsynced::kScrambled, random);
    Open();
    const StoreOutcome outcome = Work();
    EXPECT_EQ(outcome.loss, std::nullopt);
    EXPECT_TRUE(outcome.gathered.missing.empty());
    if (HasFailure()) return;
  }
}

TEST_F(LossTest, WhatNobodyHasEndsTheLossAndStaysMissing) {
  FillWithEverything();
  disk_.RemoveIndex("private_data");
  Open();
  EXPECT_TRUE(Work().loss);
  const StoreOutcome outcome = Work({}, true);
  EXPECT_EQ(outcome.loss, std::nullopt);
  EXPECT_EQ(outcome.uses.at({kChaincode, kCollection}).missing, 1U);
  Open();
  EXPECT_EQ(Work().loss, std::nullopt);
  EXPECT_EQ(TakeWhatIsMissing().uses.at({kChaincode, kCollection}).missing, 0U);
}

TEST_F(LossTest, WhoHadNothingLosesNothing) {
  CommitNothing();
  Fill(Damaged(Dump()));
  EXPECT_EQ(Work().loss, std::nullopt);
  disk_.RemoveIndex("private_data");
  Open();
  EXPECT_EQ(Work().loss, std::nullopt);
}

// Both were damaged: until it is known again how long data lives, nothing is decided.
TEST_F(LossTest, AWorldStateThatIsBuiltAnewIsWaitedFor) {
  FillWithEverything();
  const CollectionUses uses = Work().uses;
  const Records content = Content();
  Records rest = Dump();
  std::erase_if(rest, [](const auto& record) { return record.first[Prefix().size()] == 'x'; });
  base::IndexBatch stored;  // The ledger has all blocks, while validation begins again.
  ledger::BlockFilesInfo files;
  files.no_blocks = false;
  files.last_block = chain_.height() - 1;
  Fill(Damaged(rest));
  ledger_->reader().index().SetInfo(stored, files);
  ASSERT_TRUE(block_index_->Write(stored, true));
  for (validated_ = 1; *validated_ < chain_.height(); ++*validated_) EXPECT_TRUE(Work().health);
  EXPECT_EQ(Content(), content);
  ExpectRecovery(content, uses);
  validated_.reset();
  for (int i = 0; i < 3; ++i) CommitNothing();
  EXPECT_FALSE(IsAnywhere("has time"));
}

TEST_F(LossTest, WhatCameBeforeASnapshotIsAskedForAgain) {
  for (int i = 0; i < 9; ++i) chain_.AddUnsigned({});
  chain_.SetFirstBlock(8);
  chain_.SetKey(kChaincode, kCollection,
                {.key_hash = crypto::Sha256("a").ToString(),
                 .value_hash = crypto::Sha256("one").ToString(),
                 .block = 3,
                 .transaction = 1});
  given_[{3, 1, kChaincode, kCollection}] = WriteSet({{.key = "a", .value = "one"}});
  Work();
  const CollectionUses uses = TakeWhatIsMissing().uses;
  EXPECT_EQ(uses.at({kChaincode, kCollection}).held, 1U);
  const Records content = Content();
  disk_.RemoveIndex("private_data");
  Open();
  EXPECT_EQ(Work().gathered.missing.size(), 1U);
  ExpectRecovery(content, uses);
  Records rest = Dump();
  std::erase_if(rest, [](const auto& record) { return record.first[Prefix().size()] == 's'; });
  Fill(Damaged(rest));
  ExpectRecovery(content, uses);
}

// Notes which keys were erased from the disk.
class ErasureWatch final : public base::KeyValueIndex {
 public:
  using Visit = std::function<bool(base::ByteView key, base::ByteView value)>;
  explicit ErasureWatch(base::KeyValueIndex& index) : index_(index) {}

  base::Result<std::optional<std::string>> Get(base::ByteView key) const override { return index_.Get(key); }
  base::Result<void> Scan(base::ByteView prefix, const Visit& visit) const override {
    return index_.Scan(prefix, visit);
  }
  base::Result<void> Write(const base::IndexBatch& batch, bool sync) override { return index_.Write(batch, sync); }
  base::Result<void> Compact(base::ByteView first, base::ByteView end) override {
    ranges.emplace_back(first, end);
    return {};
  }
  bool HasErased(const std::string& key) const {
    return std::ranges::any_of(ranges, [&](const auto& range) { return range.first <= key && key < range.second; });
  }

  std::vector<std::pair<std::string, std::string>> ranges;

 private:
  base::KeyValueIndex& index_;
};

TEST_F(LossTest, AWriterErasesFromTheDiskWhatABlockPurges) {
  Commit("first", kCollection, {{.key = "a", .value = "secret"}});
  Push("purge", kCollection, {{.key = "a", .is_delete = true}});
  store_.reset();
  const Records before = Dump();
  const auto held = std::ranges::find_if(before, [](const auto& record) { return record.second.contains("secret"); });
  ASSERT_NE(held, before.end());
  ErasureWatch index(*index_);
  simulation::Scheduler scheduler;
  simulation::SimulatedExecutor executor(scheduler, 1);
  simulation::SimulatedWorkers workers(executor, 2, {});
  base::Random random(1);
  base::Metrics metrics;
  grapevine::testing::KeptLog log;
  SetWriter writer({executor, workers, random, metrics, log.logger()},
                   {.index = index,
                    .blocks = ledger_->reader(),
                    .organization = kOrg1,
                    .chain = [&] { return chain_.View(chain_.height()); }},
                   "mychannel", {}, {});
  scheduler.RunFor(std::chrono::minutes(5));
  index.ranges.clear();
  chain_.AddUnsigned(
      {testing::PrivateTransaction("purge", {{kCollection, {{.key = "a", .is_delete = true, .is_purge = true}}}})});
  writer.SetHeight(chain_.height());
  EXPECT_TRUE(scheduler.RunUntil([&] { return index.HasErased(held->first); }, std::chrono::minutes(2)));
  EXPECT_FALSE(IsAnywhere("secret"));
}

}  // namespace
}  // namespace grapevine::privatestore
