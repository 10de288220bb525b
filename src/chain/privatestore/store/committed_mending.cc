// This part of CommittedStore makes its records agree with each other after damage, and remembers its transactions.
#include <algorithm>
#include <bit>
#include <cstddef>
#include <optional>
#include <utility>

#include "base/damage_mark.h"
#include "committer/state_view.h"
#include "privatestore/sets/private_set.h"
#include "privatestore/store/committed_store.h"
#include "privatestore/store/index_walk.h"

namespace grapevine::privatestore {

using base::ByteView;
using base::Result;

namespace {

constexpr std::size_t kMaxOpenChanges = 10'000;

}  // namespace

Result<std::string> CommittedStore::DamageMark() const {
  GRAPEVINE_ASSIGN(auto&& mark, index_->Get(base::kDamageMark));
  return std::move(mark).value_or("");
}

// A crash on the way leaves the earlier progress, so that all of this is done again.
Result<void> CommittedStore::Mend(const FindEnd& find_end, const GatherProgress& progress) {
  WithdrawExactIndex();
  expired_to_ = 0;
  indexes_.Rebuild();
  indexes_.PutCatalog(batch_);
  for (auto& [name, use] : uses_) use.purged = 0;
  const auto purges = WalkKeys(*index_, Key(kPurgedKind, {}), [&](ByteView rest) -> Result<void> {
    if (const auto name = TakeCollection(rest)) ++uses_[*name].purged;
    return {};
  });
  if (!purges) return purges;
  Result<void> mended = Recount();
  if (mended) mended = MendHeld(find_end);
  if (mended) mended = index_->Write(std::exchange(batch_, {}), false);
  if (mended) mended = MendMissing();
  if (!mended) return mended;
  return WriteProgress(progress);
}

Result<void> CommittedStore::Recount() {
  for (auto& [name, use] : uses_) {
    use = {.expired = use.expired, .purged = use.purged};
    changed_uses_.insert(name);
  }
  auto counted = ForEachHeld(0, UINT64_MAX, [&](const SetPlace& place, ByteView rwset) {
    CollectionUse& use = UseOf(place);
    ++use.held;
    use.bytes += rwset.size();
    return true;
  });
  if (!counted) return counted;
  return WalkKeys(*index_, Key(kMissingKind, {}), [&](ByteView rest) -> Result<void> {
    if (const auto place = TakeNewestFirst(rest)) ++UseOf(*place).missing;
    return {};
  });
}

void CommittedStore::SampleSnapshot(std::uint64_t last_block, const std::vector<std::string>& ids) {
  for (std::size_t i = 0; i < ids.size(); ++i) {
    batch_.Put(Key(kSampleKind, "snapshot" + std::to_string(i)), VersionKey(last_block, 0) + ids[i]);
  }
}

void CommittedStore::SampleTransaction(const SetPlace& place, ByteView id) {
  std::string slot(1, static_cast<char>(std::bit_width(place.block)));
  if (progress_ && place.block < progress_->next) slot += "older";  // It must not replace the newest one.
  batch_.Put(Key(kSampleKind, slot), VersionKey(place.block, place.transaction).append(id));
}

Result<std::vector<std::string>> CommittedReader::ListSamples(std::uint64_t end) const {
  std::vector<std::string> ids;
  const auto scanned = index_->Scan(Key(kSampleKind, {}), [&](ByteView, ByteView sample) {
    if (const auto version = TakeVersion(sample); version && version->first < end) ids.emplace_back(sample);
    return true;
  });
  if (!scanned) return std::unexpected(scanned.error());
  return ids;
}

Result<bool> CommittedReader::CheckSnapshot(const committer::StateView& chain) const {
  if (chain.first_block() == 0) return false;
  GRAPEVINE_ASSIGN(const auto& ids, ListSamples(chain.first_block()));
  if (ids.empty()) return false;
  if (chain.height() < chain.first_block()) {
    return base::Fail(base::ErrorCode::kUnavailable, "the world state does not have the snapshot yet");
  }
  std::size_t found = 0;
  for (const std::string& id : ids) {
    GRAPEVINE_ASSIGN(const auto& has, chain.HasTransaction(id));
    if (has) ++found;
  }
  if (found > 0 || chain.beginning() == nullptr) return found == ids.size();
  return base::Fail(base::ErrorCode::kInvalid,
                    "it belongs to another network than the snapshot with which the channel was joined; rejoin with "
                    "the right snapshot, or remove the channel with its private data by `grapevine node unjoin`");
}

Result<void> CommittedStore::MendHeld(const FindEnd& find_end) {
  return WalkKeys(*index_, Key(kHeldKind, {}), [&](ByteView rest) -> Result<void> {
    const auto place = TakePlace(rest);
    if (!place) return {};
    GRAPEVINE_ASSIGN(const auto& rwset, Read(*place));
    if (!rwset) return {};
    GRAPEVINE_ASSIGN(const auto& end, find_end(*place));
    return MendSet(*place, {.key_hashes = NamedKeyHashes(*rwset), .expires_with = end});
  });
}

Result<void> CommittedStore::MendMissing() {
  return WalkKeys(*index_, Key(kMissingKind, {}), [&](ByteView rest) -> Result<void> {
    const auto place = TakeNewestFirst(rest);
    if (!place) return {};
    GRAPEVINE_ASSIGN(const auto& missing, FindMissing(*place));
    if (!missing) return {};
    return MendSet(*place, missing->facts);
  });
}

// The set is counted already. If it has expired, the next call of Expire removes it.
Result<void> CommittedStore::MendSet(const SetPlace& place, const SetFacts& facts) {
  Describe(place, facts);
  if (HasPurges(place)) {
    Result<void> looked_up;
    GRAPEVINE_TRY(Trim(place, PurgedKeysOf(place, looked_up), 0));
    if (!looked_up) return looked_up;
  }
  return batch_.changes.size() < kMaxOpenChanges ? Result<void>() : index_->Write(std::exchange(batch_, {}), false);
}

}  // namespace grapevine::privatestore
