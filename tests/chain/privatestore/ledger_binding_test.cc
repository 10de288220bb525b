// Checks how the private store recognises its ledger (docs/internals/design.md#what-does-the-private-store-believe).
#include "privatestore/gathering/ledger_binding.h"

#include <gtest/gtest.h>

#include "privatestore/gathering/store_comparison.h"
#include "privatestore/store/revisit.h"
#include "privatestore/store_world.h"
#include "simulation/simulated_block.h"
#include "simulation/simulated_crypto.h"

namespace grapevine::privatestore {
namespace {

class LedgerBindingTest : public OpenStoreWorld {
 protected:
  LedgerBindingTest() {
    PushAndCommit("first", {{"a", "1"}, {"b", "1"}});
    PushAndCommit("second", {{"a", "2"}});
    Settle();
  }

  bool IsOwn(const EarlierLedger& ledger) {
    base::IndexBatch batch;
    FaultyIndex index;
    const EarlierSets earlier(index, "mychannel");
    const std::string id = earlier.AddLedger(ledger, batch).value();
    EXPECT_TRUE(index.Write(batch, false));
    EXPECT_NE(earlier.AddLedger(ledger, batch).value(), id) << "a second ledger must not replace the first one's sets";
    CommittedStore store(index, "mychannel");
    LedgerBinding binding(earlier, std::nullopt);
    const auto chain = chain_.View(chain_.height());
    EXPECT_TRUE(binding.Confirm(store, *chain).value());
    const bool is_own = binding.CompareLedgers(*chain).value();
    EXPECT_EQ(binding.FindOwnLedger(id) != nullptr, is_own);
    EXPECT_FALSE(binding.CompareLedgers(*chain).value() || binding.FindOwnLedger("unknown"));
    EXPECT_EQ(binding.earlier_height(), 0U) << "it has left no sets";
    return is_own;
  }
};

TEST_F(LedgerBindingTest, AnEarlierLedgerIsOwnByItsLastBlockOrElseByAllSampledTransactions) {
  const std::string hash = reader_.ReadProgress().value().marked_hash;
  for (const bool is_snapshot : {false, true}) {
    if (is_snapshot) chain_.SetSnapshot(2, hash);
    EXPECT_TRUE(IsOwn({3, hash, 3, {}}));
    EXPECT_FALSE(IsOwn({3, "forked", 3, {"first"}}));
    EXPECT_EQ(IsOwn({2, "only its block can contradict this", 2, {"first"}}), is_snapshot);
    EXPECT_TRUE(IsOwn({3, "", 3, {"first", "second"}}));
    EXPECT_FALSE(IsOwn({3, "", 3, {"foreign", "second"}}) || IsOwn({3, "", 3, {}}));
  }
  chain_.SetSnapshot(1);
  EXPECT_TRUE(IsOwn({3, hash, 3, {}}));
}

TEST_F(LedgerBindingTest, AStateThatIsBehindOrABlockThatCannotBeReadHidesNothing) {
  const GatherProgress progress = reader_.ReadProgress().value();
  CommittedStore store(index_, "mychannel");
  LedgerBinding binding({index_, "mychannel"}, std::nullopt);
  EXPECT_TRUE(binding.Confirm(store, *chain_.View(1)).value());
  for (const std::uint64_t end : {0U, 2U, 9U}) {
    GatherProgress marked = progress;
    EXPECT_TRUE(binding.Mark(*chain_.View(3), end, marked) && marked == progress) << end;
  }
  for (const std::uint64_t height : {2U, 3U}) {
    Restart();
    block_index_.left = 0;
    EXPECT_EQ(ErrorOf(Job(height).health), "injected fault");
  }
  damaged_block_ = 2;
  Restart();
  Settle();
  EXPECT_TRUE(reader_.ReadProgress().value() == progress);
  EXPECT_EQ(Records(kHeldKind), 2U);
}

TEST_F(LedgerBindingTest, ADamagedOldBlockDelaysOnlyTheComparison) {
  Edit([](CommittedStore& store) { EXPECT_TRUE(RevisitBlocks(store, 0)); });
  damaged_block_ = 1;
  PushAndCommit("new", {{"c", "1"}});
  Settle();
  EXPECT_EQ(Held(At(3)) + news_, "c1 ");
  damaged_block_ = std::nullopt;
  Settle();
  EXPECT_FALSE(reader_.ReadProgress().value().is_comparing);
}

TEST_F(LedgerBindingTest, ASnapshotDuringARecoveryTrustsNoPurgeThatWasNotRepeated) {
  Edit([](CommittedStore& store) {
    GatherProgress progress = *store.progress();
    progress.lost_to = 3;
    progress.Revisit(0);
    store.SetProgress(progress);
  });
  chain_.SetSnapshot(2);
  Settle();
  EXPECT_EQ(Held(At(1)), "b1 ");
}

TEST_F(LedgerBindingTest, AHiddenSetThatTheSnapshotContradictsDoesNotReturn) {
  SetKey("b", "another", 1);
  chain_.SetSnapshot(2);
  Settle();
  EXPECT_EQ(Held(At(1)), "none missing");
  EXPECT_EQ(Records(kEarlierSetKind), 1U);
  EXPECT_EQ(Records(kEarlierLedgerKind), 0U);
}

TEST_F(LedgerBindingTest, NoSetIsServedWhileALargeStoreIsSetAsideInParts) {
  index_.records[Prefix(kKeyKind)] = std::string(std::size_t{4} << 20, 'x');  // This fills one part.
  chain_.SetSnapshot(2);
  Restart();
  EXPECT_TRUE(Job().gathered.more && !outcome_.waiting_from);
  EXPECT_EQ(Records(kKeyKind), 3U);
  SettleDespiteEachFault();
  EXPECT_EQ(Held(At(1)) + Held(At(2)), "a1 b1 a2 ");
  EXPECT_EQ(outcome_.uses[name_].held, 2U);
  EXPECT_EQ(Records(kEarlierLedgerKind), 0U);
}

TEST_F(LedgerBindingTest, AComparisonForgetsOnlyThePurgesThatItsBlocksContradict) {
  AddEmptyBlocks(2);
  chain_.SetFirstBlock(2);
  const auto chain = chain_.View(5);
  CommittedStore store(index_, "mychannel");
  ASSERT_TRUE(store.Load() && store.WriteProgress({.next = 4}));
  const std::map<std::string, std::uint64_t> purges{{"before", 1}, {"wrong", 2}, {"repeated", 3}, {"new", 4}};
  for (const auto& [key, block] : purges) ASSERT_TRUE(store.Purge(name_, Hash(key), block, 0));
  EXPECT_EQ(store.ListPurges(std::nullopt, 2).value().size(), 2U);
  StoreComparison comparison(index_, "mychannel");
  ASSERT_TRUE(comparison.ComparePurges(store, *chain, 1) && store.Purge(name_, Hash("repeated"), 4, 0));
  for (const bool is_last : {false, true}) {
    ASSERT_TRUE(comparison.ComparePurges(store, *chain, 1));
    EXPECT_EQ(comparison.has_compared_purges(), is_last);
  }
  for (const auto& [key, block] : purges) EXPECT_EQ(store.WasPurged(At(0), Hash(key)).value(), key != "wrong") << key;
  EXPECT_FALSE(store.progress()->HasSettled(2));
}

TEST_F(LedgerBindingTest, AnOldBlockDoesNotDisplaceTheNewestSample) {
  Commit("third", {{"a", "3"}});
  Settle();
  Push("second", {{"a", "2"}});
  Settle();
  EXPECT_EQ(reader_.ListSamples(9).value(), (std::vector<std::string>{"first", "third", "second"}));
}

TEST_F(LedgerBindingTest, AHiddenSetReturnsBeforeTheDefinitionThatHasAdmittedTheOrganisation) {
  chain_.Define(kChaincode, 0, testing::ConfigsFor({testing::kOrg2}, kCollection));
  Restart();
  Job(1);
  EXPECT_EQ(Records(kHeldKind), 0U);
  Settle();
  EXPECT_EQ(Held(At(1)), "a1 b1 ");
}

TEST_F(LedgerBindingTest, AComparisonAlsoCorrectsCollectionsOfOtherOrganisations) {
  chain_.Define(kChaincode, 0, testing::ConfigsFor({testing::kOrg2}, kCollection));
  index_.records[Prefix(kHeldKind) + PlaceKey(At(1))] = testing::WriteSet({{"a", "of another chain"}});
  Edit([](CommittedStore& store) {
    EXPECT_TRUE(store.Miss(At(1), {"foreign", Hash("foreign"), {}, {Hash("b")}}) && RevisitBlocks(store, 0));
  });
  Settle();
  EXPECT_EQ(Held(At(1)) + Held(At(2)), "none a2 ");
}

TEST_F(LedgerBindingTest, ABlockThatIsNotValidatedYetContradictsTheStore) {
  std::string hash;
  simulation::Authority authority(1);
  const base::Bytes orderer = authority.Issue(simulation::kOrdererMspId, "orderer");
  for (std::uint64_t number = 0; number < 3; ++number) {
    const base::Bytes block = simulation::MakeBlock(authority, orderer, "mychannel", number, hash, {"another"});
    hash = msp::ParseBlock(block).value().header.Hash().ToString();
    const base::Handle commit = ledger_->Commit(block, [](const auto&) {});
    ASSERT_TRUE(world_.scheduler().RunUntil([&] { return ledger_->height() > number; }, std::chrono::seconds(1)));
  }
  for (const bool is_own : {true, false}) {
    Edit([&](CommittedStore& store) {
      store.SetProgress({.next = 3, .marked_block = 2, .marked_hash = is_own ? hash : "foreign", .first_block = 0});
    });
    EXPECT_TRUE(Job(1).health);
    EXPECT_EQ(Records(kHeldKind), is_own ? 2U : 0U);
  }
}

}  // namespace
}  // namespace grapevine::privatestore
