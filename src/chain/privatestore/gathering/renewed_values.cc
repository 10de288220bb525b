#include "privatestore/gathering/renewed_values.h"

#include <algorithm>

#include "crypto/hash.h"
#include "privatestore/store/value_entries.h"

namespace grapevine::privatestore {

const committer::StateView& RenewedValues::state() {
  if (frozen_ == nullptr) frozen_ = chain_.Freeze().value_or(nullptr);
  return frozen_ != nullptr ? *frozen_ : chain_;
}

base::Result<SetFacts> RenewedValues::Find(const SetPlace& place, base::ByteView rwset) {
  SetFacts renewed;
  for (const WrittenValue& write : WrittenValuesOf(rwset)) {
    GRAPEVINE_ASSIGN(const auto& found,
                     state().KeyOf(place.chaincode, place.collection, crypto::Sha256(write.key).view()));
    if (!found || found->value_hash != crypto::Sha256(write.value).view()) continue;
    const committer::HashedKey& key = *found;
    if (WrittenAt({key.block, key.transaction, place.chaincode, place.collection}).contains(key.key_hash)) continue;
    GRAPEVINE_ASSIGN(const auto& rights, rights_.Find({place.chaincode, place.collection}, key.block));
    const std::uint64_t end = rights.ExpiresWith(key.block);
    renewed.expires_with = renewed.key_hashes.empty() ? end : std::min(renewed.expires_with, end);
    renewed.key_hashes += key.key_hash;
  }
  return renewed;
}

// If neither the set nor the block can be read, the result is empty, so that no needed value is removed.
const std::set<std::string>& RenewedValues::WrittenAt(const SetPlace& place) {
  const auto [entry, is_new] = written_.try_emplace(place);
  std::set<std::string>& keys = entry->second;
  if (!is_new) return keys;
  if (const auto rwset = sets_.Read(place).value_or(std::nullopt)) {
    for (const std::string& key_hash : WrittenKeyHashes(*rwset)) keys.insert(key_hash);
    return keys;
  }
  const auto envelope = state().ReadEnvelope({.block = place.block, .index = place.transaction});
  if (!envelope) return keys;
  const validation::Transaction transaction = validation::ParseTransaction(*envelope);
  for (const CommittedSet& set : FindCommittedSets(transaction)) {
    if (set.chaincode != place.chaincode || set.collection != place.collection) continue;
    for (const state::KeyWrite* write : set.writes) keys.emplace(write->key);
  }
  return keys;
}

}  // namespace grapevine::privatestore
