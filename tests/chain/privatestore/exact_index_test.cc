// A range skips the comparison with the world state only for rows that the store can vouch for.
#include "privatestore/store/query_guard.h"
#include "privatestore/store_world.h"

namespace grapevine::privatestore {
namespace {

// This state has the definitions of a chain but none of its keys, so every row that is compared with it is left out.
struct StateWithoutKeys final : committer::testing::EmptyState {
  StateWithoutKeys(const PlayedChain& chain, std::uint64_t height) : real(chain.View(height)) {}
  std::uint64_t height() const override { return real->height(); }
  base::Result<std::string> CollectionsFor(base::ByteView chaincode, std::uint64_t block) const override {
    return real->CollectionsFor(chaincode, block);
  }
  base::Result<bool> MayHaveMetadata(base::ByteView /*name_space*/) const override { return has_policies; }

  std::unique_ptr<committer::StateView> real;
  bool has_policies = false;
};

class ExactIndexTest : public OpenStoreWorld {
 protected:
  ExactIndexTest() {
    heights_->guard().organization = testing::kOrg1;
    work_.exact = heights_->exact();
    work_.oldest_reader = UINT64_MAX;
  }

  std::unique_ptr<ValueCursor> Open(const committer::StateView& state) {
    auto cursor = std::make_unique<ValueCursor>(shared_reader_, state, name_, query::IndexRange{});
    EXPECT_TRUE(cursor->Open().value());
    return cursor;
  }
  static std::string Rows(ValueCursor& cursor) {
    std::string rows;
    for (query::Effort effort; !cursor.is_over();) {
      if (const auto row = cursor.Next(effort).value()) rows += row->key + row->value + " ";
    }
    return rows;
  }
  std::string UncheckedRows(std::uint64_t height) { return Rows(*Open(StateWithoutKeys(chain_, height))); }
  std::string UncheckedRows() { return UncheckedRows(chain_.height()); }
  void Store(const Writes& writes) {
    PushAndCommit(std::to_string(chain_.height()), writes);
    Settle();
  }
  void StoreInvalid(const Writes& writes) {
    const std::string id = std::to_string(chain_.height());
    Push(id, writes);
    chain_.AddUnsigned({testing::PrivateTransaction(id, {{kCollection, writes}})}, {0});
    Settle();
  }

  // The organisation is no member when block 3 overwrites a key. Block 4 admits it again, so all blocks are due.
  void MissAWriteAndReturn() {
    Store({{"a", "1"}});
    AddEmptyBlocks(1);
    Define(0, "Org2MSP");
    Commit("unseen", {{"a", "2"}});
    Settle();
    AddEmptyBlocks(1);
    Define(0);
    Settle();
    Edit([](CommittedStore& store) {
      GatherProgress progress = store.progress().value();
      progress.Revisit(0);
      store.SetProgress(progress);
    });
  }

  std::shared_ptr<ReaderHeights> heights_ = std::make_shared<ReaderHeights>();
  CommittedReader shared_reader_{index_, "mychannel", heights_};
};

TEST_F(ExactIndexTest, GivesCurrentSmallValuesWithoutTheState) {
  const std::string large(kMaxCarriedBytes + 1, 'x');
  Store({{"a", "1"}, {"b", "1"}, {"c", large}});
  Store({{"b", "2"}});
  StoreInvalid({{"a", "3"}, {"d", "3"}});
  EXPECT_EQ(UncheckedRows(), "a1 b2 ");
  EXPECT_EQ(Rows(*Open(*chain_.View(chain_.height()))), "a1 b2 c" + large + " ");
}

TEST_F(ExactIndexTest, ChecksTheKeysWhoseOutdatedEntriesWaitForAReader) {
  Store({{"a", "1"}, {"b", "1"}});
  work_.oldest_reader = chain_.height();
  Store({{"b", "2"}, {"c", "2"}});
  StoreInvalid({{"d", "3"}});
  EXPECT_EQ(UncheckedRows(), "a1 c2 ");
  EXPECT_EQ(UncheckedRows(work_.oldest_reader), "a1 ");
}

TEST_F(ExactIndexTest, ChecksAllRowsOfAStateThatTheStoreHasNotReached) {
  Store({{"a", "1"}});
  AddEmptyBlocks(1);
  EXPECT_EQ(UncheckedRows(), "");
  Settle();
  EXPECT_EQ(UncheckedRows(), "a1 ");
}

TEST_F(ExactIndexTest, ChecksAllRowsWhileASetIsMissingEvenIfItsLossIsAccepted) {
  Store({{"a", "1"}, {"b", "1"}});
  const Writes deletion{{.key = "b", .is_delete = true}};
  Commit("deletes", deletion);
  work_.accepted[name_] = chain_.height();
  Settle();
  EXPECT_EQ(UncheckedRows(), "");
  Receive(2, deletion);
  Settle();
  EXPECT_EQ(UncheckedRows(), "a1 ");
}

TEST_F(ExactIndexTest, ChecksTheRestOfARangeDuringWhichAMissingSetArrives) {
  Store({{"a", "1"}});
  const Writes deletion{{.key = "a", .is_delete = true}};
  Commit("deletes", deletion);
  Settle();
  const StateWithoutKeys state(chain_, chain_.height());
  const auto cursor = Open(state);
  Receive(2, deletion);
  Settle();
  EXPECT_EQ(Rows(*cursor), "");
}

TEST_F(ExactIndexTest, ChecksAllRowsOfAFormerMember) {
  Store({{"a", "1"}});
  AddEmptyBlocks(1);
  Define(0, "Org2MSP");
  Commit("unseen", {{"a", "2"}});
  Settle();
  EXPECT_EQ(UncheckedRows(), "");
}

TEST_F(ExactIndexTest, ChecksAllRowsUntilTheBlocksBeforeAnAdmissionAreSeen) {
  limits_.max_gathered_blocks = 1;
  MissAWriteAndReturn();
  while (Job().gathered.more) EXPECT_EQ(UncheckedRows(), "");
  EXPECT_EQ(Held(At(3)), "none missing");
}

TEST_F(ExactIndexTest, ARebuiltStateDoesNotHideTheSetsBeforeAnAdmission) {
  limits_.max_gathered_blocks = 1;
  MissAWriteAndReturn();
  ASSERT_TRUE(Job().gathered.more);
  while (Job(4).gathered.more) ASSERT_TRUE(outcome_.health);
  Settle();
  EXPECT_EQ(Held(At(3)), "none missing");
  EXPECT_EQ(UncheckedRows(), "");
}

TEST_F(ExactIndexTest, ARebuiltStateDoesNotConfirmALateValue) {
  Commit("late", {{"a", "1"}});
  Store({{"a", "2"}});
  SetKey("a", "1", 1);
  Receive(1, {{"a", "1"}});
  ASSERT_TRUE(Job(2).health);
  SetKey("a", "2", 2);
  Settle();
  EXPECT_EQ(UncheckedRows(), "a2 ");
}

TEST_F(ExactIndexTest, ChecksAllRowsOfStatesFromBeforeALateSet) {
  Commit("late", {{"a", "1"}});
  AddEmptyBlocks(1);
  Settle();
  Receive(1, {{"a", "1"}});
  Settle();
  EXPECT_EQ(UncheckedRows(2), "");
  EXPECT_EQ(UncheckedRows(3), "a1 ");
}

TEST_F(ExactIndexTest, ChecksAllRowsUntilThePruningHasCaughtUp) {
  Writes writes;
  for (std::size_t i = 0; i * kBytesOfValueRecord <= kBytesOfValuePart; ++i) writes.push_back({std::to_string(i), "1"});
  PushAndCommit("fills a part", writes);
  PushAndCommit("next", {{"a", "1"}});
  ASSERT_TRUE(Job().indexing.has_more);
  EXPECT_EQ(UncheckedRows(), "");
}

TEST_F(ExactIndexTest, ChecksAValueThatALaterStateHasRenewed) {
  Define(2);
  Store({{"a", "1"}});
  AddEmptyBlocks(3);
  SetKey("a", "1", 4);
  Settle();
  ASSERT_EQ(Held(At(1)), "a1 ");
  EXPECT_EQ(UncheckedRows(), "");
}

TEST_F(ExactIndexTest, ChecksAValueThatDoesNotHaveTheHashOfTheState) {
  PushAndCommit("lies", {{"a", "1"}, {"b", "1"}});
  SetKey("b", "another", 1);
  Settle();
  EXPECT_EQ(UncheckedRows(), "a1 ");
}

TEST_F(ExactIndexTest, ChecksAnInvalidValueThatOutlivesAMissingOne) {
  Define(2);
  Commit("lost", {{"a", "1"}});
  Settle();
  StoreInvalid({{"a", "2"}});
  AddEmptyBlocks(1);
  Store({{"b", "1"}});
  ASSERT_EQ(Held(At(1)) + Held(At(2)), "none a2 ");
  EXPECT_EQ(UncheckedRows(), "b1 ");
}

// Release 0.6 leaves both entries of an overwritten key if it has got a policy since, and does not change their marks.
TEST_F(ExactIndexTest, ChecksAKeyWithSeveralEntriesWhereverAReadingEnds) {
  Writes writes;
  for (int i = 100; i < 300; ++i) writes.push_back({std::to_string(i), "old"});
  Store(writes);
  AddEmptyBlocks(1);
  Settle();
  for (const auto& write : writes) {
    const std::string entry = KeyEntryOf(std::string("mychannel") + '\0', At(2), write.key);
    index_.records[entry] = EncodeEntryContent({});
    EXPECT_THAT(UncheckedRows(), ::testing::Not(::testing::HasSubstr(write.key + "old")));
    index_.records.erase(entry);
  }
}

TEST_F(ExactIndexTest, ChecksAllRowsIfPoliciesCanRenewValues) {
  Define(5);
  Store({{"a", "1"}});
  StateWithoutKeys state(chain_, chain_.height());
  EXPECT_EQ(Rows(*Open(state)), "a1 ");
  state.has_policies = true;
  EXPECT_EQ(Rows(*Open(state)), "");
}

TEST_F(ExactIndexTest, ChecksAllRowsUntilExpiryHasCaughtUp) {
  limits_.max_purged = 1;
  Restart();
  Define(2);
  Store({{"a", "1"}});
  Store({{"b", "1"}});
  AddEmptyBlocks(3);
  ASSERT_TRUE(Job().gathered.more);
  ASSERT_EQ(Held(At(2)), "b1 ");
  EXPECT_EQ(UncheckedRows(), "");
}

}  // namespace
}  // namespace grapevine::privatestore
