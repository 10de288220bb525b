// Says which endorsement policy a transaction has failed. Plain values and pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/bytes.h"

namespace grapevine::validation {

// The first write that the endorsements of a transaction do not allow.
struct PolicyFailure {
  // The owner of the policy. kChangedKey means that an earlier transaction of the block changes the key's policy, so
  // that no endorsements would have sufficed.
  enum class Kind : std::uint8_t { kChaincode, kCollection, kKey, kChangedKey };

  std::size_t transaction = 0;  // its index in the block
  Kind kind = Kind::kChaincode;
  std::string chaincode{};
  std::string collection{};  // It is empty for a public key.
  std::string key{};         // It is a hash in a collection, and empty if the transaction writes nothing.
};

// Returns "the policy of key 'a' in chaincode basic". Long names are cut, but control characters in them stay.
std::string NameOfPolicy(const PolicyFailure& failure);

// Returns the serialised common.SignaturePolicyEnvelope in state::StoredValue::metadata, or an empty text.
std::string KeyPolicyIn(base::ByteView metadata);

}  // namespace grapevine::validation
