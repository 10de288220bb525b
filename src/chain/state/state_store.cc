#include "state/state_store.h"

#include <utility>

#include "ledger/block_index.h"
#include "ledger/varint.h"
#include "state/earlier_blocks.h"
#include "state/metadata_namespaces.h"
#include "state/state_keys.h"

namespace grapevine::state {
namespace {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;

constexpr ByteView kFormat = "grapevine state 1";
constexpr std::size_t kKeysRemovedAtOnce = 10'000;

std::unexpected<base::Error> Damaged(ByteView key) {
  return Fail(ErrorCode::kCorrupt,
              "the world state has a value that does not decode under the key {}; it must be rebuilt from the blocks",
              base::ToHex(key));
}

std::optional<BlockVerdict> DecodeValidationResults(ByteView value) {
  ledger::ByteReader reader(value);
  const auto commit_hash = reader.LengthPrefixed();
  if (!commit_hash) return std::nullopt;
  return BlockVerdict{std::string(reader.rest()), std::string(*commit_hash)};
}

std::string EncodeValidationResults(const BlockChanges& block) {
  std::string encoded;
  ledger::AppendVarint(encoded, block.commit_hash.size());
  encoded += block.commit_hash;
  encoded += block.codes;
  return encoded;
}

std::string EncodeSavepoint(const Savepoint& savepoint) {
  std::string encoded;
  AppendNumber(encoded, savepoint.block);
  for (const std::string& hash : {savepoint.block_hash, savepoint.commit_hash}) {
    ledger::AppendVarint(encoded, hash.size());
    encoded += hash;
  }
  return encoded;
}

std::optional<Savepoint> DecodeSavepoint(ByteView encoded) {
  const auto block = TakeNumber(encoded);
  ledger::ByteReader reader(encoded);
  const auto block_hash = reader.LengthPrefixed();
  const auto commit_hash = reader.LengthPrefixed();
  if (!block || !block_hash || !commit_hash || !reader.empty()) return std::nullopt;
  return Savepoint{*block, std::string(*block_hash), std::string(*commit_hash)};
}

void VisitKeys(const std::string& name_space, const KeyChanges& changes, const base::VisitChange& visit) {
  std::string key = DataPrefix(name_space);
  const std::size_t prefix_bytes = key.size();
  std::string value;
  for (const ChangedKey& change : changes.All()) {
    key.resize(prefix_bytes);
    key += change.key;
    EncodeValueInto(change, value);
    visit(key, change.is_deletion() ? std::nullopt : std::optional<ByteView>(value));
  }
}

void VisitUpdates(const UpdateBatch& updates, const base::VisitChange& visit) {
  for (const auto& [chaincode, changes] : updates) {
    VisitKeys(chaincode, changes.keys, visit);
    for (const auto& [collection, keys] : changes.collections) {
      VisitKeys(HashedNamespace(chaincode, collection), keys, visit);
    }
  }
}

void VisitExpiring(std::uint64_t last_block, const ExpiringKey& key, const base::VisitChange& visit) {
  std::string written_in;
  AppendNumber(written_in, key.written_in);
  visit(ExpiryKey(last_block, key), written_in);
}

// `savepoint` is the last block of the batch. Keys that expire up to that block need no entry in the expiry schedule.
void VisitBlock(const BlockChanges& block, std::uint64_t savepoint, const base::VisitChange& visit) {
  VisitUpdates(block.updates, visit);
  for (const ExpiringKey& key : block.expired) {
    visit(DataPrefix(HashedNamespace(key.chaincode, key.collection)) + key.key_hash, std::nullopt);
  }
  for (const auto& [last_block, key] : block.expiring) {
    if (last_block > savepoint) VisitExpiring(last_block, key, visit);
  }
  block.history.ForEach([&](ByteView name_space, ByteView written, std::uint64_t transaction) {
    std::string key = HistoryPrefix(name_space, written);
    AppendHistoryVersion(key, {block.number, transaction});
    visit(key, ByteView(""));
  });
  visit(BlockKey(block.number), EncodeValidationResults(block));
}

// Records which namespaces of a snapshot have key metadata. The store's height is 0 during the import; `height` is its
// height after `batch`.
Result<void> NoteSnapshotMetadata(const base::KeyValueIndex& index, const UpdateBatch& values, std::uint64_t height,
                                  base::IndexBatch& batch) {
  GRAPEVINE_ASSIGN(auto&& namespaces, ReadNamespacesWithMetadata(index, 0));
  if (!namespaces) return {};
  AddNamespacesWithMetadata(values, *namespaces);
  PutNamespacesWithMetadata(*namespaces, height, batch);
  return {};
}

}  // namespace

Result<void> StateStore::Open() {
  GRAPEVINE_ASSIGN(const auto& format, index_.Get(kFormatKey));
  if (format == kFormat) return {};
  bool empty = true;
  const auto scanned = index_.Scan({}, [&](ByteView, ByteView) {
    empty = false;
    return false;
  });
  if (!scanned) return scanned;
  if (!empty) {
    return Fail(ErrorCode::kCorrupt,
                "the world state was left incomplete or has another format; it must be rebuilt from the blocks");
  }
  base::IndexBatch batch;
  batch.Put(std::string(kFormatKey), std::string(kFormat));
  return index_.Write(batch, true);
}

Result<std::optional<Savepoint>> StateStore::ReadSavepoint() const {
  GRAPEVINE_ASSIGN(const auto& value, index_.Get(kSavepointKey));
  if (!value) return std::nullopt;
  auto savepoint = DecodeSavepoint(*value);
  if (!savepoint) return Damaged(kSavepointKey);
  return savepoint;
}

Result<void> StateStore::Write(std::span<const BlockChanges> blocks, bool sync, base::IndexBatch batch) {
  if (blocks.empty()) return {};
  GRAPEVINE_ASSIGN(const auto& savepoint, ReadSavepoint());
  std::uint64_t next = savepoint ? savepoint->block + 1 : 0;
  GRAPEVINE_ASSIGN(auto&& with_metadata, ReadNamespacesWithMetadata(index_, next));
  for (const BlockChanges& block : blocks) {
    if (block.number != next) {
      return Fail(ErrorCode::kInternal, "block {} comes where the world state needs block {}", block.number, next);
    }
    ++next;
    if (with_metadata) AddNamespacesWithMetadata(block.updates, *with_metadata);
    const auto done = index_.Scan(ExpiryPrefix(block.number), [&](ByteView key, ByteView) {
      batch.Delete(std::string(key));
      return true;
    });
    if (!done) return done;
  }
  if (with_metadata) PutNamespacesWithMetadata(*with_metadata, next, batch);
  batch.Put(std::string(kSavepointKey),
            EncodeSavepoint({blocks.back().number, blocks.back().block_hash, blocks.back().commit_hash}));
  const auto changes = [&](const base::VisitChange& visit) {
    for (const BlockChanges& block : blocks) VisitBlock(block, blocks.back().number, visit);
    batch.ForEach(visit);
  };
  return index_.WriteEach(changes, sync);
}

Result<void> StateStore::AddSnapshot(const SnapshotPart& part) {
  // The store must not open until it is complete.
  base::IndexBatch batch;
  batch.Delete(std::string(kFormatKey));
  GRAPEVINE_TRY(NoteSnapshotMetadata(index_, part.values, 0, batch));
  for (const std::string& id : part.transaction_ids) batch.Put(SnapshotIdKey(id), {});
  for (const CollectionPackage& package : part.collections) {
    std::string key = CollectionsPrefix(package.chaincode);
    AppendNumber(key, ~package.block);
    batch.Put(std::move(key), package.content);
  }
  const auto changes = [&](const base::VisitChange& visit) {
    VisitUpdates(part.values, visit);
    for (const auto& [last_block, key] : part.expiring) VisitExpiring(last_block, key, visit);
    batch.ForEach(visit);
  };
  return index_.WriteEach(changes, false);
}

Result<void> AddEarlierBlock(base::KeyValueIndex& index, const BlockChanges& block) {
  const auto changes = [&](const base::VisitChange& visit) {
    visit(kFormatKey, std::nullopt);
    VisitBlock(block, block.number, visit);
  };
  return index.WriteEach(changes, false);
}

Result<void> StateStore::FinishSnapshot(const Savepoint& savepoint) {
  base::IndexBatch batch;
  batch.Put(std::string(kFormatKey), std::string(kFormat));
  batch.Put(std::string(kSavepointKey), EncodeSavepoint(savepoint));
  GRAPEVINE_TRY(NoteSnapshotMetadata(index_, {}, savepoint.block + 1, batch));
  return index_.Write(batch, true);
}

Result<void> StateStore::Clear() {
  // The format key is deleted first. The store does not open without it, so after a crash a half-cleared store cannot
  // be mistaken for a complete one.
  base::IndexBatch batch;
  batch.Delete(std::string(kFormatKey));
  while (!batch.changes.empty()) {
    GRAPEVINE_TRY(index_.Write(batch, true));
    batch.changes.clear();
    const auto scanned = index_.Scan({}, [&](ByteView key, ByteView) {
      batch.Delete(std::string(key));
      return batch.changes.size() < kKeysRemovedAtOnce;
    });
    if (!scanned) return scanned;
  }
  return Open();
}

Result<std::optional<StoredValue>> StateStore::Get(ByteView name_space, ByteView key) const {
  std::string full_key = DataPrefix(name_space);
  full_key += key;
  GRAPEVINE_ASSIGN(const auto& value, index_.Get(full_key));
  if (!value) return std::nullopt;
  auto decoded = DecodeValue(*value);
  if (!decoded) return Damaged(full_key);
  return decoded;
}

Result<void> StateStore::Scan(ByteView name_space, ByteView start, ByteView end,
                              const std::function<bool(ByteView, const StoredValue&)>& visit) const {
  const std::string prefix = DataPrefix(name_space);
  std::string damaged;
  StoredValue decoded;
  const auto scanned = index_.ScanFrom(prefix, prefix + std::string(start), [&](ByteView full_key, ByteView value) {
    const ByteView key = full_key.substr(prefix.size());
    if (!end.empty() && key >= end) return false;
    if (DecodeValueInto(value, decoded)) return visit(key, decoded);
    damaged = full_key;
    return false;
  });
  if (scanned && !damaged.empty()) return Damaged(damaged);
  return scanned;
}

Result<Savepoint> StateStore::ScanAll(const std::function<bool(ByteView, ByteView, const StoredValue&)>& visit) const {
  std::optional<Savepoint> savepoint;
  std::string damaged;
  // A single scan sees a single moment. It includes the savepoint, whose key sorts after all values.
  const auto scanned = index_.ScanFrom({}, kDataKind, [&](ByteView full_key, ByteView value) {
    if (full_key == kSavepointKey) {
      savepoint = DecodeSavepoint(value);
      if (!savepoint) damaged = full_key;
      return false;
    }
    if (!full_key.starts_with(kDataKind)) return true;
    ByteView key = full_key;
    const auto name_space = TakeNamespace(key);
    const auto decoded = DecodeValue(value);
    if (!name_space || !decoded) damaged = full_key;
    return damaged.empty() && visit(*name_space, key, *decoded);
  });
  if (!scanned) return std::unexpected(scanned.error());
  if (!damaged.empty()) return Damaged(damaged);
  if (!savepoint) return Fail(ErrorCode::kNotFound, "the world state has no block");
  return *savepoint;
}

Result<std::vector<ExpiringKey>> StateStore::ExpiringAt(std::uint64_t block) const {
  const std::string prefix = ExpiryPrefix(block);
  std::vector<ExpiringKey> keys;
  std::string damaged;
  const auto scanned = index_.Scan(prefix, [&](ByteView key, ByteView value) {
    auto decoded = DecodeExpiry(key.substr(prefix.size()), value);
    if (!decoded) {
      damaged = key;
      return false;
    }
    keys.push_back(std::move(*decoded));
    return true;
  });
  if (!scanned) return std::unexpected(scanned.error());
  if (!damaged.empty()) return Damaged(damaged);
  return keys;
}

Result<bool> StateStore::MayHaveMetadata(ByteView name_space) const {
  GRAPEVINE_ASSIGN(const auto& savepoint, ReadSavepoint());
  GRAPEVINE_ASSIGN(const auto& namespaces, ReadNamespacesWithMetadata(index_, savepoint ? savepoint->block + 1 : 0));
  return !namespaces || namespaces->contains(name_space);
}

Result<std::optional<BlockVerdict>> StateStore::VerdictOf(std::uint64_t block) const {
  const std::string key = BlockKey(block);
  GRAPEVINE_ASSIGN(const auto& value, index_.Get(key));
  if (!value) return std::nullopt;
  auto verdict = DecodeValidationResults(*value);
  if (!verdict) return Damaged(key);
  return verdict;
}

Result<std::vector<BlockVerdict>> StateStore::VerdictsFrom(std::uint64_t first, std::size_t count) const {
  std::vector<BlockVerdict> verdicts;
  verdicts.reserve(count);
  const std::string start = BlockKey(first);
  const auto scanned = index_.ScanFrom(start.substr(0, 1), start, [&](ByteView key, ByteView value) {
    auto verdict = DecodeValidationResults(value);
    if (!verdict || verdicts.size() == count || key != BlockKey(first + verdicts.size())) return false;
    verdicts.push_back(std::move(*verdict));
    return true;
  });
  if (!scanned) return std::unexpected(scanned.error());
  return verdicts;
}

Result<bool> StateStore::HasSnapshotId(ByteView transaction_id) const {
  GRAPEVINE_ASSIGN(const auto& found, index_.Get(SnapshotIdKey(transaction_id)));
  return found.has_value();
}

Result<void> StateStore::ScanSnapshotIds(ByteView after, const std::function<bool(ByteView)>& visit) const {
  return index_.ScanFrom(kSnapshotIdKind, SnapshotIdKey(after), [&](ByteView key, ByteView) {
    key.remove_prefix(kSnapshotIdKind.size());
    ledger::TakeOrderPreserving(key);
    return key == after || visit(key);
  });
}

Result<void> StateStore::ScanSnapshotCollections(ByteView chaincode,
                                                 const std::function<bool(const CollectionPackage&)>& visit) const {
  const std::string prefix = CollectionsPrefix(chaincode);
  std::string damaged;
  const auto scanned = index_.Scan(prefix, [&](ByteView key, ByteView package) {
    ByteView rest = key.substr(prefix.size());
    const auto block = TakeNumber(rest);
    if (!block) damaged = key;
    return block && visit({std::string(chaincode), ~*block, std::string(package)});
  });
  if (scanned && !damaged.empty()) return Damaged(damaged);
  return scanned;
}

Result<void> StateStore::HistoryOf(ByteView name_space, ByteView key,
                                   const std::function<bool(const Version&)>& visit) const {
  return HistoryFrom(name_space, key, {.block = UINT64_MAX, .transaction = UINT64_MAX}, visit);
}

Result<void> StateStore::HistoryFrom(ByteView name_space, ByteView key, const Version& newest,
                                     const std::function<bool(const Version&)>& visit) const {
  const std::string prefix = HistoryPrefix(name_space, key);
  std::string start = prefix;
  // A scan of the whole history starts at the prefix itself, so that a damaged key there is noticed.
  if (newest.block != UINT64_MAX) AppendHistoryVersion(start, newest);
  std::string damaged;
  const auto scanned = index_.ScanFrom(prefix, start, [&](ByteView full_key, ByteView) {
    const auto version = DecodeHistoryVersion(full_key.substr(prefix.size()));
    if (!version) damaged = full_key;
    return version && visit(*version);
  });
  if (scanned && !damaged.empty()) return Damaged(damaged);
  return scanned;
}

}  // namespace grapevine::state
