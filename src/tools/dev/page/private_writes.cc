#include "dev/page/private_writes.h"

#include <utility>

#include "privatestore/reading/committed_values.h"

namespace grapevine::tools {

using base::ByteView;

std::string HashText(ByteView hash) {
  constexpr std::size_t kShownHashBytes = 8;
  return "hash " + base::ToHex(hash.substr(0, kShownHashBytes)) + "...";
}

const PrivateWrites::Write* PrivateWrites::Find(ByteView chaincode, ByteView collection, const state::Version& place,
                                                ByteView key_hash) {
  if (!ledger_.private_sets) return nullptr;
  const auto [known, is_new] = sets_.try_emplace({std::string(chaincode), std::string(collection), place});
  NamedWrites& writes = known->second;
  if (is_new) {
    constexpr std::size_t kLookupCostInBytes = 500;
    const auto held = ledger_.private_sets->Read({.block = place.block,
                                                  .transaction = place.transaction,
                                                  .chaincode = std::string(chaincode),
                                                  .collection = std::string(collection)});
    read_bytes_ += kLookupCostInBytes;
    if (!held || !*held) return nullptr;
    read_bytes_ += (*held)->size();
    writes = ParseNamedWrites(**held, only_key_);
  }
  const auto found = writes.find(key_hash);
  return found == writes.end() ? nullptr : &found->second;
}

std::optional<std::string> PrivateWrites::FindCurrent(ByteView chaincode, ByteView collection, ByteView key_hash,
                                                      const state::StoredValue& hashed) {
  if (!ledger_.private_sets) return std::nullopt;
  // A known key needs no set, because the store can read one value of a large set.
  std::optional<std::string> key = only_key_;
  if (!key) {
    const Write* const write = Find(chaincode, collection, hashed.version, key_hash);
    if (write == nullptr) return std::nullopt;
    if (write->value) return write->value;
    key = write->key;
  }
  auto held = privatestore::CommittedValues(*ledger_.private_sets, ledger_.blocks, ledger_.blocks.height())
                  .Find(chaincode, collection, *key);
  if (!held || !*held || (*held)->version != hashed.version) return std::nullopt;
  return std::move((*held)->value);
}

}  // namespace grapevine::tools
