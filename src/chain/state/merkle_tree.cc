#include "state/merkle_tree.h"

#include "crypto/hash.h"
#include "wire/field_writer.h"

namespace grapevine::state {
namespace {

std::string HashOfAll(const std::vector<std::string>& hashes) {
  crypto::Hasher hasher;
  for (const std::string& hash : hashes) hasher.Update(hash);
  return hasher.Finish().ToString();
}

}  // namespace

bool MerkleTree::Add(base::ByteView key, const Version& version) {
  const std::string written_by = wire::FieldWriter().Integer(1, version.block).Integer(2, version.transaction).Take();
  rows_ += wire::FieldWriter().Element(1, wire::FieldWriter().Bytes(1, key).Element(2, written_by).Take()).Take();
  if (++row_count_ <= max_degree_) return false;
  CompleteLeaf();
  return true;
}

void MerkleTree::CompleteLeaf() {
  levels_[0].push_back(crypto::Sha256(rows_).ToString());
  rows_.clear();
  row_count_ = 0;
  for (std::size_t i = 0; levels_[i].size() > max_degree_; ++i) {
    if (i + 1 == levels_.size()) levels_.emplace_back();
    levels_[i + 1].push_back(HashOfAll(levels_[i]));
    levels_[i].clear();
  }
}

void MerkleTree::Finish() {
  if (levels_.size() == 1 && levels_[0].empty()) return;
  if (row_count_ > 0) CompleteLeaf();
  for (std::size_t i = 0; i + 1 < levels_.size(); ++i) {
    if (levels_[i].empty()) continue;
    levels_[i + 1].push_back(levels_[i].size() == 1 ? levels_[i][0] : HashOfAll(levels_[i]));
    levels_[i].clear();
  }
  if (levels_.back().size() > max_degree_) levels_.push_back({HashOfAll(levels_.back())});
}

}  // namespace grapevine::state
