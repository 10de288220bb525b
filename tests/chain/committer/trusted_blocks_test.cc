// The blocks that come from the operator's Fabric peer are applied with its validation codes, and no others are.
#include "committer/trusted_blocks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "committer/committer_world.h"
#include "ledger/block.h"
#include "validation/ambiguous_chain.h"

namespace grapevine::committer {
namespace {

using ::testing::HasSubstr;

class TakenOverChain : public testing::CommitterWorld {
 public:
  // The blocks have the codes and commit hashes that Fabric's peers stored.
  explicit TakenOverChain(const std::string& chain) : CommitterWorld(chain), stored(golden->blocks()) {
    for (std::size_t number = 1; number < stored.size(); ++number) {
      std::ifstream file(grapevine::testing::TestData() / "validation" / chain /
                         fmt::format("blocks/{}.block", number));
      stored[number] = base::Bytes(std::string(std::istreambuf_iterator<char>(file), {}));
    }
  }

  // Stores all blocks, trusts those below `height`, and follows them until nothing happens any more.
  void TakeOver(std::size_t height) {
    {
      const auto own_index = disk.OpenIndex("index").value();
      const auto store = ledger::BlockStore::Open(disk, *own_index, {"chains/mychannel", "mychannel", {}, {}}).value();
      ASSERT_EQ(store->Append(stored).appended, stored.size());
      const base::Bytes last = store->reader().Read(height - 1).value();
      ASSERT_TRUE(
          store->reader().WriteNote(kTrustedBlocksNote, DescribeTrustedBlocks(ledger::ParseBlock(last).value())));
    }
    Start();
    Run();
  }
  // Makes each block from `first` on claim that all its transactions are valid.
  void Forge(std::size_t first) {
    for (std::size_t number = first; number < stored.size(); ++number) {
      const std::string codes(ledger::ParseBlock(stored[number]).value().transactions.size(), '\0');
      stored[number] = validation::testing::WithSlots(stored[number], codes, {});
    }
  }

  std::vector<base::Bytes> stored;
};

class TrustedChainTest : public ::testing::TestWithParam<std::string> {};

TEST_P(TrustedChainTest, GivesFabricsState) {
  TakenOverChain world(GetParam());
  world.TakeOver(world.stored.size());
  ASSERT_EQ(world.committer->height(), world.stored.size()) << world.committer->status().reason;
  EXPECT_EQ(world.Compare(), "");
}

// The later blocks depend on definitions, key-level policies, configurations and ids of the trusted ones.
TEST_P(TrustedChainTest, IsValidatedAboveTheTrustedHeight) {
  TakenOverChain world(GetParam());
  world.Forge(world.stored.size() / 2);
  world.TakeOver(world.stored.size() / 2);
  ASSERT_EQ(world.committer->height(), world.stored.size()) << world.committer->status().reason;
  EXPECT_EQ(world.Compare(), "");
}

INSTANTIATE_TEST_SUITE_P(Chains, TrustedChainTest,
                         ::testing::Values("policies", "state", "malformed", "legacy", "couch"),
                         [](const auto& chain) { return chain.param; });

TEST(TrustedBlocksTest, NeedNoSignaturesEvenInARebuild) {
  TakenOverChain world("agreement/idemix-other-curve");
  world.TakeOver(world.stored.size());
  EXPECT_EQ(world.committer->height(), world.stored.size());
  world.committer->Rebuild("a test");
  world.Run();
  EXPECT_EQ(world.committer->height(), world.stored.size());

  const std::string note = world.ledger->reader().ReadNote(kTrustedBlocksNote).value();
  ASSERT_TRUE(world.ledger->reader().WriteNote(kTrustedBlocksNote, note.substr(0, note.size() - 2) + "x\n"));
  world.committer->Rebuild("the record describes another block");
  world.Run();
  EXPECT_THAT(world.committer->status().reason, HasSubstr("Idemix"));
}

// The last block begins with a creator whose issuer's key has been replaced.
TEST(TrustedBlocksTest, AreFollowedByIdemixTransactionsWhoseRefusalsAreLogged) {
  TakenOverChain world("agreement/idemix-policies");
  world.TakeOver(world.stored.size() - 1);
  ASSERT_EQ(world.committer->height(), world.stored.size()) << world.committer->status().reason;
  EXPECT_THAT(world.log.With("Idemix"),
              ::testing::ElementsAre(HasSubstr("block 8, transaction 0: creator of MSP Org3MSP: the Idemix proof")));
}

TEST(TrustedBlocksTest, AreNotDistrustedBecauseOfADamagedIndex) {
  TakenOverChain world("couch");
  world.TakeOver(1);
  base::IndexBatch batch;
  batch.Put(std::string("mychannel\0n\0", 12), "\xff");  // This is the entry of block 0.
  ledger::BlockIndex index = world.ledger->reader().index();
  ASSERT_TRUE(index.Write(batch, false));
  EXPECT_FALSE(ReadTrustedHeight(world.ledger->reader()).has_value());
}

TEST(TrustedBlocksTest, AreValidatedIfTheyHaveNoCodes) {
  TakenOverChain world("couch");
  world.stored = world.golden->blocks();
  world.TakeOver(world.stored.size());
  ASSERT_EQ(world.committer->height(), world.stored.size()) << world.committer->status().reason;
  EXPECT_EQ(world.Compare(), "");
}

TEST(TrustedBlocksTest, StopAtACodeThatContradictsTheCommitHash) {
  TakenOverChain world("couch");
  ledger::BlockView view = ledger::ParseBlock(world.stored[2]).value();
  std::string codes(view.metadata[ledger::kTransactionsFilterSlot]);
  codes[0] = codes[0] == '\x0b' ? '\x0c' : '\x0b';
  view.metadata[ledger::kTransactionsFilterSlot] = codes;
  world.stored[2] = base::Bytes(ledger::SerializeBlock(view));
  world.TakeOver(world.stored.size());
  EXPECT_EQ(world.committer->height(), 2U);
  EXPECT_EQ(world.committer->status().state, CommitterState::kStopped);
  EXPECT_THAT(world.committer->status().reason, HasSubstr("block 2 has the commit hash"));

  ASSERT_TRUE(world.disk.Remove(std::string("chains/mychannel/") + kTrustedBlocksNote));
  world.Start();
  world.Run();
  ASSERT_EQ(world.committer->height(), world.stored.size());
  EXPECT_EQ(world.Compare(), "");
}

TEST(TrustedBlocksTest, KeepAnotherCommitHashOnlyWhereCouchDbAllowsTwo) {
  using validation::testing::kAmbiguousBlock;
  const auto height_reached = [](state::StateDatabase database, std::uint64_t parting) {
    TakenOverChain world("state");
    world.config.database = database;
    world.stored = validation::testing::ChainWithOtherHashAt(parting);
    world.TakeOver(world.stored.size());
    return world.committer->height();
  };
  EXPECT_EQ(height_reached(state::StateDatabase::kCouchDb, kAmbiguousBlock), kAmbiguousBlock + 5);
  EXPECT_EQ(height_reached(state::StateDatabase::kCouchDb, 20), 20U);
  EXPECT_EQ(height_reached(state::StateDatabase::kLevelDb, kAmbiguousBlock), kAmbiguousBlock);
}

}  // namespace
}  // namespace grapevine::committer
