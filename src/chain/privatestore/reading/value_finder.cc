#include "privatestore/reading/value_finder.h"

#include <vector>

#include "crypto/hash.h"
#include "privatestore/store/value_entries.h"

namespace grapevine::privatestore {

using base::ByteView;
using base::Result;

namespace {

// A key can have very many sets, so only the newest ones are searched.
constexpr std::size_t kMaxSearchedSets = 100;
// The keys of one set follow each other, so the hashes of the last few sets are kept.
constexpr std::size_t kMaxRecentSets = 4;

}  // namespace

std::string HashKeyAndValue(ByteView key, ByteView value) {
  return crypto::Sha256(key).ToString().append(crypto::Sha256(value).view());
}

Result<std::vector<state::Version>> ValueFinder::ListBefore(const std::string& key_hash,
                                                            const state::Version& last) const {
  const std::string prefix = sets_.Key(kKeyKind, CollectionKey(collection_) + key_hash);
  std::vector<state::Version> older;
  const auto add = [&](ByteView record, ByteView) {
    record.remove_prefix(prefix.size());
    if (const auto version = TakeVersion(record)) older.push_back({version->first, version->second});
    return older.size() < kMaxSearchedSets;
  };
  GRAPEVINE_TRY(sets_.index_->ScanBackward(prefix, prefix + VersionKey(last.block, last.transaction), add));
  return older;
}

Result<std::optional<state::Version>> ValueFinder::Find(const committer::HashedKey& key, const state::Version& last) {
  const std::string hashes = key.key_hash + key.value_hash;
  GRAPEVINE_ASSIGN(const bool is_in_last, IsInSet(last, hashes));
  if (is_in_last) return last;
  GRAPEVINE_ASSIGN(const auto& older, ListBefore(key.key_hash, last));
  for (const state::Version& version : older) {
    GRAPEVINE_ASSIGN(const bool is_held, IsInSet(version, hashes));
    if (is_held) return version;
  }
  return std::nullopt;
}

Result<std::optional<std::string>> ValueFinder::FindName(const std::string& key_hash) {
  if (const auto known = names_.find(key_hash); known != names_.end()) return known->second;
  GRAPEVINE_ASSIGN(const auto& versions, ListBefore(key_hash, {UINT64_MAX, 0}));
  for (const state::Version& version : versions) {
    GRAPEVINE_ASSIGN(const auto& set,
                     sets_.Read({version.block, version.transaction, collection_.first, collection_.second}));
    if (!set) continue;
    names_.clear();
    for (const WrittenValue& write : WrittenValuesOf(*set))
      names_.emplace(crypto::Sha256(write.key).ToString(), write.key);
    if (const auto found = names_.find(key_hash); found != names_.end()) return found->second;
  }
  return std::nullopt;
}

Result<bool> ValueFinder::IsInSet(const state::Version& version, const std::string& hashes) {
  if (const auto known = recent_.find(version); known != recent_.end()) return known->second.contains(hashes);
  GRAPEVINE_ASSIGN(const auto& set,
                   sets_.Read({version.block, version.transaction, collection_.first, collection_.second}));
  if (!set) return false;
  if (recent_.size() == kMaxRecentSets) recent_.clear();
  std::set<std::string>& values = recent_[version];
  for (const WrittenValue& write : WrittenValuesOf(*set)) values.insert(HashKeyAndValue(write.key, write.value));
  return values.contains(hashes);
}

}  // namespace grapevine::privatestore
