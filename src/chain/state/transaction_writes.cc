#include "state/transaction_writes.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <tuple>
#include <utility>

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

  ByteView key;
  std::uint8_t sum = 0;
  ByteView value{};                               // the last put's value
  const MetadataWrite* metadata_write = nullptr;  // the last one with entries

  std::string Metadata() const { return metadata_write == nullptr ? std::string() : metadata_write->Stored(); }
};

using KeyName = std::tuple<ByteView, ByteView, ByteView>;  // namespace, collection or nothing, key

// Points to one write of a transaction, which is of either kind.
struct KeyOperation {
  std::size_t place = 0;  // It is the index in the list before sorting.
  const KeyWrite* write = nullptr;
  const MetadataWrite* metadata_write = nullptr;

  ByteView key() const { return write != nullptr ? write->key : metadata_write->key; }
};
// The operations of each namespace and collection are sorted by key. Those of one key keep their order.
using TransactionOperations = std::map<std::pair<ByteView, ByteView>, std::vector<KeyOperation>>;

void Collect(ByteView name_space, ByteView collection, const std::vector<KeyWrite>& writes,
             const std::vector<MetadataWrite>& metadata_writes, TransactionOperations& operations) {
  if (writes.empty() && metadata_writes.empty()) return;
  std::vector<KeyOperation>& list = operations[{name_space, collection}];
  if (list.empty()) list.reserve(writes.size() + metadata_writes.size());
  for (const KeyWrite& write : writes) list.push_back({.place = list.size(), .write = &write});
  for (const MetadataWrite& write : metadata_writes) list.push_back({.place = list.size(), .metadata_write = &write});
}

TransactionOperations OperationsOf(const ReadWriteSet& set) {
  TransactionOperations operations;
  for (const NamespaceSet& part : set.namespaces) {
    Collect(part.name, {}, part.writes, part.metadata_writes, operations);
    for (const CollectionSet& collection : part.collections) {
      Collect(part.name, collection.name, collection.writes, collection.metadata_writes, operations);
    }
  }
  const auto by_key = [](const KeyOperation& a, const KeyOperation& b) {
    return std::pair(a.key(), a.place) < std::pair(b.key(), b.place);
  };
  for (auto& [unused, list] : operations) {
    // Endorsers list the keys in ascending order, so most lists need no sorting.
    if (!std::ranges::is_sorted(list, by_key)) std::ranges::sort(list, by_key);
  }
  return operations;
}

// Adds up the operations of the first key in `rest`, and takes them off.
KeyOperations TakeKeyOperations(std::span<const KeyOperation>& rest) {
  KeyOperations key{.key = rest.front().key()};
  for (; !rest.empty() && rest.front().key() == key.key; rest = rest.subspan(1)) {
    if (const KeyWrite* const write = rest.front().write) {
      key.sum += write->is_delete ? KeyOperations::kDelete : KeyOperations::kPut;
      if (!write->is_delete) key.value = write->value;
    } else {
      const MetadataWrite* const metadata = rest.front().metadata_write;
      key.sum += metadata->entries.empty() ? KeyOperations::kRemoveMetadata : KeyOperations::kSetMetadata;
      if (!metadata->entries.empty()) key.metadata_write = metadata;
    }
  }
  return key;
}

Result<std::optional<StoredValue>> Previous(const KeyName& name, const StateReader& state, const UpdateBatch& batch) {
  const auto& [name_space, collection, key] = name;
  if (const auto change = FindChange(batch, name_space, collection, key)) return change->Stored();
  if (collection.empty()) return state.Get(name_space, key);
  return state.Get(HashedNamespace(name_space, collection), key);
}

Result<std::string> PreviousMetadata(const KeyName& name, const StateReader& state, const UpdateBatch& batch) {
  const auto& [name_space, collection, key] = name;
  if (const auto change = FindChange(batch, name_space, collection, key)) return std::string(change->metadata);
  if (collection.empty()) return state.MetadataOf(name_space, key);
  return state.MetadataOf(HashedNamespace(name_space, collection), key);
}

// Adds what the key becomes to `changes`, unless the transaction does not change it after all.
Result<void> AddOutcome(const KeyName& name, const KeyOperations& operations, const Version& version,
                        const StateReader& state, const UpdateBatch& batch, KeyChanges& changes) {
  const auto become = [&](ByteView value, ByteView metadata) {
    changes.Set({operations.key, version, value, metadata});
    return Result<void>();
  };
  const auto stay_alive = [&](ByteView value, ByteView metadata) -> Result<void> {
    if (!value.empty()) return become(value, metadata);
    return base::Fail(base::ErrorCode::kInvalid, "a write of metadata alone concerns a key that the block deletes");
  };
  const bool puts = (operations.sum & KeyOperations::kPut) != 0;
  const bool sets_metadata = (operations.sum & (KeyOperations::kSetMetadata | KeyOperations::kRemoveMetadata)) != 0;
  if ((operations.sum & KeyOperations::kDelete) != 0) return become({}, {});
  if (puts && sets_metadata) return become(operations.value, operations.Metadata());
  if (operations.sum <= KeyOperations::kPut) {
    const auto metadata = PreviousMetadata(name, state, batch);
    return metadata ? stay_alive(operations.value, *metadata) : std::unexpected(metadata.error());
  }
  GRAPEVINE_ASSIGN(const auto& previous, Previous(name, state, batch));
  return previous ? stay_alive(previous->value, operations.Metadata()) : Result<void>();
}

}  // namespace

Result<void> AddWrites(const ReadWriteSet& set, const Version& version, const StateReader& state, UpdateBatch& batch) {
  for (const auto& [owner, list] : OperationsOf(set)) {
    const auto& [name_space, collection] = owner;
    KeyChanges keys;
    for (std::span<const KeyOperation> rest = list; !rest.empty();) {
      const KeyOperations of_key = TakeKeyOperations(rest);
      GRAPEVINE_TRY(AddOutcome({name_space, collection, of_key.key}, of_key, version, state, batch, keys));
    }
    if (keys.empty()) continue;
    NamespaceChanges& changes = batch[std::string(name_space)];
    (collection.empty() ? changes.keys : changes.collections[std::string(collection)]).Merge(std::move(keys));
  }
  return {};
}

void AddHistory(const ReadWriteSet& set, std::uint64_t transaction, BlockHistory& history) {
  for (const NamespaceSet& part : set.namespaces) {
    for (const KeyWrite& write : part.writes) history.Add(part.name, write.key, transaction);
  }
}

std::vector<ValueChange> ValueChanges(const ReadWriteSet& set) {
  std::vector<ValueChange> changes;
  for (const auto& [owner, list] : OperationsOf(set)) {
    for (std::span<const KeyOperation> rest = list; !rest.empty();) {
      const KeyOperations of_key = TakeKeyOperations(rest);
      const bool is_deleted = (of_key.sum & KeyOperations::kDelete) != 0;
      if (!is_deleted && (of_key.sum & KeyOperations::kPut) == 0) continue;
      changes.push_back({.name_space = owner.first,
                         .collection = owner.second,
                         .key = of_key.key,
                         .value = is_deleted ? std::nullopt : std::optional(of_key.value)});
    }
  }
  return changes;
}

}  // namespace grapevine::state
