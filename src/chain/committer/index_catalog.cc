#include "committer/index_catalog.h"

#include <optional>
#include <utility>

#include "ledger/block_index.h"
#include "ledger/varint.h"
#include "query/sort_key.h"
#include "state/state_keys.h"

namespace grapevine::committer {
namespace {

void AppendCatalogText(std::string& out, base::ByteView text) {
  ledger::AppendVarint(out, text.size());
  out += text;
}

std::optional<StoredIndex> TakeStoredIndex(ledger::ByteReader& reader) {
  const auto number = reader.Varint();
  const auto phase = reader.Varint();
  const auto next = reader.LengthPrefixed();
  const auto chaincode = reader.LengthPrefixed();
  const auto columns = reader.Varint();
  if (!number || !phase || !next || !chaincode || !columns) return std::nullopt;
  if (*phase > static_cast<std::uint64_t>(StoredIndex::Phase::kRemoving)) return std::nullopt;
  StoredIndex index{.number = *number,
                    .fields = {.chaincode = std::string(*chaincode), .columns = {}},
                    .phase = static_cast<StoredIndex::Phase>(*phase),
                    .next = std::string(*next)};
  while (index.fields.columns.size() < *columns) {
    const auto column = reader.LengthPrefixed();
    if (!column) return std::nullopt;
    index.fields.columns.emplace_back(*column);
  }
  return index;
}

std::unexpected<base::Error> DamagedCatalog() {
  return base::Fail(base::ErrorCode::kCorrupt,
                    "the world state's list of indexes does not decode; it must be rebuilt from the blocks");
}

}  // namespace

base::Result<std::uint64_t> ReadStateHeight(const OpenState& state) {
  GRAPEVINE_ASSIGN(const auto& savepoint, state.store.ReadSavepoint());
  return savepoint ? savepoint->block + 1 : 0;
}

base::Result<IndexCatalog> ReadIndexCatalog(const OpenState& state, const query::Collator& collator) {
  GRAPEVINE_ASSIGN(const auto& stored, state.index->Get(state::kQueryIndexKind));
  if (!stored) return IndexCatalog();
  GRAPEVINE_ASSIGN(const auto& height, ReadStateHeight(state));
  ledger::ByteReader reader(*stored);
  const auto updated_to = reader.Varint();
  const auto version = reader.LengthPrefixed();
  if (!updated_to || !version) return DamagedCatalog();
  IndexCatalog catalog{.indexes = {},
                       .is_outdated = *updated_to != height || *version != query::SortKeyVersion(collator),
                       .height = height};
  while (!reader.empty()) {
    auto index = TakeStoredIndex(reader);
    if (!index) return DamagedCatalog();
    catalog.indexes.push_back(std::move(*index));
  }
  return catalog;
}

// An empty catalog is stored, too. Searches for the keys before it stop there, instead of passing all removed entries.
void PutIndexCatalog(const IndexCatalog& catalog, const query::Collator& collator, base::IndexBatch& batch) {
  std::string encoded;
  ledger::AppendVarint(encoded, catalog.height);
  AppendCatalogText(encoded, query::SortKeyVersion(collator));
  for (const StoredIndex& index : catalog.indexes) {
    ledger::AppendVarint(encoded, index.number);
    ledger::AppendVarint(encoded, static_cast<std::uint64_t>(index.phase));
    AppendCatalogText(encoded, index.next);
    AppendCatalogText(encoded, index.fields.chaincode);
    ledger::AppendVarint(encoded, index.fields.columns.size());
    for (const std::string& column : index.fields.columns) AppendCatalogText(encoded, column);
  }
  batch.Put(std::string(state::kQueryIndexKind), std::move(encoded));
}

std::string EntryPrefix(const StoredIndex& index) {
  std::string prefix(state::kQueryIndexKind);
  ledger::AppendOrderPreserving(prefix, index.number);
  return prefix;
}

}  // namespace grapevine::committer
