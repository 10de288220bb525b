// Finds the sets that may have a private key's value if the set of its version does not.
#include <functional>
#include <set>

#include "crypto/hash.h"
#include "ledger/varint.h"
#include "privatestore/store/committed_store.h"
#include "privatestore/store/value_entries.h"

namespace grapevine::privatestore {

using base::ByteView;
using base::Result;

namespace {

// So many of a key's sets are always read, because the error for a missing value names the newest one that is here.
constexpr std::size_t kNewestCandidates = 32;

bool IsKeyIndexUsable(const base::KeyValueIndex& store, const std::string& channel, const CollectionName& collection,
                      std::uint64_t height) {
  const auto use = store.Get(channel + kUseKind + CollectionKey(collection)).value_or(std::nullopt);
  const auto catalog = ReadValueCatalog(store, channel).value_or(std::nullopt);
  return use && ledger::VarintField(*use, kIndexedUseField) != 0 && catalog && catalog->min_height <= height &&
         catalog->indexes.front().phase == ValueCatalog::Phase::kComplete;
}

}  // namespace

Result<std::vector<state::Version>> CommittedReader::CandidatesFor(const CollectionName& collection, ByteView key,
                                                                   std::uint64_t height) const {
  std::set<state::Version, std::greater<>> versions;
  const auto add = [&](const std::string& prefix, std::size_t max) {
    return [&versions, skipped = prefix.size(), max](ByteView record, ByteView) {
      record.remove_prefix(skipped);
      if (const auto version = TakeVersion(record)) versions.insert(state::Version{version->first, version->second});
      return versions.size() < max;
    };
  };
  const std::string sets = Key(kKeyKind, CollectionKey(collection) + crypto::Sha256(key).ToString());
  Result<void> added = index_->ScanBackward(sets, sets + '\xff', add(sets, kNewestCandidates));
  if (added && versions.size() == kNewestCandidates) {
    const std::string entries = ValueEntryStart(ValueEntryPrefix(prefix_, {.collection = collection}), key);
    // The store has no snapshots, so the index is checked before and after it is read.
    const auto is_usable = [&] { return IsKeyIndexUsable(*index_, prefix_, collection, height); };
    const bool is_read = is_usable() && index_->Scan(entries, add(entries, SIZE_MAX)) && is_usable();
    if (!is_read) added = index_->Scan(sets, add(sets, SIZE_MAX));
  }
  if (!added) return std::unexpected(added.error());
  return std::vector(versions.begin(), versions.end());
}

}  // namespace grapevine::privatestore
