// A take-over gets every live value out of the Fabric peer's stores, and purged and expired values leave them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <map>
#include <string>

#include "base/random.h"
#include "datafolder/fabric_stores_world.h"
#include "datafolder/takeover/fabric_missing_data.h"
#include "datafolder/takeover/fabric_values_import.h"
#include "privatestore/store/imported_sets.h"
#include "support/seeds.h"

namespace grapevine::runtime {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using StoresWorld = FabricStoresWorld;

// Leaves a live value whose set has expired.
std::string OutliveSet(StoresWorld& world, const std::string& key) {
  std::string value = world.Put("brief", {key});
  for (int i = 0; i < 3; ++i) {
    world.Pass(StoresWorld::kBriefBlocks - 1);
    world.Renew({"brief", key});
  }
  return value;
}

std::string FabricRecord(const StoresWorld& world, const char* database, const std::string& key) {
  return world.Open(database)->Get(key).value().value_or("");
}

TEST(FabricStoresTest, AValueThatHasOutlivedItsSetIsTakenOverOnce) {
  StoresWorld world;
  OutliveSet(world, "deal");
  world.StopFabric();
  const std::string before = world.FabricFiles();
  for (int start = 0; start < 2; ++start) {
    ASSERT_TRUE(world.Import());
    EXPECT_TRUE(world.NodeHas({"brief", "deal"}));
  }
  EXPECT_EQ(world.log.With("1 private values that have outlived their sets are taken over").size(), 1U);
  EXPECT_EQ(world.FabricFiles(), before);
}

TEST(FabricStoresTest, APeerThatWasTakenOverWithoutSuchAValueGetsItLater) {
  StoresWorld world;
  OutliveSet(world, "deal");
  world.StopFabric();
  const std::string state = world.folder + "/ledgersData/stateLeveldb";
  std::filesystem::rename(state, state + ".away");
  ASSERT_TRUE(world.Import());
  world.Pass(1);
  ASSERT_FALSE(world.NodeHas({"brief", "deal"}));
  std::filesystem::rename(state + ".away", state);
  ASSERT_TRUE(world.own().Write({{{StoresWorld::Key("jv"), std::nullopt}}}, true));  // Release 0.7 compared nothing.
  ASSERT_TRUE(world.Import());
  EXPECT_TRUE(world.NodeHas({"brief", "deal"}));
}

TEST(FabricStoresTest, APurgeLeavesTheOtherKeysOfASet) {
  StoresWorld world;
  const std::string gone = world.Put("own", {"gone", "kept"});
  const std::string kept = world.live.at({"own", "kept"}).value;
  world.TakeOver();
  ASSERT_TRUE(world.FabricFiles().contains(gone));
  world.Purge({"own", "gone"});
  EXPECT_THAT(world.Erase().troubles, IsEmpty());
  EXPECT_FALSE(world.FabricFiles().contains(gone));
  EXPECT_EQ(FabricRecord(world, "pvtdataStore", StoresWorld::SetKey("own", 1)),
            wire::FieldWriter().Bytes(1, "own").Bytes(2, testing::WriteSet({{"kept", kept}})).Take());
  EXPECT_EQ(FabricRecord(world, "pvtdataStore", StoresWorld::IndexKey({"own", "gone"}, 1)), "");
  EXPECT_EQ(FabricRecord(world, "pvtdataStore", StoresWorld::IndexKey({"own", "kept"}, 1)), "kept");
  EXPECT_THAT(FabricRecord(world, "stateLeveldb", StoresWorld::ValueKey({"own", "kept"})), HasSubstr(kept));
  EXPECT_EQ(world.log.With("have left the Fabric peer's files; 2 copies").size(), 1U);
  EXPECT_EQ(world.Withdrawal(), "");
}

TEST(FabricStoresTest, ASetThatTheFabricPeerHasYetToApplyBecomesMissingInsteadOfIncomplete) {
  StoresWorld world;
  const std::string gone = world.Put("own", {"gone", "kept"});
  world.TakeOver();
  std::filesystem::remove_all(world.folder + "/ledgersData/stateLeveldb");
  world.Purge({"own", "gone"});
  world.Erase();
  EXPECT_FALSE(world.FabricFiles().contains(gone));
  EXPECT_EQ(FabricRecord(world, "pvtdataStore", StoresWorld::SetKey("own", 1)), "");
  EXPECT_THAT(datafolder::ReadMissingSets(*world.Open("pvtdataStore"), "mychannel").value(),
              ElementsAre(privatestore::SetPlace{1, 0, testing::kChaincode, "own"}));
  EXPECT_EQ(world.log.With("write them again before you change to Fabric").size(), 1U);
  EXPECT_THAT(world.Withdrawal(), HasSubstr("collection 'own'"));
}

TEST(FabricStoresTest, ARecordOfMissingSetsKeepsItsOtherTransactions) {
  using std::string_literals::operator""s;
  std::string bitmap = "\0\0\0\0\0\0\0\3\0\0\0\0\0\0\0\4"s;
  datafolder::AddMissingTransaction(0, bitmap);
  EXPECT_EQ(bitmap, "\0\0\0\0\0\0\0\3\0\0\0\0\0\0\0\5"s);
  datafolder::AddMissingTransaction(73, bitmap);
  EXPECT_EQ(bitmap, "\0\0\0\0\0\0\0\x4a\0\0\0\0\0\0\0\5\0\0\0\0\0\0\2\0"s);
  EXPECT_EQ(datafolder::FabricMissingKey("c", {0x102, 0, "cc", "own"}), "c\0\4\6\xfe\xfd"s + "cc\0own"s);
}

TEST(FabricStoresTest, WithCouchDbThePeerSaysWhatStaysUntilTheOperatorConfirms) {
  StoresWorld world(/*uses_couchdb=*/true);
  const std::string gone = world.Put("own", {"gone"});
  world.TakeOver();
  EXPECT_THAT(world.Erase().troubles, IsEmpty());
  world.Purge({"own", "gone"});
  EXPECT_THAT(world.Erase().troubles,
              ElementsAre(AllOf(HasSubstr("CouchDB keeps"), HasSubstr("drop all"), HasSubstr("from a snapshot"),
                                HasSubstr("with purges either"))));
  EXPECT_FALSE(world.FabricFiles().contains(gone));
  EXPECT_EQ(FabricRecord(world, "pvtdataStore", StoresWorld::IndexKey({"own", "gone"}, UINT64_MAX)), "gone")
      << "the Fabric peer needs the name to purge the key from CouchDB";
  std::filesystem::remove_all(world.folder + "/ledgersData/couchdbRedoLogs");
  EXPECT_THAT(world.Erase().troubles, IsEmpty());
}

TEST(FabricStoresTest, ALiveValueThatOnlyCouchDbHasIsCountedAndForbidsDroppingIt) {
  StoresWorld world(/*uses_couchdb=*/true);
  world.Put("own", {"gone"});
  OutliveSet(world, "deal");
  world.TakeOver();
  PosixFileSystem files;
  const auto from = datafolder::FabricFolder::OpenRunning(files, world.folder, world.folder + "-scratch").value();
  const privatestore::CollectionName brief{testing::kChaincode, "brief"};
  const auto state = world.chain.View(world.chain.height());
  EXPECT_THAT(
      datafolder::CountValuesLeftBehind(*from, "mychannel", {world.own(), "mychannel"}, *state, {brief}).value(),
      ElementsAre(::testing::Pair(brief, 1)));
  world.Purge({"own", "gone"});
  EXPECT_THAT(world.Erase().troubles, ElementsAre(HasSubstr("Do not drop its databases yet")));
}

TEST(FabricStoresTest, DamageToTheNodesStoreWithdrawsTheAdviceToDropCouchDb) {
  StoresWorld world(/*uses_couchdb=*/true);
  world.Put("own", {"kept"});
  world.Put("own", {"gone"});
  world.TakeOver();
  world.Purge({"own", "gone"});
  ASSERT_THAT(world.Erase().troubles, ElementsAre(HasSubstr("drop all")));
  world.checks_expiry = false;
  world.RecoverWithout(StoresWorld::Key('s' + privatestore::PlaceKey({1, 0, testing::kChaincode, "own"})));
  ASSERT_FALSE(world.NodeHas({"own", "kept"}));
  EXPECT_THAT(world.Erase().troubles, ElementsAre(HasSubstr("Do not drop its databases yet")));
}

TEST(FabricStoresTest, TheOnlyCopyOfALiveValueIsSpared) {
  StoresWorld world(/*uses_couchdb=*/true);
  world.Put("own", {"gone", "kept"});
  world.TakeOver();
  world.Purge({"own", "gone"});
  const std::string held = StoresWorld::Key('s' + privatestore::PlaceKey({1, 0, testing::kChaincode, "own"}));
  ASSERT_TRUE(world.own().Write({{{held, std::nullopt}}}, true));
  EXPECT_THAT(world.Erase().troubles, ::testing::Contains(HasSubstr("also have live values that this peer lacks")));
  EXPECT_TRUE(world.FabricFiles().contains(world.live.at({"own", "kept"}).value));
}

TEST(FabricStoresTest, NothingIsErasedBeforeTheImportIsCheckedOrFromAnotherChain) {
  StoresWorld world;
  world.Put("own", {"key"});
  world.TakeOver();
  world.Purge({"own", "key"});
  const privatestore::ImportedSets imported(world.own(), "mychannel");
  base::IndexBatch batch;
  imported.Add({1, 0, testing::kChaincode, "own"}, "", batch);
  ASSERT_TRUE(world.own().Write(batch, true));
  const std::string before = world.FabricFiles();
  EXPECT_EQ(world.Erase().state, datafolder::ErasureOutcome::State::kWaiting);
  ASSERT_TRUE(imported.Clear());
  world.chain.ForgetTransaction("tx1");
  EXPECT_EQ(world.Erase().state, datafolder::ErasureOutcome::State::kDone);
  EXPECT_EQ(world.log.With("belongs to another chain").size(), 1U);
  EXPECT_EQ(world.FabricFiles(), before);
}

void CommitAtRandom(StoresWorld& world, base::Random& random) {
  const auto any_key = [&] { return std::string(1, static_cast<char>('a' + random.Below(4))); };
  const StoresWorld::Name name{random.Below(2) == 0 ? "own" : "brief", any_key()};
  const auto kind = random.Below(10);
  if (kind < 4) {
    world.Put(name.first, {name.second, any_key()});
  } else if (kind < 7) {
    world.Renew({"brief", name.second});
  } else {
    kind < 9 ? world.Purge(name) : world.Delete(name);
  }
}

// `at_take_over` has the values that the Fabric peer's world state had.
void CheckFabricStores(StoresWorld& world, const std::map<StoresWorld::Name, StoresWorld::Live>& at_take_over) {
  world.Stop();
  const std::string files = world.FabricFiles();
  const auto sets = world.Open("pvtdataStore");
  const auto state = world.Open("stateLeveldb");
  for (const StoresWorld::Written& one : world.written) {
    SCOPED_TRACE(one.name.first + "/" + one.name.second + " of block " + std::to_string(one.block));
    const auto last = at_take_over.find(one.name);
    const bool was_live = last != at_take_over.end() && last->second.value == one.value;
    const bool stays_in_set = !one.is_purged && !world.HasExpired(one.name.first, one.block);
    const bool stays_in_state =
        was_live && !one.is_purged && (world.IsLive(one) || !world.HasExpired(one.name.first, last->second.block));
    EXPECT_TRUE(!world.IsLive(one) || world.NodeHas(one.name));
    if (one.block >= world.fabric_height) continue;
    EXPECT_EQ(files.contains(one.value), stays_in_set || stays_in_state);
    const auto has = [&](LevelDbIndex& store, const std::string& key) {
      return store.Get(key).value().value_or("").contains(one.value);
    };
    EXPECT_EQ(has(*sets, StoresWorld::SetKey(one.name.first, one.block)), stays_in_set);
    EXPECT_EQ(has(*state, StoresWorld::ValueKey(one.name)), stays_in_state);
  }
}

TEST(FabricStoresTest, EveryRemovedValueLeavesTheFilesAndEveryOtherStaysWhateverIsKilled) {
  for (const std::uint64_t seed : testing::Seeds(20)) {
    SCOPED_TRACE(seed);
    base::Random random(seed);
    StoresWorld world;
    for (auto blocks = 5 + random.Below(20); blocks > 0; --blocks) CommitAtRandom(world, random);
    world.TakeOver();
    const auto at_take_over = world.live;
    for (auto blocks = random.Below(12); blocks > 0; --blocks) {
      CommitAtRandom(world, random);
      for (auto steps = random.Below(7); steps > 0; --steps) ASSERT_TRUE(world.Step());
      if (const auto end = random.Below(8); end < 2) end == 0 ? world.Kill() : world.Stop();
    }
    EXPECT_THAT(world.Erase().troubles, IsEmpty());
    CheckFabricStores(world, at_take_over);
  }
}

}  // namespace
}  // namespace grapevine::runtime
