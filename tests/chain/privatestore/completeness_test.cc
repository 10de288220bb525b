// Checks when a collection counts as complete, and what the verdicts of earlier queries save.
#include "privatestore/reading/completeness.h"

#include "base/damage_mark.h"
#include "privatestore/reading/visible_sets.h"
#include "privatestore/store/query_guard.h"
#include "privatestore/store_world.h"

namespace grapevine::privatestore {
namespace {

class CompletenessTest : public OpenStoreWorld {
 protected:
  CompletenessTest() { NewProcess(); }

  void NewProcess() {
    reader_ = CommittedReader(index_, "mychannel", std::make_shared<ReaderHeights>());
    reader_.guard()->organization = testing::kOrg1;
  }
  // Returns "answers", or the block that the refusal names.
  std::string Verdict(const committer::StateView& state) {
    const std::string error = ErrorOf(CheckQueryMayAnswer(reader_, state, name_, range_));
    const std::size_t block = error.find("block ");
    return error.empty()                ? "answers"
           : block == std::string::npos ? error
                                        : error.substr(block, error.find(',') - block);
  }
  std::string Verdict() { return Verdict(FaultyChain(chain_, index_)); }
  // Returns how often a check reads the store or the state.
  std::int64_t CountReads(const std::string& expected) {
    index_.left = INT64_MAX;
    EXPECT_EQ(Verdict(), expected);
    return INT64_MAX - std::exchange(index_.left, -1);
  }
  CollectionGaps Gaps() { return FindGaps(reader_, *chain_.View(chain_.height()), name_).value(); }
  CollectionLoss Loss(bool checks_unseen = true) {
    return CountLoss(reader_, *chain_.View(chain_.height()), name_, checks_unseen).value();
  }
  void Accept(std::uint64_t end) {
    work_.accepted[name_] = end;
    EXPECT_TRUE(Job().has_accepted);
    work_.accepted.clear();
  }
  std::string VerdictFor(base::ByteView first, base::ByteView end) {
    range_ = {first, end};
    return Verdict();
  }

  QueriedKeys range_;
};

TEST_F(CompletenessTest, OnlyALiveKeyWithoutItsValueRefuses) {
  PushAndCommit("held", {{"a", "1"}});
  Settle();
  EXPECT_TRUE(Gaps().is_empty());
  EXPECT_EQ(Verdict(), "answers");
  Commit("same value", {{"a", "1"}});
  Commit("replaced", {{"b", "1"}});
  PushAndCommit("replaces", {{"b", "2"}});
  Settle();
  EXPECT_EQ(Gaps().missing_sets, 2U);
  EXPECT_EQ(Verdict(), "answers");
  Commit("new key", {{"c", "1"}});
  Settle();
  EXPECT_EQ(Verdict(), "block 5");
  Receive(5, {{"c", "1"}});
  Settle();
  EXPECT_EQ(Verdict(), "answers");
}

TEST_F(CompletenessTest, ARefusalNamesTheTransactionAndTheRemediesUnlessEveryLossIsAccepted) {
  Commit("lost", {{"a", "1"}});
  Settle();
  EXPECT_THAT(ErrorOf(CheckQueryMayAnswer(reader_, *chain_.View(2), name_)),
              ::testing::ContainsRegex("transaction lost,.*start a peer.*write the key again.*accept-loss"));
  EXPECT_EQ(FindIncomplete(reader_, *chain_.View(2), {{"other", "other"}, name_}).value(), std::set{name_});
  reader_.guard()->accepts_every_loss = true;
  EXPECT_EQ(CountReads("answers"), 0);
  EXPECT_TRUE(Loss().is_accepted);
}

TEST_F(CompletenessTest, ASetWithTheCommittedHashIsMissingIfItLacksAValueOfItsTransaction) {
  for (const Writes& signed_set : {Writes{{"a", "1"}}, Writes{{"a", "1"}, {"b", "another value"}}}) {
    const std::string id = std::to_string(chain_.height());
    const Writes hashed{{"a", "1"}, {"b", id}};
    std::string transaction = testing::PrivateTransaction(id, {{kCollection, hashed}});
    const std::string hash = Hash(testing::WriteSet(hashed));
    transaction.replace(transaction.find(hash), hash.size(), Hash(testing::WriteSet(signed_set)));
    for (const auto& write : hashed) SetKey(write.key, write.value, chain_.height());
    Push(id, signed_set);
    chain_.AddUnsigned({transaction});
    Settle();
    EXPECT_EQ(Verdict(), "block " + id);
    Receive(chain_.height() - 1, signed_set);
    Settle();
    EXPECT_EQ(Verdict(), "block " + id);
  }
}

TEST_F(CompletenessTest, AListenerStopsAtAValidTransactionsSetUntilItArrivesExpiresOrIsAccepted) {
  const auto passes = [&](std::uint64_t block) {
    const auto run = ReadVisibleRun(reader_, *chain_.View(chain_.height()), block, block + 1, 1000,
                                    [](const std::string&) { return true; });
    EXPECT_TRUE(run || run.error().code == base::ErrorCode::kUnavailable);
    return run.has_value();
  };
  Define(10);
  for (const char* id : {"arrives", "accepted", "expires"}) Commit(id, {{"a", id}});
  chain_.AddUnsigned({testing::PrivateTransaction("invalid", {{kCollection, {{"b", "1"}}}})}, {0});
  PushAndCommit("held", {{"a", "last"}});
  Settle();
  EXPECT_EQ(Verdict(), "answers");
  EXPECT_TRUE(!passes(1) && !passes(2) && !passes(3) && passes(4) && passes(5));
  EXPECT_EQ(CountUnacceptedSets(reader_, name_, 4).value().last_block, 3U);
  Receive(1, {{"a", "arrives"}});
  Settle();
  EXPECT_TRUE(passes(1) && !passes(2));
  Accept(3);
  EXPECT_TRUE(passes(2) && !passes(3));
  EXPECT_EQ(CountUnacceptedSets(reader_, name_, 4).value().count, 1U);
  AddEmptyBlocks(9);
  EXPECT_TRUE(passes(3));
}

TEST_F(CompletenessTest, AListenerStopsAtASetThatTheStoreHasYetToLookForButNotAtAForeignOne) {
  Define(0, "Org2MSP");
  Commit("before", {{"a", "1"}});
  Settle();
  const auto read = [&] {
    return ReadVisibleRun(reader_, *chain_.View(chain_.height()), 0, 2, 1000, [](const std::string&) { return true; });
  };
  EXPECT_EQ(read().value().size(), 2U);
  AddEmptyBlocks(1);
  Define(0);
  Edit([](CommittedStore& store) { store.SetProgress({.next = 3, .older = 0, .older_end = 3}); });
  EXPECT_EQ(read().value().size(), 1U);
}

TEST_F(CompletenessTest, AnUpgradeWithdrawsOnlyWhatATakeOverByRelease07MayHaveAccepted) {
  const auto accepted_after_upgrade = [&](std::uint64_t end, bool is_of_07) {
    std::erase_if(index_.records, [](const auto& record) { return record.first.starts_with(Prefix(kGapKind)); });
    Accept(end);
    if (is_of_07) index_.records.at(Prefix(kGapKind) + 'a' + CollectionKey(name_)) = VersionKey(end, 0);
    Edit([](CommittedStore& store) { EXPECT_TRUE(store.ForgetTakeOverAcceptances(5)); });
    return reader_.ReadAcceptedEnd(name_).value();
  };
  EXPECT_EQ(accepted_after_upgrade(5, true), 0U);
  EXPECT_EQ(accepted_after_upgrade(6, true), 6U);
  EXPECT_EQ(accepted_after_upgrade(5, false), 5U);
}

TEST_F(CompletenessTest, AnAcceptedLossAnswersButStaysAGap) {
  Commit("first", {{"a", "1"}, {"b", "1"}});
  Commit("second", {{"a", "2"}, {"c", "2"}});
  Settle();
  Accept(2);
  EXPECT_EQ(Verdict(), "block 2");
  Accept(3);
  Accept(1);
  NewProcess();
  EXPECT_EQ(Verdict(), "answers");
  EXPECT_EQ(Gaps().missing_sets, 2U);
  const CollectionLoss loss = Loss();
  EXPECT_EQ(std::tuple(loss.keys, loss.first_block, loss.last_block, loss.accepted_end), std::tuple(3U, 1U, 2U, 3U));
  Commit("later", {{"d", "1"}});
  Settle();
  EXPECT_EQ(Verdict(), "block 3");
}

TEST_F(CompletenessTest, DamageEndsVerdictsAndAcceptances) {
  PushAndCommit("held", {{"a", "1"}});
  Settle();
  Accept(2);
  EXPECT_EQ(Verdict(), "answers");
  index_.records.erase(Prefix(kHeldKind) + PlaceKey(At(1)));
  index_.records[std::string(base::kDamageMark)] = "once";
  Settle();
  EXPECT_EQ(Verdict(), "block 1");
}

TEST_F(CompletenessTest, ANewMemberChecksTheKeysOfBlocksThatItHasNotSeen) {
  Define(0, "Org2MSP");
  Commit("before", {{"a", "1"}});
  Settle();
  EXPECT_EQ(Verdict(), "answers");
  EXPECT_FALSE(Loss().is_member);
  AddEmptyBlocks(1);
  Define(0);
  Edit([](CommittedStore& store) { store.SetProgress({.next = 3, .older = 0, .older_end = 3}); });
  EXPECT_TRUE(Gaps().has_unseen());
  EXPECT_EQ(Verdict(), "block 1");
  EXPECT_EQ(Loss().keys, 1U);
  EXPECT_FALSE(Loss(/*checks_unseen=*/false).is_counted);
}

TEST_F(CompletenessTest, ACompleteCollectionAnswersWhileOlderBlocksAreRevisited) {
  PushAndCommit("held", {{"a", "1"}});
  Settle();
  Edit([](CommittedStore& store) { store.SetProgress({.next = 2, .older = 0, .older_end = 2}); });
  EXPECT_EQ(Verdict(), "answers");
  EXPECT_EQ(CountReads("answers"), 1);
}

TEST_F(CompletenessTest, AnOlderStateIsRefusedAfterLaterBlocksHaveRemovedItsMissingSet) {
  Define(2);
  for (const bool is_purged : {false, true}) {
    Commit(is_purged ? "purged" : "expired", {{is_purged ? "b" : "a", "1"}});
    const std::uint64_t block = chain_.height() - 1;
    const auto shown = chain_.View(chain_.height());
    Settle();
    if (is_purged) chain_.AddUnsigned({testing::PrivateTransaction("purge", {{kCollection, {Purge("b")}}})});
    if (!is_purged) AddEmptyBlocks(4);
    Settle();
    ASSERT_EQ(Held(At(block)).contains("missing"), false);
    NewProcess();
    EXPECT_EQ(Verdict(*shown), "block " + std::to_string(block));
    Accept(block + 1);
  }
}

TEST_F(CompletenessTest, ARenewedKeyRefusesAlthoughAnEarlierReleaseLeftNoRecordOfItsSet) {
  Define(2);
  Commit("lost", {{"a", "1"}});
  Settle();
  AddEmptyBlocks(4);
  Settle();
  SetKey("a", "1", 5);  // A policy has renewed the key.
  std::erase_if(index_.records, [](const auto& record) { return record.first.starts_with(Prefix(kGapKind)); });
  ASSERT_EQ(Gaps().missing_sets, 0U);
  NewProcess();
  EXPECT_EQ(Verdict(), "block 5");
  EXPECT_EQ(Loss().keys, 1U);

  PushAndCommit("written again", {{"a", "2"}});
  Settle();
  const std::int64_t first_reads = CountReads("answers");
  AddEmptyBlocks(8);
  Settle();
  EXPECT_LT(CountReads("answers"), first_reads);
  EXPECT_LE(CountReads("answers"), 1);
}

TEST_F(CompletenessTest, ALaterPolicyDoesNotEndTheAcceptanceOfAKey) {
  Define(10);
  Commit("lost", {{"a", "1"}});
  AddEmptyBlocks(2);
  Settle();
  SetKey("a", "1", 3);  // A policy has given the key a later version.
  EXPECT_EQ(Verdict(), "block 3");
  EXPECT_FALSE(Loss().is_accepted);
  Accept(2);
  for (const bool restarts : {false, true}) {
    if (restarts) NewProcess();
    EXPECT_EQ(Verdict(), "answers");
    const CollectionLoss loss = Loss();
    EXPECT_EQ(std::tuple(loss.last_block, loss.is_accepted), std::tuple(3U, true));
  }
}

TEST_F(CompletenessTest, RememberedVerdictsMakeTheCostIndependentOfTheMissingSets) {
  for (int i = 0; i < 300; ++i) Commit("lost" + std::to_string(i), {{"a", std::to_string(i)}});
  PushAndCommit("held", {{"a", "last"}});
  Settle();
  EXPECT_GT(CountReads("answers"), 300);
  EXPECT_EQ(CountReads("answers"), 1);
  PushAndCommit("next", {{"b", "1"}});
  Settle();
  EXPECT_LT(CountReads("answers"), 10);
  Commit("lacking", {{"c", "1"}});
  for (int i = 0; i < 100; ++i) Commit("obsolete" + std::to_string(i), {{"a", "last"}});
  PushAndCommit("held again", {{"a", "very last"}});
  Settle();
  EXPECT_GT(CountReads("block 303"), 100);
  EXPECT_LT(CountReads("block 303"), 10);
}

TEST_F(CompletenessTest, NoFaultMakesAnIncompleteCollectionAnswer) {
  Commit("lost", {{"a", "1"}});
  PushAndCommit("held", {{"b", "1"}});
  Settle();
  for (const bool is_unseen : {false, true}) {
    if (is_unseen) Edit([](CommittedStore& store) { store.EndMissing(At(1)); });
    if (is_unseen) Edit([](CommittedStore& store) { store.SetProgress({.next = 3, .older = 0, .older_end = 3}); });
    ExpectEachFaultReported([&] {
      NewProcess();
      const std::string verdict = Verdict();
      return verdict == "block 1" ? "" : verdict;
    });
  }
}

TEST_F(CompletenessTest, ARangeIsRefusedOnlyForAKeyThatMayLieInIt) {
  PushAndCommit("held", {{"ann", "1"}, {"bob", "1"}, {"eve", "1"}});
  Commit("bob", {{"bob", "2"}});
  Settle();
  EXPECT_EQ(VerdictFor("ann", "bob"), "answers");
  EXPECT_EQ(VerdictFor("bob", "boc"), "block 2");
  EXPECT_EQ(VerdictFor("boc", ""), "answers");
  EXPECT_EQ(VerdictFor("", "c"), "block 2");
  EXPECT_EQ(VerdictFor("", ""), "block 2");
  Commit("eve", {{"eve", "2"}});
  Settle();
  EXPECT_EQ(VerdictFor("ann", "bob"), "answers");
  EXPECT_EQ(VerdictFor("boc", ""), "block 3");
  Receive(3, {{"eve", "2"}});
  Settle();
  EXPECT_EQ(VerdictFor("boc", ""), "answers") << "the value has arrived at the same height";
  Commit("new key", {{"zoe", "1"}});
  Settle();
  EXPECT_EQ(VerdictFor("ann", "bob"), "block 4") << "the name of a new key is unknown";
}

TEST_F(CompletenessTest, ARangeLooksAtOldMissingSetsOnce) {
  PushAndCommit("held", {{"a", "0"}, {"b", "0"}});
  for (int i = 1; i <= 300; ++i) Commit("lost" + std::to_string(i), {{"a", std::to_string(i)}});
  PushAndCommit("replaces", {{"a", "last"}});
  Commit("lacking", {{"b", "1"}});
  Settle();
  range_ = {"a", "b"};
  const std::int64_t first_reads = CountReads("answers");
  PushAndCommit("next", {{"a", "1"}});
  Settle();
  EXPECT_LT(CountReads("answers"), first_reads / 2);
}

TEST_F(CompletenessTest, NoRangeIsAnsweredBesideTooManyLackingKeys) {
  Writes before;
  for (std::size_t i = 0; i < kMaxNamedLackingKeys; ++i) before.push_back({"k" + std::to_string(i), "1"});
  Writes after = before;
  for (auto& write : after) write.value = "2";
  before.push_back({"last", "1"});
  PushAndCommit("held", before);
  Commit("many", after);
  Commit("one more", {{"last", "2"}});
  Settle();
  EXPECT_NE(VerdictFor("a", "b"), "answers");
  Receive(3, {{"last", "2"}});
  Settle();
  EXPECT_EQ(VerdictFor("a", "b"), "answers");
}

TEST_F(CompletenessTest, NoFaultMakesARangeAnswerWithoutItsKey) {
  PushAndCommit("held", {{"a", "1"}, {"z", "1"}});
  Commit("inside", {{"a", "2"}});
  Commit("outside", {{"z", "2"}});
  Settle();
  ExpectEachFaultReported([&] {
    NewProcess();
    const std::string verdict = VerdictFor("a", "b");
    return verdict == "block 2" ? "" : verdict;
  });
}

}  // namespace
}  // namespace grapevine::privatestore
