#include "privatestore/sets/private_set.h"

#include <algorithm>
#include <map>

#include "crypto/hash.h"
#include "ledger/varint.h"
#include "validation/read_fields.h"
#include "wire/field_reader.h"

namespace grapevine::privatestore {

using base::ByteView;

namespace {

// Returns the key of a KVWrite or KVMetadataWrite, which begin alike.
ByteView KeyOf(ByteView write) { return ledger::BytesField(write, 1); }

std::string KeyHashOf(ByteView write) { return crypto::Sha256(KeyOf(write)).ToString(); }

struct PlainWrite {
  std::string value_hash;
  bool is_delete = false;
};

PlainWrite ReadWrite(ByteView write) {
  PlainWrite result;
  ByteView value;
  wire::FieldReader reader(write);
  while (reader.Next()) {
    if (reader.field().IsVarint(2)) result.is_delete = reader.field().integer != 0;
    if (reader.field().IsBytes(3)) value = reader.field().bytes;
  }
  result.is_delete = result.is_delete || value.empty();
  if (!result.is_delete) result.value_hash = crypto::Sha256(value).ToString();
  return result;
}

}  // namespace

base::Result<void> CheckPrivateSet(ByteView rwset) {
  if (rwset.empty()) return base::Fail(base::ErrorCode::kInvalid, "the private read-write set is empty");
  const bool decodes = validation::ReadFields(rwset, [](const wire::Field& part) {  // a read, write or range
    return part.type != wire::WireType::kBytes ||
           validation::ReadFields(part.bytes, [](const wire::Field&) { return true; });
  });
  if (decodes) return {};
  return base::Fail(base::ErrorCode::kInvalid, "the private read-write set does not decode");
}

std::vector<std::string> WrittenKeyHashes(ByteView rwset) {
  std::vector<std::string> hashes;
  wire::FieldReader reader(rwset);
  while (reader.Next()) {
    if (reader.field().IsBytes(kWritesField)) hashes.push_back(KeyHashOf(reader.field().bytes));
  }
  return hashes;
}

std::string NamedKeyHashes(ByteView rwset) {
  std::string hashes;
  wire::FieldReader reader(rwset);
  while (reader.Next()) {
    const wire::Field& field = reader.field();
    if (field.IsBytes(kWritesField) || field.IsBytes(kMetadataWritesField)) hashes += KeyHashOf(field.bytes);
  }
  return hashes;
}

std::vector<ByteView> SplitHashes(ByteView hashes) {
  std::vector<ByteView> parts;
  for (; hashes.size() >= kSetHashBytes; hashes.remove_prefix(kSetHashBytes))
    parts.push_back(hashes.substr(0, kSetHashBytes));
  return parts;
}

std::string WithoutKeys(ByteView rwset, const KeyTest& goes) {
  std::string rest;
  rest.reserve(rwset.size());
  wire::FieldReader reader(rwset);
  while (reader.Next()) {
    const wire::Field& field = reader.field();
    const bool names_key = field.IsBytes(kWritesField) || field.IsBytes(kMetadataWritesField);
    if (!names_key || !goes(crypto::Sha256(KeyOf(field.bytes)).view())) rest += field.raw;
  }
  return rest;
}

bool HasWrites(ByteView rwset, const std::vector<const state::KeyWrite*>& expected, const KeyTest& is_purged) {
  std::map<std::string, PlainWrite, std::less<>> writes;
  wire::FieldReader reader(rwset);
  while (reader.Next()) {
    if (reader.field().IsBytes(kWritesField)) writes[KeyHashOf(reader.field().bytes)] = ReadWrite(reader.field().bytes);
  }
  if (reader.malformed()) return false;
  return std::ranges::all_of(expected, [&](const state::KeyWrite* write) {
    const auto found = writes.find(write->key);
    const bool is_there = found != writes.end() && found->second.is_delete == write->is_delete &&
                          (write->is_delete || found->second.value_hash == write->value);
    return is_there || is_purged(write->key);
  });
}

bool IsCommittedSet(ByteView rwset, const CommittedSet& committed, const KeyTest& is_purged) {
  if (crypto::Sha256(rwset).view() == committed.hash) return true;
  return HasWrites(rwset, committed.writes, is_purged) &&
         std::ranges::any_of(SplitHashes(committed.key_hashes), is_purged);
}

}  // namespace grapevine::privatestore
