#include "dev/page/private_writes.h"

#include <utility>

#include "crypto/hash.h"
#include "privatedata/reading/committed_values.h"
#include "wire/field_reader.h"

namespace grapevine::app {

using base::ByteView;

std::string HashText(ByteView hash) {
  constexpr std::size_t kShownHashBytes = 8;
  return "hash " + base::ToHex(hash.substr(0, kShownHashBytes)) + "...";
}

PrivateWrites::Writes PrivateWrites::ParseWrites(ByteView set) const {
  // These are fields of kvrwset.KVRWSet. A KVWrite and a KVMetadataWrite both begin with their key.
  constexpr std::uint32_t kWritesField = 3;
  constexpr std::uint32_t kMetadataWritesField = 4;
  Writes writes;
  for (wire::FieldReader entries(set); entries.Next();) {
    const bool has_value = entries.field().IsBytes(kWritesField);
    if (!has_value && !entries.field().IsBytes(kMetadataWritesField)) continue;
    ByteView key;
    ByteView value;
    for (wire::FieldReader parts(entries.field().bytes); parts.Next();) {
      if (parts.field().IsBytes(1)) key = parts.field().bytes;
      if (parts.field().IsBytes(3)) value = parts.field().bytes;
    }
    if (only_key_ && key != *only_key_) continue;
    Write& write = writes[crypto::Sha256(key).ToString()];
    write.key = key;
    if (has_value) write.value = value;
  }
  return writes;
}

const PrivateWrites::Write* PrivateWrites::Find(ByteView chaincode, ByteView collection, const state::Version& place,
                                                ByteView key_hash) {
  if (!ledger_.private_sets) return nullptr;
  const auto [known, is_new] = sets_.try_emplace({std::string(chaincode), std::string(collection), place});
  Writes& writes = known->second;
  if (is_new) {
    constexpr std::size_t kLookupCostInBytes = 500;
    const auto held = ledger_.private_sets->Read({.block = place.block,
                                                  .transaction = place.transaction,
                                                  .chaincode = std::string(chaincode),
                                                  .collection = std::string(collection)});
    read_bytes_ += kLookupCostInBytes;
    if (!held || !*held) return nullptr;
    read_bytes_ += (*held)->size();
    writes = ParseWrites(**held);
  }
  const auto found = writes.find(key_hash);
  return found == writes.end() ? nullptr : &found->second;
}

std::optional<std::string> PrivateWrites::FindCurrent(ByteView chaincode, ByteView collection, ByteView key_hash,
                                                      const state::StoredValue& hashed) {
  const Write* const write = Find(chaincode, collection, hashed.version, key_hash);
  if (write == nullptr) return std::nullopt;
  if (write->value) return write->value;
  auto earlier =
      privatedata::CommittedValues(*ledger_.private_sets, ledger_.blocks).Find(chaincode, collection, write->key);
  if (!earlier || !*earlier || (*earlier)->version != hashed.version) return std::nullopt;
  return std::move((*earlier)->value);
}

}  // namespace grapevine::app
