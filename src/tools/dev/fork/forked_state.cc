#include "dev/fork/forked_state.h"

#include <optional>
#include <utility>

#include "committer/snapshot_reader.h"
#include "committer/snapshot_writer.h"
#include "crypto/hash.h"
#include "database/leveldb_index.h"
#include "ledger/transaction_id.h"
#include "ledger/varint.h"
#include "privatestore/sets/private_set.h"
#include "privatestore/store/imported_sets.h"
#include "privatestore/store/value_entries.h"
#include "validation/collection_table.h"
#include "validation/prepared_block.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::tools {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// These begin the keys of the private data. Each value is a serialised kvrwset.KVWrite.
constexpr ByteView kDeliveredWrite = "d";  // The hashed namespace and the key's hash follow. The newest write stays.
constexpr ByteView kProvedWrite = "p";     // The place of the key's version and the key follow.
constexpr std::uint32_t kKeyOfWrite = 1;
constexpr std::uint32_t kValueOfWrite = 3;
constexpr std::size_t kForkBatchBytes = 4UL << 20;
// The disk gets only the last change that so many bytes of blocks make to a key.
constexpr std::size_t kForkPendingBytes = 16UL << 20;

std::string DeliveredWriteKey(ByteView hashed_namespace, ByteView key_hash) {
  return std::string(kDeliveredWrite).append(hashed_namespace).append(1, '\0').append(key_hash);
}

// Takes the writes of a serialised rwset.TxPvtReadWriteSet. It and its parts have their names in field 1, and their
// content in field 2.
void AddDeliveredWrites(ByteView sets, base::IndexBatch& batch) {
  for (wire::FieldReader chaincodes(sets); chaincodes.Next();) {
    if (!chaincodes.field().IsBytes(2)) continue;
    const ByteView chaincode = ledger::BytesField(chaincodes.field().bytes, 1);
    if (chaincode == validation::kLifecycleNamespace) continue;  // The real approvals do not enter the fork.
    for (wire::FieldReader collections(chaincodes.field().bytes); collections.Next();) {
      if (!collections.field().IsBytes(2)) continue;
      const ByteView collection = collections.field().bytes;
      const std::string hashed = state::HashedNamespace(chaincode, ledger::BytesField(collection, 1));
      for (const auto& [key, value] : privatestore::WrittenValuesOf(ledger::BytesField(collection, 2))) {
        batch.Put(DeliveredWriteKey(hashed, crypto::Sha256(key).view()),
                  wire::FieldWriter().Bytes(kKeyOfWrite, key).Bytes(kValueOfWrite, value).Take());
      }
    }
  }
}

// Writes the batch if it is large, before the caller adds `more` bytes to it. So the last batch is never empty, and its
// write can sync all of them.
Result<void> MakeRoomInBatch(base::KeyValueIndex& index, base::IndexBatch& batch, std::size_t& bytes,
                             std::size_t more) {
  const bool is_large = bytes >= kForkBatchBytes;
  bytes = is_large ? more : bytes + more;
  return is_large ? index.Write(std::exchange(batch, {}), /*sync=*/false) : Result<void>();
}

}  // namespace

ForkedState::ForkedState(base::FileSystem& files, std::string folder, committer::SnapshotInfo info,
                         std::unique_ptr<base::KeyValueIndex> index, std::unique_ptr<base::KeyValueIndex> values)
    : files_(files),
      folder_(std::move(folder)),
      info_(std::move(info)),
      index_(std::move(index)),
      values_(std::move(values)),
      // Ids are looked up only for a block that lacks its codes.
      validator_(pending_, info_.database,
                 [](ByteView, std::uint64_t) -> Result<bool> {
                   return Fail(ErrorCode::kNotFound, "the peer has not validated this block");
                 },
                 {}) {}

Result<std::unique_ptr<ForkedState>> ForkedState::Open(base::FileSystem& files, const std::string& folder,
                                                       std::string channel, state::StateDatabase database) {
  auto index = runtime::LevelDbIndex::Open(folder + "/state");
  GRAPEVINE_ASSIGN(auto&& values,
                   index ? runtime::LevelDbIndex::Open(folder + "/private") : std::unexpected(index.error()));
  committer::SnapshotInfo info;
  info.channel = std::move(channel);
  info.database = database;
  std::unique_ptr<ForkedState> state(
      new ForkedState(files, folder, std::move(info), std::move(*index), std::move(values)));
  auto opened = state->store_.Open();
  if (opened) opened = files.MakeFolder(state->snapshot());
  if (!opened) return std::unexpected(opened.error());
  return state;
}

Result<void> ForkedState::Apply(const std::vector<RemoteBlock>& blocks) {
  base::IndexBatch delivered;
  for (const RemoteBlock& block : blocks) {
    const auto parsed = validation::PreparedBlock::ParseValidated(block.bytes);
    GRAPEVINE_ASSIGN(auto&& changes, parsed ? validator_.Replay(parsed->block) : std::unexpected(parsed.error()));
    for (const ByteView transaction : block.view.transactions) {
      const std::string id = ledger::TransactionId(transaction);
      GRAPEVINE_TRY(id.empty() ? Result<void>() : ids_.Add(id));
    }
    for (const auto& [index, sets] : block.private_data) {
      if (index < changes.codes.size() && changes.codes[index] == 0) AddDeliveredWrites(sets, delivered);
    }
    NoteCollections(changes);
    info_.previous_block_hash = block.view.header.previous_hash;
    pending_.Apply(changes);
    changes.updates.clear();
    changes.expired.clear();
    changes.history = {};  // A snapshot has none.
    pending_blocks_.push_back(std::move(changes));
    pending_bytes_ += block.bytes.size();
  }
  GRAPEVINE_TRY(pending_bytes_ < kForkPendingBytes ? Result<void>() : WritePending());
  return values_->Write(delivered, /*sync=*/false);
}

// Moves the changes from `pending_` to the store. The last block carries the newest value of every changed key.
Result<void> ForkedState::WritePending() {
  if (pending_blocks_.empty()) return {};
  for (const auto& [name_space, keys] : pending_.namespaces()) pending_blocks_.back().updates[name_space].keys = keys;
  // `validator_` refers to `pending_`, so the object is emptied in place. The validator then finds the same values in
  // the store, once `written_` has forgotten the older ones.
  pending_ = state::MemoryState(written_);
  pending_bytes_ = 0;
  written_.Forget();
  return store_.Write(std::exchange(pending_blocks_, {}), /*sync=*/false);
}

void ForkedState::NoteCollections(const state::BlockChanges& changes) {
  constexpr std::uint32_t kBytesOfStateData = 2;
  const auto note = [&](ByteView name_space, ByteView prefix, ByteView suffix) {
    const auto written = changes.updates.find(name_space);
    if (written == changes.updates.end()) return;
    for (const state::ChangedKey& write : written->second.keys.All()) {
      if (!write.key.starts_with(prefix) || !write.key.substr(prefix.size()).ends_with(suffix)) continue;
      const ByteView name = write.key.substr(prefix.size(), write.key.size() - prefix.size() - suffix.size());
      const ByteView package = prefix.empty() ? write.value : ledger::BytesField(write.value, kBytesOfStateData);
      collections_.push_back({std::string(name), changes.number, std::string(package)});
    }
  };
  note(validation::kLegacyNamespace, "", "~collection");
  note(validation::kLifecycleNamespace, "namespaces/fields/", "/Collections");
}

Result<ForkedState::PrivateKeysByCollection> ForkedState::Finish(const std::stop_token& stop) {
  GRAPEVINE_TRY(WritePending());
  GRAPEVINE_ASSIGN(info_, committer::WriteSnapshotOfState(files_, snapshot(), info_, store_, ids_, collections_, stop));
  return ProvePrivateValues(stop);
}

// Deleted, purged and expired keys have no hash in the state, so their values stay behind.
Result<ForkedState::PrivateKeysByCollection> ForkedState::ProvePrivateValues(const std::stop_token& stop) {
  const std::string mark = state::HashedNamespace("", "");
  PrivateKeysByCollection counts;
  base::IndexBatch batch;
  std::size_t bytes = 0;
  const auto prove = [&](const std::string& name_space, ByteView key_hash,
                         const state::StoredValue& hashed) -> Result<void> {
    if (stop.stop_requested()) return Fail(ErrorCode::kCancelled, "interrupted");
    const std::size_t end = name_space.find(mark);
    const privatestore::SetPlace place{hashed.version.block, hashed.version.transaction, name_space.substr(0, end),
                                       name_space.substr(end + mark.size())};
    if (place.chaincode == validation::kLifecycleNamespace) return {};
    GRAPEVINE_ASSIGN(const auto& write, values_->Get(DeliveredWriteKey(name_space, key_hash)));
    PrivateKeys& keys = counts[privatestore::CollectionOf(place)];
    ++keys.live;
    if (!write || crypto::Sha256(ledger::BytesField(*write, kValueOfWrite)).view() != hashed.value) {
      ++keys.lacking;
      return {};
    }
    GRAPEVINE_TRY(MakeRoomInBatch(*values_, batch, bytes, write->size() + name_space.size()));
    const ByteView key = ledger::BytesField(*write, kKeyOfWrite);
    batch.Put(std::string(kProvedWrite).append(privatestore::PlaceKey(place)).append(key), *write);
    return {};
  };
  Result<void> done;
  if (info_.files.contains(std::string(committer::kHashedStatePair) + ".data"))
    done = committer::ReadSnapshotState({.files = &files_, .folder = snapshot()}, committer::kHashedStatePair, prove);
  if (done) done = values_->Write(batch, /*sync=*/false);
  if (!done) return std::unexpected(done.error());
  return counts;
}

Result<void> ForkedState::CopyPrivateData(const std::string& organization, const std::string& channel,
                                          base::KeyValueIndex& store) const {
  std::map<std::string, validation::CollectionTable> tables;
  for (const state::CollectionPackage& package : collections_)
    tables[package.chaincode] = validation::ParseCollections(package.content).value_or(validation::CollectionTable());
  const std::string implicit = std::string(validation::kImplicitCollectionPrefix) + organization;
  const privatestore::ImportedSets imported(store, channel);
  base::IndexBatch batch;
  std::size_t bytes = 0;
  Result<void> copied;
  std::optional<privatestore::SetPlace> place;
  wire::FieldWriter set;
  const auto end_set = [&] {
    if (!place) return;
    const validation::CollectionTable& table = tables[place->chaincode];
    const auto terms = table.find(place->collection);
    if (terms == table.end() ? place->collection == implicit : terms->second.IsMember(organization)) {
      copied = MakeRoomInBatch(store, batch, bytes, set.written().size());
      imported.Add(*place, set.written(), batch);
    }
    set.Clear();
  };
  // The scan is in the order of the keys, which begin with their place. So the writes of a set follow each other, and a
  // new place ends the set. Otherwise a second part of a set would replace the first in the store.
  auto scanned = values_->Scan(kProvedWrite, [&](ByteView key, ByteView write) {
    key.remove_prefix(kProvedWrite.size());
    if (auto next = privatestore::TakePlace(key); next != place) {
      end_set();
      place = std::move(next);
    }
    set.Element(privatestore::kWritesField, write);
    return copied.has_value();
  });
  if (!scanned) return scanned;
  if (copied) end_set();
  return copied && !batch.changes.empty() ? store.Write(batch, /*sync=*/true) : copied;
}

}  // namespace grapevine::tools
