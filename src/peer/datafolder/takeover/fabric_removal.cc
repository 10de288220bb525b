#include "datafolder/takeover/fabric_removal.h"

#include <utility>

#include "crypto/hash.h"
#include "datafolder/takeover/fabric_missing_data.h"
#include "privatestore/reading/value_finder.h"
#include "privatestore/sets/set_proof.h"
#include "privatestore/store/value_entries.h"

namespace grapevine::datafolder {

using base::ByteView;
using base::Result;
using privatestore::CollectionName;
using privatestore::CollectionOf;
using privatestore::SetPlace;

// A snapshot does not tell which keys were purged before it, but the Fabric peer may know.
Result<bool> FabricRemoval::IsPurged(const SetPlace& place, ByteView key_hash) const {
  auto is_purged = own_.WasPurged(place, key_hash);
  if (!is_purged || *is_purged || place.block >= state_.first_block()) return is_purged;
  GRAPEVINE_ASSIGN(const auto& purge, stores_.sets.Get(FabricPurgeKey(channel_, CollectionOf(place), key_hash)));
  return purge >= EncodeFabricVersion({place.block, place.transaction});
}

// Returns the key if it has this value now.
Result<std::optional<committer::HashedKey>> FabricRemoval::FindLive(const CollectionName& collection, ByteView key_hash,
                                                                    ByteView value) const {
  auto key = state_.KeyOf(collection.first, collection.second, key_hash);
  if (key && *key && (*key)->value_hash != crypto::Sha256(value).view()) key->reset();
  return key;
}

// Returns the block with which the data of `block` expires, or 0 if it stays.
Result<std::uint64_t> FabricRemoval::FindEnd(const CollectionName& collection, std::uint64_t block) {
  GRAPEVINE_ASSIGN(const auto& rights, rights_.Find(collection, block));
  return rights.ExpiresWith(block);
}

void FabricRemoval::NoteExpiry(const CollectionName& collection, std::uint64_t first_block, std::uint64_t end) {
  if (end != 0) changes_.expiries[collection].Include({first_block, end});
}

// The lifetime of a live value is that of its key, which a later policy may have renewed.
Result<void> FabricRemoval::ExamineValue(ByteView key, ByteView record) {
  GRAPEVINE_ASSIGN(const auto& value, ParseFabricValue(channel_, key, record));
  const CollectionName& collection = value.collection;
  const std::string hash = crypto::Sha256(value.key).ToString();
  const auto is_purged =
      IsPurged({value.version.block, value.version.transaction, collection.first, collection.second}, hash);
  auto end = is_purged ? FindEnd(collection, value.version.block) : std::unexpected(is_purged.error());
  if (!end) return std::unexpected(end.error());
  GRAPEVINE_ASSIGN(const auto& live, HasPassed(*end) ? FindLive(collection, hash, value.value) : std::nullopt);
  if (*is_purged || (HasPassed(*end) && !live)) {
    removed_values_.emplace(key);
    return {};
  }
  if (live) end = FindEnd(collection, live->block);
  if (!end) return std::unexpected(end.error());
  NoteExpiry(collection, UINT64_MAX, *end);
  return {};
}

Result<void> FabricRemoval::ExamineSet(ByteView key, ByteView record) {
  if (!key.starts_with(FabricSetsPrefix(channel_))) return {};
  const auto set = ParseFabricSet(channel_, key, record);
  GRAPEVINE_ASSIGN(const auto& end,
                   set ? FindEnd(CollectionOf(set->place), set->place.block) : std::unexpected(set.error()));
  const bool has_expired = HasPassed(end);
  if (!has_expired) NoteExpiry(CollectionOf(set->place), set->place.block, end);
  Verdict verdict;
  for (const privatestore::WrittenValue& write : privatestore::WrittenValuesOf(set->rwset)) {
    std::string hash = crypto::Sha256(write.key).ToString();
    GRAPEVINE_ASSIGN(const auto& goes, has_expired ? true : IsPurged(set->place, hash));
    if (!goes) continue;
    verdict.removed.insert(std::move(hash));
    if (!write.value.empty()) ++verdict.removed_values;
  }
  if (verdict.removed.empty()) return {};
  GRAPEVINE_TRY(FindLiveValues(*set, verdict));
  return Remove(*set, verdict, has_expired);
}

Result<void> FabricRemoval::FindLiveValues(const FabricPrivateSet& set, Verdict& verdict) const {
  const CollectionName collection = CollectionOf(set.place);
  privatestore::ValueFinder held(own_, collection);
  for (const privatestore::WrittenValue& write : privatestore::WrittenValuesOf(set.rwset)) {
    const std::string hash = crypto::Sha256(write.key).ToString();
    GRAPEVINE_ASSIGN(const auto& live, FindLive(collection, hash, write.value));
    if (!live) continue;
    GRAPEVINE_ASSIGN(const auto& is_purged, IsPurged(set.place, hash));
    if (is_purged) continue;  // A later transaction has written the same value.
    GRAPEVINE_ASSIGN(const auto& found, held.Find(*live, {live->block, live->transaction}));
    verdict.has_live_value = true;
    verdict.has_only_copy = verdict.has_only_copy || !found;
  }
  return {};
}

// The Fabric peer takes only a complete set when it applies a block to its world state. So a set keeps its other keys
// only if that has happened, and otherwise becomes missing. Nothing here tells how far a CouchDB is.
Result<void> FabricRemoval::Remove(const FabricPrivateSet& set, const Verdict& verdict, bool has_expired) {
  const bool knows_state = stores_.state != nullptr && !stores_.uses_couchdb;
  GRAPEVINE_ASSIGN(const auto& applied, knows_state ? ReadFabricStateHeight(*stores_.state, channel_) : 0);
  const bool is_applied = set.place.block < applied;
  if (!is_applied && verdict.removed_values == 0) return {};
  const auto is_removed = [&](ByteView hash) { return has_expired || verdict.removed.contains(hash); };
  const std::string rest = privatestore::WithoutKeys(set.rwset, is_removed);
  const bool stays = is_applied && privatestore::HasKeys(rest);
  if (!stays && verdict.has_only_copy) {
    changes_.spared.push_back(set.place);
    return {};
  }
  const std::string& key = *changes_.set_keys.insert(FabricSetKey(channel_, set.place)).first;
  stays ? set_changes_.Put(key, EncodeFabricSet(set.place.collection, rest)) : set_changes_.Delete(key);
  changes_.values += verdict.removed_values;
  for (const privatestore::WrittenValue& write : privatestore::WrittenValuesOf(set.rwset)) {
    if (stays && !is_removed(crypto::Sha256(write.key).view())) continue;
    GRAPEVINE_TRY(RemoveWrite(set.place, write.key, has_expired));
  }
  // The value of an expired set lives on in a CouchDB, as it does after the Fabric peer's own expiry.
  const bool is_needed = has_expired ? verdict.has_live_value && !stores_.uses_couchdb : privatestore::HasKeys(rest);
  return is_needed && !is_applied ? MarkAsMissing(set.place) : Result<void>();
}

// A purge finds a key in the world state only by its entry in the index. So the key is examined there now.
// A CouchDB needs the key's name later, so the index keeps it under a version without a set, which no purge reaches.
Result<void> FabricRemoval::RemoveWrite(const SetPlace& place, ByteView key, bool has_expired) {
  const std::string entries = FabricKeyIndexPrefix(channel_, CollectionOf(place)) + crypto::Sha256(key).ToString();
  set_changes_.Delete(*changes_.set_keys.insert(entries + EncodeFabricVersion({place.block, place.transaction})).first);
  if (stores_.uses_couchdb && !has_expired) {
    set_changes_.Put(entries + EncodeFabricVersion({UINT64_MAX, 0}), std::string(key));
  }
  if (stores_.state == nullptr) return {};
  // The files can have a former value of the key even if the world state has none.
  const std::string& path =
      *changes_.state_keys.insert(FabricValuesPrefix(channel_, CollectionOf(place)).append(key)).first;
  GRAPEVINE_ASSIGN(const auto& record, stores_.state->Get(path));
  return record ? ExamineValue(path, *record) : Result<void>();
}

Result<void> FabricRemoval::MarkAsMissing(const SetPlace& place) {
  const auto [entry, is_new] = missing_.try_emplace(FabricMissingKey(channel_, place));
  if (is_new) {
    GRAPEVINE_ASSIGN(const auto& stored, stores_.sets.Get(entry->first));
    entry->second = stored.value_or("");
  }
  AddMissingTransaction(place.transaction, entry->second);
  changes_.withdrawn.push_back(place);
  return {};
}

// The world state goes first, because the sets and their index lead to its keys.
Result<FabricChanges> FabricRemoval::Write() {
  base::IndexBatch state_changes;
  for (const std::string& key : removed_values_) state_changes.Delete(key);
  for (const auto& [key, bitmap] : missing_) set_changes_.Put(key, bitmap);
  auto done = removed_values_.empty() ? Result<void>() : stores_.state->Write(state_changes, true);
  if (done && !set_changes_.changes.empty()) done = stores_.sets.Write(set_changes_, true);
  if (!done) return std::unexpected(done.error());
  changes_.values += removed_values_.size();
  changes_.state_keys.merge(removed_values_);
  return std::move(changes_);
}

}  // namespace grapevine::datafolder
