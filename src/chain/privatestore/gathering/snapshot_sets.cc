#include "privatestore/gathering/snapshot_sets.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "committer/snapshot_files.h"
#include "committer/validated_blocks.h"
#include "privatestore/store/index_walk.h"

namespace grapevine::privatestore {

using base::ByteView;
using base::Result;

namespace {

// The store remembers so many of the snapshot's transactions. Their ids are hashes, so the first ones are a sample.
constexpr std::size_t kSnapshotSamples = 64;

// A snapshot that is absent or damaged must not stop the private data of new blocks. Other errors may pass.
bool IsSnapshotUnusable(const base::Error& error) {
  using enum base::ErrorCode;
  return error.code == kNotFound || error.code == kCorrupt || error.code == kInvalid;
}

// Returns fewer ids if the file cannot be read.
std::vector<std::string> SampleSnapshotIds(const committer::SnapshotSource& snapshot) {
  std::vector<std::string> ids;
  auto file = committer::SnapshotFileReader::Open(snapshot, std::string(committer::kTransactionIdsPair) + ".data");
  while (file && ids.size() < kSnapshotSamples && file->HasMore().value_or(false)) {
    const auto id = file->ReadBytes();
    if (!id) break;
    ids.emplace_back(*id);
  }
  return ids;
}

}  // namespace

Result<void> SnapshotSets::Begin(CommittedStore& store, committer::StateView& chain) {
  GRAPEVINE_ASSIGN(const auto& names, ListCollections(chain, organization_));
  for (const CollectionName& name : names) collections_[state::HashedNamespace(name.first, name.second)] = name;
  last_key_.clear();
  source_ = Source::kWorldState;
  if (chain.beginning() == nullptr) return {};
  GRAPEVINE_ASSIGN(const auto& frozen, chain.Freeze());
  const committer::OpenState* const open = frozen->frozen_state();
  if (open == nullptr || open->origin == nullptr || !open->origin->beginning_files) return {};
  const committer::SnapshotSource& snapshot = *open->origin->beginning_files;
  store.SampleSnapshot(chain.first_block() - 1, SampleSnapshotIds(snapshot));
  auto files = committer::SnapshotStateReader::Open(snapshot, committer::kHashedStatePair);
  if (!files) return IsSnapshotUnusable(files.error()) ? Result<void>() : std::unexpected(files.error());
  files_ = std::move(*files);
  source_ = Source::kFiles;
  return {};
}

Result<bool> SnapshotSets::ReadFiles(std::size_t max_keys, const CopyKey& copy) {
  Result<void> copied;  // Read passes this error on like its own, but it says nothing about the files.
  auto more = files_->Read(max_keys, [&](const std::string& name_space, ByteView key, const state::StoredValue& value) {
    if (const auto name = collections_.find(name_space); name != collections_.end())
      copied = copy(name->second, {std::string(key), value.value, value.version.block, value.version.transaction});
    return copied;
  });
  if (!more.value_or(false)) files_.reset();
  if (!copied) return std::unexpected(copied.error());
  if (more.has_value()) return more;
  if (!IsSnapshotUnusable(more.error())) return std::unexpected(more.error());
  // The world state stands in for the damaged files, from its first key on.
  source_ = Source::kWorldState;
  return true;
}

Result<bool> SnapshotSets::ReadWorldState(committer::StateView& chain, std::size_t max_keys, const CopyKey& copy) {
  for (; !collections_.empty(); collections_.erase(collections_.begin())) {
    const CollectionName& name = collections_.begin()->second;
    GRAPEVINE_ASSIGN(const auto& keys, chain.KeysOf(name.first, name.second, std::exchange(last_key_, {}), max_keys));
    for (const committer::HashedKey& key : keys) {
      GRAPEVINE_TRY(copy(name, key));
    }
    max_keys -= std::min(max_keys, keys.size());
    if (max_keys > 0 || keys.empty()) continue;
    last_key_ = keys.back().key_hash;
    return true;
  }
  return false;
}

Result<bool> SnapshotSets::CopyPart(CommittedStore& store, committer::StateView& chain, RightsFinder& rights,
                                    std::size_t max_keys) {
  if (source_ == Source::kNone) {
    GRAPEVINE_TRY(Begin(store, chain));
  }
  const CopyKey copy = [&](const CollectionName& name, const committer::HashedKey& key) -> Result<void> {
    // A transaction may give any bytes as hashes. No value can match those of another length.
    const bool has_hashes = key.key_hash.size() == kSetHashBytes && key.value_hash.size() == kSetHashBytes;
    if (key.block >= chain.first_block() || !has_hashes) return {};
    GRAPEVINE_ASSIGN(const auto& found, rights.Find(name, key.block));
    if (!found.IsMember(organization_)) return {};
    const SetPlace place{key.block, key.transaction, name.first, name.second};
    store.batch().Put(prefix_ + PlaceKey(place) + key.key_hash, key.value_hash);
    return {};
  };
  return source_ == Source::kFiles ? ReadFiles(max_keys, copy) : ReadWorldState(chain, max_keys, copy);
}

Result<std::optional<std::uint64_t>> SnapshotSets::FindBlock(std::uint64_t first) const {
  return FindFirstBlock(index_, prefix_, first);
}

Result<std::map<SetPlace, SnapshotKeys>> SnapshotSets::Take(std::uint64_t block, base::IndexBatch& batch) const {
  std::map<SetPlace, SnapshotKeys> sets;
  const auto scanned = ScanBlock(index_, prefix_, block, [&](const SetPlace& place, ByteView key, ByteView value) {
    SnapshotKeys& keys = sets[place];
    keys.key_hashes += key;
    keys.value_hashes += value;
    batch.Delete(prefix_ + PlaceKey(place).append(key));
  });
  if (!scanned) return std::unexpected(scanned.error());
  return sets;
}

}  // namespace grapevine::privatestore
