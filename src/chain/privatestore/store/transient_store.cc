#include "privatestore/store/transient_store.h"

#include <algorithm>
#include <chrono>
#include <limits>
#include <utility>

#include "ledger/block_index.h"
#include "ledger/varint.h"
#include "privatestore/sets/collection_policy.h"
#include "privatestore/sets/private_set.h"
#include "privatestore/sets/set_keys.h"
#include "privatestore/sets/set_proof.h"
#include "privatestore/store/committed_store.h"
#include "privatestore/store/copied_index.h"
#include "privatestore/store/index_walk.h"
#include "privatestore/store/pushed_records.h"
#include "privatestore/store/transient_keys.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::privatestore {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr std::size_t kKeysOfSet = 3;

// Configurations that are remembered, and the largest of them.
constexpr std::size_t kMaxConfigs = 1000;
constexpr std::size_t kMaxConfigBytes = 10'000;

std::string NamePart(const SetName& name) {
  std::string id;
  AppendName(id, name.tx_id);
  return id + CollectionKey({name.chaincode, name.collection});
}

std::optional<SetName> NameIn(ByteView id) {
  auto tx_id = TakeName(id);
  auto collection = tx_id ? TakeCollection(id) : std::nullopt;
  if (!collection) return std::nullopt;
  return SetName{std::move(*tx_id), std::move(collection->first), std::move(collection->second)};
}

std::string AgeKey(const std::string& prefix, std::uint64_t height) {
  std::string key = prefix + kAgeKind;
  ledger::AppendOrderPreserving(key, height);
  return key;
}

// `purges` has, for each purged key of the set, its hash and the time at which a sweep has found it.
std::string ConfigRecord(const PushedSet& set, ByteView purges) {
  wire::FieldWriter writer;
  return writer.Bytes(1, set.collection_configs)
      .Integer(2, set.rwset.size())
      .Integer(3, set.height)
      .Bytes(4, purges)
      .Take();
}

std::uint64_t HeightIn(ByteView config_record) { return ledger::VarintField(config_record, 3); }

std::optional<TransientStore::AgeRecord> ParseAgeRecord(ByteView key_after_kind, ByteView value) {
  TransientStore::AgeRecord record;
  const auto height = ledger::TakeOrderPreserving(key_after_kind);
  if (!height) return std::nullopt;
  record.height = *height;
  record.id = key_after_kind;
  wire::FieldReader reader(value);
  while (reader.Next()) {
    if (reader.field().IsVarint(1)) record.bytes = reader.field().integer;
    if (reader.field().IsBytes(2)) record.sender = wire::PkiId::From(reader.field().bytes).value_or(wire::PkiId());
    if (reader.field().IsBytes(3))
      record.organization = wire::PkiId::From(reader.field().bytes).value_or(wire::PkiId());
    if (reader.field().IsBytes(4)) record.client = wire::PkiId::From(reader.field().bytes).value_or(wire::PkiId());
    if (reader.field().IsVarint(5))
      record.time += std::chrono::seconds(static_cast<std::uint32_t>(reader.field().integer));
  }
  if (reader.malformed()) return std::nullopt;
  return record;
}

std::string AgeValue(const TransientStore::AgeRecord& record) {
  wire::FieldWriter writer;
  writer.Integer(1, record.bytes).Bytes(2, record.sender.view());
  if (record.organization != wire::PkiId()) writer.Bytes(3, record.organization.view());
  if (record.client != wire::PkiId()) writer.Bytes(4, record.client.view());
  return writer.Integer(5, static_cast<std::uint32_t>(ToSeconds(record.time))).Take();
}

std::optional<PushedSet> AssembleSet(ByteView id, ByteView config_record, ByteView content) {
  auto name = NameIn(id);
  if (!name) return std::nullopt;
  return PushedSet{.name = std::move(*name),
                   .rwset = base::Bytes::Copy(content),
                   .collection_configs = base::Bytes::Copy(ledger::BytesField(config_record, 1)),
                   .height = HeightIn(config_record),
                   .sender = {}};
}

}  // namespace

// ---- Reading

Result<std::vector<StoredSet>> TransientReader::Find(const SetName& name,
                                                     const std::optional<std::string>& hash) const {
  const std::string kind = prefix_ + kConfigKind;
  std::vector<StoredSet> found;
  bool malformed = false;
  auto scanned = index_.Scan(kind + NamePart(name) + hash.value_or(""), [&](ByteView key, ByteView value) {
    StoredSet& set = found.emplace_back();
    set.id = key.substr(kind.size());
    wire::FieldReader reader(value);
    while (reader.Next()) {
      if (reader.field().IsBytes(1)) set.collection_configs = base::Bytes::Copy(reader.field().bytes);
      if (reader.field().IsVarint(2)) set.bytes = reader.field().integer;
      if (reader.field().IsVarint(3)) set.height = reader.field().integer;
    }
    malformed = malformed || reader.malformed();
    return true;
  });
  if (!scanned) return std::unexpected(scanned.error());
  if (malformed) return Undecodable(base::ToHex(kind + NamePart(name)));
  return found;
}

KeyRange ContentKeys(const std::string& channel) {
  const std::string prefix = channel + '\0';
  return {prefix + kContentKind, prefix + static_cast<char>(kContentKind + 1)};
}

Result<std::optional<std::string>> TransientReader::Read(const std::string& id) const {
  return index_.Get(prefix_ + kContentKind + id);
}

Result<void> TransientReader::ForEach(const std::function<Result<void>(const PushedSet&)>& visit) const {
  const std::string channel = prefix_.substr(0, prefix_.size() - 1);
  return WalkKeys(index_, prefix_ + kConfigKind, [&](ByteView id) -> Result<void> {
    GRAPEVINE_ASSIGN(const auto& set, ReadPushedSet(index_, channel, std::string(id)));
    return set ? visit(*set) : Result<void>();
  });
}

std::vector<PushedChange> FindPushedChanges(const std::string& channel, const base::IndexBatch& batch) {
  const std::string configs = channel + '\0' + kConfigKind;
  const std::string contents = channel + '\0' + kContentKind;
  std::vector<PushedChange> changes;
  ByteView config_record;  // TransientStore::Put writes it just before the content.
  for (const auto& [key, value] : batch.changes) {
    if (value && key.starts_with(configs)) config_record = *value;
    if (!key.starts_with(contents)) continue;
    PushedChange& change = changes.emplace_back(PushedChange{.id = key.substr(contents.size()), .set = {}});
    if (value) change.set = AssembleSet(change.id, config_record, *value);
  }
  return changes;
}

Result<std::vector<std::string>> ListPushedSets(const base::KeyValueIndex& index, const std::string& channel) {
  const std::string configs = channel + '\0' + kConfigKind;
  std::vector<std::string> ids;
  const auto scanned = index.Scan(configs, [&](ByteView key, ByteView) {
    ids.emplace_back(key.substr(configs.size()));
    return true;
  });
  if (!scanned) return std::unexpected(scanned.error());
  return ids;
}

Result<std::optional<PushedSet>> ReadPushedSet(const base::KeyValueIndex& index, const std::string& channel,
                                               const std::string& id) {
  GRAPEVINE_ASSIGN(const auto& config_record, index.Get(channel + '\0' + kConfigKind + id));
  GRAPEVINE_ASSIGN(const auto& content, index.Get(channel + '\0' + kContentKind + id));
  if (!config_record || !content) return std::nullopt;
  return AssembleSet(id, *config_record, *content);
}

// ---- Writing

void TransientStore::Count(const AgeRecord& record) {
  ++use_.sets;
  use_.bytes += record.bytes;
  lowest_height_ = std::min(lowest_height_, record.height);
  if (use_.sets > kMaxRecordsInMemory) records_.reset();
  if (records_) records_->insert_or_assign(record.id, record);
  for (const wire::PkiId& name : {record.sender, record.organization, record.client}) {
    if (name != wire::PkiId()) accounts_[name].bytes += record.bytes;
  }
}

void TransientStore::Discount(const AgeRecord& record) {
  --use_.sets;
  use_.bytes -= record.bytes;
  if (records_) records_->erase(record.id);
  for (const wire::PkiId& name : {record.sender, record.organization, record.client}) {
    const auto own = accounts_.find(name);
    if (own == accounts_.end()) continue;
    own->second.bytes -= record.bytes;
    if (own->second.bytes == 0) accounts_.erase(own);
  }
}

// Frees room in a share that is used up. The retention in blocks would take months to do so in a quiet channel.
Result<void> TransientStore::MakeRoom(const AgeRecord& wanted, const wire::PkiId& name, std::uint64_t parts,
                                      const char* kind) {
  const auto account = accounts_.find(name);
  const std::uint64_t own = account == accounts_.end() ? 0 : account->second.bytes;
  std::uint64_t freed = 0;
  const auto fits = [&] {
    return use_.bytes - freed + wanted.bytes + (parts - 1) * (own - freed) <= limits_.max_bytes;
  };
  if (fits()) return {};
  std::vector<AgeRecord> abandoned;
  if (own > 0 && wanted.time - account->second.oldest >= limits_.abandoned_after) {
    const std::string ages = prefix_ + kAgeKind;
    base::WallTime oldest = wanted.time;
    auto scanned = index_.Scan(ages, [&](ByteView key, ByteView value) {
      auto record = ParseAgeRecord(key.substr(ages.size()), value);
      if (!record || record->time == base::WallTime()) return true;
      if (record->sender != name && record->organization != name && record->client != name) return true;
      oldest = std::min(oldest, record->time);
      if (wanted.time - record->time < limits_.abandoned_after) return true;
      freed += record->bytes;
      abandoned.push_back(std::move(*record));
      return !fits() && abandoned.size() < limits_.max_purged;
    });
    if (!scanned) return scanned;
    if (abandoned.empty()) account->second.oldest = oldest;
  }
  const bool has_room = fits();
  base::IndexBatch batch;
  for (const AgeRecord& record : abandoned) DeleteKeys(record, batch);
  GRAPEVINE_TRY(Write(batch, false));
  for (const AgeRecord& record : abandoned) Discount(record);
  if (has_room) return {};
  return Fail(ErrorCode::kExhausted,
              "no space for {} bytes of private data: {} of {} bytes are in use, {} by this {}, whose share is 1/{} at "
              "most; space is freed when its transactions are committed, or have not been for {} hours",
              wanted.bytes, use_.bytes, limits_.max_bytes, own - freed, kind, parts,
              std::chrono::floor<std::chrono::hours>(limits_.abandoned_after).count());
}

Result<void> TransientStore::Load() {
  if (loaded_) return {};
  use_ = {};
  accounts_.clear();
  records_.emplace();
  lowest_height_ = std::numeric_limits<std::uint64_t>::max();
  const std::string kind = prefix_ + kAgeKind;
  std::string malformed;
  auto scanned = index_.Scan(kind, [&](ByteView key, ByteView value) {
    const auto record = ParseAgeRecord(key.substr(kind.size()), value);
    if (record) {
      Count(*record);
    } else {
      malformed = key;
    }
    return record.has_value();
  });
  if (!scanned) return scanned;
  if (!malformed.empty()) return Undecodable(base::ToHex(malformed));
  GRAPEVINE_ASSIGN(const auto& unerased, index_.Get(prefix_ + kUnerasedKind));
  garbage_ = unerased ? Garbage::kNew : Garbage::kNone;
  loaded_ = true;
  return {};
}

// Writes a batch. An error leaves unknown what the index holds, so it is read again before the next change.
Result<void> TransientStore::Write(base::IndexBatch& batch, bool sync) {
  if (batch.changes.empty()) return {};
  const auto deletes_content = [&](const auto& change) {
    return !change.second && change.first[prefix_.size()] == kContentKind;
  };
  if (std::ranges::any_of(batch.changes, deletes_content)) {
    batch.Put(prefix_ + kUnerasedKind, {});
    garbage_ = Garbage::kNew;
  }
  auto written = index_.Write(batch, sync);
  if (!written) loaded_ = false;
  return written;
}

Result<bool> TransientStore::TakeGarbage(bool earlier_is_gone) {
  if (garbage_ == Garbage::kNew) {
    garbage_ = Garbage::kTaken;
    return true;
  }
  if (garbage_ == Garbage::kNone || !earlier_is_gone) return false;
  garbage_ = Garbage::kNone;
  base::IndexBatch batch;
  batch.Delete(prefix_ + kUnerasedKind);
  const auto written = Write(batch, false);
  return written ? Result<bool>(false) : std::unexpected(written.error());
}

Result<crypto::Digest> TransientStore::CheckConfig(const PushedSet& set) {
  const auto known = configs_.find(set.name.collection);
  if (known != configs_.end() && known->second.first == set.collection_configs.view()) return known->second.second;
  GRAPEVINE_TRY(ReadCollection(set.collection_configs, set.name.collection));
  const crypto::Digest digest = crypto::Sha256(set.collection_configs);
  if (set.collection_configs.size() > kMaxConfigBytes) return digest;
  if (configs_.size() >= kMaxConfigs) configs_.clear();
  configs_.insert_or_assign(set.name.collection, std::pair(set.collection_configs.ToString(), digest));
  return digest;
}

Result<void> TransientStore::Put(const PushedSet& set, base::IndexBatch& batch, std::set<std::string>& added) {
  GRAPEVINE_TRY(CheckPrivateSet(set.rwset));
  GRAPEVINE_ASSIGN(const auto& config, CheckConfig(set));
  const std::string id = NamePart(set.name) + crypto::Sha256(set.rwset).ToString() + config.ToString();
  const std::string config_key = prefix_ + kConfigKind + id;
  if (added.contains(id)) return {};
  // Only the index can tell that a set is still stored: a repair may have left it out, and a purge a part of it.
  GRAPEVINE_ASSIGN(const auto& known, !records_ || records_->contains(id) ? index_.Get(config_key) : std::nullopt);
  if (known && ledger::VarintField(*known, 2) == set.rwset.size()) return {};
  const AgeRecord record{.height = set.height,
                         .id = id,
                         .bytes = set.size() + kKeysOfSet * id.size(),
                         .sender = set.sender,
                         .organization = set.organization,
                         .client = set.client,
                         .time = set.time};
  Result<void> room;
  if (set.client != wire::PkiId()) room = MakeRoom(record, set.client, kClientParts, "client");
  if (room && set.organization != wire::PkiId())
    room = MakeRoom(record, set.organization, kOrganizationParts, "organisation");
  if (room) room = MakeRoom(record, set.sender, kSenderParts, "sender");
  if (room && known) room = Remove(set.name, id, batch);
  if (!room) return room;
  added.insert(id);
  batch.Put(config_key, ConfigRecord(set, {}));
  batch.Put(prefix_ + kContentKind + id, set.rwset.ToString());
  batch.Put(AgeKey(prefix_, set.height) + id, AgeValue(record));
  Count(record);
  return {};
}

std::vector<Result<void>> TransientStore::Add(std::span<const PushedSet> sets) {
  if (!records_ && use_.sets <= kMaxRecordsInMemory / 2) Reload();
  if (auto loaded = Load(); !loaded) return std::vector<Result<void>>(sets.size(), loaded);
  base::IndexBatch batch;
  std::set<std::string> added;
  std::vector<Result<void>> results;
  results.reserve(sets.size());
  for (const PushedSet& set : sets) results.push_back(Put(set, batch, added));
  if (const auto written = Write(batch, true); !written) {
    for (Result<void>& result : results) {
      if (result) result = written;
    }
  }
  return results;
}

Result<std::vector<TransientStore::AgeRecord>> TransientStore::RecordsOf(const SetName& name) const {
  const std::string name_part = NamePart(name);
  std::vector<AgeRecord> records;
  if (records_) {
    for (auto at = records_->lower_bound(name_part); at != records_->end() && at->first.starts_with(name_part); ++at) {
      records.push_back(at->second);
    }
    return records;
  }
  const std::string kind = prefix_ + kConfigKind;
  std::vector<std::string> age_keys;
  auto scanned = index_.Scan(kind + name_part, [&](ByteView key, ByteView value) {
    age_keys.push_back(AgeKey(prefix_, HeightIn(value)) + std::string(key.substr(kind.size())));
    return true;
  });
  if (!scanned) return std::unexpected(scanned.error());
  for (const std::string& key : age_keys) {
    GRAPEVINE_ASSIGN(const auto& age, index_.Get(key));
    auto record = ParseAgeRecord(ByteView(key).substr(prefix_.size() + 1), age.value_or(""));
    if (!age || !record) return Undecodable(base::ToHex(key));
    records.push_back(std::move(*record));
  }
  return records;
}

void TransientStore::DeleteKeys(const AgeRecord& record, base::IndexBatch& batch) const {
  batch.Delete(AgeKey(prefix_, record.height) + record.id);
  batch.Delete(prefix_ + kConfigKind + record.id);
  batch.Delete(prefix_ + kContentKind + record.id);
}

void TransientStore::Remove(const AgeRecord& record, base::IndexBatch& batch) {
  DeleteKeys(record, batch);
  Discount(record);
}

Result<void> TransientStore::Remove(const SetName& name, ByteView id, base::IndexBatch& batch) {
  GRAPEVINE_ASSIGN(const auto& records, RecordsOf(name));
  if (const auto own = std::ranges::find(records, id, &AgeRecord::id); own != records.end()) Remove(*own, batch);
  return {};
}

Result<void> TransientStore::Sweep(PurgeSweep& sweep, CommittedStore& committed, base::WallTime now) {
  GRAPEVINE_TRY(Load());
  const std::string kind = prefix_ + kConfigKind;
  std::vector<std::string> ids;
  std::size_t bytes = 0;
  auto swept = index_.ScanFrom(kind, kind + std::exchange(sweep.next, {}), [&](ByteView key, ByteView config_record) {
    const bool has_room = ids.size() < limits_.max_purged && bytes < limits_.max_group_bytes;
    (has_room ? ids.emplace_back() : sweep.next) = key.substr(kind.size());
    bytes += ledger::VarintField(config_record, 2);
    return has_room;
  });
  ++sweep.parts;
  sweep.removed_keys = 0;
  for (auto id = ids.begin(); swept && id != ids.end(); ++id) swept = SweepSet(*id, sweep, committed, now);
  return swept ? committed.Write() : swept;
}

// The marks of the purges decide, and the set's notes only give the times, because a rejoin withdraws the marks.
Result<void> TransientStore::SweepSet(const std::string& id, PurgeSweep& sweep, CommittedStore& committed,
                                      base::WallTime now) {
  const auto name = NameIn(id);
  if (!name || !committed.HasPurges({0, 0, name->chaincode, name->collection})) return {};
  const auto record = index_.Get(prefix_ + kConfigKind + id);
  GRAPEVINE_ASSIGN(const auto& content, record ? index_.Get(prefix_ + kContentKind + id) : record);
  if (!*record || !content) return {};
  PushedSet set = *AssembleSet(id, **record, *content);
  std::map<ByteView, std::uint64_t> found_at;
  for (ByteView notes = ledger::BytesField(**record, 4); notes.size() > kSetHashBytes;) {
    const ByteView hash = std::exchange(notes, notes.substr(kSetHashBytes)).substr(0, kSetHashBytes);
    found_at[hash] = ledger::TakeOrderPreserving(notes).value_or(ToSeconds(now));
  }
  Result<void> looked_up;
  const KeyTest is_purged = committed.PurgedKeysOf({set.height, 0, name->chaincode, name->collection}, looked_up);
  std::string notes;
  std::string rest = WithoutKeys(set.rwset, [&](ByteView hash) {
    if (!is_purged(hash)) return false;
    const std::uint64_t time = found_at.contains(hash) ? found_at.at(hash) : ToSeconds(now);
    const bool goes = time < ToSeconds(sweep.remove_until);
    goes ? void(++sweep.removed_keys) : ledger::AppendOrderPreserving(notes.append(hash), time);
    return goes;
  });
  if (!looked_up) return looked_up;
  if (!notes.empty()) ++sweep.waiting_sets;
  const bool is_cut = rest.size() < set.rwset.size();
  if (!is_cut && notes == ledger::BytesField(**record, 4)) return {};
  base::IndexBatch change;
  set.rwset = base::Bytes(std::move(rest));
  if (HasKeys(set.rwset)) {
    change.Put(prefix_ + kConfigKind + id, ConfigRecord(set, notes));
    if (is_cut) change.Put(prefix_ + kContentKind + id, set.rwset.ToString());
  } else if (auto removed = Remove(*name, id, change); !removed) {
    return removed;
  }
  committed.Erase(std::move(change), 0, is_cut ? Removal::kPurge : Removal::kNone);
  return {};
}

Result<std::size_t> TransientStore::Drop(const SetName& name, ByteView kept_hash) {
  GRAPEVINE_TRY(Load());
  if (use_.sets == 0) return 0;
  GRAPEVINE_ASSIGN(const auto& records, RecordsOf(name));
  base::IndexBatch batch;
  std::size_t dropped = 0;
  for (const AgeRecord& record : records) {
    if (ByteView(record.id).substr(NamePart(name).size()).starts_with(kept_hash)) continue;
    Remove(record, batch);
    ++dropped;
  }
  GRAPEVINE_TRY(Write(batch, false));
  return dropped;
}

Result<TransientStore::Taken> TransientStore::Take(const SetName& name, ByteView hash, base::IndexBatch& batch) {
  GRAPEVINE_TRY(Load());
  Taken taken;
  if (use_.sets == 0) return taken;
  GRAPEVINE_ASSIGN(const auto& records, RecordsOf(name));
  for (const AgeRecord& record : records) {
    if (!ByteView(record.id).substr(NamePart(name).size()).starts_with(hash)) {
      ++taken.wrong;
    } else if (!taken.content) {
      GRAPEVINE_ASSIGN(taken.content, index_.Get(prefix_ + kContentKind + record.id));
    }
    Remove(record, batch);
  }
  return taken;
}

Result<void> TransientStore::KeepBareContent(std::uint64_t height) {
  base::IndexBatch batch;
  auto walked = WalkKeys(index_, prefix_ + kContentKind, [&](ByteView id) -> Result<void> {
    const std::string key = prefix_ + kConfigKind + std::string(id);
    GRAPEVINE_ASSIGN(const auto& config, index_.Get(key));
    if (!config) batch.Put(key, wire::FieldWriter().Integer(3, height).Take());
    return {};
  });
  return walked ? Write(batch, false) : walked;
}

Result<void> TransientStore::Mend() {
  loaded_ = false;
  if (auto* const copied = dynamic_cast<CopiedIndex*>(&index_)) {
    GRAPEVINE_TRY(copied->RestorePushed());
  }
  base::IndexBatch batch;
  auto mended = WalkKeys(index_, prefix_ + kConfigKind, [&](ByteView rest) -> Result<void> {
    const std::string id(rest);
    GRAPEVINE_ASSIGN(const auto& found, index_.Get(prefix_ + kConfigKind + id));
    const std::string config = found.value_or("");
    const std::string age_key = AgeKey(prefix_, HeightIn(config)) + id;
    GRAPEVINE_ASSIGN(const auto& content, index_.Get(prefix_ + kContentKind + id));
    if (!content) {
      batch.Delete(prefix_ + kConfigKind + id);
      batch.Delete(age_key);
      return {};
    }
    GRAPEVINE_ASSIGN(const auto& age, index_.Get(age_key));
    const std::uint64_t bytes = config.size() + content->size() + kKeysOfSet * id.size();
    if (!age) batch.Put(age_key, wire::FieldWriter().Integer(1, bytes).Take());  // nobody knows who has sent it
    return {};
  });
  for (const char kind : {kContentKind, kAgeKind}) {
    if (!mended) return mended;
    mended = WalkKeys(index_, prefix_ + kind, [&](ByteView rest) -> Result<void> {
      ByteView id = rest;
      const auto height = kind == kAgeKind ? ledger::TakeOrderPreserving(id) : std::nullopt;
      GRAPEVINE_ASSIGN(const auto& config, index_.Get(prefix_ + kConfigKind + std::string(id)));
      if (!config || (height && *height != HeightIn(*config))) batch.Delete(prefix_ + kind + std::string(rest));
      return {};
    });
  }
  return mended ? Write(batch, false) : mended;
}

Result<bool> TransientStore::Purge(std::uint64_t height) {
  GRAPEVINE_TRY(Load());
  if (height <= lowest_height_) return false;
  const std::string kind = prefix_ + kAgeKind;
  base::IndexBatch batch;
  std::vector<AgeRecord> old;
  bool more = false;
  // A search from the beginning would pass all records that were removed and are not compacted yet.
  auto scanned = index_.ScanFrom(kind, AgeKey(prefix_, lowest_height_), [&](ByteView key, ByteView value) {
    auto record = ParseAgeRecord(key.substr(kind.size()), value);
    if (!record || record->height >= height) return false;
    more = old.size() >= limits_.max_purged;
    if (more) return false;
    DeleteKeys(*record, batch);
    old.push_back(std::move(*record));
    return true;
  });
  if (!scanned) return std::unexpected(scanned.error());
  GRAPEVINE_TRY(Write(batch, false));
  for (const AgeRecord& record : old) Discount(record);
  if (!more) lowest_height_ = height;
  return more;
}

}  // namespace grapevine::privatestore
