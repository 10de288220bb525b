#include "state/metadata_namespaces.h"

#include <algorithm>
#include <utility>

#include "ledger/varint.h"
#include "state/state_keys.h"

namespace grapevine::state {

void AddNamespacesWithMetadata(const UpdateBatch& updates, Namespaces& namespaces) {
  const auto have_metadata = [](const KeyChanges& keys) {
    return std::ranges::any_of(keys.All(), [](const ChangedKey& change) { return !change.metadata.empty(); });
  };
  for (const auto& [chaincode, changes] : updates) {
    if (have_metadata(changes.keys)) namespaces.insert(chaincode);
    for (const auto& [collection, keys] : changes.collections) {
      if (have_metadata(keys)) namespaces.insert(HashedNamespace(chaincode, collection));
    }
  }
}

void PutNamespacesWithMetadata(const Namespaces& namespaces, std::uint64_t height, base::IndexBatch& batch) {
  std::string encoded;
  ledger::AppendVarint(encoded, height);
  for (const std::string& name : namespaces) {
    ledger::AppendVarint(encoded, name.size());
    encoded += name;
  }
  batch.Put(std::string(kMetadataKey), std::move(encoded));
}

base::Result<std::optional<Namespaces>> ReadNamespacesWithMetadata(const base::KeyValueIndex& index,
                                                                   std::uint64_t height) {
  GRAPEVINE_ASSIGN(const auto& stored, index.Get(kMetadataKey));
  if (!stored) return height == 0 ? std::optional(Namespaces()) : std::nullopt;
  ledger::ByteReader reader(*stored);
  if (reader.Varint() != height) return std::nullopt;
  Namespaces namespaces;
  while (!reader.empty()) {
    const auto name = reader.LengthPrefixed();
    if (!name) return std::nullopt;
    namespaces.emplace(*name);
  }
  return namespaces;
}

}  // namespace grapevine::state
