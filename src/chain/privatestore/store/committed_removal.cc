// This part of CommittedStore applies expiry and purges.
#include <algorithm>
#include <utility>

#include "privatestore/sets/set_proof.h"
#include "privatestore/store/committed_store.h"
#include "privatestore/store/removed_sets.h"
#include "privatestore/store/value_entries.h"
#include "state/state_keys.h"

namespace grapevine::privatestore {

using base::ByteView;
using base::Result;

Result<bool> CommittedStore::Expire(std::uint64_t block, std::size_t max) {
  return Expire(block, max, [](const SetPlace&, ByteView) { return SetFacts(); });
}

Result<bool> CommittedStore::Expire(std::uint64_t block, std::size_t max, const FindRenewed& find_renewed) {
  if (block <= expired_to_) {
    const auto written = Write();
    return written ? Result<bool>(false) : std::unexpected(written.error());
  }
  const std::string prefix = Key(kExpiryKind, {});
  std::vector<std::pair<std::string, std::string>> entries;  // key, hashes of the set's keys
  bool more = false;
  // A search from the beginning would pass all entries that were removed and are not compacted yet.
  std::string start = prefix;
  state::AppendNumber(start, expired_to_);
  const auto scanned = index_->ScanFrom(prefix, start, [&](ByteView key, ByteView value) {
    ByteView rest = key.substr(prefix.size());
    const auto last = state::TakeNumber(rest);
    if (!last || *last > block) return false;
    more = entries.size() >= max;
    if (!more) entries.emplace_back(key, value);
    return !more;
  });
  if (!scanned) return std::unexpected(scanned.error());
  std::set<SetPlace> places;  // After a repair, a set with renewed values has two entries.
  for (const auto& [key, key_hashes] : entries) {
    ByteView rest = ByteView(key).substr(prefix.size());
    state::TakeNumber(rest);
    const auto place = TakePlace(rest);
    if (!place) return Undecodable("the end of a set");
    batch_.Delete(key);
    if (!places.insert(*place).second) continue;
    GRAPEVINE_TRY(ExpireSet(*place, key_hashes, block, find_renewed));
  }
  GRAPEVINE_TRY(Write());
  if (!entries.empty()) changes_.removal = std::max(changes_.removal, Removal::kExpiry);
  if (!more) expired_to_ = block;
  return more;
}

Result<void> CommittedStore::ExpireSet(const SetPlace& place, ByteView key_hashes, std::uint64_t block,
                                       const FindRenewed& find_renewed) {
  GRAPEVINE_ASSIGN(const auto& held, Read(place));
  GRAPEVINE_ASSIGN(const auto& missing, FindMissing(place));
  // The removal of an awaited set is recorded too, so that after a restart queries fail instead of lacking its rows.
  const bool has_readers = held || (missing && missing->is_awaited);
  const Result<SetFacts> renewed = has_readers ? find_renewed(place, held ? ByteView(*held) : ByteView()) : SetFacts();
  if (!renewed) return std::unexpected(renewed.error());
  if (missing) {
    GRAPEVINE_TRY(NoteUnrecorded(place, missing->facts.expires_with + 1));
    EndMissing(place);
    changes_.overtaken.push_back({.place = place, .whole_at = missing->facts.expires_with + 1});
  }
  std::set<ByteView> kept;
  if (held && renewed->expires_with > block) {
    for (const ByteView hash : SplitHashes(renewed->key_hashes)) kept.insert(hash);
    const std::string rest = WithoutKeys(*held, [&](ByteView hash) { return !kept.contains(hash); });
    Replace(place, held, rest, Removal::kExpiry);
    // A later state has renewed these values, so an earlier one may lack them.
    for (const WrittenValue& write : WrittenValuesOf(rest)) {
      GRAPEVINE_TRY(indexes_.Doubt(place, write.key, batch_));
    }
    Describe(place, *renewed);
  } else if (held || missing) {  // Otherwise the set was lost, and has not been looked for yet.
    Replace(place, held, std::nullopt, Removal::kExpiry);
    ++UseOf(place).expired;
  }
  for (const ByteView hash : SplitHashes(key_hashes)) {
    if (!kept.contains(hash)) batch_.Delete(Key(kKeyKind, NamedKey(place, hash)));
  }
  return {};
}

Result<void> CommittedStore::Purge(const CollectionName& collection, ByteView key_hash, std::uint64_t block,
                                   std::uint64_t transaction) {
  return Purge({KeyPurge{{block, transaction, collection.first, collection.second}, std::string(key_hash)}});
}

// The marks are written first. A set keeps its records of the keys until it is trimmed, so a crash loses no purge.
Result<void> CommittedStore::Purge(const std::vector<KeyPurge>& purges) {
  if (purges.empty()) return {};
  std::map<SetPlace, std::set<ByteView>> sets;
  for (const KeyPurge& purge : purges) {
    const SetPlace& at = purge.place;
    GRAPEVINE_ASSIGN(const auto& known, WasPurged(at, purge.key_hash));
    if (!known) {
      batch_.Put(Key(kPurgedKind, CollectionKey(CollectionOf(at)) + purge.key_hash),
                 VersionKey(at.block, at.transaction));
      CollectionUse& use = UseOf(at);
      ++use.purged;
      if (use.held + use.expired > 0) changes_.removal = Removal::kPurge;
    }
    auto scanned = ScanTransactionsWith(CollectionOf(at), purge.key_hash, {}, [&](const state::Version& version) {
      if (version > state::Version{at.block, at.transaction}) return false;
      sets[{version.block, version.transaction, at.chaincode, at.collection}].insert(purge.key_hash);
      return true;
    });
    if (!scanned) return scanned;
  }
  GRAPEVINE_TRY(Write());
  for (const auto& set : sets) {
    const auto goes = [&](ByteView hash) { return set.second.contains(hash); };
    GRAPEVINE_TRY(Trim(set.first, goes, purges.back().place.block + 1));
    for (const ByteView hash : set.second) batch_.Delete(Key(kKeyKind, NamedKey(set.first, hash)));
    GRAPEVINE_TRY(Write());
  }
  return {};
}

void CommittedStore::KeepForReaders(const SetPlace& place, ByteView rwset, std::uint64_t height) {
  if (removed_ != nullptr) removed_->Keep(place, rwset, height);
  NoteRemoval(place, height);
}

void CommittedStore::KeepExpired(const SetPlace& place, ByteView rwset, std::uint64_t height) {
  if (removed_ != nullptr && !rwset.empty()) removed_->Keep(place, rwset, height, /*has_expired=*/true);
  NoteRemoval(place, height);
}

Result<std::map<SetPlace, std::string>> CommittedReader::ReadExpiredInOutage(std::uint64_t block) const {
  std::map<SetPlace, std::string> sets;
  if (!IsInOutage(block)) return sets;
  Result<bool> is_purged = false;
  for (const auto& set : removed()->ExpiredIn(block)) {
    sets[set.first] = WithoutKeys(*set.second, [&](ByteView key_hash) {
      if (is_purged) is_purged = WasPurged(set.first, key_hash);
      return is_purged.value_or(true);
    });
  }
  if (!is_purged) return std::unexpected(is_purged.error());
  return sets;
}

void CommittedStore::NoteRemoval(const SetPlace& place, std::uint64_t height) {
  if (removed_ == nullptr) return;
  std::string key = Key(kRemovedKind, CollectionKey(CollectionOf(place)));
  std::string value = VersionKey(height, 0);
  if (index_->Get(key).value_or(std::nullopt) < value) batch_.Put(std::move(key), std::move(value));
}

Result<void> CommittedStore::ContinueRemovedSets(const std::shared_ptr<RemovedSets>& removed) {
  if (removed == nullptr || removed == removed_) return {};
  const std::string prefix = Key(kRemovedKind, {});
  auto scanned = index_->Scan(prefix, [&](ByteView key, ByteView value) {
    const auto name = TakeCollection(key.substr(prefix.size()));
    const auto height = TakeVersion(value);
    if (name && height) removed->SetLost(*name, height->first);
    return true;
  });
  if (scanned) removed_ = removed;
  return scanned;
}

// Takes purged keys out of a set, which is no longer missing if it lacks no others. World states below the height
// `readers_below` may still have these keys; 0 means that the purge is not new.
Result<void> CommittedStore::Trim(const SetPlace& place, const KeyTest& goes, std::uint64_t readers_below) {
  const auto held = Read(place);
  GRAPEVINE_ASSIGN(const auto& missing, held ? FindMissing(place) : std::unexpected(held.error()));
  const std::string rest = *held ? WithoutKeys(**held, goes) : "";
  const std::string purged = *held && rest != **held ? SubtractSet(**held, rest) : "";
  if (!purged.empty() && readers_below > 0) {
    KeepForReaders(place, purged, readers_below);
    for (const WrittenValue& write : WrittenValuesOf(purged))
      changes_.purged.push_back({place, std::string(write.key)});
  }
  // A snapshot names only values, for which policies do not make up.
  std::string present;
  if (missing && missing->hash.empty()) {
    for (const std::string& hash : WrittenKeyHashes(rest)) present += hash;
  } else if (missing) {
    present = NamedKeyHashes(rest);
  }
  GRAPEVINE_ASSIGN(const auto& is_whole, missing ? LacksOnlyPurged(place, present, missing->facts) : false);
  if (is_whole) EndMissing(place);
  if (missing && readers_below > place.block + 1) {
    changes_.overtaken.push_back({.place = place, .whole_at = readers_below, .has_rest = !is_whole});
    if (missing->is_awaited) NoteRemoval(place, readers_below);
    GRAPEVINE_TRY(is_whole ? NoteUnrecorded(place, readers_below) : Result<void>());
  }
  // A set without keys is held only if it is whole.
  const bool is_held = missing ? is_whole || !rest.empty() : held->has_value();
  if (is_held && !purged.empty()) {
    Change(place, *held, rest, {.lost = purged}, Removal::kOther);
  } else {
    Replace(place, *held, is_held ? std::optional<ByteView>(rest) : std::nullopt);
  }
  return {};
}

Result<bool> CommittedStore::LacksOnlyPurged(const SetPlace& place, ByteView key_hashes, const SetFacts& facts) const {
  const std::vector<ByteView> hashes = SplitHashes(key_hashes);
  // A key that gets both a value and a policy is named twice.
  std::multiset<ByteView> present(hashes.begin(), hashes.end());
  for (const ByteView hash : SplitHashes(facts.key_hashes)) {
    if (present.extract(hash)) continue;
    if (auto is_purged = WasPurged(place, hash); !is_purged || !*is_purged) return is_purged;
  }
  return true;
}

bool CommittedStore::HasPurges(const SetPlace& place) const {
  const auto use = uses_.find(CollectionOf(place));
  return use != uses_.end() && use->second.purged > 0;
}

Result<std::vector<KeyPurge>> CommittedStore::ListPurges(const std::optional<KeyPurge>& after, std::size_t max) const {
  const std::string prefix = Key(kPurgedKind, {});
  const std::string start =
      after ? prefix + CollectionKey(CollectionOf(after->place)) + after->key_hash + '\0' : prefix;
  std::vector<KeyPurge> purges;
  const auto scanned = index_->ScanFrom(prefix, start, [&](ByteView key, ByteView value) {
    key.remove_prefix(prefix.size());
    const auto name = TakeCollection(key);
    const auto version = TakeVersion(value);
    if (!name || !version) return true;
    key.remove_prefix(CollectionKey(*name).size());
    purges.push_back({{version->first, version->second, name->first, name->second}, std::string(key)});
    return purges.size() < max;
  });
  if (!scanned) return std::unexpected(scanned.error());
  return purges;
}

// The counter stays, because it must not reach 0 while the collection has other purges.
void CommittedStore::ForgetPurge(const KeyPurge& purge) {
  batch_.Delete(Key(kPurgedKind, CollectionKey(CollectionOf(purge.place)) + purge.key_hash));
}

Result<bool> CommittedReader::WasPurged(const SetPlace& place, ByteView key_hash) const {
  GRAPEVINE_ASSIGN(const auto& last,
                   index_->Get(Key(kPurgedKind, CollectionKey(CollectionOf(place)) + std::string(key_hash))));
  return last && *last >= VersionKey(place.block, place.transaction);
}

KeyTest CommittedStore::PurgedKeysOf(const SetPlace& place, Result<void>& error) const {
  return [this, place, &error](ByteView key_hash) {
    const auto purged = WasPurged(place, key_hash);
    if (!purged) error = std::unexpected(purged.error());
    return purged.value_or(false);
  };
}

}  // namespace grapevine::privatestore
