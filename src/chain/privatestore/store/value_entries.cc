#include "privatestore/store/value_entries.h"

#include <utility>

#include "crypto/hash.h"
#include "ledger/varint.h"
#include "query/sort_key.h"
#include "state/state_keys.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::privatestore {

using base::ByteView;

namespace {

// A value is read from its set if that has at most so many bytes more than so many times the value's size.
constexpr std::size_t kMaxUncopiedSetBytes = 4096;
constexpr std::size_t kMaxUncopiedShare = 20;

std::optional<ValueCatalog::Index> DecodeCatalogIndex(ByteView encoded) {
  ValueCatalog::Index index;
  wire::FieldReader reader(encoded);
  while (reader.Next()) {
    const wire::Field& field = reader.field();
    if (field.IsBytes(1)) index.name.collection.first = field.bytes;
    if (field.IsBytes(2)) index.name.collection.second = field.bytes;
    if (field.IsBytes(3)) index.name.columns.emplace_back(field.bytes);
    if (field.IsVarint(4)) index.phase = static_cast<ValueCatalog::Phase>(field.integer);
    if (field.IsBytes(5)) index.sort_version = field.bytes;
    if (field.IsBytes(6)) index.next = field.bytes;
  }
  if (reader.malformed() || index.phase > ValueCatalog::Phase::kRemoving) return std::nullopt;
  return index;
}

}  // namespace

base::Result<std::optional<ValueCatalog>> ReadValueCatalog(const base::KeyValueIndex& store,
                                                           const std::string& channel) {
  GRAPEVINE_ASSIGN(const auto& stored, store.Get(channel + kCatalogKind));
  if (!stored) return std::nullopt;
  ValueCatalog catalog;
  wire::FieldReader reader(*stored);
  while (reader.Next()) {
    if (reader.field().IsVarint(1)) catalog.min_height = reader.field().integer;
    if (!reader.field().IsBytes(2)) continue;
    auto index = DecodeCatalogIndex(reader.field().bytes);
    if (!index) return std::nullopt;
    catalog.indexes.push_back(std::move(*index));
  }
  if (reader.malformed() || catalog.indexes.empty() || !catalog.indexes.front().name.is_by_key()) return std::nullopt;
  return catalog;
}

std::string EncodeValueCatalog(const ValueCatalog& catalog) {
  wire::FieldWriter all;
  all.Integer(1, catalog.min_height);
  for (const ValueCatalog::Index& index : catalog.indexes) {
    wire::FieldWriter one;
    one.Bytes(1, index.name.collection.first).Bytes(2, index.name.collection.second);
    for (const std::string& column : index.name.columns) one.Element(3, column);
    one.Integer(4, static_cast<std::uint64_t>(index.phase)).Bytes(5, index.sort_version).Bytes(6, index.next);
    all.Element(2, one.written());
  }
  return all.Take();
}

std::vector<WrittenValue> WrittenValuesOf(ByteView rwset) {
  std::vector<WrittenValue> writes;
  for (wire::FieldReader reader(rwset); reader.Next();) {
    const wire::Field& field = reader.field();
    if (field.IsBytes(3)) writes.push_back({ledger::BytesField(field.bytes, 1), ledger::BytesField(field.bytes, 3)});
  }
  return writes;
}

std::string ValueEntryPrefix(const std::string& channel, const IndexedCollection& index) {
  std::string prefix = channel + kEntryKind + CollectionKey(index.collection);
  ledger::AppendVarint(prefix, index.columns.size());
  for (const std::string& column : index.columns) {
    ledger::AppendVarint(prefix, column.size());
    prefix += column;
  }
  return prefix;
}

// The world state's encoding of a namespace keeps the order, and shows where the text ends.
std::string ValueEntryStart(const std::string& prefix, ByteView text) { return prefix + state::DataPrefix(text); }

std::optional<std::string> TakeTextOfValueEntry(ByteView& rest) {
  return rest.starts_with(state::kDataKind) ? state::TakeNamespace(rest) : std::nullopt;
}

std::string PrunedValueKey(const std::string& channel, const SetPlace& place, ByteView key_hash, ByteView value_hash) {
  constexpr std::size_t kDigestBytes = 16;
  const auto digest = crypto::Sha256({CollectionKey({place.chaincode, place.collection}), key_hash, value_hash});
  return (channel + kPrunedKind).append(digest.view().substr(0, kDigestBytes));
}

std::string PrunedValueKey(const std::string& channel, const SetPlace& place, const WrittenValue& write) {
  return PrunedValueKey(channel, place, crypto::Sha256(write.key).view(), crypto::Sha256(write.value).view());
}

bool IsWorthCopying(ByteView value, std::size_t set_bytes) {
  return !value.empty() && set_bytes > kMaxUncopiedSetBytes + (kMaxUncopiedShare * value.size());
}

IndexedCollection CopiesIndex() { return {.columns = {"copies"}}; }

std::string CopiesPrefix(const std::string& channel, const SetPlace& place) {
  return ValueEntryPrefix(channel, CopiesIndex()) + PlaceKey(place);
}

std::string EncodeEntryContent(const EntryContent& content) {
  std::string bytes;
  ledger::AppendVarint(bytes, content.sort_key_bytes);
  if (content.mark != ValueMark::kNone) bytes += static_cast<char>(content.mark);
  if (content.carries_value()) bytes += content.value;
  return bytes;
}

std::optional<EntryContent> DecodeEntryContent(ByteView bytes) {
  ledger::ByteReader reader(bytes);
  const auto length = reader.Varint();
  if (!length) return std::nullopt;
  const ByteView rest = reader.rest();
  if (rest.empty()) return EntryContent{.sort_key_bytes = *length};
  return EntryContent{.sort_key_bytes = *length, .mark = static_cast<ValueMark>(rest.front()), .value = rest.substr(1)};
}

std::string KeyEntryOf(const std::string& channel, const SetPlace& place, ByteView key) {
  return ValueEntryStart(ValueEntryPrefix(channel, {.collection = CollectionOf(place)}), key) +
         VersionKey(place.block, place.transaction);
}

std::vector<ValueEntry> ValueEntriesOf(const std::string& channel, const SetPlace& place,
                                       std::span<const WrittenValue> writes,
                                       std::span<const std::vector<std::string>> indexes, std::size_t set_bytes,
                                       ValueMark carried) {
  std::vector<ValueEntry> entries;
  const std::string version = VersionKey(place.block, place.transaction);
  std::optional<query::Collator> collator;
  std::vector<std::pair<std::string, std::optional<std::vector<query::FieldPath>>>> layouts;
  for (const std::vector<std::string>& columns : indexes) {
    layouts.emplace_back(ValueEntryPrefix(channel, {{place.chaincode, place.collection}, columns}),
                         query::FieldsOfStoredIndex(columns));
    if (layouts.back().second && !collator) collator.emplace();
  }
  for (const auto& [key, value] : writes) {
    if (value.empty()) continue;
    const auto document = collator ? std::make_optional<query::Document>(key, value) : std::nullopt;
    for (const auto& [prefix, fields] : layouts) {
      auto sort_key = fields ? query::SortKeyOf(*document, *fields, *collator) : std::string();
      if (!sort_key) continue;
      EntryContent content{.sort_key_bytes = sort_key->size(), .value = value};
      if (!fields && value.size() <= kMaxCarriedBytes) content.mark = carried;
      if (!content.carries_value() && IsWorthCopying(value, set_bytes)) content.mark = ValueMark::kCopied;
      entries.push_back({ValueEntryStart(prefix, sort_key->append(key)) + version, EncodeEntryContent(content)});
    }
  }
  return entries;
}

base::Result<std::optional<std::string>> ReadCopiedValue(const base::KeyValueIndex& store, const std::string& channel,
                                                         const SetPlace& place, ByteView key) {
  auto found = store.Get(CopiesPrefix(channel, place).append(key));
  if (!found || *found) return found;
  found = store.Get(KeyEntryOf(channel, place, key));
  if (!found || !*found) return found;
  const auto content = DecodeEntryContent(**found);
  if (!content || !content->carries_value()) return std::nullopt;
  return std::string(content->value);
}

}  // namespace grapevine::privatestore
