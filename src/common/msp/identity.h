// A member of an MSP, as its certificate or its Idemix proof describes it. It is parsed and validated once, and is then
// immutable and shared.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/executor.h"
#include "base/result.h"
#include "crypto/hash.h"
#include "msp/certificate.h"

namespace grapevine::msp {

namespace idemix {
struct Member;
}

// An OU of the certificate's subject, with the chain that vouches for it.
struct OrganizationalUnit {
  std::string name;
  std::string certifiers_identifier;  // raw hash bytes

  friend bool operator==(const OrganizationalUnit&, const OrganizationalUnit&) = default;
};

// Made by Msp::Deserialize, and by With from another one. Safe to use from any thread.
class Identity {
 public:
  Identity(std::string msp_id, CertificatePtr certificate, std::string identifier,
           std::vector<OrganizationalUnit> organizational_units, crypto::HashAlgorithm hash,
           base::Result<void> validation, std::vector<std::shared_ptr<const Identity>> possible_forms = {})
      : msp_id_(std::move(msp_id)),
        certificate_(std::move(certificate)),
        identifier_(std::move(identifier)),
        organizational_units_(std::move(organizational_units)),
        hash_(hash),
        validation_(std::move(validation)),
        possible_forms_(std::move(possible_forms)) {}
  // Makes an anonymous identity.
  Identity(std::string msp_id, std::shared_ptr<const idemix::Member> member, std::string identifier,
           OrganizationalUnit unit, base::Result<void> validation);

  const std::string& msp_id() const { return msp_id_; }
  // An anonymous identity is of an Idemix MSP. It has a pseudonym in place of a certificate, and exactly one OU.
  bool is_anonymous() const { return idemix_ != nullptr; }
  // This is null unless it is anonymous. Only this project's libraries can look into it.
  const std::shared_ptr<const idemix::Member>& idemix() const { return idemix_; }
  // Sanitised: what is compared with administrators and identity principals. It is null if the identity is anonymous.
  const CertificatePtr& certificate() const { return certificate_; }
  // Lower-case hexadecimal; equal for all serialisations of one certificate or pseudonym. De-duplicates signers.
  const std::string& identifier() const { return identifier_; }
  // Empty if the chain is not one that may vouch for an identity.
  const std::vector<OrganizationalUnit>& organizational_units() const { return organizational_units_; }
  // The hash algorithm for signed messages.
  crypto::HashAlgorithm hash() const { return hash_; }
  // The key is the certificate's, precomputed if With has made this identity. That of an anonymous identity is of the
  // kind kOther and verifies nothing, so use Verify.
  const crypto::PublicKey& key() const { return own_key_ ? *own_key_ : certificate_->public_key(); }
  // Whether it is a valid member. Deserialising does not require it.
  const base::Result<void>& validation() const { return validation_; }
  // An identity is not valid if OpenSSL cannot verify a signature in its chain (docs/protocol/identities.md#ml-dsa).
  // This returns the valid identities that Fabric may take it for, one for each chain, and otherwise nothing.
  const std::vector<std::shared_ptr<const Identity>>& possible_forms() const { return possible_forms_; }
  // An anonymous identity never expires.
  base::WallTime not_after() const { return is_anonymous() ? base::WallTime::max() : certificate_->not_after(); }

  // kInvalid with the reason; also for a key that cannot sign in Fabric (RSA). What stands behind r and s is ignored,
  // as it must be for blocks, so that one signature has one verdict wherever it is used.
  base::Result<void> Verify(base::ByteView message, base::ByteView signature) const;
  // Returns a copy that verifies with `key`, which is this identity's own key, precomputed.
  std::shared_ptr<const Identity> With(std::shared_ptr<const crypto::PublicKey> key) const;

 private:
  std::string msp_id_;
  CertificatePtr certificate_;
  std::shared_ptr<const crypto::PublicKey> own_key_;  // null: verifies with the certificate's
  std::string identifier_;
  std::vector<OrganizationalUnit> organizational_units_;
  crypto::HashAlgorithm hash_;
  base::Result<void> validation_;
  std::vector<std::shared_ptr<const Identity>> possible_forms_;
  std::shared_ptr<const idemix::Member> idemix_;
};

using IdentityPtr = std::shared_ptr<const Identity>;

}  // namespace grapevine::msp
