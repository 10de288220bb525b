#include "ca/x509.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/ascii.h"
#include "base/utc_time.h"
#include "crypto/openssl_error.h"
#include "crypto/openssl_pointer.h"

namespace grapevine::ca {
namespace {

using crypto::OpenSslPointer;
namespace x509 = crypto::x509;

constexpr std::array<std::pair<int, std::vector<std::string> Subject::*>, 7> kSubjectParts = {{
    {NID_countryName, &Subject::countries},
    {NID_stateOrProvinceName, &Subject::states},
    {NID_localityName, &Subject::localities},
    {NID_organizationName, &Subject::organizations},
    {NID_organizationalUnitName, &Subject::units},
    {NID_commonName, &Subject::common_names},
    {NID_serialNumber, &Subject::serial_numbers},
}};

constexpr std::array<std::pair<int, std::vector<std::string> AlternativeNames::*>, 4> kNameKinds = {{
    {GEN_DNS, &AlternativeNames::dns_names},
    {GEN_EMAIL, &AlternativeNames::email_addresses},
    {GEN_IPADD, &AlternativeNames::ip_addresses},
    {GEN_URI, &AlternativeNames::uris},
}};

const unsigned char* Unsigned(std::string_view bytes) { return reinterpret_cast<const unsigned char*>(bytes.data()); }

std::string ContentOf(const ASN1_STRING* text) {
  if (ASN1_STRING_length(text) <= 0) return {};
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)),
          static_cast<std::size_t>(ASN1_STRING_length(text))};
}

// `encode` is a function such as i2d_X509.
template <typename Object, typename Encode>
std::string DerOf(Object* object, Encode encode) {
  std::string der(static_cast<std::size_t>(std::max(encode(object, nullptr), 0)), '\0');
  auto* position = reinterpret_cast<unsigned char*>(der.data());
  if (!der.empty()) encode(object, &position);
  return der;
}

std::unexpected<base::Error> OpenSslFailure(std::string_view what) {
  return base::Fail(base::ErrorCode::kInvalid, "{}: {}", what, crypto::TakeOpenSslError());
}

Subject ReadSubject(const X509_NAME* name) {
  Subject subject;
  for (const auto& [nid, part] : kSubjectParts) {
    for (int i = X509_NAME_get_index_by_NID(name, nid, -1); i >= 0; i = X509_NAME_get_index_by_NID(name, nid, i)) {
      unsigned char* utf8 = nullptr;
      const int size = ASN1_STRING_to_UTF8(&utf8, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, i)));
      if (size > 0) (subject.*part).emplace_back(reinterpret_cast<char*>(utf8), static_cast<std::size_t>(size));
      OPENSSL_free(utf8);
    }
  }
  return subject;
}

void ReadRequestedExtensions(X509_REQ* parsed, SigningRequest& request) {
  STACK_OF(X509_EXTENSION)* const extensions = X509_REQ_get_extensions(parsed);
  const OpenSslPointer<BASIC_CONSTRAINTS, BASIC_CONSTRAINTS_free> constraints(
      static_cast<BASIC_CONSTRAINTS*>(X509V3_get_d2i(extensions, NID_basic_constraints, nullptr, nullptr)));
  const OpenSslPointer<GENERAL_NAMES, GENERAL_NAMES_free> names(
      static_cast<GENERAL_NAMES*>(X509V3_get_d2i(extensions, NID_subject_alt_name, nullptr, nullptr)));
  sk_X509_EXTENSION_pop_free(extensions, X509_EXTENSION_free);
  request.asks_for_ca = constraints && constraints->ca != 0;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    int type = 0;
    const void* const value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names.get(), i), &type);
    for (const auto& [kind, list] : kNameKinds) {
      if (kind == type) (request.alternative_names.*list).push_back(ContentOf(static_cast<const ASN1_STRING*>(value)));
    }
  }
}

base::Result<void> CheckAlternativeNames(const AlternativeNames& names) {
  for (const auto& [kind, list] : kNameKinds) {
    for (const std::string& name : names.*list) {
      const bool is_valid = kind == GEN_IPADD ? name.size() == 4 || name.size() == 16
                                              : std::ranges::all_of(name, [](unsigned char c) { return c < 0x80; });
      if (!is_valid) return base::Fail(base::ErrorCode::kInvalid, "the host '{}' is no ASCII text or address", name);
    }
  }
  return {};
}

// Returns the SHA-1 digest of the key's bits (RFC 5280, 4.2.1.2).
base::Result<std::string> SubjectKeyIdOf(const std::string& public_key) {
  const unsigned char* position = Unsigned(public_key);
  const OpenSslPointer<X509_PUBKEY, X509_PUBKEY_free> key(
      d2i_X509_PUBKEY(nullptr, &position, static_cast<long>(public_key.size())));
  int size = 0;
  std::array<unsigned char, SHA_DIGEST_LENGTH> digest{};
  if (!key || X509_PUBKEY_get0_param(nullptr, &position, &size, nullptr, key.get()) != 1 ||
      EVP_Digest(position, static_cast<std::size_t>(size), digest.data(), nullptr, EVP_sha1(), nullptr) != 1) {
    return OpenSslFailure("the certificate cannot be made");
  }
  return std::string(digest.begin(), digest.end());
}

}  // namespace

// Chaincodes may hash a certificate's attributes, so the text has the escapes of Go's encoder.
std::string EncodeAttributes(const std::map<std::string, std::string>& attributes) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 5> kEscapes = {
      {{"<", "\\u003c"}, {">", "\\u003e"}, {"&", "\\u0026"}, {"\xe2\x80\xa8", "\\u2028"}, {"\xe2\x80\xa9", "\\u2029"}}};
  const std::string plain = nlohmann::json(attributes).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  std::string text = R"({"attrs":)";
  for (std::string_view rest = plain; !rest.empty();) {
    const auto* const escape = std::ranges::find_if(kEscapes, [&](const auto& e) { return rest.starts_with(e.first); });
    text += escape == kEscapes.end() ? rest.substr(0, 1) : escape->second;
    rest.remove_prefix(escape == kEscapes.end() ? 1 : escape->first.size());
  }
  return text + "}";
}

std::string ShortHex(std::string_view hex) {
  std::string digits = base::ToLower(hex);
  std::erase(digits, ':');
  return digits.erase(0, digits.find_first_not_of('0'));
}

base::Result<SigningRequest> SigningRequest::Parse(base::ByteView der) {
  const unsigned char* position = Unsigned(der);
  const OpenSslPointer<X509_REQ, X509_REQ_free> parsed(d2i_X509_REQ(nullptr, &position, static_cast<long>(der.size())));
  if (!parsed) return OpenSslFailure("it is no certificate request");
  EVP_PKEY* const key = X509_REQ_get0_pubkey(parsed.get());
  if (key == nullptr) return OpenSslFailure("its key cannot be read");
  SigningRequest request;
  request.subject = ReadSubject(X509_REQ_get_subject_name(parsed.get()));
  request.public_key = DerOf(X509_REQ_get_X509_PUBKEY(parsed.get()), i2d_X509_PUBKEY);
  request.has_valid_signature = X509_REQ_verify(parsed.get(), key) == 1;
  ReadRequestedExtensions(parsed.get(), request);
  ERR_clear_error();
  return request;
}

base::Result<Issuer> Issuer::Load(std::string_view certificate, std::string_view key) {
  auto root = msp::Certificate::FromPem(certificate);
  if (!root) return base::Wrap(root.error(), "the root certificate");
  if (!(*root)->subject_key_identifier()) {
    return base::Fail(base::ErrorCode::kInvalid, "the root certificate has no subject key identifier");
  }
  auto own = crypto::PrivateKey::FromPem(key);
  if (!own) return base::Wrap(own.error(), "the root's key cannot be read");
  const auto certified = crypto::PublicKey::FromX509((*root)->x509());
  if (!certified || certified->spki_der() != own->public_key().spki_der()) {
    return base::Fail(base::ErrorCode::kInvalid, "the key is not that of the root certificate");
  }
  if (!crypto::IsEcdsa(certified->algorithm()))
    return base::Fail(base::ErrorCode::kInvalid, "the root's key is not an ECDSA key");
  return Issuer(std::move(*root), std::move(*own));
}

base::Result<std::string> Issuer::Sign(std::string_view type, const std::string& to_be_signed) const {
  const auto signature = key_.Sign(to_be_signed, crypto::HashAlgorithm::kSha256);
  return signature ? x509::SignedPem(type, to_be_signed, *signature) : signature;
}

base::Result<std::string> Issuer::Issue(const CertificateContent& content) const {
  GRAPEVINE_TRY(CheckAlternativeNames(content.alternative_names));
  for (const Time time : {content.not_before, content.not_after}) {
    if (!base::FormatRfc3339(std::int64_t{time.time_since_epoch().count()}).empty()) continue;
    return base::Fail(base::ErrorCode::kInvalid, "a certificate's validity must be within the years 1 to 9999");
  }
  GRAPEVINE_ASSIGN(auto&& key_id, SubjectKeyIdOf(content.public_key));
  x509::CertificateFields fields{.serial = content.serial,
                                 .issuer = root_->subject(),
                                 .subject = x509::EncodeName(content.subject),
                                 .not_before = content.not_before,
                                 .not_after = content.not_after,
                                 .public_key = content.public_key,
                                 .subject_key_id = std::move(key_id),
                                 .authority_key_id = *root_->subject_key_identifier(),
                                 .alternative_names = content.alternative_names,
                                 .fabric_attributes = content.attributes ? EncodeAttributes(*content.attributes) : ""};
  if (content.profile == Profile::kTls) {
    fields.key_usage |= x509::kKeyEncipherment | x509::kKeyAgreement;
    fields.authenticates_server = fields.authenticates_client = true;
  } else if (content.profile == Profile::kCa) {
    fields.key_usage = x509::kKeyCertSign | x509::kCrlSign;
    fields.is_ca = fields.forbids_further_cas = true;
  }
  return Sign("CERTIFICATE", x509::ToBeSigned(fields));
}

base::Result<std::string> Issuer::Extend(const msp::Certificate& certificate, Time not_after) const {
  GRAPEVINE_TRY(certificate.CheckSignatureFrom(*root_));
  const OpenSslPointer<X509, X509_free> copy(X509_dup(certificate.x509()));
  if (!copy || ASN1_TIME_set(X509_getm_notAfter(copy.get()), not_after.time_since_epoch().count()) == nullptr) {
    return OpenSslFailure("the certificate cannot be renewed");
  }
  return Sign("CERTIFICATE", DerOf(copy.get(), i2d_re_X509_tbs));
}

base::Result<std::string> Issuer::ListRevoked(const std::map<std::string, Time>& revoked, Time now,
                                              Time next_update) const {
  x509::RevocationFields list{.issuer = root_->subject(),
                              .authority_key_id = *root_->subject_key_identifier(),
                              .this_update = now,
                              .next_update = next_update};
  for (const auto& [hex, time] : revoked) {
    auto serial = base::FromHex(std::string(hex.size() % 2, '0') + hex);
    if (!serial) return base::Wrap(serial.error(), "the revocation list cannot be made");
    list.revoked.emplace_back(std::move(*serial), time);
  }
  return Sign("X509 CRL", x509::ToBeSigned(list));
}

}  // namespace grapevine::ca
