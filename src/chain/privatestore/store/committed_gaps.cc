// This part of CommittedStore keeps two records for each collection, which tell queries how to treat its gaps.
#include <algorithm>
#include <utility>

#include "privatestore/store/committed_store.h"

namespace grapevine::privatestore {

using base::ByteView;
using base::Result;

namespace {

// These letters follow kGapKind. Each record has two numbers.
constexpr char kAcceptedGap = 'a';    // -> the block below which losses are accepted, and kByOperator or 0
constexpr char kUnrecordedGap = 'u';  // -> the height and the block below which keys may have no record

// Release 0.7 wrote 0 instead, both for an operator and for a take-over.
constexpr std::uint64_t kByOperator = 1;

Result<std::pair<std::uint64_t, std::uint64_t>> ReadGapRecord(const base::KeyValueIndex& index,
                                                              const std::string& key) {
  GRAPEVINE_ASSIGN(const auto& stored, index.Get(key));
  if (!stored) return {};
  ByteView value = *stored;
  const auto numbers = TakeVersion(value);
  if (!numbers) return Undecodable("the gaps of a collection");
  return *numbers;
}

}  // namespace

Result<std::uint64_t> CommittedReader::ReadAcceptedEnd(const CollectionName& collection) const {
  GRAPEVINE_ASSIGN(const auto& record, ReadGapRecord(*index_, Key(kGapKind, kAcceptedGap + CollectionKey(collection))));
  return record.first;
}

Result<std::uint64_t> CommittedReader::ReadUnrecordedEnd(const CollectionName& collection, std::uint64_t height) const {
  GRAPEVINE_ASSIGN(const auto& record,
                   ReadGapRecord(*index_, Key(kGapKind, kUnrecordedGap + CollectionKey(collection))));
  return height < record.first ? record.second : 0;
}

Result<void> CommittedStore::AcceptLoss(const CollectionName& collection, std::uint64_t end) {
  GRAPEVINE_ASSIGN(const auto& known, ReadAcceptedEnd(collection));
  if (known < end) batch_.Put(Key(kGapKind, kAcceptedGap + CollectionKey(collection)), VersionKey(end, kByOperator));
  return {};
}

Result<void> CommittedStore::ForgetAcceptedLosses() {
  return index_->Scan(Key(kGapKind, {&kAcceptedGap, 1}), [&](ByteView key, ByteView) {
    batch_.Delete(std::string(key));
    return true;
  });
}

Result<void> CommittedStore::ForgetTakeOverAcceptances(std::uint64_t taken_over_height) {
  auto scanned = index_->Scan(Key(kGapKind, {&kAcceptedGap, 1}), [&](ByteView key, ByteView value) {
    const auto record = TakeVersion(value);
    if (record && record->second != kByOperator && record->first <= taken_over_height) batch_.Delete(std::string(key));
    return true;
  });
  return scanned && !batch_.changes.empty() ? Write() : scanned;
}

// The calls of one batch come in the order of their blocks, so the last one has the highest numbers.
Result<void> CommittedStore::NoteUnrecorded(const SetPlace& place, std::uint64_t height) {
  std::string key = Key(kGapKind, kUnrecordedGap + CollectionKey(CollectionOf(place)));
  GRAPEVINE_ASSIGN(const auto& known, ReadGapRecord(*index_, key));
  const std::pair both(std::max(known.first, height), std::max(known.second, place.block + 1));
  if (both != known) batch_.Put(std::move(key), VersionKey(both.first, both.second));
  return {};
}

}  // namespace grapevine::privatestore
