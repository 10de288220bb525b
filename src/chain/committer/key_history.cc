#include "committer/key_history.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "ledger/block.h"

namespace grapevine::committer {

using base::ErrorCode;
using base::Fail;
using base::Result;
using validation::KeyChange;
using validation::KeyHistory;

Result<std::vector<KeyChange>> StateView::ReadChanges(base::ByteView chaincode, base::ByteView key,
                                                      std::span<const state::Version> versions) const {
  std::vector<KeyChange> changes;
  base::Bytes block;
  std::optional<ledger::BlockView> view;  // borrows from the block
  for (const state::Version& version : versions) {
    if (!view || view->header.number != version.block) {
      GRAPEVINE_ASSIGN(block, Read(version.block));
      GRAPEVINE_ASSIGN(view, ledger::ParseBlock(block));
    }
    if (version.transaction >= view->transactions.size()) {
      return Fail(ErrorCode::kCorrupt, "block {} does not have transaction {}", version.block, version.transaction);
    }
    changes.push_back(validation::FindKeyChange(view->transactions[version.transaction], chaincode, key, version));
  }
  return changes;
}

// It reads single transactions. Where that fails, the whole blocks give the answer or the more precise error.
Result<std::vector<KeyChange>> ValidatedBlocks::ReadChanges(base::ByteView chaincode, base::ByteView key,
                                                            std::span<const state::Version> versions) const {
  std::vector<KeyChange> changes;
  for (const state::Version& version : versions) {
    if (!is_open() || version.block >= height_) break;
    const auto transaction = blocks_.ReadTransaction(version.block, version.transaction);
    if (!transaction) break;
    changes.push_back(validation::FindKeyChange(*transaction, chaincode, key, version));
  }
  if (changes.size() < versions.size()) return StateView::ReadChanges(chaincode, key, versions);
  return changes;
}

// It reads one block at a time, so that no block is read beyond the limit.
Result<std::vector<KeyChange>> StateView::ReadChanges(base::ByteView chaincode, base::ByteView key,
                                                      std::span<const state::Version> versions,
                                                      std::size_t max_bytes) const {
  std::vector<KeyChange> changes;
  std::size_t bytes = 0;
  while (!versions.empty() && bytes <= max_bytes) {
    std::size_t count = 1;
    while (count < versions.size() && versions[count].block == versions[0].block) ++count;
    GRAPEVINE_ASSIGN(auto&& of_block, ReadChanges(chaincode, key, versions.first(count)));
    for (KeyChange& change : of_block) {
      if (bytes > max_bytes) break;
      if (change.value) bytes += change.value->size();
      changes.push_back(std::move(change));
    }
    versions = versions.subspan(count);
  }
  return changes;
}

Result<KeyHistory> StateView::ReadHistory(base::ByteView chaincode, base::ByteView key) const {
  return ReadKeyHistory(*this, chaincode, key);
}

Result<KeyHistory> ReadKeyHistory(const StateView& state, base::ByteView chaincode, base::ByteView key,
                                  const KeyHistoryLimits& limits) {
  // One more than the limit shows whether the history goes on.
  GRAPEVINE_ASSIGN(const auto& versions,
                   state.VersionsOf(chaincode, key, std::max(limits.max_changes, limits.max_changes + 1)));
  const auto newest = std::span(versions).first(std::min(versions.size(), limits.max_changes));
  GRAPEVINE_ASSIGN(auto&& changes, state.ReadChanges(chaincode, key, newest, limits.max_value_bytes));
  const bool is_complete = state.first_block() == 0 && changes.size() == versions.size();
  return KeyHistory{.changes = std::move(changes), .is_complete = is_complete};
}

}  // namespace grapevine::committer
