#include "msp/identity.h"

namespace grapevine::msp {

base::Result<void> Identity::Verify(base::ByteView message, base::ByteView signature) const {
  return key().Verify(signature, message, hash_, crypto::TrailingBytes::kTolerated);
}

IdentityPtr Identity::With(std::shared_ptr<const crypto::PublicKey> key) const {
  auto identity = std::make_shared<Identity>(*this);
  identity->precomputed_key_ = std::move(key);
  return identity;
}

}  // namespace grapevine::msp
