#include "privatestore/store/committed_store.h"

#include <iterator>
#include <utility>

#include "base/damage_mark.h"
#include "base/error_texts.h"
#include "ledger/varint.h"
#include "privatestore/sets/set_proof.h"
#include "privatestore/store/exact_index.h"
#include "privatestore/store/index_walk.h"
#include "privatestore/store/value_entries.h"
#include "state/state_keys.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::privatestore {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// Up to so many blocks that changed nothing are looked at again after a crash, which saves a write for each.
constexpr std::uint64_t kMaxRepeated = 100;

base::WallTime FromSeconds(std::uint64_t seconds) { return base::WallTime(std::chrono::seconds(seconds)); }

std::string EncodeMissing(const MissingRecord& record) {
  wire::FieldWriter writer;
  writer.Bytes(1, record.tx_id).Bytes(2, record.hash);
  for (const wire::PkiId& endorser : record.endorsers) writer.Element(3, endorser.view());
  writer.Bytes(4, record.facts.key_hashes).Integer(5, record.facts.expires_with);
  return writer.Integer(6, ToSeconds(record.since))
      .Integer(kAwaitedField, record.is_awaited ? 1 : 0)
      .Bytes(8, record.value_hashes)
      .Take();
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
    if (field.IsVarint(kAwaitedField)) record.is_awaited = field.integer != 0;
    if (field.IsBytes(8)) record.value_hashes = field.bytes;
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
    if (reader.field().IsVarint(10)) progress.first_block = reader.field().integer - 1;
    if (reader.field().IsVarint(11)) progress.is_comparing = reader.field().integer != 0;
    if (reader.field().IsBytes(12)) progress.set_aside_as = reader.field().bytes;
  }
  return progress;
}

std::unexpected<base::Error> BeingRecovered() {
  return Fail(ErrorCode::kUnavailable, "{}, and is recovering it: ask another peer, or try again later",
              texts::kValuesWereLost);
}

using MissingRecords = std::vector<std::pair<SetPlace, MissingRecord>>;

// Decodes the first records that `scan` passes to its argument.
Result<MissingRecords> ScanMissing(ByteView prefix, std::size_t max, const auto& scan) {
  MissingRecords sets;
  bool good = true;
  const auto scanned = scan([&](ByteView key, ByteView value) {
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

}  // namespace

KeyRange ContentKeys(const std::string& channel, const BlockRange& blocks, char kind) {
  const std::string prefix = channel + '\0' + kind;
  return {prefix + VersionKey(blocks.first, 0), prefix + VersionKey(blocks.last + 1, 0)};
}

// ---- Reading

CommittedReader CommittedReader::PinnedAt(std::uint64_t height) const {
  CommittedReader pinned = *this;
  if (heights_ == nullptr) return pinned;
  pinned.pin_ = heights_->Pin(height);
  pinned.outage_ = heights_->outage();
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
  GRAPEVINE_ASSIGN(const auto& held, Read(place));
  if (held) return Standing::kHeld;
  GRAPEVINE_ASSIGN(const auto& missing, FindMissing(place));
  return missing ? Standing::kMissing : Standing::kUnknown;
}

Result<std::optional<MissingRecord>> CommittedReader::FindMissing(const SetPlace& place) const {
  GRAPEVINE_ASSIGN(const auto& value, index_->Get(Key(kMissingKind, NewestFirstKey(place))));
  if (!value) return std::nullopt;
  auto record = DecodeMissing(*value);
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

Result<MissingRecords> CommittedReader::ListMissing(const std::optional<SetPlace>& after, std::size_t max) const {
  const std::string prefix = Key(kMissingKind, {});
  const std::string start = after ? Key(kMissingKind, NewestFirstKey(*after)) + '\0' : prefix;
  return ScanMissing(prefix, max, [&](const auto& visit) { return index_->ScanFrom(prefix, start, visit); });
}

Result<MissingRecords> CommittedReader::ListLaterMissing(const SetPlace& after, std::size_t max) const {
  const std::string prefix = Key(kMissingKind, {});
  const std::string end = prefix + NewestFirstKey(after);
  return ScanMissing(prefix, max, [&](const auto& visit) { return index_->ScanBackward(prefix, end, visit); });
}

Result<std::vector<SetPlace>> CommittedReader::MissingIn(std::uint64_t block) const {
  std::vector<SetPlace> places;
  GRAPEVINE_TRY(ScanBlock(*index_, Key(kMissingKind, {}), ~block, [&](const SetPlace& place, ByteView, ByteView) {
    places.emplace_back(place).block = block;
  }));
  return places;
}

Result<GatherProgress> CommittedReader::ReadProgress() const {
  GRAPEVINE_ASSIGN(const auto& stored, index_->Get(Key(kProgressKind, {})));
  return DecodeProgress(stored.value_or(""));
}

Result<std::optional<GatherProgress>> CommittedReader::FindLoss(std::uint64_t block) const {
  GRAPEVINE_ASSIGN(const auto& damage, index_->Get(base::kDamageMark));
  GRAPEVINE_ASSIGN(auto&& progress, ReadProgress());
  if (progress.damage != damage.value_or("")) return BeingRecovered();
  if (block >= progress.lost_to) return std::nullopt;
  if (damage && progress.is_searching()) return BeingRecovered();
  return std::move(progress);
}

Result<void> CommittedReader::CheckPurgesHold(std::uint64_t block) const {
  const auto loss = FindLoss(block);
  return loss ? Result<void>() : std::unexpected(loss.error());
}

Result<void> CommittedReader::CheckNothingLost(std::uint64_t block) const {
  GRAPEVINE_ASSIGN(const auto& loss, FindLoss(block));
  if (!loss) return {};
  GRAPEVINE_ASSIGN(const auto& missing, MissingIn(block));
  return loss->is_searching() || !missing.empty() ? BeingRecovered() : Result<void>();
}

Result<void> CommittedReader::CheckNothingLost(const CollectionName& collection) const {
  GRAPEVINE_ASSIGN(const auto& loss, FindLoss(0));
  if (!loss) return {};
  GRAPEVINE_ASSIGN(const auto& use, ReadUse(collection));
  return loss->is_searching() || use.missing > 0 ? BeingRecovered() : Result<void>();
}

Result<CollectionUse> CommittedReader::ReadUse(const CollectionName& collection) const {
  GRAPEVINE_ASSIGN(const auto& use, index_->Get(Key(kUseKind, CollectionKey(collection))));
  return DecodeUse(use.value_or(""));
}

// ---- Writing

Result<void> CommittedStore::Load() {
  if (loaded_) return {};
  WithdrawExactIndex();
  expired_to_ = 0;
  progress_.reset();
  uses_.clear();
  changed_uses_.clear();
  batch_ = {};
  GRAPEVINE_ASSIGN(const auto& progress, index_->Get(Key(kProgressKind, {})));
  if (progress) progress_ = DecodeProgress(*progress);
  GRAPEVINE_ASSIGN(const auto& garbage, index_->Get(Key(kGarbageKind, {})));
  garbage_.reset();
  if (garbage) {
    ByteView value = *garbage;
    const auto blocks = TakeVersion(value);
    if (!blocks) return Undecodable("the blocks of removed sets");
    garbage_ = BlockRange{blocks->first, blocks->second};
  }
  changes_.garbage.clear();
  if (garbage_) changes_.garbage.push_back(*garbage_);
  if (garbage_) changes_.removal = Removal::kPurge;  // The cause is not stored.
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
  GRAPEVINE_TRY(indexes_.Load(!uses_.empty()));
  if (!changed_uses_.empty()) indexes_.Rebuild();  // An earlier release has written sets.
  if (garbage_) indexes_.NoteGarbageEverywhere();
  loaded_ = true;
  return {};
}

Result<IndexWork> CommittedStore::UpdateIndexes(const committer::StateView& chain,
                                                const std::vector<IndexedCollection>* wanted,
                                                std::uint64_t oldest_reader) {
  IndexWork work;
  Result<void> done = Write();
  if (done && wanted != nullptr)
    indexes_.Plan(*wanted, [&](const CollectionName& name) { return uses_.contains(name); }, work);
  base::IndexBatch part;
  if (done) done = indexes_.Continue(part, work);
  Erase(std::move(part), 0, work.has_removed ? Removal::kOther : Removal::kNone);
  if (done) done = Write();
  // A state that is being rebuilt would confirm a late value, although the set that deletes it was checked long ago.
  const bool is_state_behind = progress_ && chain.height() < progress_->next;
  if (done && !is_state_behind) done = indexes_.Prune(chain, oldest_reader, batch_, work);
  if (done) done = Write();
  if (!done) return std::unexpected(done.error());
  return work;
}

void CommittedStore::PublishExactIndex(std::uint64_t height) {
  if (exact_ == nullptr || !progress_) return;
  if (progress_->is_comparing || progress_->lost_to > 0 || progress_->older < progress_->older_end) {
    exact_->Withdraw();
  } else if (auto outdated = indexes_.ListOutdatedKeys()) {
    exact_->Publish(std::max(height, progress_->next),
                    std::min({progress_->next, expired_to_ + 1, indexes_.FirstUncheckedBlock()}), std::move(*outdated));
  }
}

void CommittedStore::WithdrawExactIndex() {
  if (exact_ != nullptr) exact_->Withdraw();
}

StoreChanges CommittedStore::TakeChanges() {
  std::uint64_t bytes = 0;
  for (const auto& [name, use] : uses_) bytes += use.bytes;
  changes_.index_garbage = indexes_.TakeGarbage(bytes);
  return std::exchange(changes_, {});
}

void CommittedStore::Erase(base::IndexBatch removal, std::uint64_t block, Removal cause) {
  std::ranges::move(removal.changes, std::back_inserter(batch_.changes));
  if (cause == Removal::kNone) return;
  changes_.removal = std::max(changes_.removal, cause);
  if (changes_.garbage.empty() || changes_.garbage.back().last != block) changes_.garbage.push_back({block, block});
  const BlockRange all = BlockRange::Around(garbage_, {block, block});
  if (garbage_ == all) return;
  garbage_ = all;
  batch_.Put(Key(kGarbageKind, {}), VersionKey(all.first, all.last));
}

void CommittedStore::GarbageIsGone() {
  if (changes_.garbage.empty() && std::exchange(garbage_, std::nullopt)) batch_.Delete(Key(kGarbageKind, {}));
}

CollectionUse& CommittedStore::UseOf(const SetPlace& place) {
  changed_uses_.insert(CollectionOf(place));
  return uses_[CollectionOf(place)];
}

void CommittedStore::Replace(const SetPlace& place, std::optional<ByteView> before, std::optional<ByteView> after,
                             Removal cause) {
  if (before == after) return;
  const std::string lost = before && after ? SubtractSet(*before, *after) : "";
  Change(place, before, after, {.lost = lost, .has_new = after && (!before || !SubtractSet(*after, *before).empty())},
         cause);
}

void CommittedStore::Change(const SetPlace& place, std::optional<ByteView> before, std::optional<ByteView> after,
                            const Difference& difference, Removal cause) {
  const auto [lost, has_new] = difference;
  CollectionUse& use = UseOf(place);
  // A release up to 0.5 may have left counters that are too low.
  use.held = use.held - (before && use.held > 0 ? 1 : 0) + (after ? 1 : 0);
  use.bytes = use.bytes - std::min<std::uint64_t>(use.bytes, before.value_or("").size()) + after.value_or("").size();
  const std::string key = Key(kHeldKind, PlaceKey(place));
  base::IndexBatch change;
  if (!after) indexes_.Remove(place, *before, {}, change);
  if (!lost.empty()) indexes_.Remove(place, lost, [](ByteView) { return true; }, change);
  if (has_new) {
    if (progress_ && place.block < progress_->next) WithdrawExactIndex();
    indexes_.Add(place, *after, change);
  }
  after ? change.Put(key, std::string(*after)) : change.Delete(key);
  Erase(std::move(change), place.block, after && lost.empty() ? Removal::kNone : cause);
}

void CommittedStore::EndMissing(const SetPlace& place, bool has_arrived) {
  WithdrawExactIndex();  // A query may have read entries while the set was missing.
  if (CollectionUse& use = UseOf(place); use.missing > 0) --use.missing;
  batch_.Delete(Key(kMissingKind, NewestFirstKey(place)));
  changes_.found.push_back(place);
  if (has_arrived) changes_.arrived.push_back(place);
}

Result<void> CommittedStore::Hold(const SetPlace& place, ByteView rwset, const SetFacts& facts, bool was_missing) {
  GRAPEVINE_ASSIGN(const auto& part, was_missing ? Read(place) : std::nullopt);
  Result<void> looked_up;
  const std::string content =
      HasPurges(place) ? WithoutKeys(rwset, PurgedKeysOf(place, looked_up)) : std::string(rwset);
  if (!looked_up) return looked_up;
  if (was_missing) {
    EndMissing(place, /*has_arrived=*/true);
  } else {
    Describe(place, facts);
  }
  Replace(place, part, content);
  return {};
}

Result<bool> CommittedStore::Miss(const SetPlace& place, const MissingRecord& record) {
  if (HasPurges(place)) {
    GRAPEVINE_ASSIGN(const auto& nothing_left, LacksOnlyPurged(place, {}, record.facts));
    if (nothing_left) {
      GRAPEVINE_TRY(Hold(place, {}, record.facts, false));
      return false;
    }
  }
  ++UseOf(place).missing;
  Note(place, record);
  return true;
}

void CommittedStore::Note(const SetPlace& place, const MissingRecord& record) {
  Describe(place, record.facts);
  batch_.Put(Key(kMissingKind, NewestFirstKey(place)), EncodeMissing(record));
}

Result<void> CommittedStore::EndWaits(const std::vector<SetPlace>& places) {
  for (const SetPlace& ended : places) {
    // A place without a chaincode stands for its whole block.
    const Result<std::vector<SetPlace>> sets = ended.chaincode.empty() ? MissingIn(ended.block) : std::vector{ended};
    if (!sets) return std::unexpected(sets.error());
    for (const SetPlace& place : *sets) {
      GRAPEVINE_ASSIGN(auto&& record, FindMissing(place));
      if (!record) continue;
      record->is_awaited = false;
      batch_.Put(Key(kMissingKind, NewestFirstKey(place)), EncodeMissing(*record));
    }
  }
  return places.empty() ? Result<void>() : Write();
}

void CommittedStore::Describe(const SetPlace& place, const SetFacts& facts) {
  for (const ByteView hash : SplitHashes(facts.key_hashes)) batch_.Put(Key(kKeyKind, NamedKey(place, hash)), {});
  if (facts.expires_with == 0) return;
  if (facts.expires_with <= expired_to_) expired_to_ = 0;
  batch_.Put(Key(kExpiryKind, ExpiryKey(facts.expires_with, place)), facts.key_hashes);
}

bool CommittedStore::MustWriteProgress() const {
  if (!progress_) return false;
  const GatherProgress written = written_progress_.value_or(GatherProgress());
  // A later snapshot would make blocks that the stored progress lacks look unseen.
  const bool begins_again = written_progress_ && written.next == 0;
  if ((!uses_.empty() || begins_again) && progress_->next != written.next) return true;
  return progress_->older < written.older || progress_->is_searching() != written.is_searching() ||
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
                                         .Integer(10, progress_->first_block ? *progress_->first_block + 1 : 0)
                                         .Integer(11, progress_->is_comparing ? 1 : 0)
                                         .Bytes(12, progress_->set_aside_as)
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

}  // namespace grapevine::privatestore
