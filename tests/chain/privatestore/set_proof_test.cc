// Checks which parts of a set's copies the chain proves, and when a set counts as whole.
#include "privatestore/sets/set_proof.h"

#include <gtest/gtest.h>

#include "privatestore/gathering/set_update.h"
#include "privatestore/sets/collection_rights.h"
#include "privatestore/store_world.h"

namespace grapevine::privatestore {
namespace {

using testing::WriteSet;

// The transaction writes a, deletes b, and sets the policy of c. A snapshot knows only the value of a.
class SetProofTest : public OpenStoreWorld {
 protected:
  const std::string a_ = WriteSet({{"a", "1"}});
  const std::string b_ = WriteSet({{"b", "", true}});
  const std::string whole_ = a_ + b_ + Policy('c');
  const std::string hashes_[4] = {Hash("a"), Hash("1"), Hash("b"), Hash(whole_)};
  const state::KeyWrite write_{.key = hashes_[0], .value = hashes_[1]};
  const state::KeyWrite deletion_{.key = hashes_[2], .value = hashes_[1], .is_delete = true};
  const CommittedSet in_block_{kChaincode, kCollection, hashes_[3], {&write_, &deletion_}, NamedKeyHashes(whole_)};
  const CommittedSet in_snapshot_{kChaincode, kCollection, "", {&write_}, hashes_[0]};
};

TEST_F(SetProofTest, ABlockContradictsAllThatItDoesNotProveAndASnapshotOnlyItsOwnKeys) {
  const std::string wrong = WriteSet({{"a", "2"}});
  const struct {
    std::string copy;
    std::string proved;
    bool contradicts_snapshot = false;
  } cases[] = {
      {whole_, whole_},
      {"", ""},
      {b_ + Policy('c'), b_ + Policy('c')},
      {a_ + Policy('a'), a_},
      {WriteSet({{"c", "1"}}), ""},
      {wrong + b_, b_, true},
      {"\x22\x06\n\1c\x1a\1x", ""},  // This policy carries a value.
      {"\x1a\x07" + a_.substr(2) + "\xff", ""},
      {"\x1a\x05\n\1b\x20\1", ""},        // This deletion has an unknown field.
      {"\x0a" + a_.substr(1), "", true},  // This is a read.
  };
  for (const auto& one : cases) {
    SCOPED_TRACE(::testing::PrintToString(one.copy));
    const ComparedSet compared = CompareSet(one.copy, in_block_);
    EXPECT_EQ(compared.proved, one.proved);
    EXPECT_EQ(compared.is_exact, one.copy == whole_);
    EXPECT_EQ(compared.is_wrong, one.copy != one.proved);
    EXPECT_EQ(CompareSet(one.copy, in_snapshot_).is_wrong, one.contradicts_snapshot);
  }
  EXPECT_TRUE(HasKeys(a_) && HasKeys(Policy('c')) && !HasKeys("\x0a" + a_.substr(1)));
  EXPECT_EQ(WrittenKeyHashes(whole_), (std::vector{Hash("a"), Hash("b")}));
}

TEST_F(SetProofTest, AfterAPurgeTheRestMustHaveEveryOtherWrite) {
  const auto is_rest = [&](const std::string& copy) {
    return IsCommittedSet(copy, in_block_, [](base::ByteView key) { return key == Hash("c"); });
  };
  EXPECT_TRUE(is_rest(a_ + b_) && is_rest(a_ + WriteSet({{"b", ""}})));
  for (const std::string& copy : {a_, b_, a_ + b_ + "\xff", a_ + Policy('b'), a_ + WriteSet({{"b", "1"}}),
                                  WriteSet({{"a", "2"}}) + b_, WriteSet({{"a", "1", true}}) + b_}) {
    EXPECT_FALSE(is_rest(copy)) << ::testing::PrintToString(copy);
  }
}

TEST_F(SetProofTest, TheCommittedBytesReplaceAPartEvenIfTheyAreOutOfOrder) {
  const Writes writes{{"b", "1"}, {"a", "1"}};
  Commit("unordered", writes);
  Import(1, {writes[1]});
  Restart();
  Settle();
  Import(1, writes);
  Restart();
  Settle();
  EXPECT_EQ(Held(At(1)), "b1 a1 ");
}

TEST_F(SetProofTest, APolicyExcusesASnapshotsValueOnlyIfThatIsHereOrOutdated) {
  const auto is_whole = [&](bool is_trusted) {
    bool result = false;
    ExpectEachFaultReported([&] {
      FaultyChain chain(chain_, index_);
      CommittedStore store(index_, "mychannel");
      MissingRecord record;
      const SetPlace place = At(2);
      SetUpdate update(store, chain, place, place, in_snapshot_, record);
      is_trusted ? update.NotePolicies(Policy('a')) : update.NoteClaimedPolicies(Policy('a'));
      const auto outcome = update.Finish(true);
      result = outcome && *outcome == SetUpdate::Outcome::kWhole;
      return ErrorOf(outcome);
    });
    return result;
  };
  EXPECT_TRUE(is_whole(true) && !is_whole(false)) << "the key was deleted since";
  PushAndCommit("another value", {{"a", "0"}});
  Settle();
  EXPECT_TRUE(is_whole(true) && !is_whole(false));
  SetKey("a", "1", 2);
  EXPECT_FALSE(is_whole(true) || is_whole(false));
  index_.records[Prefix(kHeldKind) + PlaceKey(At(1))] = a_;
  EXPECT_TRUE(is_whole(true) && is_whole(false));
}

TEST_F(SetProofTest, AMissingSetWhoseKeysWereAllPurgedIsHeldEmpty) {
  Commit("purges", {Purge("a")});
  Settle();
  ExpectEachFaultReported([&] {
    CommittedStore store(index_, "mychannel");
    if (const auto loaded = store.Load(); !loaded) return ErrorOf(loaded);
    const auto is_missing = store.Miss(At(0), {"", "", {}, {Hash("a")}});
    EXPECT_FALSE(is_missing.value_or(false));
    return is_missing ? ErrorOf(store.Write()) : ErrorOf(is_missing);
  });
  Commit("missing", {{"a", "1"}});
  Job();
  EXPECT_EQ(reader_.StandingOf(At(0)).value(), Standing::kHeld);
  EXPECT_EQ(reader_.StandingOf(At(2)).value(), Standing::kMissing);
  EXPECT_EQ(reader_.StandingOf(At(3)).value(), Standing::kUnknown);
}

TEST_F(SetProofTest, AHugeLifetimeOrALaggingStateExpiresNothing) {
  EXPECT_EQ((CollectionRights{{}, {}, UINT64_MAX}.ExpiresWith(5)), 0U);
  for (std::uint64_t height = 4; height < 10; ++height) EXPECT_EQ(HasExpired(5, 2, height), height == 9);
}

TEST_F(SetProofTest, AnImportedOrHiddenPolicyCompletesASetWhoseValueIsInAnEarlierOne) {
  PushAndCommit("values", {{"a", "1"}, {"b", "1"}});
  AddEmptyBlocks(2);
  Settle();
  SetKey("a", "1", 2);
  SetKey("b", "1", 3);
  Edit([&](CommittedStore& store) {
    ImportedSets(index_, "mychannel").Add(At(2), Policy('a'), store.batch());
    EXPECT_TRUE(store.Hold(At(3), Policy('b'), {}, false));
  });
  AddEmptyBlocks(1);
  chain_.SetSnapshot(4);
  Settle();
  EXPECT_EQ(Records(kMissingKind), 0U);
  EXPECT_EQ(reader_.Read(At(3)).value(), Policy('b'));
}

TEST_F(SetProofTest, AMissingRecordOfRelease05GetsTheHashesOfTheSnapshot) {
  Commit("before", {{"a", "1"}});
  chain_.SetSnapshot(1);
  Edit([&](CommittedStore& store) {
    EXPECT_TRUE(store.Miss(At(1), {"", "", {}, {Hash("a")}}));
    store.SetProgress({.next = 2});
  });
  Receive(1, {{"a", "wrong"}});
  Settle();
  EXPECT_EQ(Held(At(1)), "none missing");
  EXPECT_EQ(reader_.FindMissing(At(1)).value().value().value_hashes, Hash("1"));
}

TEST_F(SetProofTest, AValueThatAPolicyRenewsSurvivesAnyFaultOfItsExpiry) {
  Define(1);
  PushAndCommit("value", {{"a", "1"}});
  Commit("sets the policy", {});
  Settle();
  SetKey("a", "1", 2);
  AddEmptyBlocks(1);
  const auto before = index_.records;
  for (std::int64_t operation = 0, left = -1; left < 0; ++operation) {
    index_.records = before;
    Restart();
    index_.left = operation;
    Job();
    left = std::exchange(index_.left, -1);
    EXPECT_EQ(Held(At(1)), "a1 ") << "operation " << operation;
  }
}

}  // namespace
}  // namespace grapevine::privatestore
