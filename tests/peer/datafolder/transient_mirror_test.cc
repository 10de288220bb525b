// Tests single situations of the copy of private data for a Fabric peer. turns_model_test.cc combines them at random.
#include "datafolder/takeover/transient_mirror.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

#include "base/damage_mark.h"
#include "database/leveldb_index.h"
#include "datafolder/mirror_world.h"
#include "datafolder/takeover/fabric_missing_data.h"
#include "privatestore/store/copied_index.h"
#include "privatestore/store/imported_sets.h"
#include "privatestore/taken_garbage.h"
#include "support/scratch_folder.h"

namespace grapevine::runtime {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class TransientMirrorTest : public ::testing::Test {
 protected:
  MirroredTransaction& Submit(std::vector<testing::PrivateWrite> writes, const std::string& collection = "own") {
    const std::string id = "tx" + std::to_string(transactions_.size());
    world_.Submit(transactions_.emplace_back(MirroredTransaction{id, collection, std::move(writes)}));
    return transactions_.back();
  }
  void Purge(const std::string& key, const std::string& collection = "own") {
    Submit({{.key = key, .is_delete = true, .is_purge = true}}, collection);
  }
  void Restart(const datafolder::MirrorTarget& target = {}) {
    world_.End(simulation::Unsynced::kKept, random_);
    ASSERT_TRUE(world_.Start(target));
  }
  base::Result<void> Compact() {
    const auto [first, end] = privatestore::ContentKeys("mychannel", {});
    return world_.mirrored->Compact(first, end);
  }
  bool EraseNextPart() { return dynamic_cast<privatestore::CopiedIndex&>(*world_.mirrored).EraseNextPart().value(); }
  static privatestore::KeyRange KeysOfIds(const std::string& first, const std::string& last) {
    return {datafolder::TransientContentKeys("mychannel", first).first,
            datafolder::TransientContentKeys("mychannel", last).second};
  }
  static std::string HeldKey(const MirroredTransaction& transaction) {
    return std::string("mychannel") + '\0' + privatestore::kHeldKind + privatestore::PlaceKey(transaction.place);
  }
  static std::string UnprovedKey(const MirroredTransaction& transaction) {
    return std::string("mychannel") + '\0' + 'a' + privatestore::PlaceKey(transaction.place) + "ledger";
  }
  void Move(const std::string& from, const std::string& to, const std::string& rwset) {
    ASSERT_TRUE(world_.mirrored->Write({{{from, std::nullopt}, {to, rwset}}}, true));
  }
  // Changes the node's store as a rejoin does.
  void MakeAllUnproved() {
    base::IndexBatch derived;
    ASSERT_TRUE(world_.own->Scan(std::string("mychannel") + '\0', [&](auto key, auto) {
      if (key[sizeof("mychannel")] != privatestore::kHeldKind) derived.Delete(std::string(key));
      return true;
    }));
    ASSERT_TRUE(world_.mirrored->Write(derived, true));
    for (const auto& one : transactions_) Move(HeldKey(one), UnprovedKey(one), one.rwset());
  }

  base::Random random_{1};
  MirrorWorld world_;
  std::deque<MirroredTransaction> transactions_;
};

TEST_F(TransientMirrorTest, AStartReadsNoCommittedSetAgain) {
  Restart();
  for (int i = 0; i < 5; ++i) Submit({{"key", "value"}});
  // A start that compared the sets would copy this one again.
  world_.fabric().Purge(transactions_.back().id, 0);
  world_.blocks_read = 0;
  Restart();
  EXPECT_EQ(world_.blocks_read, 0U);
  EXPECT_EQ(world_.fabric().Count('P'), 4U);
}

TEST_F(TransientMirrorTest, AStoppedCopyContinuesWhereItWas) {
  constexpr std::size_t kSubmitted = 10;
  world_.StartAlone();
  for (std::size_t i = 0; i < kSubmitted; ++i) Submit({{"key", "value"}});
  const auto stopped = world_.Start({}, [&] { return world_.blocks_read == 6; });
  EXPECT_EQ(stopped.error().code, base::ErrorCode::kUnavailable) << "this stop is no success";
  EXPECT_EQ(world_.fabric().Count('P'), 6U);
  Restart();
  EXPECT_EQ(world_.fabric().Count('P'), kSubmitted);
  EXPECT_EQ(world_.blocks_read, kSubmitted);
}

TEST_F(TransientMirrorTest, AChangeThatTheCopyRefusesIsRefused) {
  Restart();
  const MirroredTransaction transaction{"tx", "own", {{"key", "value"}}};
  world_.disk.FailAt(world_.disk.operations() + 1);
  EXPECT_THAT(world_.Endorse(transaction).error().message, HasSubstr("the copy for the Fabric peer"));
  const privatestore::TransientReader pushed(*world_.own, "mychannel");
  EXPECT_THAT(pushed.Find(world_.SetOf(transaction).name, std::nullopt).value(), IsEmpty());
  EXPECT_TRUE(world_.Endorse(transaction));
  EXPECT_TRUE(world_.fabric().Has(transaction));
}

TEST_F(TransientMirrorTest, ASetThatLostOneKeyIsReportedUntilItIsGoneOrFabricHasPassedIt) {
  Restart();
  const MirroredTransaction& both = Submit({{"a", "secret-a"}, {"b", "secret-b"}});
  Submit({{"c", "secret-c"}});
  Purge("c");
  EXPECT_THAT(world_.mirror->Gaps(), IsEmpty()) << "nothing is left of that set";
  Purge("a");
  const auto warning = AllOf(HasSubstr("collection 'own' of chaincode 'marbles', first in block 1"),
                             HasSubstr("write the remaining keys again"));
  EXPECT_THAT(world_.log.lines, ElementsAre(AllOf(HasSubstr("WARN"), HasSubstr("channel mychannel"), warning)));
  EXPECT_EQ(world_.fabric().Content(), "");
  Restart();
  EXPECT_THAT(world_.mirror->Gaps(), ElementsAre(warning));
  Restart({.first_block = 2, .missing = {both.place}});
  EXPECT_THAT(world_.mirror->Gaps(), IsEmpty());
  Restart();
  EXPECT_THAT(world_.mirror->Gaps(), ElementsAre(warning));
  Purge("b");
  EXPECT_THAT(world_.mirror->Gaps(), IsEmpty());
}

TEST_F(TransientMirrorTest, SetsThatFabricHasPassedAreReported) {
  world_.StartAlone();
  const MirroredTransaction& own = Submit({{"key", "value"}});
  MirroredTransaction remote{"remote", "brief", {{"key", "value"}}};
  world_.Order({&remote});
  Restart({.first_block = 3, .missing = {own.place, remote.place}});
  ASSERT_TRUE(world_.Commit());
  const auto passed = [](const std::string& name) {
    return AllOf(HasSubstr("without private data of collection '" + name), HasSubstr("remove `ledgersData`"));
  };
  EXPECT_THAT(world_.mirror->Gaps(), ElementsAre(passed("own")));
  ASSERT_TRUE(world_.Reconcile(remote));
  EXPECT_THAT(world_.mirror->Gaps(), ElementsAre(passed("brief"), passed("own")));
  Restart();  // The operator has followed the remedy.
  EXPECT_THAT(world_.mirror->Gaps(), IsEmpty());
  EXPECT_TRUE(world_.fabric().Has(own) && world_.fabric().Has(remote));
}

TEST_F(TransientMirrorTest, SetsWhoseBlocksWereRolledBackAreReportedAndCopiedLater) {
  world_.StartAlone();
  Submit({{"key", "first"}});
  const MirroredTransaction& second = Submit({{"key", "second"}});
  world_.ledger_height = 2;
  Restart();
  EXPECT_THAT(world_.mirror->Gaps(), ElementsAre(HasSubstr("from block 2 on, first of collection 'own'")));
  world_.ledger_height.reset();
  Restart();
  EXPECT_THAT(world_.mirror->Gaps(), IsEmpty());
  EXPECT_TRUE(world_.fabric().Has(second));
}

TEST_F(TransientMirrorTest, ASetThatArrivesWhileItsBlockIsRolledBackIsReportedAndCopiedLater) {
  Restart();
  MirroredTransaction remote{"remote", "own", {{"key", "value"}}};
  world_.Order({&remote});
  ASSERT_TRUE(world_.Commit());
  world_.ledger_height = 1;
  ASSERT_TRUE(world_.Reconcile(remote));
  EXPECT_THAT(world_.mirror->Gaps(), ElementsAre(HasSubstr("from block 1 on")));
  world_.ledger_height.reset();
  Restart();
  EXPECT_TRUE(world_.fabric().Has(remote));
}

TEST_F(TransientMirrorTest, ImportedSetsThatTheFabricPeerHasLostAreReportedUntilTheyAreValidated) {
  MirroredTransaction imported{"imported", "own", {{"key", "value"}}};
  world_.Order({&imported});
  base::IndexBatch batch;
  privatestore::ImportedSets(*world_.own, "mychannel").Add(imported.place, imported.rwset(), batch);
  ASSERT_TRUE(world_.own->Write(batch, true));
  Restart({.first_block = 2});
  EXPECT_THAT(world_.mirror->Gaps(), IsEmpty());
  Restart();
  EXPECT_THAT(world_.mirror->Gaps(), ElementsAre(HasSubstr("until this peer has validated block 1")));
  ASSERT_TRUE(world_.Commit());
  EXPECT_THAT(world_.mirror->Gaps(), IsEmpty());
  EXPECT_TRUE(world_.fabric().Has(imported));
}

TEST_F(TransientMirrorTest, APurgeErasesEntriesThatTheFabricPeerHasTakenOrThatArriveLate) {
  Restart();
  const MirroredTransaction& taken = Submit({{"key", "value"}});
  world_.fabric().Purge(taken.id, 0);
  Restart({.first_block = 2});
  ASSERT_TRUE(Compact());
  EXPECT_EQ(world_.erased.size(), 1U);

  MirroredTransaction late{"late", "own", {{"late", "value"}}};
  world_.Order({&late});
  Purge("late");
  ASSERT_TRUE(Compact());
  world_.erased.clear();
  ASSERT_TRUE(world_.Endorse(late));
  ASSERT_TRUE(world_.CommitLatePush(late));
  // The range of a small store begins before the committed sets.
  ASSERT_TRUE(world_.mirrored->Compact("mychannel", privatestore::ContentKeys("mychannel", {}).second));
  EXPECT_EQ(world_.erased.size(), 1U);
  EXPECT_EQ(world_.fabric().Content(), "");
}

TEST_F(TransientMirrorTest, TheCopyOutlivesTheLossOfTheNodesStore) {
  Restart();
  const MirroredTransaction& transaction = Submit({{"key", "value"}});
  world_.disk.RemoveIndex("private_data");
  Restart();
  EXPECT_TRUE(world_.fabric().Has(transaction));
  ASSERT_TRUE(world_.Commit());
  Purge("key");
  EXPECT_EQ(world_.fabric().Content(), "");
}

TEST_F(TransientMirrorTest, TheCopyOutlivesARestartDuringTheSearchForLostSets) {
  Restart();
  const MirroredTransaction& transaction = Submit({{"key", "value"}});
  world_.disk.RemoveIndex("private_data");
  world_.End(simulation::Unsynced::kKept, random_);
  privatestore::CommittedStore store(*world_.own, "mychannel");
  ASSERT_TRUE(store.Load() && store.WriteProgress({.next = 2, .older = 1, .older_end = 2, .lost_to = 2}));
  Restart();
  EXPECT_TRUE(world_.fabric().Has(transaction));
}

TEST_F(TransientMirrorTest, LostUncommittedSetsReturnFromTheCopy) {
  for (const std::string loss : {"store", "content"}) {
    Restart();
    MirroredTransaction ordered{"ordered-" + loss, "own", {{"a", "value"}}};
    MirroredTransaction waiting{"waiting-" + loss, "own", {{"b", "value"}}};
    ASSERT_TRUE(world_.Endorse(ordered) && world_.Endorse(waiting));
    world_.Order({&ordered});
    if (loss == "store") {
      world_.disk.RemoveIndex("private_data");
    } else {
      base::IndexBatch damage;
      damage.Put(std::string(base::kDamageMark), "1");
      ASSERT_TRUE(world_.own->Scan(privatestore::ContentKeys("mychannel").first, [&](auto key, auto) {
        damage.Delete(std::string(key));
        return true;
      }));
      ASSERT_TRUE(world_.own->Write(damage, true));
      world_.StartAlone();
      ASSERT_TRUE(world_.Commit());
    }
    Restart();
    world_.Order({&waiting});
    ASSERT_TRUE(world_.Commit());
    for (const MirroredTransaction& one : {ordered, waiting}) {
      EXPECT_TRUE(world_.fabric().Has(one)) << one.id;
      EXPECT_EQ(privatestore::CommittedReader(*world_.own, "mychannel").Read(one.place).value(), one.rwset()) << one.id;
    }
  }
}

TEST_F(TransientMirrorTest, EntriesOfTheLastReleaseAreReplaced) {
  world_.StartAlone();
  const MirroredTransaction& transaction = Submit({{"key", "value"}});
  base::IndexBatch batch;
  datafolder::PutTransientEntry(batch, "mychannel", {transaction.id, "grapevine-0", 1}, world_.SetOf(transaction));
  ASSERT_TRUE(world_.transient->Write(batch, true));
  Restart();
  EXPECT_TRUE(world_.fabric().Has(transaction));
  Purge("key");
  EXPECT_EQ(world_.fabric().Count('P') + world_.fabric().Count('T') + world_.fabric().Count('H'), 0U);
}

TEST_F(TransientMirrorTest, ACompactionErasesWhatWasRemovedOnceEvenAfterARestart) {
  Restart();
  Submit({{"key", "value"}});
  ASSERT_TRUE(Compact());
  EXPECT_THAT(world_.erased, IsEmpty());
  Purge("key");
  Restart();
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(Compact());
  EXPECT_THAT(world_.erased,
              ElementsAre(privatestore::KeyRange(datafolder::TransientContentKeys("mychannel", "tx0").first,
                                                 datafolder::TransientContentKeys("mychannel", "tx1").second)));
}

TEST_F(TransientMirrorTest, ADroppedSetIsErasedAloneAndARequestDuringItsErasureIsKept) {
  Restart();
  MirroredTransaction transaction{"abcdef", "own", {{"key", "value"}}};
  world_.Submit(transaction);
  const auto push_and_drop = [&] { EXPECT_TRUE(world_.Endorse(transaction) && world_.CommitLatePush(transaction)); };
  push_and_drop();
  world_.during_next_erasure = push_and_drop;
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(Compact());
  const privatestore::KeyRange keys = datafolder::TransientContentKeys("mychannel", "abcd");
  EXPECT_THAT(world_.erased, ElementsAre(keys, keys));
}

TEST_F(TransientMirrorTest, ACopyOfFormat2IsCompletedAndErasedOnce) {
  Restart();
  for (int i = 0; i < 3; ++i) Submit({{"key", "value"}});
  world_.fabric().Purge(transactions_[1].id, 0);  // The Fabric peer has skipped this batch.
  base::IndexBatch batch;
  batch.Put(datafolder::MirrorKey("mychannel", datafolder::MirrorRecord::kRange),
            privatestore::VersionKey(1, UINT64_MAX));
  ASSERT_TRUE(world_.transient->Write(batch, true));
  for (int start = 0; start < 2; ++start) {
    Restart();
    EXPECT_TRUE(world_.fabric().Has(transactions_[1]));
    ASSERT_TRUE(Compact());
  }
  EXPECT_THAT(world_.erased, ElementsAre(datafolder::TransientContentKeys("mychannel", "")));
  privatestore::CommittedStore store(*world_.own, "mychannel");
  ASSERT_TRUE(store.Load());
  EXPECT_TRUE(TakeGarbage(store)) << "the node compacts without waiting for a purge";
}

TEST_F(TransientMirrorTest, ALargeCopyErasesPurgesAtOnceAndExpiredSetsOneSliceAtATime) {
  world_.mirror_bytes = 4 * datafolder::TransientMirror::kEraseSliceBytes;
  Restart();
  const auto submit = [&](MirroredTransaction transaction) { world_.Submit(transaction); };
  const auto expire = [&](const std::vector<std::string>& ids) {
    for (const std::string& id : ids) submit({id, "brief", {{"key", "value"}}});
    for (std::uint64_t i = 0; i <= MirrorWorld::kBriefBlocks; ++i) Submit({{"other", "value"}});
  };
  expire({"11111", "22222", "88888", "fffff"});
  submit({"aaaaa", "own", {{"key", "value"}}});
  submit({"bbbbb", "own", {{.key = "key", .is_delete = true, .is_purge = true}}});
  ASSERT_TRUE(Compact());
  EXPECT_THAT(std::exchange(world_.erased, {}), ElementsAre(KeysOfIds("aaaa", "bbbb")));
  EXPECT_TRUE(EraseNextPart());
  expire({"00000"});
  Restart();
  for (const bool has_more : {true, true, false, false}) EXPECT_EQ(EraseNextPart(), has_more);
  EXPECT_THAT(world_.erased, ElementsAre(KeysOfIds("111", "222"), KeysOfIds("888", "888"), KeysOfIds("fff", "fff"),
                                         KeysOfIds("000", "000")));
}

TEST_F(TransientMirrorTest, TheErasuresThatFormat3HasLeftAreFinished) {
  world_.mirror_bytes = 2 * datafolder::TransientMirror::kEraseSliceBytes;
  base::IndexBatch batch;
  for (const char* id : {"", "9", "abcd"})
    batch.Put(datafolder::MirrorKey("mychannel", datafolder::MirrorRecord::kErase, id), "begun");
  ASSERT_TRUE(world_.transient->Write(batch, true));
  Restart();
  for (const bool has_more : {true, false, false}) EXPECT_EQ(EraseNextPart(), has_more);
  EXPECT_THAT(world_.erased, ElementsAre(KeysOfIds("000", "7ff"), KeysOfIds("800", "fff")));
}

TEST_F(TransientMirrorTest, AStartSearchesForOtherEntriesOnlyIfAnotherProcessHasOpenedTheStore) {
  Restart({.has_imported_entries = true, .opening = "1"});
  // Only a search finds this entry.
  const MirroredTransaction other{"other", "own", {{"key", "value"}}};
  world_.fabric().Persist(world_.SetOf(other));
  Restart({.has_imported_entries = true, .previous_opening = "1", .opening = "2"});
  Restart({.has_imported_entries = true, .previous_opening = "2", .opening = "3"});
  EXPECT_TRUE(world_.fabric().Has(other));
  Restart({.has_imported_entries = false, .previous_opening = "4", .opening = "5"});
  Restart({.has_imported_entries = true, .previous_opening = "5", .opening = "6"});
  EXPECT_FALSE(world_.fabric().Has(other));
}

TEST_F(TransientMirrorTest, TheWholeCopyIsErasedOnceAfterAnotherProgramHasOpenedIt) {
  const auto erasures = [&](const char* previous, const char* opening) {
    Restart({.previous_opening = previous, .opening = opening});
    EXPECT_FALSE(EraseNextPart());
    return std::exchange(world_.erased, {});
  };
  EXPECT_THAT(erasures("1", "2"), ElementsAre(KeysOfIds("000", "fff")));
  EXPECT_THAT(erasures("2", "3"), IsEmpty());
  Restart({.previous_opening = "4", .opening = "5"});
  EXPECT_THAT(erasures("5", "6"), ElementsAre(KeysOfIds("000", "fff")));
}

TEST_F(TransientMirrorTest, ANewStoreGetsTheCopiedSetsWithTheirBlocks) {
  Restart();
  const MirroredTransaction& kept = Submit({{"key", "value"}});
  const MirroredTransaction& expiring = Submit({{"key", "value"}}, "brief");
  world_.disk.RemoveIndex("private_data");
  for (std::uint64_t i = 0; i <= MirrorWorld::kBriefBlocks; ++i) world_.Order({});
  Restart();
  EXPECT_THAT(world_.mirror->Gaps(), IsEmpty());
  ASSERT_TRUE(world_.Commit() && world_.Commit());
  EXPECT_EQ(world_.own->Get(HeldKey(kept)).value(), kept.rwset());
  EXPECT_TRUE(world_.fabric().Has(kept));
  EXPECT_FALSE(world_.fabric().Has(expiring));
}

TEST_F(TransientMirrorTest, ARejoinFromASnapshotKeepsTheEntriesOfWholeSetsAndReportsTheOthers) {
  Restart();
  const MirroredTransaction& whole = Submit({{"a", "value"}, {"z", "value"}}, "brief");
  const MirroredTransaction& cut = Submit({{"b", "value"}, {"c", "value"}});
  const MirroredTransaction& dropped = Submit({{"d", "value"}});
  MakeAllUnproved();
  world_.ledger_start = world_.chain.height();
  world_.chain.SetFirstBlock(world_.ledger_start);
  Restart();
  EXPECT_EQ(world_.fabric().Count('P'), 3U);
  EXPECT_EQ(privatestore::ImportedSets(*world_.own, "mychannel").FindBlock(0).value(), std::nullopt);
  for (const MirroredTransaction& one : {whole, cut}) {  // The snapshot proves the first key of each.
    ASSERT_TRUE(world_.mirrored->Write(
        {{{HeldKey(one), testing::WriteSet({one.writes[0]})}, {UnprovedKey(one), testing::WriteSet({one.writes[1]})}}},
        true));
  }
  EXPECT_THAT(world_.mirror->Gaps(), IsEmpty());
  Move(UnprovedKey(whole), HeldKey(whole), whole.rwset());
  ASSERT_TRUE(world_.mirrored->Write({{{UnprovedKey(cut), std::nullopt}}}, true));
  ASSERT_TRUE(world_.mirrored->Write({{{UnprovedKey(dropped), std::nullopt}}}, true));
  EXPECT_TRUE(world_.fabric().Has(whole));
  EXPECT_EQ(world_.fabric().Count('P'), 1U);
  EXPECT_THAT(world_.mirror->Gaps(),
              ElementsAre(HasSubstr("first in block 2: that block precedes this peer's snapshot")));
}

TEST_F(TransientMirrorTest, ASetThatBecomesWholeIsCopiedAndNoLongerReported) {
  Restart();
  MirroredTransaction set{"tx", "own", {{"a", "value"}, {"b", "value"}}};
  world_.Order({&set});
  ASSERT_TRUE(world_.mirrored->Write({{{HeldKey(set), testing::WriteSet({set.writes[0]})}}}, true));
  EXPECT_EQ(world_.mirror->Gaps().size(), 1U);
  ASSERT_TRUE(world_.mirrored->Write({{{HeldKey(set), set.rwset()}}}, true));
  EXPECT_TRUE(world_.fabric().Has(set));
  EXPECT_THAT(world_.mirror->Gaps(), IsEmpty());
}

TEST_F(TransientMirrorTest, UncommittedSetsThatARunningNodeLosesReturnAndCanBePurged) {
  Restart();
  Submit({{"other", "value"}});
  MirroredTransaction lost{"lost", "own", {{"key", "value"}}};
  ASSERT_TRUE(world_.Endorse(lost));
  base::IndexBatch damage;
  damage.Put(std::string(base::kDamageMark), "1");
  ASSERT_TRUE(world_.own->Scan(privatestore::ContentKeys("mychannel").first, [&](auto key, auto) {
    damage.Delete(std::string(key));
    return true;
  }));
  ASSERT_TRUE(world_.own->Write(damage, true));
  world_.Order({&lost});
  ASSERT_TRUE(world_.NoticeLoss() && world_.Commit());
  EXPECT_EQ(world_.own->Get(HeldKey(lost)).value(), lost.rwset());
  Purge("key");
  EXPECT_FALSE(world_.fabric().Has(lost));
}

TEST(LevelDbErase, DeletedValuesLeaveTheFiles) {
  const test::ScratchFolder folder;
  const std::string secret = "Zq8-w3Xv_0pLk7Tn";
  const auto is_in_a_file = [&] {
    return std::ranges::any_of(std::filesystem::directory_iterator(folder.path() / "index"), [&](const auto& file) {
      std::ifstream in(file.path());
      return std::string(std::istreambuf_iterator<char>(in), {}).contains(secret);
    });
  };
  const auto index = LevelDbIndex::Open(folder.path() / "index").value();
  base::IndexBatch batch;
  batch.Put("b-kept", "value");
  batch.Put("b-removed", secret);
  batch.Delete("b-removed");
  ASSERT_TRUE(index->Write(batch, false));
  ASSERT_TRUE(is_in_a_file());
  ASSERT_TRUE(index->Erase("b", "c"));
  EXPECT_FALSE(is_in_a_file());
  EXPECT_EQ(index->Get("b-kept").value(), "value");
}

TEST(LevelDbOfFabric, ATornLogIsOpenedAsAFabricPeerOpensIt) {
  for (const auto damage : {LevelDbIndex::Damage::kAsFabric, LevelDbIndex::Damage::kReport}) {
    const test::ScratchFolder folder;
    for (const auto index = LevelDbIndex::Open(folder.path()).value(); const char* key : {"kept", "torn"}) {
      base::IndexBatch batch;
      batch.Put(key, "value");
      ASSERT_TRUE(index->Write(batch, false));
    }
    for (const auto& file : std::filesystem::directory_iterator(folder.path())) {
      if (file.path().extension() == ".log") std::fstream(file.path()).seekp(-1, std::ios::end).put('\0');
    }
    const auto index = LevelDbIndex::Open(folder.path(), damage).value();
    EXPECT_EQ(index->Get("kept").value(), "value");
    EXPECT_EQ(index->Get("torn").value(), std::nullopt);
  }
}

TEST(FabricMissingData, BothListsOfTheReconcilerAreRead) {
  simulation::SimulatedDisk disk;
  const auto store = disk.OpenIndex("pvtdataStore").value();
  const auto put = [&](const std::string& key, const std::string& names, const std::string& bitmap) {
    base::IndexBatch batch;
    batch.Put(std::string("mychannel") + '\0' + base::FromHex(key).value() + names, base::FromHex(bitmap).value());
    ASSERT_TRUE(store->Write(batch, false));
  };
  const std::string names = std::string("cc") + '\0' + "own";
  put("0407fc", names, "00000000000000010000000000000001");
  put("0806fed3", names, "000000000000004200000000000002000000000000000002");
  put("0409", names, "00");
  put("0407fb", "no collection", "00000000000000010000000000000001");
  using privatestore::SetPlace;
  EXPECT_THAT(datafolder::ReadMissingSets(*store, "mychannel").value(),
              ElementsAre(SetPlace{3, 0, "cc", "own"}, SetPlace{300, 9, "cc", "own"}, SetPlace{300, 65, "cc", "own"}));
}

}  // namespace
}  // namespace grapevine::runtime
