#include "msp/identity.h"

#include "msp/idemix/member.h"

namespace grapevine::msp {
namespace {

// Returns a key of X25519, which is no algorithm for signatures. It is never destroyed, because OpenSSL may have ended
// before.
std::shared_ptr<const crypto::PublicKey> KeyThatVerifiesNothing() {
  static const auto* const kKey = new crypto::PublicKey(
      *crypto::PublicKey::FromSpkiDer(*base::FromHex("302a300506032b656e032100") + std::string(32, '\x09')));
  return {std::shared_ptr<const void>(), kKey};
}

}  // namespace

Identity::Identity(std::string msp_id, std::shared_ptr<const idemix::Member> member, std::string identifier,
                   OrganizationalUnit unit, base::Result<void> validation)
    : Identity(std::move(msp_id), nullptr, std::move(identifier), {std::move(unit)}, crypto::HashAlgorithm::kSha256,
               std::move(validation)) {
  own_key_ = KeyThatVerifiesNothing();
  idemix_ = std::move(member);
}

base::Result<void> Identity::Verify(base::ByteView message, base::ByteView signature) const {
  if (is_anonymous()) {
    const auto good = idemix_->CheckSignature({message, {}}, signature);
    return good ? good : base::Fail(base::ErrorCode::kInvalid, "{}", good.error().message);
  }
  return key().Verify(signature, message, hash_, crypto::TrailingBytes::kTolerated);
}

IdentityPtr Identity::With(std::shared_ptr<const crypto::PublicKey> key) const {
  auto identity = std::make_shared<Identity>(*this);
  identity->own_key_ = std::move(key);
  return identity;
}

}  // namespace grapevine::msp
