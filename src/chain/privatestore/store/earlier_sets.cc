#include "privatestore/store/earlier_sets.h"

#include <algorithm>
#include <array>
#include <utility>

#include "crypto/hash.h"
#include "ledger/varint.h"
#include "privatestore/store/index_walk.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::privatestore {

using base::ByteView;
using base::Result;

namespace {

// One part of setting aside ends at one of these bounds, so that pushes and a stop need not wait long.
constexpr std::size_t kSetAsideBytes = std::size_t{4} << 20;
constexpr std::size_t kSetAsideChanges = 10'000;

// The records of these kinds are true only for one ledger.
constexpr std::array kLedgerKinds{
    kProofKind,     kSnapshotKeyKind, kKeyKind, kListenerKind, kMissingKind, kCatalogKind, kEntryKind, kPurgedKind,
    kUncheckedKind, kHeldKind,        kUseKind, kPrunedKind,   kSampleKind,  kExpiryKind,  kGapKind,   kRemovedKind};
static_assert(std::ranges::is_sorted(kLedgerKinds));

}  // namespace

Result<std::optional<std::uint64_t>> EarlierSets::FindBlock(std::uint64_t first) const {
  return FindFirstBlock(index_, prefix_ + kEarlierSetKind, first);
}

Result<EarlierSetsByPlace> EarlierSets::Read(std::uint64_t block) const {
  EarlierSetsByPlace sets;
  const auto scanned =
      ScanBlock(index_, prefix_ + kEarlierSetKind, block, [&](const SetPlace& place, ByteView ledger, ByteView rwset) {
        sets[place].push_back({std::string(ledger), std::string(rwset)});
      });
  if (!scanned) return std::unexpected(scanned.error());
  return sets;
}

void EarlierSets::Put(const SetPlace& place, const EarlierSet& set, base::IndexBatch& batch) const {
  batch.Put(prefix_ + kEarlierSetKind + PlaceKey(place) + set.ledger, set.rwset);
}

void EarlierSets::Remove(const SetPlace& place, const std::string& ledger, base::IndexBatch& batch) const {
  batch.Delete(prefix_ + kEarlierSetKind + PlaceKey(place) + ledger);
}

Result<EarlierLedgers> EarlierSets::ReadLedgers() const {
  const std::string kind = prefix_ + kEarlierLedgerKind;
  EarlierLedgers ledgers;
  const auto scanned = index_.Scan(kind, [&](ByteView key, ByteView value) {
    EarlierLedger& ledger = ledgers[std::string(key.substr(kind.size()))];
    for (wire::FieldReader reader(value); reader.Next();) {
      const wire::Field& field = reader.field();
      if (field.IsVarint(1)) ledger.height = field.integer;
      if (field.IsBytes(2)) ledger.last_hash = field.bytes;
      if (field.IsVarint(3)) ledger.purged_to = field.integer;
      if (field.IsBytes(4)) ledger.transactions.emplace_back(field.bytes);
    }
    return true;
  });
  if (!scanned) return std::unexpected(scanned.error());
  return ledgers;
}

Result<std::string> EarlierSets::AddLedger(const EarlierLedger& ledger, base::IndexBatch& batch) const {
  GRAPEVINE_ASSIGN(const auto& known, ReadLedgers());
  wire::FieldWriter writer;
  writer.Integer(1, ledger.height).Bytes(2, ledger.last_hash).Integer(3, ledger.purged_to);
  for (const std::string& transaction : ledger.transactions) writer.Element(4, transaction);
  std::string record = writer.Take();
  std::string id = crypto::Sha256(record).ToString();
  while (known.contains(id)) id = crypto::Sha256(id).ToString();
  batch.Put(prefix_ + kEarlierLedgerKind + id, std::move(record));
  return id;
}

void EarlierSets::RemoveLedger(const std::string& id, base::IndexBatch& batch) const {
  batch.Delete(prefix_ + kEarlierLedgerKind + id);
}

Result<void> EarlierSets::SetAsidePart(const std::string& ledger, std::string& cursor, base::IndexBatch& batch) const {
  const std::string start = std::exchange(cursor, {});
  std::size_t bytes = 0;
  for (const char kind : kLedgerKinds) {
    const std::string prefix = prefix_ + kind;
    if (start > prefix && !start.starts_with(prefix)) continue;
    auto scanned = index_.ScanFrom(prefix, std::max(prefix, start), [&](ByteView key, ByteView value) {
      ByteView rest = key.substr(prefix.size());
      if (kind == kHeldKind) {
        if (const auto place = TakePlace(rest)) Put(*place, {ledger, std::string(value)}, batch);
      } else if (kind == kMissingKind && ledger::VarintField(value, kAwaitedField) == 0) {
        if (const auto place = TakeNewestFirst(rest)) Put(*place, {ledger, {}}, batch);
      }
      batch.Delete(std::string(key));
      bytes += key.size() + value.size();
      if (bytes >= kSetAsideBytes || batch.changes.size() >= kSetAsideChanges) cursor = key;
      return cursor.empty();
    });
    if (!scanned || !cursor.empty()) return scanned;
  }
  return {};
}

}  // namespace grapevine::privatestore
