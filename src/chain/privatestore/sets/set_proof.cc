#include "privatestore/sets/set_proof.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "crypto/hash.h"
#include "ledger/varint.h"
#include "wire/field_reader.h"

namespace grapevine::privatestore {

using base::ByteView;
using base::Result;

namespace {

// Fabric orders a set by these names: values before metadata, and then by key.
using EntryName = std::pair<bool, ByteView>;

EntryName NameOfEntry(const wire::Field& field) {
  return {field.IsBytes(kMetadataWritesField), ledger::BytesField(field.bytes, 1)};
}

// Moves to the next write of a value or of metadata, and returns whether there is one.
bool NextEntry(wire::FieldReader& reader) {
  while (reader.Next()) {
    if (reader.field().IsBytes(kWritesField) || reader.field().IsBytes(kMetadataWritesField)) return true;
  }
  return false;
}

std::vector<wire::Field> EntryFieldsOf(ByteView rwset) {
  std::vector<wire::Field> fields;
  for (wire::FieldReader reader(rwset); NextEntry(reader);) fields.push_back(reader.field());
  return fields;
}

SetEntry HashEntry(const wire::Field& field) {
  const auto [is_metadata, key] = NameOfEntry(field);
  const ByteView value = is_metadata ? ByteView() : ledger::BytesField(field.bytes, 3);
  return {crypto::Sha256(key).ToString(), value.empty() ? "" : crypto::Sha256(value).ToString(), is_metadata};
}

// Returns whether the entry has no bytes beyond those that its hashes cover. A policy itself is only in the block.
bool IsPlainEntry(const wire::Field& field, const SetEntry& entry) {
  wire::FieldReader reader(field.bytes);
  for (std::uint32_t last = 0; reader.Next(); last = reader.field().number) {
    const wire::Field& part = reader.field();
    const bool is_of_write = part.IsBytes(3) || (part.IsVarint(2) && (part.integer == 0 || entry.value_hash.empty()));
    if (part.number <= last || !(part.IsBytes(1) || (is_of_write && !entry.is_metadata))) return false;
  }
  return !reader.malformed();
}

}  // namespace

ComparedSet CompareSet(ByteView rwset, const CommittedSet& committed, const EntryTest& proves_other) {
  if (!committed.hash.empty() && crypto::Sha256(rwset).view() == committed.hash) {
    return {.proved = std::string(rwset), .is_exact = true};
  }
  std::map<ByteView, ByteView> values;
  for (const state::KeyWrite* write : committed.writes) values[write->key] = write->is_delete ? "" : write->value;
  const std::vector<ByteView> named = SplitHashes(committed.key_hashes);
  // A block names the keys of metadata after those of values.
  const std::size_t skipped = std::min(named.size(), committed.writes.size());
  const std::set<ByteView> with_metadata(named.begin() + static_cast<std::ptrdiff_t>(skipped), named.end());
  ComparedSet compared;
  std::set<EntryName> proved;
  for (const wire::Field& field : EntryFieldsOf(rwset)) {
    const SetEntry entry = HashEntry(field);
    const auto value = values.find(entry.key_hash);
    const bool is_named = entry.is_metadata ? with_metadata.contains(entry.key_hash) : value != values.end();
    const bool matches =
        is_named ? entry.is_metadata || value->second == entry.value_hash : proves_other && proves_other(entry);
    if (matches && IsPlainEntry(field, entry)) {
      if (proved.insert(NameOfEntry(field)).second) compared.proved += field.raw;
      continue;
    }
    compared.rest += field.raw;
    compared.is_wrong = compared.is_wrong || is_named || !committed.hash.empty();
  }
  if (compared.proved.empty() && compared.rest.empty()) compared.is_wrong = !rwset.empty();
  return compared;
}

std::string MergeSets(ByteView first, ByteView second) {
  if (first.empty() || second.empty()) return std::string(first.empty() ? second : first);
  std::map<EntryName, ByteView> entries;
  for (const wire::Field& field : EntryFieldsOf(first)) entries.emplace(NameOfEntry(field), field.raw);
  const std::size_t in_first = entries.size();
  for (const wire::Field& field : EntryFieldsOf(second)) entries.emplace(NameOfEntry(field), field.raw);
  if (entries.size() == in_first) return std::string(first);
  std::string merged;
  for (const auto& [name, raw] : entries) merged += raw;
  return merged;
}

// One set is usually a part of the other, in the same order. So a walk through both leaves few entries to search for.
std::string SubtractSet(ByteView first, ByteView second) {
  std::vector<ByteView> unmatched;
  wire::FieldReader other(second);
  bool has_other = NextEntry(other);
  for (wire::FieldReader reader(first); NextEntry(reader);) {
    const wire::Field& field = reader.field();
    while (has_other && other.field().raw != field.raw && NameOfEntry(other.field()) < NameOfEntry(field)) {
      has_other = NextEntry(other);
    }
    if (has_other && other.field().raw == field.raw) {
      has_other = NextEntry(other);
    } else {
      unmatched.push_back(field.raw);
    }
  }
  std::set<ByteView> lacking(unmatched.begin(), unmatched.end());
  for (wire::FieldReader reader(second); !lacking.empty() && NextEntry(reader);) lacking.erase(reader.field().raw);
  std::string rest;
  for (const ByteView entry : unmatched) {
    if (lacking.contains(entry)) rest += entry;
  }
  return rest;
}

bool HasKeys(ByteView rwset) {
  wire::FieldReader reader(rwset);
  return NextEntry(reader);
}

std::vector<std::string> KeysWithMetadata(ByteView rwset) {
  std::vector<std::string> keys;
  for (const wire::Field& field : EntryFieldsOf(rwset)) {
    if (const auto [is_metadata, key] = NameOfEntry(field); is_metadata) keys.emplace_back(key);
  }
  return keys;
}

Result<std::string> WithoutPossiblyPurged(committer::StateView& chain, const SetPlace& place, ByteView rwset,
                                          std::uint64_t unseen) {
  std::string rest;
  for (const wire::Field& field : EntryFieldsOf(rwset)) {
    const SetEntry entry = HashEntry(field);
    GRAPEVINE_ASSIGN(const auto& key, chain.KeyOf(place.chaincode, place.collection, entry.key_hash));
    if (!key) continue;
    if (key->block < unseen || entry.value_hash.empty() || key->value_hash == entry.value_hash) rest += field.raw;
  }
  return rest;
}

}  // namespace grapevine::privatestore
