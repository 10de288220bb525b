#include "privatedata/committed_store.h"

#include <utility>

#include "base/damage_mark.h"
#include "ledger/varint.h"
#include "privatedata/removed_sets.h"
#include "privatedata/value_entries.h"
#include "state/state_keys.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::privatedata {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr std::size_t kHashBytes = 32;
// Blocks without private data that are looked at again after a crash, so that there is no write for each of them.
constexpr std::uint64_t kMaxRepeated = 100;

std::unexpected<base::Error> Undecodable(ByteView what) {
  return Fail(ErrorCode::kCorrupt, "the store of private data has a record that does not decode: {}", what);
}

std::uint64_t ToSeconds(base::WallTime time) {
  return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::seconds>(time.time_since_epoch()).count());
}

base::WallTime FromSeconds(std::uint64_t seconds) { return base::WallTime(std::chrono::seconds(seconds)); }

std::string EncodeMissing(const MissingRecord& record) {
  wire::FieldWriter writer;
  writer.Bytes(1, record.tx_id).Bytes(2, record.hash);
  for (const wire::PkiId& endorser : record.endorsers) writer.Element(3, endorser.view());
  writer.Bytes(4, record.facts.key_hashes).Integer(5, record.facts.expires_with);
  return writer.Integer(6, ToSeconds(record.since)).Integer(7, record.is_awaited ? 1 : 0).Take();
}

std::optional<MissingRecord> DecodeMissing(ByteView value) {
  MissingRecord record;
  wire::FieldReader reader(value);
  while (reader.Next()) {
    const wire::Field& field = reader.field();
    if (field.IsBytes(1)) record.tx_id = field.bytes;
    if (field.IsBytes(2)) record.hash = field.bytes;
    if (field.IsBytes(3)) record.endorsers.push_back(wire::PkiId::From(field.bytes).value_or(wire::PkiId()));
    if (field.IsBytes(4)) record.facts.key_hashes = field.bytes;
    if (field.IsVarint(5)) record.facts.expires_with = field.integer;
    if (field.IsVarint(6)) record.since = FromSeconds(field.integer);
    if (field.IsVarint(7)) record.is_awaited = field.integer != 0;
  }
  if (reader.malformed()) return std::nullopt;
  return record;
}

std::string EncodeUse(const CollectionUse& use) {
  return wire::FieldWriter()
      .Integer(1, use.held)
      .Integer(2, use.bytes)
      .Integer(3, use.missing)
      .Integer(4, use.expired)
      .Integer(5, use.purged)
      .Integer(kIndexedUseField, 1)
      .Take();
}

CollectionUse DecodeUse(ByteView value) {
  std::uint64_t numbers[6] = {};
  wire::FieldReader reader(value);
  while (reader.Next()) {
    if (reader.field().number < std::size(numbers)) numbers[reader.field().number] = reader.field().integer;
  }
  return {.held = numbers[1], .bytes = numbers[2], .missing = numbers[3], .expired = numbers[4], .purged = numbers[5]};
}

GatherProgress DecodeProgress(ByteView value) {
  GatherProgress progress;
  wire::FieldReader reader(value);
  while (reader.Next()) {
    if (reader.field().IsVarint(1)) progress.next = reader.field().integer;
    if (reader.field().IsVarint(2)) progress.older = reader.field().integer;
    if (reader.field().IsVarint(3)) progress.older_end = reader.field().integer;
    if (reader.field().IsBytes(4)) progress.snapshot_key = reader.field().bytes;
    if (reader.field().IsBytes(5)) progress.damage = reader.field().bytes;
    if (reader.field().IsVarint(6)) progress.lost_to = reader.field().integer;
    if (reader.field().IsVarint(7)) progress.lost_since = FromSeconds(reader.field().integer);
    if (reader.field().IsVarint(8)) progress.marked_block = reader.field().integer;
    if (reader.field().IsBytes(9)) progress.marked_hash = reader.field().bytes;
  }
  return progress;
}

// Returns whether the store has not yet found out which sets it has lost.
bool IsSearching(const GatherProgress& progress) { return progress.lost_to > 0 && progress.older < progress.older_end; }

std::unexpected<base::Error> BeingRecovered() {
  return Fail(ErrorCode::kUnavailable,
              "this peer has lost private data, and is recovering it: ask another peer, or try again later");
}

CollectionName CollectionOf(const SetPlace& place) { return {place.chaincode, place.collection}; }

template <typename Visit>
void ForEachKeyHash(ByteView key_hashes, Visit visit) {
  for (; key_hashes.size() >= kHashBytes; key_hashes.remove_prefix(kHashBytes)) visit(key_hashes.substr(0, kHashBytes));
}

std::string NamedKey(const SetPlace& place, ByteView key_hash) {
  return CollectionKey(CollectionOf(place)) + std::string(key_hash) + VersionKey(place.block, place.transaction);
}

}  // namespace

KeyRange ContentKeys(const std::string& channel, const BlockRange& blocks) {
  const std::string prefix = channel + '\0' + kHeldKind;
  return {prefix + VersionKey(blocks.first, 0), prefix + VersionKey(blocks.last + 1, 0)};
}

// ---- Reading

CommittedReader CommittedReader::PinnedAt(std::uint64_t height) const {
  CommittedReader pinned = *this;
  if (heights_ != nullptr) pinned.pin_ = heights_->Pin(height);
  return pinned;
}

std::string CommittedReader::Key(char kind, ByteView rest) const {
  std::string key = prefix_ + kind;
  key += rest;
  return key;
}

Result<std::optional<std::string>> CommittedReader::Read(const SetPlace& place) const {
  return index_->Get(Key(kHeldKind, PlaceKey(place)));
}

Result<Standing> CommittedReader::StandingOf(const SetPlace& place) const {
  const auto held = Read(place);
  if (!held) return std::unexpected(held.error());
  if (*held) return Standing::kHeld;
  const auto missing = FindMissing(place);
  if (!missing) return std::unexpected(missing.error());
  return *missing ? Standing::kMissing : Standing::kUnknown;
}

Result<std::optional<MissingRecord>> CommittedReader::FindMissing(const SetPlace& place) const {
  const auto value = index_->Get(Key(kMissingKind, NewestFirstKey(place)));
  if (!value) return std::unexpected(value.error());
  if (!*value) return std::nullopt;
  auto record = DecodeMissing(**value);
  if (!record) return Undecodable("a missing set");
  return record;
}

Result<std::vector<std::pair<std::uint64_t, std::uint64_t>>> CommittedReader::TransactionsWith(
    const CollectionName& collection, ByteView key_hash) const {
  std::vector<std::pair<std::uint64_t, std::uint64_t>> transactions;
  const auto scanned = ScanTransactionsWith(collection, key_hash, {}, [&](const state::Version& version) {
    transactions.emplace_back(version.block, version.transaction);
    return true;
  });
  if (!scanned) return std::unexpected(scanned.error());
  return transactions;
}

Result<void> CommittedReader::ScanTransactionsWith(const CollectionName& collection, ByteView key_hash,
                                                   const state::Version& oldest,
                                                   const std::function<bool(const state::Version&)>& visit) const {
  const std::string prefix = Key(kKeyKind, CollectionKey(collection) + std::string(key_hash));
  return index_->ScanFrom(prefix, prefix + VersionKey(oldest.block, oldest.transaction), [&](ByteView key, ByteView) {
    ByteView rest = key.substr(prefix.size());
    const auto version = TakeVersion(rest);
    return !version || visit({.block = version->first, .transaction = version->second});
  });
}

Result<void> CommittedReader::ForEachHeld(
    std::uint64_t first, std::uint64_t end,
    const std::function<bool(const SetPlace& place, ByteView rwset)>& visit) const {
  const std::string prefix = Key(kHeldKind, {});
  bool good = true;
  const auto scanned =
      index_->ScanFrom(prefix, Key(kHeldKind, VersionKey(first, 0)), [&](ByteView key, ByteView value) {
        ByteView rest = key.substr(prefix.size());
        const auto place = TakePlace(rest);
        good = place.has_value();
        return good && place->block < end && visit(*place, value);
      });
  if (!scanned) return scanned;
  if (!good) return Undecodable("a set");
  return {};
}

Result<std::vector<std::pair<SetPlace, MissingRecord>>> CommittedReader::ListMissing(
    const std::optional<SetPlace>& after, std::size_t max) const {
  const std::string prefix = Key(kMissingKind, {});
  const std::string start = after ? Key(kMissingKind, NewestFirstKey(*after)) + '\0' : prefix;
  std::vector<std::pair<SetPlace, MissingRecord>> sets;
  bool good = true;
  const auto scanned = index_->ScanFrom(prefix, start, [&](ByteView key, ByteView value) {
    if (sets.size() >= max) return false;
    auto place = TakeNewestFirst(key.substr(prefix.size()));
    auto record = DecodeMissing(value);
    good = place && record;
    if (good) sets.emplace_back(std::move(*place), std::move(*record));
    return good;
  });
  if (!scanned) return std::unexpected(scanned.error());
  if (!good) return Undecodable("a missing set");
  return sets;
}

Result<std::optional<GatherProgress>> CommittedReader::FindLoss(std::uint64_t block) const {
  const auto damage = index_->Get(base::kDamageMark);
  if (!damage) return std::unexpected(damage.error());
  const auto stored = index_->Get(Key(kProgressKind, {}));
  if (!stored) return std::unexpected(stored.error());
  GatherProgress progress = DecodeProgress(stored->value_or(""));
  if (progress.damage != damage->value_or("")) return BeingRecovered();
  if (block >= progress.lost_to) return std::nullopt;
  if (*damage && IsSearching(progress)) return BeingRecovered();
  return progress;
}

Result<void> CommittedReader::CheckPurgesHold(std::uint64_t block) const {
  const auto loss = FindLoss(block);
  return loss ? Result<void>() : std::unexpected(loss.error());
}

Result<void> CommittedReader::CheckNothingLost(std::uint64_t block) const {
  const auto loss = FindLoss(block);
  if (!loss) return std::unexpected(loss.error());
  if (!*loss) return {};
  const auto missing = ListMissing(SetPlace{block + 1, UINT64_MAX, {}, {}}, 1);
  if (!missing) return std::unexpected(missing.error());
  const bool lacks_some = !missing->empty() && missing->front().first.block == block;
  return IsSearching(**loss) || lacks_some ? BeingRecovered() : Result<void>();
}

Result<void> CommittedReader::CheckNothingLost(const CollectionName& collection) const {
  const auto loss = FindLoss(0);
  if (!loss) return std::unexpected(loss.error());
  if (!*loss) return {};
  const auto use = index_->Get(Key(kUseKind, CollectionKey(collection)));
  if (!use) return std::unexpected(use.error());
  return IsSearching(**loss) || DecodeUse(use->value_or("")).missing > 0 ? BeingRecovered() : Result<void>();
}

// ---- Writing

Result<void> CommittedStore::Load() {
  if (loaded_) return {};
  expired_to_ = 0;
  progress_.reset();
  uses_.clear();
  changed_uses_.clear();
  batch_ = {};
  const auto progress = index_->Get(Key(kProgressKind, {}));
  if (!progress) return std::unexpected(progress.error());
  if (*progress) progress_ = DecodeProgress(**progress);
  const auto garbage = index_->Get(Key(kGarbageKind, {}));
  if (!garbage) return std::unexpected(garbage.error());
  garbage_.reset();
  if (*garbage) {
    ByteView value = **garbage;
    const auto blocks = TakeVersion(value);
    if (!blocks) return Undecodable("the blocks of removed sets");
    garbage_ = BlockRange{blocks->first, blocks->second};
  }
  new_garbage_.clear();
  if (garbage_) new_garbage_.push_back(*garbage_);
  written_progress_ = progress_;
  const std::string prefix = Key(kUseKind, {});
  bool good = true;
  const auto scanned = index_->Scan(prefix, [&](ByteView key, ByteView value) {
    auto name = TakeCollection(key.substr(prefix.size()));
    good = name.has_value();
    if (good && ledger::VarintField(value, kIndexedUseField) == 0) changed_uses_.insert(*name);
    if (good) uses_[std::move(*name)] = DecodeUse(value);
    return good;
  });
  if (!scanned) return scanned;
  if (!good) return Undecodable("the use of a collection");
  if (auto loaded = indexes_.Load(!uses_.empty()); !loaded) return loaded;
  if (!changed_uses_.empty()) indexes_.Rebuild();  // An earlier release has written sets.
  if (garbage_) indexes_.NoteGarbageEverywhere();
  loaded_ = true;
  return {};
}

Result<IndexWork> CommittedStore::UpdateIndexes(const follower::JudgedState& chain,
                                                const std::vector<IndexedCollection>* wanted,
                                                std::uint64_t oldest_reader) {
  IndexWork work;
  Result<void> done = Write();
  if (done && wanted != nullptr)
    indexes_.Plan(*wanted, [&](const CollectionName& name) { return uses_.contains(name); }, work);
  if (done) done = indexes_.Continue(batch_, work);
  if (work.has_removed) LeaveGarbage(0);  // A crash must not make the compaction forgotten.
  if (done) done = Write();
  if (done) done = indexes_.Prune(chain, oldest_reader, batch_, work);
  if (done) done = Write();
  if (!done) return std::unexpected(done.error());
  return work;
}

IndexGarbage CommittedStore::TakeIndexGarbage() {
  std::uint64_t bytes = 0;
  for (const auto& [name, use] : uses_) bytes += use.bytes;
  return indexes_.TakeGarbage(bytes);
}

std::optional<BlockRange> CommittedStore::TakeGarbage() {
  std::optional<BlockRange> all;
  for (const BlockRange& blocks : std::exchange(new_garbage_, {})) all = BlockRange::Around(all, blocks);
  return all;
}

void CommittedStore::LeaveGarbage(std::uint64_t block) {
  if (new_garbage_.empty() || new_garbage_.back().last != block) new_garbage_.push_back({block, block});
  const BlockRange all = BlockRange::Around(garbage_, {block, block});
  if (garbage_ == all) return;
  garbage_ = all;
  batch_.Put(Key(kGarbageKind, {}), VersionKey(all.first, all.last));
}

void CommittedStore::GarbageIsGone() {
  if (new_garbage_.empty() && std::exchange(garbage_, std::nullopt)) batch_.Delete(Key(kGarbageKind, {}));
}

CollectionUse& CommittedStore::UseOf(const SetPlace& place) {
  changed_uses_.insert(CollectionOf(place));
  return uses_[CollectionOf(place)];
}

Result<void> CommittedStore::Hold(const SetPlace& place, ByteView rwset, const SetFacts& facts, bool was_missing) {
  Result<void> looked_up;
  CollectionUse& use = UseOf(place);
  std::string content = use.purged > 0 ? WithoutKeys(rwset, PurgedKeysOf(place, looked_up)) : std::string(rwset);
  if (!looked_up) return looked_up;
  ++use.held;
  use.bytes += content.size();
  if (was_missing) {
    --use.missing;
    batch_.Delete(Key(kMissingKind, NewestFirstKey(place)));
    found_.push_back(place);
  } else {
    Describe(place, facts);
  }
  indexes_.Add(place, content, batch_);
  batch_.Put(Key(kHeldKind, PlaceKey(place)), std::move(content));
  return {};
}

Result<bool> CommittedStore::Miss(const SetPlace& place, const MissingRecord& record) {
  if (UseOf(place).purged > 0) {
    const auto nothing_left = IsAllPurged(place, record.facts);
    if (!nothing_left) return nothing_left;
    if (*nothing_left) {
      if (auto held = Hold(place, {}, record.facts, false); !held) return std::unexpected(held.error());
      return false;
    }
  }
  ++UseOf(place).missing;
  Describe(place, record.facts);
  batch_.Put(Key(kMissingKind, NewestFirstKey(place)), EncodeMissing(record));
  return true;
}

void CommittedStore::Note(const SetPlace& place, const MissingRecord& record) {
  Describe(place, record.facts);
  batch_.Put(Key(kMissingKind, NewestFirstKey(place)), EncodeMissing(record));
}

Result<void> CommittedStore::EndWaits(const std::vector<SetPlace>& places) {
  for (const SetPlace& place : places) {
    auto record = FindMissing(place);
    if (!record) return std::unexpected(record.error());
    if (!*record) continue;
    (*record)->is_awaited = false;
    batch_.Put(Key(kMissingKind, NewestFirstKey(place)), EncodeMissing(**record));
  }
  return places.empty() ? Result<void>() : Write();
}

Result<bool> CommittedStore::IsAllPurged(const SetPlace& place, const SetFacts& facts) const {
  Result<void> looked_up;
  const KeyTest is_purged = PurgedKeysOf(place, looked_up);
  bool all = true;
  ForEachKeyHash(facts.key_hashes, [&](ByteView hash) { all = all && is_purged(hash); });
  if (!looked_up) return std::unexpected(looked_up.error());
  return all;
}

// Indexes a set, so that it is found when it expires or one of its keys is purged.
void CommittedStore::Describe(const SetPlace& place, const SetFacts& facts) {
  ForEachKeyHash(facts.key_hashes, [&](ByteView hash) { batch_.Put(Key(kKeyKind, NamedKey(place, hash)), {}); });
  if (facts.expires_with == 0) return;
  if (facts.expires_with <= expired_to_) expired_to_ = 0;
  batch_.Put(Key(kExpiryKind, ExpiryKey(facts.expires_with, place)), facts.key_hashes);
}

bool CommittedStore::MustWriteProgress() const {
  if (!progress_) return false;
  const GatherProgress written = written_progress_.value_or(GatherProgress());
  return progress_->older < written.older || IsSearching(*progress_) != IsSearching(written) ||
         progress_->next - written.next + progress_->older - written.older >= kMaxRepeated;
}

void CommittedStore::PutProgress() {
  if (!progress_ || progress_ == written_progress_) return;
  batch_.Put(Key(kProgressKind, {}), wire::FieldWriter()
                                         .Integer(1, progress_->next)
                                         .Integer(2, progress_->older)
                                         .Integer(3, progress_->older_end)
                                         .Bytes(4, progress_->snapshot_key)
                                         .Bytes(5, progress_->damage)
                                         .Integer(6, progress_->lost_to)
                                         .Integer(7, ToSeconds(progress_->lost_since))
                                         .Integer(8, progress_->marked_block)
                                         .Bytes(9, progress_->marked_hash)
                                         .Take());
  written_progress_ = progress_;
}

Result<void> CommittedStore::Write(bool sync) {
  for (const CollectionName& name : std::exchange(changed_uses_, {})) {
    batch_.Put(Key(kUseKind, CollectionKey(name)), EncodeUse(uses_.at(name)));
  }
  if (!uses_.empty()) indexes_.PutCatalog(batch_);  // A channel without private data needs no store.
  if (batch_.changes.empty() && !MustWriteProgress()) return {};
  PutProgress();
  const base::IndexBatch batch = std::exchange(batch_, {});
  auto written = index_->Write(batch, sync);
  if (!written) loaded_ = false;
  return written;
}

Result<void> CommittedStore::WriteProgress(const GatherProgress& progress) {
  progress_ = progress;
  PutProgress();
  return Write();
}

Result<void> CommittedStore::Sync() {
  written_progress_.reset();
  PutProgress();
  return Write(true);
}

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
    if (auto done = ExpireSet(*place, key_hashes, block, find_renewed); !done) return std::unexpected(done.error());
  }
  if (auto written = Write(); !written) return std::unexpected(written.error());
  if (!more) expired_to_ = block;
  return more;
}

Result<void> CommittedStore::ExpireSet(const SetPlace& place, ByteView key_hashes, std::uint64_t block,
                                       const FindRenewed& find_renewed) {
  const auto held = Read(place);
  if (!held) return std::unexpected(held.error());
  const Result<SetFacts> renewed = *held ? find_renewed(place, **held) : SetFacts();
  if (!renewed) return std::unexpected(renewed.error());
  std::set<ByteView> kept;
  CollectionUse& use = UseOf(place);
  if (renewed->expires_with > block) {
    ForEachKeyHash(renewed->key_hashes, [&](ByteView hash) { kept.insert(hash); });
    RemoveKeys(place, **held, [&](ByteView hash) { return !kept.contains(hash); });
    Describe(place, *renewed);
  } else if (*held) {
    RemoveHeld(place, **held);
    ++use.expired;
  } else if (const auto missing = FindMissing(place); !missing) {
    return std::unexpected(missing.error());
  } else if (*missing) {  // else it was lost, and nobody has looked for it yet
    --use.missing;
    batch_.Delete(Key(kMissingKind, NewestFirstKey(place)));
    found_.push_back(place);
    ++use.expired;
  }
  ForEachKeyHash(key_hashes, [&](ByteView hash) {
    if (!kept.contains(hash)) batch_.Delete(Key(kKeyKind, NamedKey(place, hash)));
  });
  return {};
}

void CommittedStore::RemoveHeld(const SetPlace& place, ByteView rwset) {
  CollectionUse& use = UseOf(place);
  --use.held;
  use.bytes -= rwset.size();
  indexes_.Remove(place, rwset, {}, batch_);
  batch_.Delete(Key(kHeldKind, PlaceKey(place)));
  LeaveGarbage(place.block);
}

void CommittedStore::RemoveKeys(const SetPlace& place, ByteView rwset, const KeyTest& goes) {
  std::set<std::string, std::less<>> gone;
  std::string rest = WithoutKeys(rwset, [&](ByteView key_hash) {
    if (goes(key_hash)) gone.emplace(key_hash);
    return gone.contains(key_hash);
  });
  if (rest.size() == rwset.size()) return;
  indexes_.Remove(place, rwset, [&](ByteView key_hash) { return gone.contains(key_hash); }, batch_);
  UseOf(place).bytes -= rwset.size() - rest.size();
  batch_.Put(Key(kHeldKind, PlaceKey(place)), std::move(rest));
  LeaveGarbage(place.block);
}

Result<void> CommittedStore::Purge(const CollectionName& collection, ByteView key_hash, std::uint64_t block,
                                   std::uint64_t transaction) {
  const SetPlace purging{block, transaction, collection.first, collection.second};
  const auto known = WasPurged(purging, key_hash);
  if (!known) return std::unexpected(known.error());
  const std::string key = CollectionKey(collection) + std::string(key_hash);
  if (!*known) {  // else what follows may not have been finished
    batch_.Put(Key(kPurgedKind, key), VersionKey(block, transaction));
    ++UseOf(purging).purged;
    if (auto written = Write(); !written) return written;
  }

  const std::string prefix = Key(kKeyKind, key);
  std::vector<SetPlace> places;
  const auto scanned = index_->Scan(prefix, [&](ByteView entry, ByteView) {
    ByteView rest = entry.substr(prefix.size());
    const auto version = TakeVersion(rest);
    if (!version || *version > std::pair(block, transaction)) return false;
    places.push_back({version->first, version->second, collection.first, collection.second});
    return true;
  });
  if (!scanned) return scanned;
  for (const SetPlace& place : places) {
    if (auto noted = NotePurged(place, key_hash, block); !noted) return noted;
    if (auto trimmed = Trim(place); !trimmed) return trimmed;
    batch_.Delete(Key(kKeyKind, NamedKey(place, key_hash)));
    if (auto written = Write(); !written) return written;
  }
  return {};
}

void CommittedStore::KeepForReaders(const SetPlace& place, ByteView rwset, std::uint64_t height) {
  if (removed_ == nullptr) return;
  removed_->Keep(place, rwset, height);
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

Result<void> CommittedStore::NotePurged(const SetPlace& place, ByteView key_hash, std::uint64_t block) {
  const auto held = Read(place);
  if (!held) return std::unexpected(held.error());
  auto key = *held ? KeyWithHash(**held, key_hash) : std::nullopt;
  if (!key) return {};
  KeepForReaders(place, WithoutKeys(**held, [&](ByteView hash) { return hash != key_hash; }), block + 1);
  purged_values_.push_back({.place = place, .key = std::move(*key)});
  return {};
}

// Takes purged keys out of a set; one of which nothing would be left is not missing any more.
Result<void> CommittedStore::Trim(const SetPlace& place) {
  Result<void> looked_up;
  const KeyTest is_purged = PurgedKeysOf(place, looked_up);
  const auto held = Read(place);
  if (!held) return std::unexpected(held.error());
  if (*held) {
    RemoveKeys(place, **held, is_purged);
    return looked_up;
  }
  const auto missing = FindMissing(place);
  if (!missing) return std::unexpected(missing.error());
  if (!*missing) return {};
  const auto nothing_left = IsAllPurged(place, (*missing)->facts);
  if (!nothing_left) return std::unexpected(nothing_left.error());
  return *nothing_left ? Hold(place, {}, (*missing)->facts, true) : Result<void>();
}

Result<bool> CommittedStore::WasPurged(const SetPlace& place, ByteView key_hash) const {
  const auto last = index_->Get(Key(kPurgedKind, CollectionKey(CollectionOf(place)) + std::string(key_hash)));
  if (!last) return std::unexpected(last.error());
  return *last && **last >= VersionKey(place.block, place.transaction);
}

KeyTest CommittedStore::PurgedKeysOf(const SetPlace& place, Result<void>& error) const {
  return [this, place, &error](ByteView key_hash) {
    const auto purged = WasPurged(place, key_hash);
    if (!purged) error = std::unexpected(purged.error());
    return purged.value_or(false);
  };
}

}  // namespace grapevine::privatedata
