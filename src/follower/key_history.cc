#include "follower/key_history.h"

#include <optional>
#include <utility>
#include <vector>

#include "ledger/block.h"

namespace grapevine::follower {

using base::ErrorCode;
using base::Fail;
using base::Result;
using validation::KeyHistory;

Result<KeyHistory> ReadKeyHistory(const JudgedBlocks& blocks, base::ByteView chaincode, base::ByteView key,
                                  const KeyHistoryLimits& limits) {
  if (blocks.state() == nullptr) return Fail(ErrorCode::kUnavailable, "the world state is not open");
  std::vector<state::Version> versions;
  const auto scanned = blocks.state()->HistoryOf(chaincode, key, [&](const state::Version& version) {
    if (version.block < blocks.height()) versions.push_back(version);
    return versions.size() <= limits.max_changes;
  });
  if (!scanned) return std::unexpected(scanned.error());
  const auto genesis = blocks.state()->VerdictOf(0);
  KeyHistory history{.changes = {}, .is_complete = genesis && *genesis};
  std::size_t value_bytes = 0;
  base::Bytes block;
  std::optional<ledger::BlockView> view;  // the parsed block
  for (const state::Version& version : versions) {
    if (history.changes.size() == limits.max_changes || value_bytes > limits.max_value_bytes) {
      history.is_complete = false;
      break;
    }
    if (!view || view->header.number != version.block) {
      auto read = blocks.Read(version.block);
      if (!read && read.error().code == ErrorCode::kNotFound) {  // the ledger begins later than the state
        history.is_complete = false;
        break;
      }
      if (!read) return std::unexpected(read.error());
      block = std::move(*read);
      auto parsed = ledger::ParseBlock(block);
      if (!parsed) return std::unexpected(parsed.error());
      view = std::move(*parsed);
    }
    if (version.transaction >= view->transactions.size()) {
      return Fail(ErrorCode::kCorrupt, "block {} does not have transaction {}", version.block, version.transaction);
    }
    history.changes.push_back(
        validation::FindKeyChange(view->transactions[version.transaction], chaincode, key, version));
    if (history.changes.back().value) value_bytes += history.changes.back().value->size();
  }
  return history;
}

}  // namespace grapevine::follower
