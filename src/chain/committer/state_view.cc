#include "committer/state_view.h"

#include "ledger/transaction_codes.h"
#include "ledger/transaction_id.h"

namespace grapevine::committer {

namespace {

HashedKey ToHashedKey(base::ByteView key_hash, const state::StoredValue& value) {
  return {.key_hash = std::string(key_hash),
          .value_hash = value.value,
          .block = value.version.block,
          .transaction = value.version.transaction};
}

}  // namespace

base::Result<ledger::BlockRun> StateView::ReadRun(std::uint64_t first, std::uint64_t last,
                                                  std::size_t max_bytes) const {
  return ledger::ReadRunSingly(first, last, max_bytes, [this](std::uint64_t number) { return Read(number); });
}

base::Result<ledger::TransactionLocation> StateView::FindValidated(base::ByteView id) const {
  GRAPEVINE_ASSIGN(const auto& block, ReadByTransactionId(id));
  GRAPEVINE_ASSIGN(const auto& view, ledger::ParseBlock(block));
  GRAPEVINE_ASSIGN(const auto& codes, ledger::TransactionCodes(view));
  for (std::size_t i = 0; i < codes.size(); ++i) {
    if (ledger::TransactionId(view.transactions[i]) != id) continue;
    return ledger::TransactionLocation{view.header.number, i, static_cast<std::uint8_t>(codes[i])};
  }
  return base::Fail(base::ErrorCode::kCorrupt, "block {} does not have transaction [{}]", view.header.number, id);
}

base::Result<base::Bytes> StateView::ReadEnvelope(const ledger::TransactionLocation& location) const {
  const auto block = Read(location.block);
  GRAPEVINE_ASSIGN(const auto& view, block ? ledger::ParseBlock(*block) : std::unexpected(block.error()));
  if (location.index < view.transactions.size()) return block->Slice(view.transactions[location.index]);
  return base::Fail(base::ErrorCode::kNotFound, "block {} has no transaction {}", location.block, location.index);
}

base::Result<std::optional<HashedKey>> StateView::KeyOf(base::ByteView chaincode, base::ByteView collection,
                                                        base::ByteView key_hash) const {
  GRAPEVINE_ASSIGN(const auto& value, Get(state::HashedNamespace(chaincode, collection), key_hash));
  if (!value) return std::nullopt;
  return ToHashedKey(key_hash, *value);
}

base::Result<std::vector<HashedKey>> StateView::KeysOf(base::ByteView chaincode, base::ByteView collection,
                                                       const std::string& after, std::size_t max) const {
  std::vector<HashedKey> keys;
  const auto scanned = Scan(state::HashedNamespace(chaincode, collection), after.empty() ? after : after + '\0', {},
                            [&](base::ByteView key, const state::StoredValue& value) {
                              keys.push_back(ToHashedKey(key, value));
                              return keys.size() < max;
                            });
  if (!scanned) return std::unexpected(scanned.error());
  return keys;
}

}  // namespace grapevine::committer
