#include "privatedata/snapshot_sets.h"

#include <algorithm>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "crypto/hash.h"
#include "follower/judged_blocks.h"
#include "follower/snapshot_files.h"
#include "privatedata/private_set.h"
#include "privatedata/value_entries.h"
#include "validation/chaincode_definitions.h"

namespace grapevine::privatedata {

using base::ByteView;
using base::Result;

namespace {

constexpr std::size_t kHashSize = 32;

// Lists the collections that are defined now, and the organisation's implicit collection of each chaincode, in
// ascending order.
Result<std::vector<CollectionName>> ListCollections(CommittedChain& chain, const std::string& organization) {
  auto chaincodes = chain.Chaincodes();
  if (!chaincodes) return std::unexpected(chaincodes.error());
  if (chaincodes->empty()) return std::vector<CollectionName>();
  chaincodes->emplace_back(validation::kLifecycleNamespace);
  std::vector<CollectionName> collections;
  for (const std::string& chaincode : *chaincodes) {
    const auto package = chain.CollectionsFor(chaincode, std::numeric_limits<std::uint64_t>::max());
    if (!package) return std::unexpected(package.error());
    for (std::string& name : CollectionNames(*package)) collections.emplace_back(chaincode, std::move(name));
    collections.emplace_back(chaincode, std::string(validation::kImplicitCollectionPrefix) + organization);
  }
  std::ranges::sort(collections);
  return collections;
}

// Where to go on: the collection of the last key, and its hash.
std::pair<CollectionName, std::string> ReadCursor(const std::string& cursor) {
  ByteView rest = cursor;
  if (rest.size() < kHashSize) return {};
  const std::string key_hash(rest.substr(rest.size() - kHashSize));
  rest.remove_suffix(kHashSize);
  return {TakeCollection(rest).value_or(CollectionName()), key_hash};
}

// Adds keys to what is known of their sets, each of which is read and written once.
class SetNotes {
 public:
  SetNotes(CommittedStore& store, RightsFinder& rights, const std::string& organization, base::WallTime now)
      : store_(store), rights_(rights), organization_(organization), now_(now) {}

  Result<void> Add(const CollectionName& collection, const HashedKey& key) {
    const SetPlace place{key.block, key.transaction, collection.first, collection.second};
    auto found = notes_.find(place);
    if (found == notes_.end()) {
      auto note = Begin(place);
      if (!note) return std::unexpected(note.error());
      found = notes_.emplace(place, std::move(*note)).first;
    }
    Note& note = found->second;
    if (!note.is_wanted || Knows(note.record.facts.key_hashes, key.key_hash)) return {};
    note.record.facts.key_hashes += key.key_hash;
    note.has_changed = true;
    return {};
  }

  // The places that were not known before.
  Result<std::vector<SetPlace>> Write() {
    std::vector<SetPlace> places;
    for (const auto& [place, note] : notes_) {
      if (!note.has_changed) continue;
      if (note.was_known) {
        store_.Note(place, note.record);
        continue;
      }
      const auto missing = store_.Miss(place, note.record);
      if (!missing) return std::unexpected(missing.error());
      if (*missing) places.push_back(place);
    }
    return places;
  }

 private:
  struct Note {
    bool is_wanted = false;
    bool was_known = false;
    bool has_changed = false;
    MissingRecord record;
  };

  static bool Knows(ByteView key_hashes, ByteView key_hash) {
    for (; !key_hashes.empty(); key_hashes.remove_prefix(kHashSize)) {
      if (key_hashes.starts_with(key_hash)) return true;
    }
    return false;
  }

  Result<Note> Begin(const SetPlace& place) {
    const auto rights = rights_.Find({place.chaincode, place.collection}, place.block);
    if (!rights) return std::unexpected(rights.error());
    Note note;
    if (!rights->IsMember(organization_)) return note;
    const auto standing = store_.StandingOf(place);
    if (!standing) return std::unexpected(standing.error());
    note.is_wanted = *standing != Standing::kHeld;
    note.was_known = *standing == Standing::kMissing;
    if (note.was_known) {
      auto record = store_.FindMissing(place);
      if (!record) return std::unexpected(record.error());
      note.record = std::move(**record);
      return note;
    }
    note.record.since = now_;
    note.record.facts.expires_with = rights->ExpiresWith(place.block);
    note.is_wanted = note.is_wanted && !store_.IsOver(note.record.facts);
    return note;
  }

  CommittedStore& store_;
  RightsFinder& rights_;
  const std::string& organization_;
  base::WallTime now_;
  std::map<SetPlace, Note> notes_;
};

// A snapshot that is absent or damaged must not stop the private data of new blocks. Other errors may pass.
bool IsSnapshotUnusable(const base::Error& error) {
  using enum base::ErrorCode;
  return error.code == kNotFound || error.code == kCorrupt || error.code == kInvalid;
}

// Returns null if the kept snapshot cannot tell more than the world state.
Result<std::shared_ptr<follower::SnapshotStateReader>> OpenSnapshotHashes(const CommittedChain& chain) {
  if (chain.beginning() == nullptr) return nullptr;
  const auto frozen = chain.Freeze();
  if (!frozen) return std::unexpected(frozen.error());
  const follower::OpenState* const open = (*frozen)->frozen_state();
  if (open == nullptr || open->origin == nullptr || !open->origin->beginning_files) return nullptr;
  auto reader = follower::SnapshotStateReader::Open(*open->origin->beginning_files, follower::kHashedStatePair);
  if (reader) return std::make_shared<follower::SnapshotStateReader>(std::move(*reader));
  if (IsSnapshotUnusable(reader.error())) return nullptr;
  return std::unexpected(reader.error());
}

// Notes the next keys of the snapshot that have the same value now, but a later version. Returns false at the end.
Result<bool> NoteRenewedKeys(follower::SnapshotStateReader& hashes, CommittedChain& chain,
                             const std::vector<CollectionName>& collections, std::size_t max_keys, SetNotes& notes) {
  std::map<std::string, CollectionName> names;
  for (const CollectionName& name : collections) names.emplace(state::HashedNamespace(name.first, name.second), name);
  const auto note = [&](const std::string& name_space, ByteView key_hash,
                        const state::StoredValue& old) -> Result<void> {
    const auto name = names.find(name_space);
    if (name == names.end() || old.version.block >= chain.first_block()) return {};
    const auto current = chain.Get(name_space, key_hash);
    if (!current) return std::unexpected(current.error());
    if (!*current || (*current)->version.block < chain.first_block() || (*current)->value != old.value) return {};
    return notes.Add(name->second, {std::string(key_hash), old.value, old.version.block, old.version.transaction});
  };
  Result<void> noted;
  auto more = hashes.Read(max_keys, [&](const auto&... record) { return noted = note(record...); });
  if (!more && noted && IsSnapshotUnusable(more.error())) return false;
  return more;
}

}  // namespace

Result<std::vector<SetPlace>> NoteSnapshotSets(CommittedStore& store, CommittedChain& chain, RightsFinder& rights,
                                               const std::string& organization, GatherProgress& progress,
                                               std::shared_ptr<follower::SnapshotStateReader>& hashes,
                                               std::size_t max_keys, base::WallTime now) {
  const auto collections = ListCollections(chain, organization);
  if (!collections) return std::unexpected(collections.error());
  auto [collection, after] = ReadCursor(progress.snapshot_key);
  SetNotes notes(store, rights, organization, now);
  std::size_t left = max_keys;
  auto next = std::ranges::lower_bound(*collections, collection);
  for (; next != collections->end() && left > 0; ++next) {
    const auto keys = chain.KeysOf(next->first, next->second, *next == collection ? after : std::string(), left);
    if (!keys) return std::unexpected(keys.error());
    for (const HashedKey& key : *keys) {
      if (key.block >= chain.first_block()) continue;
      if (auto added = notes.Add(*next, key); !added) return std::unexpected(added.error());
    }
    left -= std::min(left, keys->size());
    if (!keys->empty()) progress.snapshot_key = CollectionKey(*next) + keys->back().key_hash;
  }
  if (left == 0) return notes.Write();
  // This key lies behind those of all collections, since the names of chaincodes are ASCII.
  const std::string end = CollectionKey({"\x7f", {}}) + std::string(kHashSize, '\0');
  if (std::exchange(progress.snapshot_key, end) != end || hashes == nullptr) {
    auto opened = OpenSnapshotHashes(chain);
    if (!opened) return std::unexpected(opened.error());
    hashes = std::move(*opened);
  }
  const auto more =
      hashes == nullptr ? Result<bool>(false) : NoteRenewedKeys(*hashes, chain, *collections, left, notes);
  if (!more) return std::unexpected(more.error());
  if (!*more) {
    progress.snapshot_key.clear();
    hashes.reset();
  }
  return notes.Write();
}

Result<std::optional<VerifiedSet>> VerifySnapshotSet(const CommittedStore& store, CommittedChain& chain,
                                                     const SetPlace& place, const MissingRecord& record,
                                                     ByteView rwset) {
  // What the state has of this transaction: the keys that the record knows, and those that the set names.
  std::map<std::string, std::string, std::less<>> keys;  // the hashes of key and value
  Result<void> looked_up;
  const auto look_up = [&](ByteView key_hash, ByteView value_hash = {}) {
    auto key = chain.KeyOf(place.chaincode, place.collection, key_hash);
    if (!key) looked_up = std::unexpected(key.error());
    if (!key || !*key) return;
    const std::pair version((*key)->block, (*key)->transaction);
    const std::pair own(place.block, place.transaction);
    // A later transaction that sets only the key's policy changes the version, but its set has no value.
    if (version == own || (version > own && (*key)->value_hash == value_hash)) {
      keys.insert_or_assign(std::string(key_hash), std::move((*key)->value_hash));
    }
  };
  for (ByteView known = record.facts.key_hashes; known.size() >= kHashSize; known.remove_prefix(kHashSize)) {
    look_up(known.substr(0, kHashSize));
  }
  for (const WrittenValue& write : WrittenValuesOf(rwset)) {
    // A deletion has an empty value too, and must not pass for a later write.
    look_up(crypto::Sha256(write.key).view(), write.value.empty() ? "" : crypto::Sha256(write.value).ToString());
  }
  // The transaction may have written such a key last all the same; the state does not tell what it wrote.
  const std::set<std::string> without_value = MetadataKeyHashes(rwset);
  for (const std::string& key_hash : without_value) look_up(key_hash);
  std::vector<state::KeyWrite> writes;
  writes.reserve(keys.size());
  std::vector<const state::KeyWrite*> expected;
  VerifiedSet verified;
  for (const auto& [key_hash, value_hash] : keys) {
    verified.key_hashes += key_hash;
    if (without_value.contains(key_hash)) continue;
    expected.push_back(&writes.emplace_back(state::KeyWrite{.key = key_hash, .value = value_hash}));
  }
  const bool is_right = HasWrites(rwset, expected, store.PurgedKeysOf(place, looked_up));
  if (!looked_up) return std::unexpected(looked_up.error());
  if (!is_right) return std::nullopt;
  verified.rwset = WithoutKeys(rwset, [&](ByteView key_hash) { return !keys.contains(key_hash); });
  return verified;
}

}  // namespace grapevine::privatedata
