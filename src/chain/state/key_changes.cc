#include "state/key_changes.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "ledger/varint.h"

namespace grapevine::state {
namespace {

// Records never leave this process, so their varints need no check.
std::uint64_t TakeRecordNumber(const char*& next) {
  std::uint64_t number = 0;
  for (int shift = 0;; shift += 7) {
    const auto byte = static_cast<unsigned char>(*next++);
    number |= std::uint64_t{byte & 0x7fU} << shift;
    if (byte < 0x80) return number;
  }
}

base::ByteView KeyOfRecord(const std::unique_ptr<char[]>& record) {
  const char* next = record.get();
  const std::size_t size = TakeRecordNumber(next);
  return {next, size};
}

std::unique_ptr<char[]> MakeChangeRecord(const ChangedKey& change) {
  std::string head;
  ledger::AppendVarint(head, change.key.size());
  std::string middle;
  ledger::AppendVarint(middle, change.version.block);
  ledger::AppendVarint(middle, change.version.transaction);
  ledger::AppendVarint(middle, change.metadata.size());
  ledger::AppendVarint(middle, change.value.size());
  auto record = std::make_unique_for_overwrite<char[]>(head.size() + change.key.size() + middle.size() +
                                                       change.metadata.size() + change.value.size());
  char* next = record.get();
  for (const base::ByteView part :
       {base::ByteView(head), change.key, base::ByteView(middle), change.metadata, change.value}) {
    next += part.copy(next, part.size());
  }
  return record;
}

}  // namespace

KeyChanges::KeyChanges(const KeyChanges& other) {
  records_.reserve(other.records_.size());
  for (const Record& record : other.records_) records_.push_back(MakeChangeRecord(Decode(record)));
}

KeyChanges& KeyChanges::operator=(KeyChanges other) noexcept {
  records_ = std::move(other.records_);
  return *this;
}

ChangedKey KeyChanges::Decode(const Record& record) {
  ChangedKey change{.key = KeyOfRecord(record)};
  const char* next = change.key.data() + change.key.size();
  change.version.block = TakeRecordNumber(next);
  change.version.transaction = TakeRecordNumber(next);
  const std::size_t metadata_bytes = TakeRecordNumber(next);
  const std::size_t value_bytes = TakeRecordNumber(next);
  change.metadata = {next, metadata_bytes};
  change.value = {next + metadata_bytes, value_bytes};
  return change;
}

std::ptrdiff_t KeyChanges::LowerBound(base::ByteView key) const {
  if (records_.empty() || KeyOfRecord(records_.back()) < key) return std::ssize(records_);
  return std::ranges::lower_bound(records_, key, {}, KeyOfRecord) - records_.begin();
}

std::optional<ChangedKey> KeyChanges::Find(base::ByteView key) const {
  const auto place = records_.begin() + LowerBound(key);
  if (place == records_.end() || KeyOfRecord(*place) != key) return std::nullopt;
  return Decode(*place);
}

void KeyChanges::Set(const ChangedKey& change) {
  const auto place = records_.begin() + LowerBound(change.key);
  if (place != records_.end() && KeyOfRecord(*place) == change.key) {
    *place = MakeChangeRecord(change);
  } else {
    records_.insert(place, MakeChangeRecord(change));
  }
}

// The new keys are placed from the greatest down, so each earlier record moves at most once.
void KeyChanges::Merge(KeyChanges later) {
  if (records_.empty()) return records_.swap(later.records_);
  std::vector<std::pair<std::ptrdiff_t, Record>> added;
  for (Record& record : later.records_) {
    const std::ptrdiff_t place = LowerBound(KeyOfRecord(record));
    const auto found = records_.begin() + place;
    if (found != records_.end() && KeyOfRecord(*found) == KeyOfRecord(record)) {
      *found = std::move(record);
    } else {
      added.emplace_back(place, std::move(record));
    }
  }
  std::ptrdiff_t unmoved = std::ssize(records_);
  records_.resize(records_.size() + added.size());
  auto placed = records_.end();
  for (auto& [place, record] : added | std::views::reverse) {
    placed = std::move_backward(records_.begin() + place, records_.begin() + unmoved, placed);
    *--placed = std::move(record);
    unmoved = place;
  }
}

}  // namespace grapevine::state
