// Writes X.509 certificates and revocation lists that are signed with ECDSA and SHA-256, in the form that Go gives
// them. The caller signs, so that test networks can use deterministic signatures. Pure functions; byte strings are DER.
#pragma once

#include <chrono>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"

namespace grapevine::crypto::x509 {

// The years 1 to 9999 can be written.
using Time = std::chrono::sys_seconds;

std::string Sequence(std::initializer_list<std::string> elements);
std::string ObjectIdentifier(base::ByteView encoded_components);
std::string BitString(base::ByteView content, unsigned char unused_bits = 0);
std::string Pem(std::string_view type, base::ByteView der);

// Each part of a name may have several values.
struct Name {
  std::vector<std::string> countries = {};
  std::vector<std::string> states = {};
  std::vector<std::string> localities = {};
  std::vector<std::string> organizations = {};
  std::vector<std::string> units = {};
  std::vector<std::string> common_names = {};
  std::vector<std::string> serial_numbers = {};
};
std::string EncodeName(const Name& name);

struct AlternativeNames {
  std::vector<std::string> dns_names = {};
  std::vector<std::string> email_addresses = {};
  std::vector<std::string> ip_addresses = {};  // Each has 4 or 16 bytes.
  std::vector<std::string> uris = {};

  // Sorts hosts by their form.
  static AlternativeNames FromHosts(const std::vector<std::string>& hosts);
};

inline constexpr unsigned kDigitalSignature = 0x80;
inline constexpr unsigned kKeyEncipherment = 0x20;
inline constexpr unsigned kKeyAgreement = 0x08;
inline constexpr unsigned kKeyCertSign = 0x04;
inline constexpr unsigned kCrlSign = 0x02;

// An extension whose fields are empty or false is left out.
struct CertificateFields {
  std::string serial = {};  // The number is big-endian.
  std::string issuer = {};
  std::string subject = {};
  Time not_before = {};
  Time not_after = {};
  std::string public_key = {};  // This is a SubjectPublicKeyInfo.
  unsigned key_usage = kDigitalSignature;
  bool authenticates_server = false;
  bool authenticates_client = false;
  bool is_ca = false;
  bool forbids_further_cas = false;
  std::string subject_key_id = {};
  std::string authority_key_id = {};
  AlternativeNames alternative_names = {};
  std::string fabric_attributes = {};  // This is the JSON text of Fabric CA's extension.
};

struct RevocationFields {
  std::string issuer = {};
  std::string authority_key_id = {};
  Time this_update = {};
  Time next_update = {};
  std::vector<std::pair<std::string, Time>> revoked = {};  // Each entry has a big-endian serial number.
};

// Both return the bytes that the issuer must sign.
std::string ToBeSigned(const CertificateFields& fields);
std::string ToBeSigned(const RevocationFields& fields);
// Returns the PEM block of a certificate or list. `type` is "CERTIFICATE" or "X509 CRL".
std::string SignedPem(std::string_view type, const std::string& to_be_signed, base::ByteView signature);

}  // namespace grapevine::crypto::x509
