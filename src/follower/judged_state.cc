#include "follower/judged_state.h"

namespace grapevine::follower {

namespace {

HashedKey ToHashedKey(base::ByteView key_hash, const state::StoredValue& value) {
  return {.key_hash = std::string(key_hash),
          .value_hash = value.value,
          .block = value.version.block,
          .transaction = value.version.transaction};
}

}  // namespace

base::Result<std::optional<HashedKey>> JudgedState::KeyOf(base::ByteView chaincode, base::ByteView collection,
                                                          base::ByteView key_hash) const {
  const auto value = Get(state::HashedNamespace(chaincode, collection), key_hash);
  if (!value) return std::unexpected(value.error());
  if (!*value) return std::nullopt;
  return ToHashedKey(key_hash, **value);
}

base::Result<std::vector<HashedKey>> JudgedState::KeysOf(base::ByteView chaincode, base::ByteView collection,
                                                         const std::string& after, std::size_t max) const {
  std::vector<HashedKey> keys;
  const auto scanned = Scan(state::HashedNamespace(chaincode, collection), after.empty() ? after : after + '\0', {},
                            [&](base::ByteView key, const state::StoredValue& value) {
                              keys.push_back(ToHashedKey(key, value));
                              return keys.size() < max;
                            });
  if (!scanned) return std::unexpected(scanned.error());
  return keys;
}

}  // namespace grapevine::follower
