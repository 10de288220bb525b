// The fields of an X.509 certificate (RFC 5280, section 4), read as Go reads them
// (docs/protocol/identities.md#certificates). Pure functions; the views borrow from the certificate's bytes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "msp/der_reader.h"

namespace grapevine::msp {

class Certificate;

// The four kinds of names that Go checks. An address has 4 or 16 bytes, and in a constraint a mask behind it.
struct GeneralNames {
  std::vector<base::ByteView> domains, mailboxes, uris, addresses;

  bool empty() const { return domains.empty() && mailboxes.empty() && uris.empty() && addresses.empty(); }
};

struct NameConstraints {
  GeneralNames permitted, excluded;
  bool has_other_kinds = false;
};

// The policy extensions. A limit is absent if its extension is, or if it is negative.
struct PolicyExtensions {
  std::vector<base::ByteView> policies;
  std::vector<std::pair<base::ByteView, base::ByteView>> mappings;  // the issuer's policy, and the subject's
  std::optional<std::int64_t> require_explicit, inhibit_mapping, inhibit_any;
};

struct CertificateExtensions {
  bool is_ca = false;
  std::optional<std::int64_t> path_length;
  bool may_sign_certificates = true;
  bool allows_server_authentication = true;
  std::optional<base::ByteView> subject_key_id;
  base::ByteView authority_key_id;
  std::optional<base::ByteView> encoded_names;  // the value of the subject alternative name
  GeneralNames names;
  std::optional<NameConstraints> constraints;
  PolicyExtensions policy;
  base::ByteView unhandled_critical;  // the identifier of the first such extension
};

enum class KeyKind { kEcdsa, kEd25519, kRsa, kMlDsa, kOther };

struct SubjectKey {
  KeyKind kind = KeyKind::kOther;
  base::ByteView encoded;  // the whole SubjectPublicKeyInfo
  AlgorithmIdentifier algorithm;
  std::string bits;
};

struct CertificateFields {
  GoRelease release = kNewestGo;  // has read them
  base::ByteView tbs;
  base::ByteView signature_algorithm;  // the whole element
  base::ByteView stored_signature;

  std::int64_t version = 1;
  base::ByteView serial;
  base::ByteView issuer, subject;
  std::string common_name;
  std::vector<std::string> organizational_units;
  std::int64_t not_before = 0, not_after = 0;  // seconds since 1970
  SubjectKey key;
  base::ByteView behind_key;  // the rest of what is signed
  CertificateExtensions extensions;
};

// kInvalid names the malformed part. Whether an ECDSA key is a point of its curve is left to the caller.
base::Result<CertificateFields> ReadCertificateFields(base::ByteView der, GoRelease release = kNewestGo);
// Reads the fields again, which takes far less time than a signature and keeps known identities small.
CertificateFields FieldsOf(const Certificate& certificate);
// Returns the signature to verify, which differs from Certificate::signature() if that ends with unused bits.
std::string SignatureOf(const Certificate& certificate);
// Reads the content of a SEQUENCE of extensions.
CertificateExtensions ReadCertificateExtensions(base::ByteView list, DerStatus& status);

// Tells whether OpenSSL reads the certificate too. If not, Certificate::x509() has only its key, and TLS cannot use it.
bool IsReadByOpenSsl(const Certificate& certificate);

struct RsaKey {
  base::ByteView modulus;
  std::int64_t exponent = 0;
};
// Nothing if `bits` is not an RSAPublicKey with positive numbers.
std::optional<RsaKey> ReadRsaKey(base::ByteView bits);

}  // namespace grapevine::msp
