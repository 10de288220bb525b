#include "committer/collection_history.h"

#include <gtest/gtest.h>

#include <fstream>
#include <iterator>
#include <set>

#include "committer/committer_world.h"
#include "ledger/varint.h"

namespace grapevine::committer {
namespace {

using testing::CommitterWorld;

// Block and package of each definition with collections, newest first, by chaincode.
using Entries = std::map<std::string, std::vector<std::pair<std::uint64_t, std::string>>>;

// As Fabric's peers put it into a snapshot: keys end with the complement of the block's number.
Entries RecordedEntries(const std::string& chain) {
  std::ifstream file(grapevine::testing::TestData() / "validation" / chain / "snapshot" / "confighistory.data",
                     std::ios::binary);
  const std::string content(std::istreambuf_iterator<char>(file), {});
  constexpr base::ByteView kBegin("slscc\0", 6);
  constexpr base::ByteView kEnd = "~collection";
  Entries entries;
  for (ledger::ByteReader reader(base::ByteView(content).substr(1)); !reader.empty();) {
    const base::ByteView key = reader.LengthPrefixed().value();
    std::uint64_t complement = 0;
    for (const char byte : key.substr(key.size() - 8)) complement = complement << 8 | static_cast<std::uint8_t>(byte);
    entries[std::string(key.substr(kBegin.size(), key.size() - 8 - kEnd.size() - kBegin.size()))].emplace_back(
        ~complement, reader.LengthPrefixed().value());
  }
  return entries;
}

class CollectionHistoryTest : public ::testing::TestWithParam<std::string> {};

TEST_P(CollectionHistoryTest, KnowsWhatFabricsPeersRecorded) {
  CommitterWorld world(GetParam());
  world.Start();
  world.CommitAll();
  ASSERT_TRUE(world.Reaches(world.golden->blocks().size()));
  CollectionHistory history(world.committer->blocks());
  Entries entries;
  const auto chaincodes = history.Chaincodes().value();
  for (const std::string& chaincode : chaincodes) {
    const auto blocks = history.DefinedIn(chaincode).value();
    for (const std::uint64_t block : blocks) {
      const std::string package = history.PackageBefore(chaincode, block + 1).value();
      if (!package.empty()) entries[chaincode].emplace_back(block, package);
    }
  }
  EXPECT_FALSE(entries.empty());
  EXPECT_EQ(entries, RecordedEntries(GetParam()));
}

TEST_P(CollectionHistoryTest, NoBlockThatTouchesOrDefinesACollectionIsSaidToBePublic) {
  CommitterWorld world(GetParam());
  world.Start();
  std::set<std::uint64_t> concerned;
  for (const auto& [chaincode, entries] : RecordedEntries(GetParam())) {
    for (const auto& [block, package] : entries) concerned.insert(block);
  }
  std::size_t skipped = 0;
  for (std::uint64_t number = 0; number < world.golden->blocks().size(); ++number) {
    const auto block = validation::ParsedBlock::Parse(world.golden->blocks()[number]).value();
    for (const validation::Transaction& transaction : block.transactions) {
      if (!transaction.results) continue;
      for (const state::NamespaceSet& set : transaction.results->namespaces) {
        if (!set.collections.empty()) concerned.insert(number);
      }
    }
    if (number % 16 == 15) world.Start();  // a restart knows nothing of earlier blocks
    world.Commit(1);
    ASSERT_TRUE(world.Reaches(number + 1));
    const ValidatedBlocks blocks = world.committer->blocks();
    for (const std::uint64_t other : concerned) EXPECT_FALSE(other <= number && blocks.IsPublic(other)) << other;
    skipped += blocks.IsPublic(number) ? 1 : 0;
  }
  EXPECT_GT(skipped, 0U);
}

INSTANTIATE_TEST_SUITE_P(Chains, CollectionHistoryTest,
                         ::testing::Values("policies", "state", "malformed", "legacy", "couch", "random"),
                         [](const auto& chain) { return chain.param; });

TEST(CollectionHistoryTimeTest, AnswersForTheTransactionsOfABlock) {
  CommitterWorld world("policies");
  world.Start();
  world.Commit(35);
  ASSERT_TRUE(world.Reaches(35));
  const auto recorded = RecordedEntries("policies").at("life");  // in blocks 37, 34, 31 and 28
  CollectionHistory history(world.committer->blocks());
  EXPECT_EQ(history.PackageBefore("life", 28).value(), "");
  EXPECT_EQ(history.PackageBefore("life", 29).value(), recorded[3].second);
  EXPECT_EQ(history.PackageBefore("life", 31).value(), recorded[3].second);
  EXPECT_EQ(history.PackageBefore("life", 32).value(), recorded[2].second);
  EXPECT_EQ(history.PackageBefore("life", 35).value(), recorded[1].second);
  EXPECT_EQ(history.PackageBefore("another", 35).value(), "");
  EXPECT_EQ(history.DefinedIn("life").value(), (std::vector<std::uint64_t>{34, 31, 28}));

  // What comes later is no part of it, although the state has it.
  CollectionHistory early(ValidatedBlocks(world.ledger->reader(), std::shared_ptr<const OpenState>(), 35));
  EXPECT_EQ(early.PackageBefore("life", 35).error().code, base::ErrorCode::kUnavailable);
}

TEST(CollectionHistoryTimeTest, TheNewestDefinitionNeedsNoBlock) {
  CommitterWorld world("policies");
  world.Start();
  world.Commit(35);
  ASSERT_TRUE(world.Reaches(35));
  ASSERT_TRUE(world.disk.Remove("chains/mychannel/blockfile_000000"));
  CollectionHistory history(world.committer->blocks());
  EXPECT_EQ(history.PackageBefore("life", 35).value_or(""), RecordedEntries("policies").at("life")[1].second);
}

}  // namespace
}  // namespace grapevine::committer
