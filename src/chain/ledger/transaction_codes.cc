#include "ledger/transaction_codes.h"

namespace grapevine::ledger {

base::Result<base::ByteView> TransactionCodes(const BlockView& block) {
  const base::ByteView codes =
      block.metadata.size() > kTransactionsFilterSlot ? block.metadata[kTransactionsFilterSlot] : base::ByteView();
  if (codes.size() == block.transactions.size()) return codes;
  return base::Fail(base::ErrorCode::kCorrupt, "block {} has {} codes for {} transactions", block.header.number,
                    codes.size(), block.transactions.size());
}

base::Result<base::ByteView> RecordedCommitHash(const BlockView& block) {
  if (block.metadata.size() <= kCommitHashSlot) return base::ByteView();
  GRAPEVINE_ASSIGN(const auto& slot, msp::ParseBlockMetadata(block.metadata[kCommitHashSlot]));
  return slot.value;
}

}  // namespace grapevine::ledger
