// The valid identities that this process has deserialised. Endorsement, the gateway and validation share them, because
// verifying a certificate or an Idemix proof costs more than the rest of a call. False proofs are remembered too.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "msp/msp_manager.h"
#include "msp/policy.h"

namespace grapevine::validation {

// These bound the memory of the identities of all channels together, and the serialised size of each.
inline constexpr std::size_t kUsualKnownIdentitiesMemory = std::size_t{64} << 20;
inline constexpr std::size_t kMaxKnownIdentityBytes = 4096;

// Replaces kUsualKnownIdentitiesMemory for the whole process, from the next new identity on. Any thread.
void LimitKnownIdentities(std::size_t memory_bytes);

// Returns what MspManager::Deserialize does. An identity is known only to the Msp object that has validated it, so a
// changed MSP validates it again; an anonymous one is known to all with the same definition. Any thread; run it on a
// worker.
base::Result<msp::IdentityPtr> DeserializeKnown(const msp::MspManager& manager, base::ByteView serialized);

// Returns what msp::AcceptedSigners does for one request: its signer, or nothing. The signature is verified each time.
inline std::vector<msp::IdentityPtr> SignersOfRequest(const msp::MspManager& manager, const msp::SignedData& request) {
  return msp::AcceptedSigners([&](const base::Bytes& identity) { return DeserializeKnown(manager, identity); },
                              std::span(&request, 1));
}

}  // namespace grapevine::validation
