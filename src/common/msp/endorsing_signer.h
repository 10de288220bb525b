// The signer of a peer's endorsements.
#pragma once

#include <utility>

#include "crypto/own_endorsements.h"
#include "msp/signer.h"

namespace grapevine::msp {

// Signs as SignerOf does, and spares this process the verification of these signatures (crypto/own_endorsements.h).
inline Signer EndorsingSignerOf(const LocalMsp& local) {
  const crypto::EndorsingKey key(local.key, local.identity->hash(), local.serialized_identity.size());
  return [key](base::ByteView message) -> base::Result<base::Bytes> {
    GRAPEVINE_ASSIGN(auto&& signature, key.Sign(message));
    return base::Bytes(std::move(signature));
  };
}

}  // namespace grapevine::msp
