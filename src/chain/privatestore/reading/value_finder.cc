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

Result<std::optional<state::Version>> ValueFinder::Find(const committer::HashedKey& key, const state::Version& last) {
  const std::string hashes = key.key_hash + key.value_hash;
  Result<bool> is_held = IsInSet(last, hashes);
  if (!is_held) return std::unexpected(is_held.error());
  if (*is_held) return last;
  const std::string prefix = sets_.Key(kKeyKind, CollectionKey(collection_) + key.key_hash);
  std::vector<state::Version> older;
  const auto listed = sets_.index_->ScanBackward(prefix, prefix + VersionKey(last.block, last.transaction),
                                                 [&](ByteView record, ByteView) {
                                                   record.remove_prefix(prefix.size());
                                                   if (const auto version = TakeVersion(record))
                                                     older.push_back({version->first, version->second});
                                                   return older.size() < kMaxSearchedSets;
                                                 });
  if (!listed) return std::unexpected(listed.error());
  for (const state::Version& version : older) {
    if (is_held = IsInSet(version, hashes); !is_held) return std::unexpected(is_held.error());
    if (*is_held) return version;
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
