#include "state/transaction_writes.h"

#include <cstdint>
#include <map>
#include <optional>
#include <tuple>

namespace grapevine::state {
namespace {

using base::ByteView;
using base::Result;

// What one transaction does to one key. The kinds add up, as a byte: a transaction that does the same twice to a key
// gets what the sum stands for.
struct KeyOperations {
  static constexpr std::uint8_t kPut = 1;
  static constexpr std::uint8_t kSetMetadata = 2;
  static constexpr std::uint8_t kRemoveMetadata = 4;
  static constexpr std::uint8_t kDelete = 8;

  std::uint8_t sum = 0;
  ByteView value;                                 // the last put's value
  const MetadataWrite* metadata_write = nullptr;  // the last one with entries

  std::string Metadata() const { return metadata_write == nullptr ? std::string() : metadata_write->Stored(); }
};

using KeyName = std::tuple<ByteView, ByteView, ByteView>;  // namespace, collection or nothing, key
using TransactionOperations = std::map<KeyName, KeyOperations>;

// Endorsers list the keys in ascending order, so that the hint spares the search.
KeyOperations& EntryOf(const KeyName& name, TransactionOperations& operations) {
  return operations.try_emplace(operations.end(), name)->second;
}

void Collect(ByteView name_space, ByteView collection, const std::vector<KeyWrite>& writes,
             const std::vector<MetadataWrite>& metadata_writes, TransactionOperations& operations) {
  for (const KeyWrite& write : writes) {
    KeyOperations& key = EntryOf({name_space, collection, write.key}, operations);
    key.sum += write.is_delete ? KeyOperations::kDelete : KeyOperations::kPut;
    if (!write.is_delete) key.value = write.value;
  }
  for (const MetadataWrite& write : metadata_writes) {
    KeyOperations& key = EntryOf({name_space, collection, write.key}, operations);
    key.sum += write.entries.empty() ? KeyOperations::kRemoveMetadata : KeyOperations::kSetMetadata;
    if (!write.entries.empty()) key.metadata_write = &write;
  }
}

TransactionOperations OperationsOf(const ReadWriteSet& set) {
  TransactionOperations operations;
  for (const NamespaceSet& part : set.namespaces) {
    Collect(part.name, {}, part.writes, part.metadata_writes, operations);
    for (const CollectionSet& collection : part.collections) {
      Collect(part.name, collection.name, collection.writes, collection.metadata_writes, operations);
    }
  }
  return operations;
}

Result<std::optional<StoredValue>> Previous(const KeyName& name, const StateReader& state, const UpdateBatch& batch) {
  const auto& [name_space, collection, key] = name;
  if (const StoredValue* change = FindChange(batch, name_space, collection, key)) return *change;
  if (collection.empty()) return state.Get(name_space, key);
  return state.Get(HashedNamespace(name_space, collection), key);
}

Result<std::string> PreviousMetadata(const KeyName& name, const StateReader& state, const UpdateBatch& batch) {
  const auto& [name_space, collection, key] = name;
  if (const StoredValue* change = FindChange(batch, name_space, collection, key)) return change->metadata;
  if (collection.empty()) return state.MetadataOf(name_space, key);
  return state.MetadataOf(HashedNamespace(name_space, collection), key);
}

// What the key becomes; nothing if the transaction does not change it after all.
Result<std::optional<StoredValue>> Outcome(const KeyName& name, const KeyOperations& operations,
                                           const StateReader& state, const UpdateBatch& batch) {
  const bool puts = (operations.sum & KeyOperations::kPut) != 0;
  const bool sets_metadata = (operations.sum & (KeyOperations::kSetMetadata | KeyOperations::kRemoveMetadata)) != 0;
  StoredValue outcome;
  if ((operations.sum & KeyOperations::kDelete) != 0) return outcome;
  if (puts && sets_metadata) {
    outcome.value = operations.value;
    outcome.metadata = operations.Metadata();
    return outcome;
  }
  if (operations.sum <= KeyOperations::kPut) {
    auto metadata = PreviousMetadata(name, state, batch);
    if (!metadata) return std::unexpected(metadata.error());
    outcome.value = operations.value;
    outcome.metadata = std::move(*metadata);
  } else {
    auto previous = Previous(name, state, batch);
    if (!previous) return previous;
    if (!*previous) return std::nullopt;
    outcome.value = std::move((*previous)->value);
    outcome.metadata = operations.Metadata();
  }
  if (outcome.value.empty()) {
    return base::Fail(base::ErrorCode::kInvalid, "a write of metadata alone concerns a key that the block deletes");
  }
  return outcome;
}

}  // namespace

Result<void> AddWrites(const ReadWriteSet& set, const Version& version, const StateReader& state, UpdateBatch& batch) {
  for (const auto& [name, of_key] : OperationsOf(set)) {
    auto outcome = Outcome(name, of_key, state, batch);
    if (!outcome) return std::unexpected(outcome.error());
    if (!*outcome) continue;
    (*outcome)->version = version;
    const auto& [name_space, collection, key] = name;
    NamespaceChanges& changes = batch[std::string(name_space)];
    KeyChanges& keys = collection.empty() ? changes.keys : changes.collections[std::string(collection)];
    keys.insert_or_assign(std::string(key), std::move(**outcome));
  }
  return {};
}

std::vector<ValueChange> ValueChanges(const ReadWriteSet& set) {
  std::vector<ValueChange> changes;
  for (const auto& [name, of_key] : OperationsOf(set)) {
    const bool is_deleted = (of_key.sum & KeyOperations::kDelete) != 0;
    if (!is_deleted && (of_key.sum & KeyOperations::kPut) == 0) continue;
    const auto& [name_space, collection, key] = name;
    changes.push_back({.name_space = name_space,
                       .collection = collection,
                       .key = key,
                       .value = is_deleted ? std::nullopt : std::optional(of_key.value)});
  }
  return changes;
}

}  // namespace grapevine::state
