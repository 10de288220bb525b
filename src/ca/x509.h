// Reads certificate requests, and makes certificates and revocation lists in the form of Fabric's CA, with OpenSSL.
// Pure functions and immutable values; errors are kInvalid.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "ca/times.h"
#include "msp/certificate.h"

struct evp_pkey_st;  // NOLINT: OpenSSL's name

namespace grapevine::ca {

// Returns hexadecimal digits in lower case, without colons and leading zeros: the form of serial numbers and AKIs.
std::string ShortHex(std::string_view hex);

// Each part of a name may have several values.
struct Subject {
  std::vector<std::string> countries = {};
  std::vector<std::string> states = {};
  std::vector<std::string> localities = {};
  std::vector<std::string> organizations = {};
  std::vector<std::string> units = {};
  std::vector<std::string> common_names = {};
  std::vector<std::string> serial_numbers = {};
};

struct AlternativeNames {
  std::vector<std::string> dns_names = {};
  std::vector<std::string> email_addresses = {};
  std::vector<std::string> ip_addresses = {};  // each has 4 or 16 bytes
  std::vector<std::string> uris = {};

  // Sorts the hosts of an enrolment by their form.
  static AlternativeNames FromHosts(const std::vector<std::string>& hosts);
};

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
  // Both texts are PEM. The certificate needs a subject key identifier.
  static base::Result<Issuer> Load(std::string_view certificate, std::string_view key);

  const msp::Certificate& root() const { return *root_; }
  // Returns the authority key identifier of all that it issues, as ShortHex writes it.
  std::string aki() const { return ShortHex(base::ToHex(*root_->subject_key_identifier())); }

  // Returns PEM.
  base::Result<std::string> Issue(const CertificateContent& content) const;
  // Returns the PEM of a list of these serial numbers (hexadecimal), each with the time of its revocation.
  base::Result<std::string> ListRevoked(const std::map<std::string, Time>& revoked, Time now, Time next_update) const;

 private:
  Issuer() = default;

  msp::CertificatePtr root_;
  std::shared_ptr<evp_pkey_st> key_;
};

}  // namespace grapevine::ca
