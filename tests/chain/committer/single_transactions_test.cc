// A history reads single transactions, and finds in them what whole blocks show.
#include <gtest/gtest.h>

#include <algorithm>

#include "committer/committer_world.h"
#include "validation/parsed_block.h"

namespace grapevine::committer {
namespace {

class SingleTransactions : public ::testing::Test {
 protected:
  void SetUp() override {
    world_.Start();
    world_.CommitAll();
    ASSERT_TRUE(world_.Reaches(world_.golden->blocks().size()));
  }

  // Returns the key under which the block index has the place of a transaction.
  static std::string PlaceKey(const state::Version& version) {
    std::string key("mychannel\0a", 11);
    ledger::AppendOrderPreserving(key, version.block);
    ledger::AppendOrderPreserving(key, version.transaction);
    return key;
  }

  // Compares the first write of each key in a transaction with its history. Returns the number of writes.
  std::size_t CompareWrites(const validation::Transaction& transaction, const state::Version& version) const {
    std::size_t writes = 0;
    for (const state::NamespaceSet& set : transaction.results->namespaces) {
      for (const state::KeyWrite& write : set.writes) {
        const auto first = std::ranges::find(set.writes, write.key, &state::KeyWrite::key);
        const auto changes = world_.committer->blocks().ReadChanges(set.name, write.key, {&version, 1}).value();
        EXPECT_EQ(changes.at(0).transaction_id, transaction.id);
        EXPECT_EQ(changes.at(0).value, first->is_delete ? std::nullopt : std::optional(std::string(first->value)));
        ++writes;
      }
    }
    return writes;
  }

  testing::CommitterWorld world_{"state"};
};

TEST_F(SingleTransactions, EveryWriteIsFoundAsInItsParsedBlock) {
  std::size_t writes = 0;
  for (const base::Bytes& bytes : world_.golden->blocks()) {
    const auto block = validation::ParsedBlock::Parse(bytes).value();
    for (std::size_t i = 0; i < block.transactions.size(); ++i) {
      EXPECT_TRUE(world_.ledger->reader().ReadTransaction(block.number(), i).value().view() ==
                  block.view.transactions[i]);
      const validation::Transaction& transaction = block.transactions[i];
      if (transaction.form != validation::Code::kValid || !transaction.results) continue;
      writes += CompareWrites(transaction, {.block = block.number(), .transaction = i});
    }
    EXPECT_EQ(world_.ledger->reader().ReadTransaction(block.number(), block.transactions.size()).error().code,
              base::ErrorCode::kNotFound);
  }
  EXPECT_GT(writes, 50U);
}

TEST_F(SingleTransactions, AHistoryNeedsNoWholeBlock) {
  const ValidatedBlocks blocks = world_.committer->blocks();
  const auto versions = blocks.VersionsOf("s", "a", 1).value();
  std::string block_key("mychannel\0n", 11);
  ledger::AppendOrderPreserving(block_key, versions.at(0).block);
  base::IndexBatch batch;
  batch.Delete(block_key);
  ASSERT_TRUE(world_.index->Write(batch, true));
  ASSERT_FALSE(blocks.Read(versions[0].block));
  EXPECT_TRUE(blocks.ReadChanges("s", "a", versions));
}

TEST_F(SingleTransactions, TheHashesOfABlockNeedOnlyItsHeaderAndAreNeverWrong) {
  const ValidatedBlocks blocks = world_.committer->blocks();
  const std::uint64_t last = blocks.height() - 1;
  const auto header = ledger::ParseBlock(world_.golden->blocks().back()).value().header;
  const std::string path = "chains/mychannel/blockfile_000000";
  const std::string file = world_.disk.OpenForRead(path).value()->ReadAt(0, 1 << 30).value();
  const auto replace_file = [&](const std::string& content) {
    ASSERT_TRUE(ledger::WriteFileOnce(world_.disk, "chains/mychannel", "blockfile_000000", content));
  };
  std::string damaged = file;
  damaged[file.size() - 100] ^= 1;
  replace_file(damaged);
  ASSERT_FALSE(blocks.Read(last));
  EXPECT_EQ(blocks.ReadHashes(last).value().own, header.Hash().view());
  EXPECT_EQ(blocks.ReadHashes(last).value().previous, header.previous_hash);
  damaged = file;
  damaged[file.rfind(header.previous_hash)] ^= 1;
  replace_file(damaged);
  EXPECT_EQ(blocks.ReadHashes(last).error().code, base::ErrorCode::kCorrupt);
  EXPECT_EQ(blocks.ReadHashes(last + 1).error().code, base::ErrorCode::kNotFound);
}

TEST_F(SingleTransactions, TheBlockIsReadIfThePlaceOfATransactionIsWrong) {
  const ValidatedBlocks blocks = world_.committer->blocks();
  const auto versions = blocks.VersionsOf("s", "a", 1).value();
  const validation::KeyChange expected = blocks.ReadChanges("s", "a", versions).value().at(0);
  for (const std::string& place : {std::string("\0\0\x05", 3), std::string("\xff"), std::string("\x09\x01\x01")}) {
    base::IndexBatch batch;
    batch.Put(PlaceKey(versions[0]), place);
    ASSERT_TRUE(world_.index->Write(batch, true));
    const auto read = world_.ledger->reader().ReadTransaction(versions[0].block, versions[0].transaction);
    EXPECT_TRUE(place == "\xff" ? !read : validation::ParseTransaction(read.value()).id == expected.transaction_id);
    const validation::KeyChange change = blocks.ReadChanges("s", "a", versions).value().at(0);
    EXPECT_EQ(change.transaction_id, expected.transaction_id);
    EXPECT_EQ(change.value, expected.value);
  }
}

}  // namespace
}  // namespace grapevine::committer
