// The tree of hashes that summarises the rows of a long range query (docs/protocol/state.md#range-summaries).
//
// One thread at a time.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "state/read_write_set.h"

namespace grapevine::state {

class MerkleTree {
 public:
  // A node has up to max_degree + 1 children; fewer than 3 are not possible.
  static constexpr std::uint32_t kMinDegree = 2;
  explicit MerkleTree(std::uint32_t max_degree) : max_degree_(max_degree) {}

  // Whether the row completed a leaf.
  bool Add(base::ByteView key, const Version& version);
  // Folds what is not full. Without a complete leaf there is no summary: hashes() stays empty.
  void Finish();

  // The topmost level, counted from 1, and the hashes of its complete nodes.
  std::uint32_t level() const { return static_cast<std::uint32_t>(levels_.size()); }
  const std::vector<std::string>& hashes() const { return levels_.back(); }

 private:
  void CompleteLeaf();

  std::uint32_t max_degree_;
  std::string rows_;  // the serialised rows of the incomplete leaf
  std::uint32_t row_count_ = 0;
  std::vector<std::vector<std::string>> levels_ = std::vector<std::vector<std::string>>(1);
};

}  // namespace grapevine::state
