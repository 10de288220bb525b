// Summaries of long range queries have the shape that endorsers give them.
#include "state/merkle_tree.h"

#include <gtest/gtest.h>

#include "crypto/hash.h"

namespace grapevine::state {
namespace {

using Hashes = std::vector<std::string>;

// The serialised QueryReads of row `a`, `b` ... written by (1,0).
std::string Row(char name) { return std::string("\x0a\x07\x0a\x01", 4) + name + std::string("\x12\x02\x08\x01", 4); }

// Hashes of the leaves over `rows` rows named a, b, c ... in turn.
Hashes Leaves(std::size_t rows, std::size_t per_leaf) {
  Hashes leaves;
  for (std::size_t first = 0; first < rows; first += per_leaf) {
    std::string leaf;
    for (std::size_t i = first; i < std::min(rows, first + per_leaf); ++i) leaf += Row(static_cast<char>('a' + i % 26));
    leaves.push_back(crypto::Sha256(leaf).ToString());
  }
  return leaves;
}

std::string HashOf(const Hashes& hashes, std::size_t first, std::size_t count) {
  std::string all;
  for (std::size_t i = first; i < first + count; ++i) all += hashes.at(i);
  return crypto::Sha256(all).ToString();
}

MerkleTree TreeOf(std::uint32_t degree, std::size_t rows) {
  MerkleTree tree(degree);
  for (std::size_t i = 0; i < rows; ++i) tree.Add(std::string(1, static_cast<char>('a' + i % 26)), {1, 0});
  tree.Finish();
  return tree;
}

TEST(MerkleTree, LeavesAlone) {
  const MerkleTree tree = TreeOf(3, 9);
  EXPECT_EQ(tree.level(), 1U);
  EXPECT_EQ(tree.hashes(), Leaves(9, 4));
}

TEST(MerkleTree, TwoLevels) {
  const Hashes leaves = Leaves(25, 4);
  const MerkleTree tree = TreeOf(3, 25);
  EXPECT_EQ(tree.level(), 2U);
  EXPECT_EQ(tree.hashes(), (Hashes{HashOf(leaves, 0, 4), HashOf(leaves, 4, 3)}));
}

TEST(MerkleTree, ASingleNodeClimbsUnchanged) {
  const Hashes leaves = Leaves(65, 4);
  Hashes second;
  for (std::size_t i = 0; i < 4; ++i) second.push_back(HashOf(leaves, 4 * i, 4));
  const MerkleTree tree = TreeOf(3, 65);
  EXPECT_EQ(tree.level(), 3U);
  EXPECT_EQ(tree.hashes(), (Hashes{HashOf(second, 0, 4), leaves[16]}));
}

TEST(MerkleTree, TheTopmostLevelIsFoldedAtTheEnd) {
  const Hashes leaves = Leaves(24, 3);
  const Hashes second = {HashOf(leaves, 0, 3), HashOf(leaves, 3, 3), HashOf(leaves, 6, 2)};
  const MerkleTree tree = TreeOf(2, 24);
  EXPECT_EQ(tree.level(), 3U);
  EXPECT_EQ(tree.hashes(), Hashes{HashOf(second, 0, 3)});
}

TEST(MerkleTree, FewRowsHaveNoSummary) {
  EXPECT_TRUE(TreeOf(50, 50).hashes().empty());
  EXPECT_EQ(TreeOf(50, 51).hashes().size(), 1U);
}

}  // namespace
}  // namespace grapevine::state
