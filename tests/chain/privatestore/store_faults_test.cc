// Fails each read and write of the private stores in turn, and damages each kind of their records.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/damage_mark.h"
#include "privatestore/reading/committed_values.h"
#include "privatestore/reading/visible_sets.h"
#include "privatestore/store/imported_sets.h"
#include "privatestore/store/pushed_records.h"
#include "privatestore/store/value_entries.h"
#include "privatestore/store_world.h"

namespace grapevine::privatestore {
namespace {

using base::ByteView;
using base::Result;

class StoreFaultsTest : public PrivateStoreWorld {
 protected:
  // Opens the store, and runs jobs until it has nothing to do or one fails.
  std::string RunJobs() {
    ledger::BlockReader blocks = ledger_->reader();
    EXPECT_TRUE(blocks.WriteNote("grapevine_private_data", "0\n"));
    PrivateStore store(index_, blocks, "mychannel", testing::kOrg1, limits_);
    StoreWork work;
    work.pushed = work_.pushed;
    work.received = work_.received;
    work.indexes = work_.indexes;
    work.chain = std::make_unique<FaultyChain>(chain_, index_);
    work.now = base::WallTime(std::chrono::hours(1));
    work.oldest_reader = chain_.height();
    do {
      outcome_ = store.Do(work);
      for (const Result<void>& stored : outcome_.pushed) {
        if (!stored) return ErrorOf(stored);
      }
      work.pushed.clear();
      work.received.clear();
    } while (outcome_.health && (outcome_.gathered.more || outcome_.indexing.has_more));
    return ErrorOf(outcome_.health);
  }
  void Settle() {
    EXPECT_EQ(RunJobs(), "");
    work_ = {};
  }
  // Returns how many sets are held, missing and expired afterwards, and how many keys are purged.
  using Counts = std::array<std::uint64_t, 4>;
  Counts SettleWithFaults() {
    // Only a push reports that the transient store could not be loaded. Every other step loads it again.
    if (work_.pushed.empty()) Push("never committed", {{"z", "1"}});
    ExpectEachFaultReported([this] { return RunJobs(); });
    work_ = {};
    const CollectionUse& use = outcome_.uses[name_];
    std::uint64_t bytes = 0;
    for (const auto& [key, value] : index_.records) bytes += key.starts_with(Prefix(kHeldKind)) ? value.size() : 0;
    EXPECT_EQ(use.bytes, bytes);
    EXPECT_EQ(use.held, Records(kHeldKind));
    EXPECT_EQ(use.missing, Records(kMissingKind));
    return {use.held, use.missing, use.expired, use.purged};
  }
};

TEST_F(StoreFaultsTest, WhileSetsAreGatheredAndCompleted) {
  PushAndCommit("first", {{"a", "1"}});
  EXPECT_EQ(SettleWithFaults(), (Counts{1, 0, 0, 0}));
  PushAndCommit("overwrites", {{"a", "2"}});
  EXPECT_EQ(SettleWithFaults(), (Counts{2, 0, 0, 0}));
  EXPECT_EQ(Records(kEntryKind), 1U);
  EXPECT_EQ(Records(kUncheckedKind), 0U);
  Commit("restores", {{"a", "1"}});
  Commit("late", {{"b", "1"}});
  EXPECT_EQ(SettleWithFaults(), (Counts{2, 2, 0, 0}));
  EXPECT_EQ(outcome_.listed_missing.size(), 2U);
  Receive(3, {{"a", "wrong"}});
  Receive(3, {{"a", "1"}});
  Receive(1, {});
  Push("late", {{"b", "wrong"}});
  Push("late", {{"b", "1"}});
  EXPECT_EQ(SettleWithFaults(), (Counts{4, 0, 0, 0}));
  EXPECT_EQ(outcome_.received, (std::vector{false, true, true}));
  EXPECT_EQ(outcome_.gathered.wrong, 1U);
  EXPECT_EQ(outcome_.found.size(), 2U);
}

TEST_F(StoreFaultsTest, WhileKeysArePurgedAndTheStoreIsMended) {
  PushAndCommit("held", {{"a", "1"}, {"b", "1"}});
  Commit("missing", {{"a", "2"}, {"c", "1"}});
  Commit("needless", {{"a", "3"}});
  Push("waits", {{"d", "1"}});
  Settle();
  Commit("purges", {{.key = "a", .is_delete = true, .is_purge = true}});
  EXPECT_EQ(SettleWithFaults(), (Counts{3, 1, 0, 1}));
  EXPECT_EQ(Records(kKeyKind), 2U);
  ASSERT_EQ(index_.records.erase(Prefix(kHeldKind) + PlaceKey(At(3))), 1U);
  index_.records[std::string(base::kDamageMark)] = "repaired";
  EXPECT_THAT(ErrorOf(reader_.CheckPurgesHold(1)), ::testing::HasSubstr("recovering"));
  EXPECT_EQ(SettleWithFaults(), (Counts{3, 1, 0, 1}));
  ExpectEachFaultReported([&] { return ErrorOf(reader_.CheckNothingLost(1)); });
  ExpectEachFaultReported([&] { return ErrorOf(reader_.CheckNothingLost(CollectionName("other", "other"))); });
  EXPECT_FALSE(reader_.CheckNothingLost(2));
  EXPECT_FALSE(reader_.CheckNothingLost(name_));
  Receive(2, {{"c", "1"}});
  EXPECT_EQ(SettleWithFaults(), (Counts{4, 0, 0, 1}));
  EXPECT_FALSE(outcome_.loss);
}

TEST_F(StoreFaultsTest, WhileSetsExpire) {
  Define(2);
  PushAndCommit("held", {{"a", "1"}});
  Commit("missing", {{"a", "2"}});
  Settle();
  for (int i = 0; i < 3; ++i) chain_.AddUnsigned({});
  limits_.max_purged = 1;
  EXPECT_EQ(SettleWithFaults(), (Counts{0, 0, 2, 0}));
  EXPECT_EQ(outcome_.found, std::vector{At(2)});
  for (const char kind : {kKeyKind, kExpiryKind, kEntryKind, kUncheckedKind}) EXPECT_EQ(Records(kind), 0U) << kind;
}

TEST_F(StoreFaultsTest, WhileASnapshotAndImportedSetsAreUsed) {
  Commit("before", {{"a", "1"}, {"b", "1"}});
  Commit("after", {{"c", "1"}});
  chain_.SetFirstBlock(2);
  limits_.max_snapshot_keys = 1;
  EXPECT_EQ(SettleWithFaults(), (Counts{0, 2, 0, 0}));
  EXPECT_EQ(reader_.FindMissing(At(1)).value().value().facts.key_hashes.size(), 64U);
  Import(1, {{"a", "1"}, {"b", "1"}});
  Import(2, {{"c", "1"}});
  EXPECT_EQ(SettleWithFaults(), (Counts{2, 0, 0, 0}));
  EXPECT_EQ(Records(kImportedKind), 0U);
}

TEST_F(StoreFaultsTest, WhileSetsAreSetAsideAndComeBack) {
  Settle();
  PushAndCommit("before", {{"a", "1"}, {"b", "1"}});
  PushAndCommit("after", {{"a", "2"}});
  Settle();
  chain_.SetFirstBlock(2);
  EXPECT_EQ(SettleWithFaults(), (Counts{2, 0, 0, 0}));
  EXPECT_EQ(reader_.Read(At(1)).value(), testing::WriteSet({{"a", "1"}, {"b", "1"}}));
  for (const char kind : {kEarlierSetKind, kEarlierLedgerKind, kProofKind}) EXPECT_EQ(Records(kind), 0U) << kind;
}

TEST_F(StoreFaultsTest, WhileTheOldLifecycleAdmitsTheOrganisation) {
  Define(0, testing::kOrg2);
  const std::string repeated = testing::TransactionWith("foreign", "1");
  chain_.AddUnsigned({repeated, repeated});
  ASSERT_TRUE(CommittedStore(index_, "mychannel").WriteProgress({.next = 2}));
  chain_.AddUnsigned({testing::PrivateTransaction("defines", {}, {}, {{"lscc", "marbles~collection", "new"}})});
  Define(0);
  EXPECT_EQ(SettleWithFaults(), (Counts{0, 2, 0, 0}));
}

TEST_F(StoreFaultsTest, WhileAnIndexIsBuiltAndRemoved) {
  PushAndCommit("first", {{"a", R"({"n":2})"}, {"b", R"({"n":1})"}, {"c", "{}"}});
  Settle();
  query::IndexRange range{.columns = {"n"}, .first = "", .end = "\xff\xff"};
  EXPECT_EQ(KeysByCursor(range).value(), "unusable");
  work_.indexes = std::make_shared<std::vector<IndexedCollection>>(1, IndexedCollection{name_, range.columns});
  SettleWithFaults();
  EXPECT_EQ(KeysByCursor(range).value(), "ba");
  range.is_descending = true;
  EXPECT_EQ(KeysByCursor(range).value(), "ab");
  work_.indexes = std::make_shared<std::vector<IndexedCollection>>();
  SettleWithFaults();
  EXPECT_EQ(KeysByCursor(range).value(), "unusable");
  EXPECT_EQ(Records(kEntryKind), 3U);
  EXPECT_EQ(Records(kGarbageKind), 1U);
}

TEST_F(StoreFaultsTest, WhileValuesAreRead) {
  PushAndCommit("held", {{"a", "1"}, {"b", "1"}});
  Commit("missing", {{"a", "1"}});
  Settle();
  FaultyChain state(chain_, index_);
  const CommittedValues values(reader_, state);
  ExpectEachFaultReported([&] { return ErrorOf(values.Find(kChaincode, kCollection, "a")); });
  for (const std::size_t max_keys : {1U, 2U}) {
    std::string keys;
    ExpectEachFaultReported([&] {
      keys.clear();
      const auto add = [&](ByteView key, ByteView) { return !keys.append(key).empty(); };
      return ErrorOf(values.Scan(kChaincode, kCollection, "", "", add, {.max_keys = max_keys, .max_bytes = 1}));
    });
    EXPECT_EQ(keys, "ab");
  }
  ExpectEachFaultReported([&] { return ErrorOf(KeysByCursor({})); });
  EXPECT_EQ(KeysByCursor({}).value(), "ab");
  ExpectEachFaultReported([&] { return ErrorOf(ReadVisibleSets(reader_, state, 1, nullptr)); });
  ExpectEachFaultReported([&] { return ErrorOf(ListMissingSets(reader_, state, std::nullopt, 9)); });
}

TEST_F(StoreFaultsTest, WhilePushedSetsAreListedDroppedAndPurged) {
  const PushedSet set = Push("first", {{"a", "1"}});
  Push("first", {{"a", "2"}});
  Push("second", {{"a", "3"}}).height = 9;
  const auto store = [this] { return TransientStore(index_, "mychannel", limits_); };
  store().Add(work_.pushed);
  ExpectEachFaultReported([&] { return ErrorOf(store().Add({&set, 1})[0]); });
  ExpectEachFaultReported([&] { return ErrorOf(store().Drop(set.name, Hash(set.rwset.ToString()))); });
  ExpectEachFaultReported([&] { return ErrorOf(ListPushedSets(index_, "mychannel")); });
  const std::vector<std::string> ids = ListPushedSets(index_, "mychannel").value();
  ASSERT_EQ(ids.size(), 2U);
  ExpectEachFaultReported([&] { return ErrorOf(ReadPushedSet(index_, "mychannel", ids[0])); });
  base::IndexBatch batch;
  for (const char kind : {'c', 'd'}) batch.Put(Prefix(kind) + ids[0], index_.records.at(Prefix(kind) + ids[0]));
  batch.Delete(Prefix('d') + ids[1]);
  const auto changes = FindPushedChanges("mychannel", batch);
  EXPECT_FALSE(changes.at(1).set);
  for (const auto& read : {ReadPushedSet(index_, "mychannel", ids[0]).value().value(), changes[0].set.value()}) {
    EXPECT_TRUE(read.name == set.name && read.rwset == set.rwset && read.collection_configs == set.collection_configs);
    EXPECT_EQ(read.height, set.height);
  }
  ExpectEachFaultReported([&] { return ErrorOf(store().Purge(9)); });
  EXPECT_FALSE(ReadPushedSet(index_, "mychannel", ids[0]).value());
  std::string visited;
  ExpectEachFaultReported([&] {
    return ErrorOf(TransientReader(index_, "mychannel").ForEach([&](const PushedSet& one) {
      visited = one.name.tx_id;
      return index_.Write({}, false);
    }));
  });
  EXPECT_EQ(visited, "second");
}

TEST_F(StoreFaultsTest, WhileAnImportIsContinuedOrCleared) {
  const ImportedSets imported(index_, "mychannel");
  Import(1, {{"a", "1"}});
  base::IndexBatch batch;
  imported.SetPosition(7, batch);
  ASSERT_TRUE(index_.Write(batch, true));
  ExpectEachFaultReported([&] { return ErrorOf(imported.Position()); });
  EXPECT_EQ(imported.Position().value(), 7U);
  ExpectEachFaultReported([&] { return ErrorOf(imported.Has(At(1))); });
  ExpectEachFaultReported([&] { return ErrorOf(imported.Clear()); });
  EXPECT_EQ(imported.Position().value(), 0U);
  EXPECT_TRUE(index_.records.empty());
}

TEST_F(StoreFaultsTest, EveryFieldOfARecordSurvivesARestart) {
  const base::WallTime time(std::chrono::seconds(7));
  const GatherProgress progress{1, 2, 3, "four", "five", 6, time, 8, "nine", 0, true, "twelve"};
  const MissingRecord record{"id", "hash", {*wire::PkiId::From(Hash("peer"))}, {Hash("key"), 5}, time};
  CommittedStore store(index_, "mychannel");
  ASSERT_TRUE(store.Load() && store.Miss(At(1), record));
  store.LeaveGarbage(4);
  store.LeaveGarbage(2);
  ASSERT_TRUE(store.WriteProgress(progress));
  store.SetProgress({});
  ASSERT_TRUE(store.Miss({2, 0, "never", "written"}, record));
  store.Reload();
  ASSERT_TRUE(store.Load() && store.Write());
  EXPECT_TRUE(store.progress() == progress);
  EXPECT_EQ(store.uses().size(), 1U);
  EXPECT_EQ(Records(kMissingKind), 1U);
  const MissingRecord read = store.FindMissing(At(1)).value().value();
  EXPECT_TRUE(read.tx_id == "id" && read.hash == "hash" && read.endorsers == record.endorsers && read.since == time);
  EXPECT_TRUE(read.facts.key_hashes == Hash("key") && read.facts.expires_with == 5);
  store.GarbageIsGone();
  ASSERT_TRUE(store.Write());
  EXPECT_EQ(Records(kGarbageKind), 1U) << "the record stays until the compaction has taken the range";
  const StoreChanges changes = store.TakeChanges();
  EXPECT_TRUE((changes.garbage == std::vector<BlockRange>{{2, 4}}));
  EXPECT_FALSE(changes.index_garbage.ranges.empty());
  store.GarbageIsGone();
  ASSERT_TRUE(store.Write());
  EXPECT_EQ(Records(kGarbageKind), 0U);
}

TEST_F(StoreFaultsTest, ARecordThatDoesNotDecodeIsAnError) {
  PushAndCommit("held", {{"a", "1"}});
  Commit("missing", {{"b", "1"}});
  const SetName waiting = Push("waits", {{"c", "1"}}).name;
  Settle();
  const auto whole = index_.records;
  const auto first_of = [&](char kind) { return whole.lower_bound(Prefix(kind))->first; };
  const auto damage = [&](const std::string& key) {
    index_.records = whole;
    index_.records[key] = "\xff";
  };
  const auto undecodable = ::testing::HasSubstr("does not decode");
  for (const std::string& key : {Prefix(kGarbageKind), Prefix(kUseKind), Prefix(kMissingKind), Prefix('h'),
                                 first_of('h'), Prefix(kExpiryKind) + VersionKey(1, 0), first_of(kMissingKind)}) {
    damage(key);
    EXPECT_THAT(RunJobs(), undecodable) << key;
  }
  EXPECT_THAT(ErrorOf(reader_.FindMissing(At(2))), undecodable);
  damage(Prefix(kHeldKind) + VersionKey(1, 0));
  EXPECT_THAT(ErrorOf(reader_.ForEachHeld(0, 9, [](const SetPlace&, ByteView) { return true; })), undecodable);
  damage(first_of('c'));
  EXPECT_THAT(ErrorOf(TransientReader(index_, "mychannel").Find(waiting, {})), undecodable);
  for (const char kind : {kEntryKind, kUseKind, kCatalogKind}) {
    damage(first_of(kind));
    EXPECT_EQ(KeysByCursor({}).value(), "unusable") << kind;
  }
  Settle();
  EXPECT_EQ(KeysByCursor({}).value(), "a") << "the index is rebuilt";
}

TEST_F(StoreFaultsTest, AStoreThatStaysOpenRecoversFromEachFault) {
  PushAndCommit("held", {{"a", "1"}});
  Commit("missing", {{"b", "1"}});
  CommittedStore begun(index_, "mychannel");  // Both blocks are new to it, so the missing set is awaited.
  ASSERT_TRUE(begun.Load() && begun.WriteProgress({.next = 1, .first_block = 0}));
  work_.chain = std::make_unique<FaultyChain>(chain_, index_);
  ExpectEachFaultReported([&] {
    PrivateStore store(index_, ledger_->reader(), "mychannel", testing::kOrg1, limits_);
    const StoreOutcome first = store.Do(work_);
    const std::int64_t left = std::exchange(index_.left, -1);
    outcome_ = store.Do(work_);
    index_.left = left;
    EXPECT_TRUE((outcome_.uses[name_] == CollectionUse{1, work_.pushed[0].rwset.size(), 1}));
    EXPECT_TRUE(outcome_.pushed_use == StoreUse());
    EXPECT_EQ(outcome_.listed_missing.empty(), first.health.has_value());
    return ErrorOf(first.pushed.at(0)) + ErrorOf(first.health);
  });
}

TEST_F(StoreFaultsTest, WhileEachStepOfTheGathererLoadsTheStore) {
  Commit("missing", {{"a", "1"}});
  Commit("purges", {{.key = "b", .is_delete = true, .is_purge = true}});
  FaultyChain state(chain_, index_);
  TransientStore pushed(index_, "mychannel", limits_);
  ASSERT_TRUE(pushed.Load());
  const auto gatherer = [&] { return Gatherer(index_, "mychannel", testing::kOrg1, pushed, limits_); };
  ExpectEachFaultReported([&] { return ErrorOf(gatherer().NoticeLoss(state, 0, {})); });
  ExpectEachFaultReported([&] { return ErrorOf(gatherer().Gather(state, {})); });
  ExpectEachFaultReported([&] { return ErrorOf(gatherer().LookAgain(state, "missing", {})); });
  EXPECT_EQ(Records(kGarbageKind), 0U) << "nothing was deleted";
  Receive(1, {{"a", "1"}});
  ExpectEachFaultReported([&] { return ErrorOf(gatherer().Complete(state, work_.received)); });
  EXPECT_EQ(Records(kMissingKind), 0U);
}

TEST_F(StoreFaultsTest, WhileAChaincodeScansACollection) {
  Writes writes;
  for (char key = 'a'; key <= 'q'; ++key) writes.push_back({std::string(1, key), "1"});
  PushAndCommit("held", writes);
  Settle();
  EXPECT_EQ(KeysByCursor({{}, "b", "d"}).value(), "bc");
  EXPECT_EQ(KeysByCursor({{}, "", "", true}).value(), "qponmlkjihgfedcba");
  const auto open = std::make_shared<committer::OpenState>(std::make_unique<FaultyIndex>());
  const HeldState state(committer::ValidatedBlocks(ledger_->reader(), open, chain_.height()), reader_);
  EXPECT_FALSE(state.Freeze()) << "this index has no snapshots";
  ExpectEachFaultReported([&] { return ErrorOf(state.ScanPrivate(kChaincode, kCollection, "", "", nullptr)); });
  const auto cursor = state.OpenPrivate(kChaincode, kCollection, {}).value();
  const auto interrupted = state.OpenPrivate(kChaincode, kCollection, {}).value();
  query::Effort effort;
  index_.records[std::string(base::kDamageMark)] = "repaired";
  EXPECT_THAT(ErrorOf(interrupted->Next(effort)), ::testing::HasSubstr("recovering"));
  index_.records.erase(std::string(base::kDamageMark));
  index_.records.erase(Prefix(kCatalogKind));
  EXPECT_THAT(ErrorOf(cursor->Next(effort)), ::testing::HasSubstr("has changed during the query"));
  EXPECT_EQ(state.OpenPrivate(kChaincode, kCollection, {}).value(), nullptr);
  index_.records[std::string(base::kDamageMark)] = "repaired";
  EXPECT_THAT(ErrorOf(state.OpenPrivate(kChaincode, kCollection, {})), ::testing::HasSubstr("recovering"));
  EXPECT_FALSE(state.OpenPrivate("_lifecycle", kCollection, {}));
  index_.is_open = false;
  EXPECT_THAT(ErrorOf(state.OpenPrivate(kChaincode, kCollection, {})), ::testing::HasSubstr("being opened"));
  EXPECT_THAT(ErrorOf(state.ReadPrivate(kChaincode, kCollection, "a")), ::testing::HasSubstr("being opened"));
}

TEST_F(StoreFaultsTest, APushedSetThatHasLostARecordIsRemovedUnlessThatWasItsAge) {
  Push("waits", {{"a", "1"}});
  for (const char kind : {'c', 'd', 'h'}) {
    TransientStore store(index_, "mychannel", limits_);
    ASSERT_TRUE(store.Add(work_.pushed)[0]);
    index_.records.erase(index_.records.lower_bound(Prefix(kind)));
    ExpectEachFaultReported([&] { return ErrorOf(store.Mend()); });
    ASSERT_TRUE(store.Load());
    EXPECT_EQ(store.use().sets, kind == 'h' ? 1U : 0U);
    EXPECT_EQ(index_.records.size(), 3 * store.use().sets + Records('t'));
    EXPECT_TRUE(store.TakeGarbage(false).value());
  }
}

TEST_F(StoreFaultsTest, WorkThatIsDoneInPartsContinuesToItsEnd) {
  PushAndCommit("large", {{"a", std::string(kBytesOfValuePart, 'x')}});
  PushAndCommit("next", {{"b", "1"}});
  for (const char* id : {"old", "older"}) Push(id, {{"c", "1"}});
  for (const char* work : {"pruning", "rebuilding"}) {
    Settle();
    EXPECT_EQ(Records(kUncheckedKind), 0U) << work;
    EXPECT_EQ(KeysByCursor({}).value(), "ab") << work;
    index_.records.erase(Prefix(kCatalogKind));
  }
  TransientStore store(index_, "mychannel", {.max_purged = 1});
  for (const std::uint64_t left : {1U, 0U}) {
    EXPECT_EQ(store.Purge(9).value(), left > 0);
    EXPECT_EQ(store.use().sets, left);
  }
}

}  // namespace
}  // namespace grapevine::privatestore
