// Committed private data that is not what it was. After its index was damaged what is left agrees with itself again;
// that of another chain goes.
#include <algorithm>
#include <bit>
#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/damage_mark.h"
#include "crypto/hash.h"
#include "follower/judged_state.h"
#include "privatedata/committed_store.h"
#include "privatedata/index_walk.h"
#include "privatedata/private_set.h"
#include "privatedata/transient_keys.h"
#include "privatedata/value_entries.h"

namespace grapevine::privatedata {

using base::ByteView;
using base::Result;

namespace {

constexpr std::size_t kMaxOpenChanges = 10'000;

// Purges and expiry take keys out of a set, so any of them may be absent.
bool HasOnlyCommittedValues(ByteView rwset, const CommittedSet& committed) {
  if (crypto::Sha256(rwset).view() == committed.hash) return true;
  std::set<std::pair<ByteView, ByteView>> hashes;
  for (const state::KeyWrite* write : committed.writes) hashes.emplace(write->key, write->value);
  return std::ranges::all_of(WrittenValuesOf(rwset), [&](const WrittenValue& write) {
    return write.value.empty() ||
           hashes.contains({crypto::Sha256(write.key).view(), crypto::Sha256(write.value).view()});
  });
}

// Returns the hashes of the set's keys that a block from `unseen` on may have purged.
Result<std::set<std::string, std::less<>>> FindPossiblyPurged(follower::JudgedState& chain, const SetPlace& place,
                                                              ByteView rwset, std::uint64_t unseen) {
  std::set<std::string, std::less<>> keys;
  std::map<std::string, std::optional<ByteView>> named;
  for (const std::string& key_hash : MetadataKeyHashes(rwset)) named[key_hash] = std::nullopt;
  for (const WrittenValue& write : WrittenValuesOf(rwset)) named[crypto::Sha256(write.key).ToString()] = write.value;
  for (const auto& [key_hash, value] : named) {
    const auto key = chain.KeyOf(place.chaincode, place.collection, key_hash);
    if (!key) return std::unexpected(key.error());
    const bool stays =
        *key && ((*key)->block < unseen || !value || (*key)->value_hash == crypto::Sha256(*value).view());
    if (!stays) keys.insert(key_hash);
  }
  return keys;
}

}  // namespace

// Until the new chain has reached the marked block, its sets wait among the pushed ones, and may be the only copies.
Result<void> CommittedStore::ClearForAnotherChain() { return RemoveAll(progress_ && progress_->marked_block > 0); }

Result<void> CommittedStore::RemoveAll(bool keeps_pushed) {
  const std::uint64_t end = progress_ ? std::max(progress_->next, progress_->older_end) : 0;
  loaded_ = false;
  batch_ = {};
  const auto removed = WalkKeys(*index_, prefix_, [&](ByteView rest) -> Result<void> {
    if (keeps_pushed && IsTransientKey(rest)) return {};
    if (rest != ByteView(&kProgressKind, 1)) batch_.Delete(prefix_ + std::string(rest));
    return batch_.changes.size() < kMaxOpenChanges ? Result<void>() : index_->Write(std::exchange(batch_, {}), false);
  });
  if (!removed) return removed;
  if (keeps_pushed) {
    // An empty record begins at block 0, so the retention waits until these sets are committed.
    batch_.Put(Key(kProgressKind, {}), "");
  } else {
    batch_.Delete(Key(kProgressKind, {}));
  }
  batch_.Put(Key(kGarbageKind, {}), VersionKey(0, end));
  return index_->Write(std::exchange(batch_, {}), false);
}

Result<std::string> CommittedStore::DamageMark() const {
  auto mark = index_->Get(base::kDamageMark);
  if (!mark) return std::unexpected(mark.error());
  return std::move(*mark).value_or("");
}

// A crash on the way leaves the earlier progress, so that all of this is done again.
Result<void> CommittedStore::Mend(const FindEnd& find_end, const GatherProgress& progress) {
  expired_to_ = 0;
  indexes_.Rebuild();
  indexes_.PutCatalog(batch_);
  for (auto& [name, use] : uses_) use = {.expired = use.expired};
  const auto purges = WalkKeys(*index_, Key(kPurgedKind, {}), [&](ByteView rest) -> Result<void> {
    if (const auto name = TakeCollection(rest)) ++uses_[*name].purged;
    return {};
  });
  if (!purges) return purges;
  if (auto mended = MendHeld(find_end); !mended) return mended;
  if (auto mended = MendMissing(); !mended) return mended;
  for (const auto& [name, use] : uses_) changed_uses_.insert(name);
  return WriteProgress(progress);
}

Result<void> CommittedStore::RemoveIfWrong(const SetPlace& place, const CommittedSet& committed) {
  const auto held = Read(place);
  if (!held) return std::unexpected(held.error());
  if (!*held || HasOnlyCommittedValues(**held, committed)) return {};
  RemoveHeld(place, **held);
  return Write();
}

void CommittedStore::SampleTransaction(const SetPlace& place, ByteView id) {
  const std::string slot(1, static_cast<char>(std::bit_width(place.block)));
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

Result<bool> CommittedReader::CheckSnapshot(const follower::JudgedState& chain) const {
  if (chain.first_block() == 0) return false;
  const auto ids = ListSamples(chain.first_block());
  if (!ids) return std::unexpected(ids.error());
  if (ids->empty()) return false;
  if (chain.height() < chain.first_block()) {
    return base::Fail(base::ErrorCode::kUnavailable, "the world state does not have the snapshot yet");
  }
  std::size_t found = 0;
  for (const std::string& id : *ids) {
    const auto has = chain.HasTransaction(id);
    if (!has) return std::unexpected(has.error());
    if (*has) ++found;
  }
  if (found > 0 || chain.beginning() == nullptr) return found == ids->size();
  return base::Fail(base::ErrorCode::kInvalid,
                    "it belongs to another network than the snapshot with which the channel was joined; rejoin with "
                    "the right snapshot, or remove the channel with its private data by `grapevine node unjoin`");
}

// The progress does not change here, so all of this is done again after a crash.
Result<void> CommittedStore::RemovePossiblyPurged(follower::JudgedState& chain) {
  const auto is_same_chain = CheckSnapshot(chain);
  if (!is_same_chain) return std::unexpected(is_same_chain.error());
  if (!progress_ || !*is_same_chain) return {};
  return WalkKeys(*index_, Key(kHeldKind, {}), [&](ByteView rest) -> Result<void> {
    const auto place = TakePlace(rest);
    if (!place || place->block >= chain.first_block()) return {};
    const auto rwset = Read(*place);
    if (!rwset) return std::unexpected(rwset.error());
    if (!*rwset) return {};
    const auto keys = FindPossiblyPurged(chain, *place, **rwset, progress_->next);
    if (!keys) return std::unexpected(keys.error());
    if (keys->empty()) return {};
    RemoveKeys(*place, **rwset, [&](ByteView key_hash) { return keys->contains(key_hash); });
    return Write();
  });
}

Result<void> CommittedStore::MendHeld(const FindEnd& find_end) {
  return WalkKeys(*index_, Key(kHeldKind, {}), [&](ByteView rest) -> Result<void> {
    const auto place = TakePlace(rest);
    if (!place) return {};
    const auto rwset = Read(*place);
    if (!rwset) return std::unexpected(rwset.error());
    if (!*rwset) return {};
    const auto end = find_end(*place);
    if (!end) return std::unexpected(end.error());
    CollectionUse& use = UseOf(*place);
    ++use.held;
    use.bytes += (*rwset)->size();
    return MendSet(*place, {.key_hashes = NamedKeyHashes(**rwset), .expires_with = *end});
  });
}

Result<void> CommittedStore::MendMissing() {
  return WalkKeys(*index_, Key(kMissingKind, {}), [&](ByteView rest) -> Result<void> {
    const auto place = TakeNewestFirst(rest);
    if (!place) return {};
    const auto standing = StandingOf(*place);
    if (!standing) return std::unexpected(standing.error());
    if (*standing == Standing::kHeld) {
      batch_.Delete(Key(kMissingKind, NewestFirstKey(*place)));
      return {};
    }
    const auto missing = FindMissing(*place);
    if (!missing) return std::unexpected(missing.error());
    if (!*missing) return {};
    ++UseOf(*place).missing;
    return MendSet(*place, (*missing)->facts);
  });
}

// The set is counted already. If it has expired, the next call of Expire removes it.
Result<void> CommittedStore::MendSet(const SetPlace& place, const SetFacts& facts) {
  Describe(place, facts);
  if (UseOf(place).purged > 0) {
    if (auto trimmed = Trim(place); !trimmed) return trimmed;
  }
  return batch_.changes.size() < kMaxOpenChanges ? Result<void>() : index_->Write(std::exchange(batch_, {}), false);
}

}  // namespace grapevine::privatedata
