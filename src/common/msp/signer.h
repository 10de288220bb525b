// Signs the results of jobs on the workers. Code that is not in a job uses MessageCrypto::Sign.
#pragma once

#include <functional>
#include <utility>

#include "base/bytes.h"
#include "base/result.h"
#include "msp/msp_folder.h"

namespace grapevine::msp {

// Any thread, several at once.
using Signer = std::function<base::Result<base::Bytes>(base::ByteView message)>;

// Returns a signer that uses the key of the local identity.
inline Signer SignerOf(const LocalMsp& local) {
  return [key = local.key, hash = local.identity->hash()](base::ByteView message) -> base::Result<base::Bytes> {
    GRAPEVINE_ASSIGN(auto&& signature, key.Sign(message, hash));
    return base::Bytes(std::move(signature));
  };
}

}  // namespace grapevine::msp
