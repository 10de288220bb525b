// Checks what the jobs of the private store keep, remove and report.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/damage_mark.h"
#include "privatestore/store/earlier_sets.h"
#include "privatestore/store_world.h"

namespace grapevine::privatestore {
namespace {

using namespace std::chrono_literals;
using testing::ConfigsFor;
using ::testing::HasSubstr;
using testing::kOrg1;
using testing::kOrg2;
using testing::PrivateTransaction;
using testing::WriteSet;

class StoreRulesTest : public OpenStoreWorld {
 protected:
  static std::string Transaction(const char* id, const Writes& writes) {
    return PrivateTransaction(id, {{kCollection, writes}});
  }
  static SetPlace At(std::uint64_t block, std::uint64_t index = 0) { return {block, index, kChaincode, kCollection}; }
  bool IsAwaited(const SetPlace& place) const { return reader_.FindMissing(place).value().value().is_awaited; }
  bool IsPushed(const char* id) {
    return !TransientReader(index_, "mychannel").Find({id, kChaincode, kCollection}, {}).value().empty();
  }
  bool ServesReaderAt(std::uint64_t height) const {
    return RemovedValues(work_.removed.get(), name_, height).Update().has_value();
  }
  std::string Hidden(std::uint64_t block) {
    std::string text;
    const EarlierSetsByPlace hidden = EarlierSets(index_, "mychannel").Read(block).value();
    for (const auto& [place, copies] : hidden) {
      for (const EarlierSet& copy : copies) text += Text(copy.rwset);
    }
    return text;
  }
  void BeginAnotherChain() {
    chain_ = PlayedChain(::common::Block().SerializeAsString());
    Define(0);
    Restart();
  }
  void JoinFromSnapshot() {
    chain_.SetSnapshot(chain_.height() - 1);
    Restart();
  }
};

TEST_F(StoreRulesTest, OnlyAValidSetThatThePeerHasNotCommittedBeforeIsAwaited) {
  const Writes writes{{"a", "1"}, {"b", "1"}};
  Commit("imported in part", writes);
  Commit("imported wrongly", writes);
  chain_.AddUnsigned({Transaction("invalid", writes), Transaction("valid", writes)}, {0});
  Import(1, {{"a", "1"}});
  Import(2, {{"a", "wrong"}});
  Restart();
  Settle();
  const std::vector<MissingSet> missing = outcome_.gathered.missing;
  ASSERT_EQ(missing.size(), 4U);
  EXPECT_EQ(outcome_.gathered.new_missing, 3U);
  EXPECT_TRUE(missing.back().place == At(1));
  for (const MissingSet& set : missing) {
    EXPECT_EQ(set.is_valid, set.tx_id != "invalid");
    EXPECT_EQ(IsAwaited(set.place), set.place == At(2) || set.place == At(3, 1)) << set.tx_id;
  }

  work_.overdue = {At(2), At(9)};
  SettleDespiteEachFault();
  work_ = {};
  Restart();
  EXPECT_EQ(Job().listed_missing.size(), 1U);
  EXPECT_TRUE(!IsAwaited(At(2)) && IsAwaited(At(3, 1)));
  EXPECT_EQ(Records(kMissingKind), 4U);
}

TEST_F(StoreRulesTest, OlderStatesAreRefusedAfterARestartOnlyIfAHeldOrAwaitedValueWasRemoved) {
  for (const bool expires : {false, true}) {
    for (const std::string fate : {"held", "awaited", "given up"}) {
      SCOPED_TRACE(fate + (expires ? " and expired" : " and purged"));
      Define(expires ? 1 : 0);
      const std::uint64_t block = chain_.height();
      const std::string id = std::to_string(block);
      if (fate == "held") Push(id, {{id, "1"}});
      Commit(id, {{id, "1"}});
      Settle();
      if (fate == "given up") work_.overdue = {At(block)};
      AddEmptyBlocks(expires ? 2 : 1);
      if (!expires) Commit("purges " + id, {Purge(id.c_str())});
      Settle();
      EXPECT_EQ(Held(At(block)), expires ? "none " : "");
      EXPECT_TRUE(outcome_.arrived.empty()) << "neither the removed set nor that of the purge was stored";
      ASSERT_EQ(outcome_.overtaken.size(), fate == "held" ? 0U : 1U);
      for (const OvertakenSet& set : outcome_.overtaken) {
        EXPECT_TRUE(set.place == At(block) && set.whole_at == chain_.height() && !set.has_rest);
      }
      Settle();
      EXPECT_EQ(RemovedValues(work_.removed.get(), name_, block + 1).Find(id, Hash("1")).value().has_value(),
                fate == "held");
      Restart();
      Settle();
      EXPECT_EQ(ServesReaderAt(chain_.height() - 1), fate == "given up");
      EXPECT_TRUE(ServesReaderAt(chain_.height()));
    }
  }
}

TEST_F(StoreRulesTest, AFetchedSetAndALatePushArriveButAPartDoesNot) {
  const Writes both{{"a", "1"}, {"b", "1"}};
  for (const char* id : {"fetched", "pushed", "in part"}) Commit(id, both);
  Settle();
  Receive(1, both);
  Push("pushed", both);
  Receive(3, {both[0]});
  EXPECT_TRUE((Job().arrived == std::vector{At(2), At(1)}));
}

TEST_F(StoreRulesTest, APurgeSparesLaterWritesOfItsBlockAndReachesSetsThatArriveAfterIt) {
  const Writes both{{"a", "1"}, {"b", "1"}};
  for (const char* id : {"late", "has the other key", "has the purged key"}) Commit(id, both);
  Settle();
  Receive(2, {both[1]});
  Receive(3, {both[0]});
  Push("after", {{"a", "2"}});
  chain_.AddUnsigned({Transaction("purges", {Purge("a")}), Transaction("after", {{"a", "2"}})});
  Settle();
  EXPECT_EQ(outcome_.removal, Removal::kPurge);
  EXPECT_EQ(outcome_.purged_values.size(), 1U);
  EXPECT_FALSE(outcome_.index_garbage.ranges.empty());
  Receive(1, both);
  Push("purges", {Purge("a")});
  Settle();
  EXPECT_EQ(Held(At(1)) + Held(At(2)) + Held(At(3)), "b1 b1 none missing");
  EXPECT_EQ(Held(At(4)) + Held(At(4, 1)), "a2 ");
  EXPECT_EQ(outcome_.uses[name_].purged, 1U);
}

TEST_F(StoreRulesTest, AnErasureIsRepeatedAfterARestartUntilItIsReportedAsDone) {
  PushAndCommit("right", {{"a", "1"}});
  EXPECT_TRUE(Job().garbage_ranges.empty());
  for (const bool is_committed : {true, false}) {
    Push("wrong", {{"a", "wrong"}}).name.tx_id += is_committed ? "" : " and old";
    Commit("wrong", {{"a", "2"}});
    work_.purge_below = is_committed ? 0 : 9;
    EXPECT_FALSE(Job().garbage_ranges.empty());
    for (const bool is_gone : {false, true}) {
      work_.garbage_is_gone = is_gone;
      EXPECT_TRUE(Job().garbage_ranges.empty());
      work_.garbage_is_gone = false;
      Restart();
      EXPECT_EQ(Job().garbage_ranges.empty(), is_gone);
      EXPECT_EQ(outcome_.removal, is_gone ? Removal::kNone : is_committed ? Removal::kPurge : Removal::kOther);
    }
  }
}

TEST_F(StoreRulesTest, OnlyADefinitionThatAdmitsTheOrganisationHasOldBlocksReadAgain) {
  const testing::PublicPart definition{"_lifecycle", "namespaces/fields/marbles/Collections", "new"};
  const auto blocks_read = [&](const testing::PublicPart& write, const char* before, const char* after,
                               bool is_valid = true) {
    Define(0, before);
    chain_.AddUnsigned({PrivateTransaction("defines", {}, {}, {write})},
                       {is_valid ? std::set<std::size_t>() : std::set<std::size_t>{0}});
    Define(0, after);
    return Settle();
  };
  Define(0, kOrg2);
  Commit("foreign", {{"a", "1"}});
  Settle();
  EXPECT_EQ(blocks_read(definition, kOrg2, "Org3MSP"), 1U);
  EXPECT_EQ(blocks_read(definition, kOrg1, kOrg1), 1U);
  EXPECT_EQ(blocks_read(definition, kOrg2, kOrg1, false), 1U);
  EXPECT_EQ(blocks_read({"other", "marbles~collection", "new"}, kOrg2, kOrg1), 1U);
  EXPECT_EQ(blocks_read(definition, kOrg2, kOrg1), 1 + 7U);
  EXPECT_FALSE(IsAwaited(At(1)));
}

TEST_F(StoreRulesTest, EachPartOfAnAnswerIsComparedWithItsOwnBlockAndCollection) {
  chain_.Define(kChaincode, 0, ConfigsFor({kOrg1}, "other") + ConfigsFor({kOrg1}, kCollection));
  chain_.AddUnsigned({PrivateTransaction("two", {{"other", {{"a", "0"}}}, {kCollection, {{"a", "1"}, {"b", "1"}}}})});
  Commit("next", {{"a", "2"}, {"b", "2"}});
  Settle();
  Receive(2, {{"a", "2"}});
  EXPECT_TRUE(Job(2).partial == std::vector{At(2)}) << "a state that is being rebuilt blames no peer";
  Receive(1, {{"a", "0"}});
  Receive(1, {{"a", "1"}});
  Receive(2, {{"a", "1"}});
  for (int i = 0; i < 2; ++i) Receive(1, {{"a", "1"}, {"b", "1"}});
  Settle();
  EXPECT_EQ(outcome_.received, (std::vector{false, false, false, true, true}));
  EXPECT_TRUE(outcome_.partial == std::vector{At(1)});
  EXPECT_EQ(Held(At(1)) + Held(At(2)), "a1 b1 none missing");
}

TEST_F(StoreRulesTest, ACopyThatComesAfterItsExpiryOrHasNoTransactionIsErased) {
  Define(1);
  Commit("expired", {{"a", "1"}});
  Commit("in its last block", {{"b", "1"}});
  AddEmptyBlocks(1);
  Settle();
  Push("expired", {{"a", "1"}});
  EXPECT_FALSE(Job().garbage_ranges.empty());
  Import(1, {{"a", "1"}});
  Import(2, {{"b", "1"}});
  Import(3, {{"c", "1"}});
  limits_.max_gathered_blocks = 1;
  Restart();
  Settle();
  EXPECT_EQ(Held(At(1)) + Held(At(2)) + Held(At(3)), "none b1 none ");
  EXPECT_EQ(Records(kImportedKind), 0U);
  EXPECT_EQ(outcome_.uses[name_].expired, 2U) << "the late copy is taken for renewed values, and expires too";
}

TEST_F(StoreRulesTest, EachValueOfAnExpiredSetLivesAsLongAsAPolicyRenewsIt) {
  Define(3);
  PushAndCommit("first", {{"a", "1"}, {"b", "1"}, {"c", "1"}, {"d", "1"}, {"e", "1"}});
  chain_.AddUnsigned({PrivateTransaction("second", {{"other", {{"a", "1"}}}, {kCollection, {{"c", "1"}}}})});
  PushAndCommit("third", {{"d", "1"}});
  SetKey("a", "1", 2);
  SetKey("b", "1", 3);
  SetKey("c", "1", 2);
  SetKey("e", "another", 3);
  AddEmptyBlocks(1);
  for (const char* rest : {"a1 b1 ", "b1 ", "none "}) {
    AddEmptyBlocks(1);
    Settle();
    EXPECT_EQ(Held(At(1)), rest);
    EXPECT_EQ(outcome_.removal, Removal::kExpiry);
    SetKey({rest[0]}, "expires with the next block", 3);
  }
  EXPECT_EQ(Records(kKeyKind) + Records(kExpiryKind) + Records(kEntryKind), 0U);
}

TEST_F(StoreRulesTest, APushedSetIsCommittedWithoutItsBlockOnlyIfTheSnapshotTellsItsPlace) {
  for (const char* key : {"a", "b", "c", "d"}) Push(key, {{key, "1"}, {"gone", "1"}});
  Settle();
  Commit("a", {{"a", "1"}});
  Commit("b", {{"b", "replaced"}});
  Commit("not c", {{"c", "1"}});
  Commit("d", {{"d", "1"}});
  JoinFromSnapshot();
  Commit("writes the same", {{"d", "1"}});
  SettleDespiteEachFault();
  EXPECT_EQ(Held(At(1)), "a1 ");
  EXPECT_TRUE(!IsPushed("a") && !IsPushed("b") && IsPushed("c") && IsPushed("d"));
  EXPECT_EQ(Records(kHeldKind), 1U);
  EXPECT_EQ(Records(kGarbageKind), 1U);
}

TEST_F(StoreRulesTest, APushedSetOfATransactionInTheSnapshotIsErasedIfItHasOnlyFormerValues) {
  Push("former", {{"a", "1"}});
  Push("uncommitted", {{"a", "3"}});
  Settle();
  Commit("former", {{"a", "1"}});
  Commit("newer", {{"a", "2"}});
  JoinFromSnapshot();
  SettleDespiteEachFault();
  EXPECT_FALSE(IsPushed("former"));
  EXPECT_TRUE(IsPushed("uncommitted"));
  EXPECT_EQ(Records(kGarbageKind), 1U);
}

TEST_F(StoreRulesTest, ASnapshotNamesOnlyTheLiveSetsOfTheOrganisation) {
  chain_.Define(kChaincode, 0,
                ConfigsFor({kOrg1}, kCollection) + ConfigsFor({kOrg2}, "foreign") + ConfigsFor({kOrg1}, "brief", 1));
  const PlayedKey key{Hash("a"), Hash("1"), 1, 0};
  for (const char* name : {"foreign", "brief", "_implicit_org_Org1MSP", "_implicit_org_Org2MSP"})
    chain_.SetKey(kChaincode, name, key);
  chain_.SetKey(kChaincode, kCollection, key);
  chain_.SetKey(kChaincode, kCollection, {"no hash", Hash("1"), 1, 0});
  chain_.SetKey(kChaincode, kCollection, {Hash("b"), "no hash", 1, 0});
  AddEmptyBlocks(3);
  JoinFromSnapshot();
  PushAndCommit("later", {{"c", "1"}});
  std::string missing;
  for (const MissingSet& set : Job().gathered.missing) missing += set.place.collection + " ";
  EXPECT_EQ(missing, "_implicit_org_Org1MSP prices ");
  Receive(1, {{"a", "1"}});
  Settle();
  EXPECT_EQ(Held(At(1)), "a1 ");
  EXPECT_EQ(Records(kProofKind), 0U);
}

TEST_F(StoreRulesTest, PurgesAndExpiryReachSetsFromBeforeTheSnapshot) {
  Define(4);
  Commit("first", {{"a", "1"}, {"b", "1"}, {"c", "1"}});
  AddEmptyBlocks(1);
  SetKey("c", "1", 2);  // This block has set the key's policy.
  JoinFromSnapshot();
  Settle();
  Import(1, {{"a", "1"}, {"c", "1"}});
  Restart();
  Receive(2, {{"a", "1"}});
  Settle();
  EXPECT_EQ(Held(At(1)) + Held(At(2)), "a1 c1 missingnone missing");
  Commit("purges", {Purge("b"), Purge("c")});
  Settle();
  EXPECT_EQ(Held(At(1)), "a1 ");
  AddEmptyBlocks(3);
  Settle();
  EXPECT_EQ(Held(At(1)), "none ");
}

TEST_F(StoreRulesTest, AnotherChainGetsOnlyTheKeysThatItProvesAndTheOthersReturnWithTheirOwn) {
  const Writes own{{"a", "1"}, {"b", "1"}};
  PushAndCommit("same id", own);
  Settle();
  BeginAnotherChain();
  Commit("same id", {{"a", "1"}, {"b", "2"}});
  Settle();
  EXPECT_EQ(Held(At(1)), "a1 missing");
  EXPECT_EQ(Hidden(1), "b1 ");
  EXPECT_TRUE(outcome_.was_foreign && IsAwaited(At(1)));
  EXPECT_FALSE(Job().was_foreign);

  BeginAnotherChain();
  news_.clear();
  for (int i = 0; i < 2; ++i) Settle();
  EXPECT_EQ(Held(At(1)), "none ");
  EXPECT_EQ(outcome_.waiting_from, 1U);
  EXPECT_FALSE(outcome_.was_foreign || outcome_.loss);
  EXPECT_THAT(news_, HasSubstr("below height 2"));
  EXPECT_EQ(std::ranges::count(news_, '\n'), 1);
  Commit("same id", own);
  Settle();
  EXPECT_EQ(Held(At(1)), "a1 b1 ");
  EXPECT_EQ(Records(kEarlierSetKind) + Records(kEarlierLedgerKind), 0U);
  EXPECT_FALSE(outcome_.was_foreign);
  EXPECT_EQ(outcome_.waiting_from, UINT64_MAX);
}

TEST_F(StoreRulesTest, ARollbackRepeatsOnlyTheWaitsThatHadNotEnded) {
  Commit("given up", {{"a", "1"}});
  Commit("awaited", {{"b", "1"}});
  work_.now += 1h;
  Settle();
  work_.overdue = {At(1)};
  Settle();
  work_.overdue.clear();
  Restart();
  EXPECT_FALSE(Job(0).waiting_from);
  EXPECT_EQ(Records(kMissingKind), 2U) << "a state without blocks decides nothing";
  EXPECT_FALSE(Job(1).loss);
  EXPECT_EQ(Records(kMissingKind), 0U);
  Settle();
  EXPECT_TRUE(!IsAwaited(At(1)) && IsAwaited(At(2)));
}

TEST_F(StoreRulesTest, NoBlockIsReportedAsCompleteUntilTheSetsBeforeASnapshotAreBack) {
  for (const char* value : {"1", "2", "3"}) PushAndCommit(value, {{"a", value}});
  Settle();
  limits_.max_snapshot_keys = 1;
  JoinFromSnapshot();
  AddEmptyBlocks(1);
  int jobs = 0;
  do {
    Job();
    ++jobs;
    EXPECT_TRUE(outcome_.gathered_to == 0 || Records(kHeldKind) == 3);
    EXPECT_FALSE(outcome_.was_foreign);
  } while (HasMore());
  EXPECT_GT(jobs, 3);
  EXPECT_EQ(outcome_.gathered_to, 5U);
}

TEST_F(StoreRulesTest, FormerValuesReturnWhenAnEarlierSnapshotsChainReachesTheOldHeight) {
  for (const char* value : {"1", "2", "3"}) PushAndCommit(value, {{"a", value}});
  AddEmptyBlocks(1);
  Settle();
  chain_.SetSnapshot(3);
  limits_.max_snapshot_keys = 1;
  Restart();
  while (Job(4).gathered.more) EXPECT_FALSE(outcome_.was_foreign);
  EXPECT_EQ(Held(At(1)) + Held(At(2)) + Held(At(3)), "none none a3 ");
  SettleDespiteEachFault();
  EXPECT_EQ(Held(At(1)) + Held(At(2)), "a1 a2 ");
}

TEST_F(StoreRulesTest, ALaterSnapshotTakesTheSameFormerValuesDespiteAnyFault) {
  PushAndCommit("first", {{"a", "1"}, {"b", "1"}});
  Settle();
  Commit("unseen", {{"a", "2"}});
  JoinFromSnapshot();
  SettleDespiteEachFault();
  EXPECT_EQ(Held(At(1)) + Hidden(1), "b1 ");
}

TEST_F(StoreRulesTest, ASnapshotIsRecognisedByTheSampledTransactions) {
  const std::string longest(64, 'x');
  for (const std::string& id : {std::string("first"), longest, longest + "x", std::string()}) Commit(id, {{"a", "1"}});
  Settle();
  EXPECT_EQ(reader_.ListSamples(9).value(), (std::vector<std::string>{"first", longest}));
  EXPECT_EQ(reader_.ListSamples(2).value().size(), 1U);
  const auto check = [&] { return reader_.CheckSnapshot(FaultyChain(chain_, index_)); };
  chain_.SetFirstBlock(1);
  EXPECT_FALSE(check().value());
  chain_.SetFirstBlock(5);
  ExpectEachFaultReported([&] { return ErrorOf(check()); });
  EXPECT_TRUE(check().value());
  EXPECT_THAT(ErrorOf(reader_.CheckSnapshot(*chain_.View(4))), HasSubstr("not have the snapshot yet"));
  chain_.SetSnapshot(4);
  chain_.ForgetTransaction("first");
  EXPECT_FALSE(check().value());
  chain_.ForgetTransaction(longest);
  EXPECT_THAT(ErrorOf(check()), HasSubstr("another network"));
}

TEST_F(StoreRulesTest, AStoreOfRelease05IsHiddenIfTheSnapshotIsLaterOrForeign) {
  for (const std::string snapshot : {"own", "later", "foreign"}) {
    index_.records.clear();
    BeginAnotherChain();
    PushAndCommit("first", {{"a", "1"}});
    Commit("second", {{"a", "2"}});
    Settle();
    Edit([](CommittedStore& store) { store.SetProgress({.next = 3}); });
    if (snapshot == "later") Commit("may purge", {{"a", "3"}});
    if (snapshot == "foreign") {
      for (const char* id : {"first", "second"}) chain_.ForgetTransaction(id);
    }
    JoinFromSnapshot();
    Settle();
    EXPECT_EQ(Held(At(1)), snapshot == "own" ? "a1 " : "none ") << snapshot;
    EXPECT_EQ(Hidden(1), snapshot == "foreign" ? "a1 " : "") << snapshot;
  }
}

TEST_F(StoreRulesTest, AComparisonCorrectsEveryRecordThatTheChainContradicts) {
  Commit("first", {{"a", "1"}, {"b", "1"}});
  Commit("purges", {Purge("c")});
  Edit([&](CommittedStore& store) {
    const MissingRecord foreign{"foreign", Hash("foreign"), {}, {Hash("x")}};
    EXPECT_TRUE(store.Purge(name_, Hash("a"), 2, 0) && store.Purge(name_, Hash("c"), 2, 0));
    EXPECT_TRUE(store.Miss(At(1), foreign) && store.Miss(At(1, 1), foreign));
    EXPECT_TRUE(store.Hold(At(1), WriteSet({{"b", "2"}}), {}, false));
    for (int i = 0; i < 2; ++i) EXPECT_TRUE(store.Hold(At(1, 2), WriteSet({{"d", "2"}}), {}, false));
    store.SampleTransaction(At(8), "foreign");
    store.SetProgress({.next = 3});
  });
  SettleDespiteEachFault();
  EXPECT_THAT(news_, HasSubstr("compared with all blocks"));
  news_.clear();
  EXPECT_EQ(Hidden(1), "b2 d2 ");
  EXPECT_EQ(reader_.FindMissing(At(1)).value().value().tx_id, "first");
  EXPECT_EQ(reader_.ListSamples(9).value(), (std::vector<std::string>{"first", "purges"}));
  Receive(1, {{"a", "1"}, {"b", "1"}});
  Commit("purges again", {Purge("b")});
  Settle();
  EXPECT_EQ(Held(At(1)) + Held(At(1, 1)) + Held(At(1, 2)), "a1 none none ");
  EXPECT_EQ(news_, "");
}

TEST_F(StoreRulesTest, OnlyAnIntactNoteAboveTheProgressShowsALoss) {
  Commit("missing", {{"a", "1"}});
  Settle();
  AddEmptyBlocks(1);
  const auto before = index_.records;
  for (const auto& [note, is_lost] : {std::pair("3\n3\n", true), {"3\n", true}, {"3\n2\n", false}, {"2\n2\n", false}}) {
    index_.records = before;
    ASSERT_TRUE(ledger_->reader().WriteNote(kStoreHeightNote, note));
    Restart();
    EXPECT_EQ(Job().loss.has_value(), is_lost) << note;
  }
  // The note follows the store every ten seconds, and when the clock is set back.
  for (const auto& [time, note] :
       {std::pair(100s, "4\n4\n"), {100s, "4\n4\n"}, {109s, "4\n4\n"}, {110s, "7\n7\n"}, {50s, "8\n8\n"}}) {
    AddEmptyBlocks(1);
    work_.now = base::WallTime(time);
    Settle();
    EXPECT_EQ(ledger_->reader().ReadNote(kStoreHeightNote).value(), note);
  }
}

TEST_F(StoreRulesTest, NoPushedSetExpiresWhileAnUnprocessedBlockOrARecoveryMayNeedIt) {
  PushAndCommit("held", {{"a", "1"}});
  Push("waits", {{"b", "1"}});
  AddEmptyBlocks(4);
  Settle();
  work_.purge_below = 5;
  work_.retention = 1;
  Restart();
  Job(0);
  EXPECT_TRUE(IsPushed("waits")) << "the ledger has not confirmed the store";
  work_.retention = 4;
  Settle();
  work_.retention = 1;
  index_.records[std::string(base::kDamageMark)] = "repaired";
  Job(2);
  work_.chain = nullptr;
  store_->Do(work_);
  EXPECT_TRUE(IsPushed("waits"));
  Settle();
  EXPECT_FALSE(IsPushed("waits"));
}

TEST_F(StoreRulesTest, ARecoveryRepeatsPurgesAndExpiryOfSetsThatHaveNoBlock) {
  Define(4);
  const Writes writes{{"a", "1"}, {"b", "1"}};
  PushAndCommit("first", writes);
  PushAndCommit("second", {{"a", "2"}, {"b", "2"}});
  Settle();
  JoinFromSnapshot();
  Commit("purges", {Purge("a")});
  Settle();
  for (const char* rest : {"b1 ", "none "}) {
    index_.records[Prefix(kHeldKind) + PlaceKey(At(1))] = WriteSet(writes);
    std::erase_if(index_.records, [](const auto& record) { return record.first.starts_with(Prefix(kEntryKind)); });
    index_.records[std::string(base::kDamageMark)] = rest;
    EXPECT_TRUE(Job().purged_values.empty());
    Settle();
    EXPECT_EQ(Held(At(1)), rest);
    EXPECT_EQ(outcome_.uses[name_].purged, 1U);
    EXPECT_EQ(KeysByCursor({}).value(), "b");
    AddEmptyBlocks(3);
    Settle();
  }
}

TEST_F(StoreRulesTest, ALossRefusesOnlyTheReadsThatItMayFalsify) {
  Commit("missing", {{"a", "1"}});
  Settle();
  const auto answers = [&](const char* damage, std::uint64_t older) {
    if (*damage != 0) index_.records[std::string(base::kDamageMark)] = damage;
    Edit([&](CommittedStore& store) {
      store.SetProgress({.next = 5, .older = older, .older_end = 3, .damage = damage, .lost_to = 3});
    });
    std::string text;
    for (const auto& answer : {reader_.CheckPurgesHold(2), reader_.CheckNothingLost(1), reader_.CheckNothingLost(2),
                               reader_.CheckNothingLost(3), reader_.CheckNothingLost(name_),
                               reader_.CheckNothingLost(CollectionName("other", "other"))}) {
      text += answer ? '+' : '-';
    }
    return text;
  };
  EXPECT_EQ(answers("", 0), "+--+--");
  EXPECT_EQ(answers("repaired", 0), "---+--");
  EXPECT_EQ(answers("repaired", 3), "+-++-+");
}

TEST_F(StoreRulesTest, ARevisitNeverSkipsABlockThatWasDue) {
  for (std::uint64_t older = 0; older <= 3; ++older) {
    for (std::uint64_t first = 0; first < 5; ++first) {
      GatherProgress progress{.next = 5, .older = older, .older_end = 3, .snapshot_key = "copied"};
      for (std::uint64_t block = 0; block <= 5; ++block)
        EXPECT_EQ(progress.HasSettled(block), block < older || block == 3 || block == 4);
      progress.Revisit(first);
      EXPECT_EQ(progress.older, older == 3 ? first : std::min(older, first));
      EXPECT_EQ(progress.older_end, 5U);
      EXPECT_EQ(progress.snapshot_key.empty(), progress.older == first);
    }
  }
  EXPECT_FALSE((GatherProgress{.next = 5, .is_comparing = true}.HasSettled(1)));
}

TEST_F(StoreRulesTest, ProgressIsWrittenAtOnceOnlyInAChannelWithPrivateData) {
  AddEmptyBlocks(9);
  Settle();
  EXPECT_TRUE(index_.records.empty());
  AddEmptyBlocks(100);
  Settle();
  EXPECT_GT(reader_.ReadProgress().value().next, 0U);
  Commit("private", {{"a", "1"}});
  AddEmptyBlocks(1);
  Settle();
  EXPECT_EQ(reader_.ReadProgress().value().next, chain_.height());
  index_.writes = 0;
  work_.garbage_is_gone = true;
  Settle();
  EXPECT_EQ(index_.writes, 0U);
}

TEST_F(StoreRulesTest, ARecoveryWaitsForTheStateAndLetsPurgesFindAMissingSetAgain) {
  Commit("missing", {{"a", "1"}, {"b", "1"}, {"c", "1"}});
  PushAndCommit("damaged", {{"d", "1"}});
  Settle();
  Receive(1, {{"b", "1"}});
  Settle();
  std::erase_if(index_.records, [](const auto& record) { return record.first.starts_with(Prefix(kKeyKind)); });
  index_.records[Prefix(kHeldKind) + PlaceKey(At(2))] = WriteSet({{"d", "wrong"}});
  index_.records[std::string(base::kDamageMark)] = "repaired";
  EXPECT_EQ(Job(2).gathered_to, 0U);
  Settle();
  EXPECT_TRUE(outcome_.loss);
  EXPECT_EQ(Hidden(2), "") << "purges would not reach a hidden value";
  for (const auto& [key, rest] : {std::pair("a", "b1 missing"), {"c", "b1 "}}) {
    Commit(key, {Purge(key)});
    Settle();
    EXPECT_EQ(Held(At(1)), rest);
  }
  index_.records[std::string(base::kDamageMark)] = "repaired again";
  work_.now += 1h;
  EXPECT_TRUE(Job().loss.value().since == base::WallTime()) << "the first loss has not ended";
}

TEST_F(StoreRulesTest, ALossLastsUntilItsLastBlockWasLookedAt) {
  PushAndCommit("held", {{"a", "1"}});
  Settle();
  AddEmptyBlocks(2);
  ASSERT_TRUE(ledger_->reader().WriteNote(kStoreHeightNote, "4\n"));
  Restart();
  EXPECT_TRUE(Job(3).loss);
  EXPECT_EQ(outcome_.gathered.blocks, 1U) << "an earlier copy has no damage";
  EXPECT_FALSE(Job().loss);
}

TEST_F(StoreRulesTest, ExpiryWorksInPartsAndAlsoTakesASetThatIsStoredAfterItsEnd) {
  Edit([&](CommittedStore& store) {
    for (int round = 0; round < 2; ++round) {
      for (const std::uint64_t block : {1U, 2U})
        ASSERT_TRUE(store.Hold(At(block), WriteSet({{"a", "1"}}), {Hash("a"), 5}, false));
      store.Describe(At(3), {Hash("lost"), 5});
      ASSERT_TRUE(store.Write());
      EXPECT_TRUE(store.Expire(5, 1).value());
      EXPECT_EQ(Records(kHeldKind), 1U);
      EXPECT_FALSE(store.Expire(5, 2).value());
      EXPECT_EQ(Records(kHeldKind), 0U);
    }
    EXPECT_EQ(store.uses().at(name_).expired, 4U);
    index_.writes = 0;
    ASSERT_TRUE(store.WriteProgress({.next = 1}) && store.Sync());
    EXPECT_EQ(index_.writes, 2U) << "a sync must reach the disk even if nothing has changed";
  });
}

TEST_F(StoreRulesTest, AnAdmissionAfterASnapshotAsksForItsKeys) {
  Define(0, kOrg2);
  PushAndCommit("foreign", {{"a", "1"}});
  JoinFromSnapshot();
  Settle();
  EXPECT_EQ(Held(At(1)), "none ");
  chain_.AddUnsigned({PrivateTransaction("admits", {}, {}, {{"lscc", "marbles~collection", "new"}})});
  Define(0);
  Settle();
  EXPECT_EQ(Held(At(1)), "none missing");
}

TEST_F(StoreRulesTest, AStoreTakesNoSetForKeysThatItsTransactionDoesNotName) {
  const Writes writes{{"a", "1"}, {"b", "1"}};
  std::string forged = Transaction("repeats the hash", {writes[0]});
  forged.replace(forged.find(Hash(WriteSet({writes[0]}))), 32, Hash(WriteSet(writes)));
  chain_.AddUnsigned({forged, Transaction("only reads", {})}, {0});
  Settle();
  Receive(1, writes);
  Settle();
  EXPECT_EQ(Held(At(1)) + Held(At(1, 1)), "a1 none ");
}

TEST_F(StoreRulesTest, AJobLooksAtFewOldBlocksAndAtThoseOfLatePushes) {
  AddEmptyBlocks(7);
  chain_.AddUnsigned({Transaction("late", {{"a", "1"}}), Transaction("missing", {{"b", "1"}})});
  Restart();
  EXPECT_EQ(Job().gathered.blocks, limits_.max_gathered_blocks);
  Push("late", {{"a", "1"}});
  EXPECT_EQ(Job().gathered.missing.size(), 1U);
}

TEST_F(StoreRulesTest, AFailedRemovalOfAbandonedSetsLeavesTheCountsRight) {
  const std::string value(1000, 'x');
  Push("old", {{"a", value}}).time += 1h;
  Push("new", {{"a", value}}).time += 25h;
  ExpectEachFaultReported([&] {
    TransientStore store(index_, "mychannel", {.max_bytes = 3000});
    std::string error;
    for (const PushedSet& set : work_.pushed) error += ErrorOf(store.Add({&set, 1}).at(0));
    for (const bool is_gone : {false, true}) error += ErrorOf(store.TakeGarbage(is_gone));
    error += ErrorOf(store.Load());
    EXPECT_EQ(store.use().sets, Records('d'));
    return error;
  });
  EXPECT_TRUE(IsPushed("new") && !IsPushed("old"));
}

TEST_F(StoreRulesTest, BeyondTheBoundOfMemoryAFaultNeverHidesAPushedSet) {
  const PushedSet set = Push("waits", {{"a", "1"}});
  Settle();
  const std::string age_key = index_.records.lower_bound(Prefix('h'))->first;
  for (std::size_t i = 0; i < TransientStore::kMaxRecordsInMemory; ++i) index_.records[age_key + std::to_string(i)];
  TransientStore store(index_, "mychannel", {});
  ASSERT_TRUE(store.Load());
  const std::string hash = Hash(set.rwset.ToString());
  base::IndexBatch batch;
  ExpectEachFaultReported([&] { return ErrorOf(store.Drop(set.name, hash)); });
  ExpectEachFaultReported([&] { return ErrorOf(store.Take(set.name, hash, batch)); });
  index_.records[age_key] = "\xff";
  EXPECT_THAT(ErrorOf(store.Drop(set.name, hash)), HasSubstr("does not decode"));
  index_.records.erase(age_key);
  EXPECT_THAT(ErrorOf(store.Drop(set.name, hash)), HasSubstr("does not decode"));
}

}  // namespace
}  // namespace grapevine::privatestore
