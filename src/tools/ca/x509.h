// Reads certificate requests, and makes certificates and revocation lists in the form of Fabric's CA.
// Pure functions and immutable values; errors are kInvalid.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "ca/times.h"
#include "crypto/keys.h"
#include "crypto/x509_writer.h"
#include "msp/certificate.h"

namespace grapevine::ca {

// Returns hexadecimal digits in lower case, without colons and leading zeros: the form of serial numbers and AKIs.
std::string ShortHex(std::string_view hex);

// Returns the content of the extension that has the attributes of an identity.
std::string EncodeAttributes(const std::map<std::string, std::string>& attributes);

using Subject = crypto::x509::Name;
using crypto::x509::AlternativeNames;

struct SigningRequest {
  Subject subject;
  AlternativeNames alternative_names;
  std::string public_key;  // DER of the SubjectPublicKeyInfo
  bool asks_for_ca = false;
  bool has_valid_signature = false;

  // Reads PKCS #10 in DER.
  static base::Result<SigningRequest> Parse(base::ByteView der);
};

enum class Profile { kIdentity, kTls, kCa };

struct CertificateContent {
  Profile profile = Profile::kIdentity;
  Subject subject = {};
  AlternativeNames alternative_names = {};
  std::string public_key = {};  // DER of the SubjectPublicKeyInfo
  std::optional<std::map<std::string, std::string>> attributes = {};
  Time not_before = {};
  Time not_after = {};
  std::string serial = {};  // big-endian
};

// A root certificate with its key.
class Issuer {
 public:
  // Both texts are PEM. The certificate needs an ECDSA key and a subject key identifier.
  static base::Result<Issuer> Load(std::string_view certificate, std::string_view key);

  const msp::Certificate& root() const { return *root_; }
  // Returns the authority key identifier of all that it issues, as ShortHex writes it.
  std::string aki() const { return ShortHex(base::ToHex(*root_->subject_key_identifier())); }

  // Returns PEM.
  base::Result<std::string> Issue(const CertificateContent& content) const;
  // Returns the PEM of one of its certificates with another expiry. The serial number stays, and with it a revocation.
  base::Result<std::string> Extend(const msp::Certificate& certificate, Time not_after) const;
  // Returns the PEM of a list of these serial numbers (hexadecimal), each with the time of its revocation.
  base::Result<std::string> ListRevoked(const std::map<std::string, Time>& revoked, Time now, Time next_update) const;

 private:
  Issuer(msp::CertificatePtr root, crypto::PrivateKey key) : root_(std::move(root)), key_(std::move(key)) {}
  base::Result<std::string> Sign(std::string_view type, const std::string& to_be_signed) const;

  msp::CertificatePtr root_;
  crypto::PrivateKey key_;
};

}  // namespace grapevine::ca
