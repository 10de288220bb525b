// The revocation key and the epoch of an Idemix organisation (docs/protocol/idemix.md#revocation).
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <utility>

#include "base/bytes.h"
#include "base/result.h"
#include "base/worker_shared.h"
#include "crypto/hash.h"
#include "crypto/keys.h"

namespace grapevine::msp::idemix {

// Reads the first PEM block as an ECDSA public key. kInvalid with the reason.
base::Result<crypto::PublicKey> ReadRevocationKey(base::ByteView pem);

// A proof carries this statement of the revocation authority. The bytes are borrowed.
struct EpochStatement {
  std::int64_t epoch = 0;
  base::ByteView epoch_key;  // the point, encoded again
  base::ByteView signature;
};

// Several workers may use it at once. All proofs of a member carry the same statement, so good ones are remembered.
class Revocation {
 public:
  static constexpr std::size_t kMaxRemembered = 4096;

  // The epoch 0 admits all epochs.
  Revocation(crypto::PublicKey key, std::int64_t epoch) : key_(std::move(key)), epoch_(epoch) {}

  // Returns kInvalid for another epoch or a malformed signature, and kDenied for a false one.
  base::Result<void> Check(const EpochStatement& statement) const;
  // Returns the number of statements whose signatures will not be verified again.
  std::size_t remembered() const;

 private:
  void Remember(const crypto::Digest& statement) const;

  crypto::PublicKey key_;
  std::int64_t epoch_;
  mutable base::WorkerShared<std::set<crypto::Digest>> good_;
};

}  // namespace grapevine::msp::idemix
