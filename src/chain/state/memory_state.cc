#include "state/memory_state.h"

#include <utility>

#include "state/changed_scan.h"
#include "state/metadata_namespaces.h"

namespace grapevine::state {
namespace {

// The state of a channel without blocks.
class EmptyState final : public StateReader {
 public:
  base::Result<std::optional<StoredValue>> Get(base::ByteView, base::ByteView) const override { return std::nullopt; }
  base::Result<void> Scan(base::ByteView, base::ByteView, base::ByteView,
                          const std::function<bool(base::ByteView, const StoredValue&)>&) const override {
    return {};
  }
  base::Result<std::vector<ExpiringKey>> ExpiringAt(std::uint64_t) const override { return std::vector<ExpiringKey>(); }
};
const EmptyState kNoBlocks;
const StateReader& kEmptyState = kNoBlocks;

}  // namespace

void MemoryState::Apply(const BlockChanges& block) {
  AddNamespacesWithMetadata(block.updates, with_metadata_);
  for (const auto& [name_space, changes] : block.updates) {
    if (!changes.keys.empty()) namespaces_[name_space].Merge(changes.keys);
    for (const auto& [collection, hashed] : changes.collections) {
      namespaces_[HashedNamespace(name_space, collection)].Merge(hashed);
    }
  }
  std::map<std::string, KeyChanges> expired;
  for (const ExpiringKey& key : block.expired) {
    expired[HashedNamespace(key.chaincode, key.collection)].Set({.key = key.key_hash});
  }
  for (auto& [name_space, keys] : expired) namespaces_[name_space].Merge(std::move(keys));
  for (const auto& [last_block, key] : block.expiring) expiring_[last_block].push_back(key);
  expiring_.erase(expiring_.begin(), expiring_.upper_bound(block.number));
}

base::Result<std::optional<StoredValue>> MemoryState::Get(base::ByteView name_space, base::ByteView key) const {
  if (const auto found = namespaces_.find(name_space); found != namespaces_.end()) {
    if (const auto change = found->second.Find(key)) {
      return change->is_deletion() ? std::nullopt : std::optional(change->Stored());
    }
  }
  if (committed_ == nullptr) return std::nullopt;
  return committed_->Get(name_space, key);
}

base::Result<void> MemoryState::Scan(base::ByteView name_space, base::ByteView start, base::ByteView end,
                                     const std::function<bool(base::ByteView, const StoredValue&)>& visit) const {
  const auto found = namespaces_.find(name_space);
  const KeyChanges* changes = found == namespaces_.end() ? nullptr : &found->second;
  const StateReader& committed = committed_ == nullptr ? kEmptyState : *committed_;
  return ScanChanged(committed, changes, name_space, start, end, visit);
}

base::Result<std::vector<ExpiringKey>> MemoryState::ExpiringAt(std::uint64_t block) const {
  std::vector<ExpiringKey> keys;
  if (committed_ != nullptr) {
    GRAPEVINE_ASSIGN(keys, committed_->ExpiringAt(block));
  }
  if (const auto found = expiring_.find(block); found != expiring_.end()) {
    keys.insert(keys.end(), found->second.begin(), found->second.end());
  }
  return keys;
}

base::Result<bool> MemoryState::MayHaveMetadata(base::ByteView name_space) const {
  if (with_metadata_.contains(name_space)) return true;
  return committed_ == nullptr ? false : committed_->MayHaveMetadata(name_space);
}

}  // namespace grapevine::state
