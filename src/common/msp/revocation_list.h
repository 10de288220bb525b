// A certificate revocation list, as far as validation looks at it.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "crypto/keys.h"
#include "msp/certificate.h"

namespace grapevine::msp {

// Immutable, safe to use from any thread. Its validity times and the dates of revocation do not matter.
class RevocationList {
 public:
  // PEM or DER.
  static base::Result<RevocationList> Parse(base::ByteView bytes, GoRelease release = kNewestGo);

  // Empty if the extension has no key identifier, nothing if it is missing or malformed.
  const std::optional<std::string>& authority_key_identifier() const { return authority_key_identifier_; }
  // `serial` as Certificate::serial() gives it.
  bool Lists(const std::string& serial) const { return serials_.contains(serial); }
  const std::set<std::string>& serials() const { return serials_; }
  // The error is kUnavailable if the signature may be good, but OpenSSL lacks ML-DSA.
  base::Result<void> CheckSignatureFrom(const Certificate& issuer) const;

 private:
  struct Signed;

  std::shared_ptr<const Signed> signed_;
  std::optional<std::string> authority_key_identifier_;
  std::set<std::string> serials_;
};

}  // namespace grapevine::msp
