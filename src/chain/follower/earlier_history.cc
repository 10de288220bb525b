#include "follower/earlier_history.h"

#include <utility>

#include "common/common.pb.h"
#include "ledger/transaction_codes.h"
#include "state/earlier_blocks.h"
#include "state/transaction_writes.h"
#include "validation/parsed_block.h"
#include "validation/validation_code.h"

namespace grapevine::follower {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

Result<state::BlockChanges> RecordedChangesOf(base::Bytes serialized) {
  GRAPEVINE_ASSIGN(const auto& block, validation::ParsedBlock::Parse(std::move(serialized)));
  const auto codes = ledger::TransactionCodes(block.view);
  const auto commit_hash = ledger::RecordedCommitHash(block.view);
  if (!codes || !commit_hash || codes->contains(ledger::kNotValidated)) {
    return Fail(ErrorCode::kInvalid,
                "block {} precedes it, and has lost its validation codes: restore the block files, or unjoin the "
                "channel and join it by a snapshot",
                block.number());
  }
  state::BlockChanges changes;
  changes.number = block.number();
  changes.codes = *codes;
  changes.commit_hash = *commit_hash;
  for (std::size_t i = 0; i < codes->size(); ++i) {
    const validation::Transaction& transaction = block.transactions[i];
    const bool is_valid = (*codes)[i] == static_cast<char>(validation::Code::kValid);
    if (!is_valid || transaction.type != ::common::ENDORSER_TRANSACTION || !transaction.results) continue;
    state::AddHistory(*transaction.results, i, changes.history);
  }
  return changes;
}

}  // namespace

Result<void> ImportEarlierHistory(const ledger::BlockReader& blocks, std::uint64_t last_block,
                                  base::KeyValueIndex& state, const std::stop_token& stop) {
  for (std::uint64_t end = last_block + 1; end > 0; --end) {
    if (stop.stop_requested()) return Fail(ErrorCode::kCancelled, "the peer is stopping");
    auto block = blocks.Read(end - 1);
    if (!block && block.error().code == ErrorCode::kNotFound) break;
    if (!block) return Fail(ErrorCode::kIo, "{}", block.error().message);
    GRAPEVINE_ASSIGN(const auto& changes, RecordedChangesOf(std::move(*block)));
    GRAPEVINE_TRY(state::AddEarlierBlock(state, changes));
  }
  return {};
}

}  // namespace grapevine::follower
