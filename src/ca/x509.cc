#include "ca/x509.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/ascii.h"
#include "crypto/der.h"
#include "crypto/openssl_error.h"
#include "crypto/openssl_pointer.h"
#include "msp/pem.h"

namespace grapevine::ca {
namespace {

using crypto::OpenSslPointer;
using Extension = OpenSslPointer<X509_EXTENSION, X509_EXTENSION_free>;
using Asn1String = OpenSslPointer<ASN1_STRING, ASN1_STRING_free>;

constexpr char kAttributesOid[] = "1.2.3.4.5.6.7.8.1";

// The parts of a subject stand in this order.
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
template <typename Object>
std::string DerOf(const Object* object, int (*encode)(const Object*, unsigned char**)) {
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

// The values of one part form one RDN, which OpenSSL sorts as DER demands.
bool WriteSubject(const Subject& subject, X509_NAME* name) {
  const auto is_printable = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || std::string_view("0123456789 '()+,-./:=?").contains(c);
  };
  for (const auto& [nid, part] : kSubjectParts) {
    int set = 0;
    for (const std::string& value : subject.*part) {
      const int type = std::ranges::all_of(value, is_printable) ? V_ASN1_PRINTABLESTRING : V_ASN1_UTF8STRING;
      const int size = static_cast<int>(value.size());
      if (X509_NAME_add_entry_by_NID(name, nid, type, Unsigned(value), size, -1, set) != 1) return false;
      set = -1;
    }
  }
  return true;
}

Extension ExtensionOfBytes(const char* name, std::string_view value) {
  const OpenSslPointer<ASN1_OBJECT, ASN1_OBJECT_free> object(OBJ_txt2obj(name, 0));
  const Asn1String octets(ASN1_OCTET_STRING_new());
  if (!object || !octets || ASN1_STRING_set(octets.get(), value.data(), static_cast<int>(value.size())) != 1) return {};
  return Extension(X509_EXTENSION_create_by_OBJ(nullptr, object.get(), 0, octets.get()));
}

Extension AuthorityKeyExtension(const msp::Certificate& root) {
  return ExtensionOfBytes("authorityKeyIdentifier",
                          crypto::DerSequence(crypto::EncodeDer(0x80, *root.subject_key_identifier())));
}

base::Result<std::string> EncodeNames(const AlternativeNames& names) {
  std::string der;
  for (const auto& [kind, list] : kNameKinds) {
    for (const std::string& name : names.*list) {
      const bool is_valid = kind == GEN_IPADD ? name.size() == 4 || name.size() == 16
                                              : std::ranges::all_of(name, [](unsigned char c) { return c < 0x80; });
      if (!is_valid) return base::Fail(base::ErrorCode::kInvalid, "the host '{}' is no ASCII text or address", name);
      der += crypto::EncodeDer(static_cast<unsigned char>(0x80 | kind), name);
    }
  }
  return der;
}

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

// `names` is the result of EncodeNames.
bool AddExtensions(const CertificateContent& content, const std::string& names, const msp::Certificate& root,
                   X509* certificate) {
  std::vector<Extension> extensions;
  const auto add = [&](int nid, const char* text) {
    extensions.emplace_back(X509V3_EXT_conf_nid(nullptr, nullptr, nid, text));
  };
  if (content.profile == Profile::kTls) {
    add(NID_key_usage, "critical,digitalSignature,keyEncipherment,keyAgreement");
    add(NID_ext_key_usage, "serverAuth,clientAuth");
  } else {
    add(NID_key_usage, content.profile == Profile::kCa ? "critical,keyCertSign,cRLSign" : "critical,digitalSignature");
  }
  add(NID_basic_constraints, content.profile == Profile::kCa ? "critical,CA:TRUE,pathlen:0" : "critical,CA:FALSE");
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  if (X509_pubkey_digest(certificate, EVP_sha1(), digest.data(), &size) != 1) return false;
  extensions.push_back(ExtensionOfBytes("subjectKeyIdentifier",
                                        crypto::DerOctetString({reinterpret_cast<const char*>(digest.data()), size})));
  extensions.push_back(AuthorityKeyExtension(root));
  if (!names.empty()) extensions.push_back(ExtensionOfBytes("subjectAltName", crypto::DerSequence(names)));
  if (content.attributes) extensions.push_back(ExtensionOfBytes(kAttributesOid, EncodeAttributes(*content.attributes)));
  return std::ranges::all_of(
      extensions, [&](const Extension& one) { return one && X509_add_ext(certificate, one.get(), -1) == 1; });
}

// Tells whether the text begins with the scheme of a URI. Go cannot read a certificate with a URI such
// as 10.0.0.1:7051.
bool HasUriScheme(std::string_view text) {
  const std::string scheme = base::ToLower(text.substr(0, text.find(':')));
  return text.contains(':') && scheme.find_first_not_of("0123456789+-.") == 0 &&
         scheme.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789+-.") == std::string::npos;
}

Asn1String Asn1Time(Time when) { return Asn1String(ASN1_TIME_set(nullptr, when.time_since_epoch().count())); }

Asn1String Asn1Serial(const std::string& hex) {
  BIGNUM* parsed = nullptr;
  BN_hex2bn(&parsed, hex.c_str());
  const OpenSslPointer<BIGNUM, BN_free> number(parsed);
  return Asn1String(number ? BN_to_ASN1_INTEGER(number.get(), nullptr) : nullptr);
}

bool AddRevoked(const std::string& serial, Time when, X509_CRL* list) {
  OpenSslPointer<X509_REVOKED, X509_REVOKED_free> entry(X509_REVOKED_new());
  const Asn1String number = Asn1Serial(serial);
  const Asn1String date = Asn1Time(when);
  if (!entry || !number || !date || X509_REVOKED_set_serialNumber(entry.get(), number.get()) != 1 ||
      X509_REVOKED_set_revocationDate(entry.get(), date.get()) != 1 || X509_CRL_add0_revoked(list, entry.get()) != 1) {
    return false;
  }
  [[maybe_unused]] const X509_REVOKED* const owned_by_list = entry.release();
  return true;
}

}  // namespace

std::string ShortHex(std::string_view hex) {
  std::string digits = base::ToLower(hex);
  std::erase(digits, ':');
  return digits.erase(0, digits.find_first_not_of('0'));
}

AlternativeNames AlternativeNames::FromHosts(const std::vector<std::string>& hosts) {
  AlternativeNames names;
  for (const std::string& host : hosts) {
    const bool may_be_address = host.find_first_not_of("0123456789abcdefABCDEF.:") == std::string::npos;
    if (const Asn1String address(may_be_address ? a2i_IPADDRESS(host.c_str()) : nullptr); address) {
      names.ip_addresses.push_back(ContentOf(address.get()));
    } else if (HasUriScheme(host)) {
      names.uris.push_back(host);
    } else if (!host.empty()) {
      (host.contains('@') ? names.email_addresses : names.dns_names).push_back(host);
    }
  }
  return names;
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
  Issuer issuer;
  issuer.root_ = std::move(*root);
  const OpenSslPointer<BIO, BIO_free> text(BIO_new_mem_buf(key.data(), static_cast<int>(key.size())));
  const auto no_password = [](char*, int, int, void*) { return -1; };
  issuer.key_.reset(text ? PEM_read_bio_PrivateKey(text.get(), nullptr, no_password, nullptr) : nullptr, EVP_PKEY_free);
  if (!issuer.key_) return OpenSslFailure("the root's key cannot be read");
  if (X509_check_private_key(issuer.root_->x509(), issuer.key_.get()) != 1) {
    return OpenSslFailure("the key is not that of the root certificate");
  }
  return issuer;
}

base::Result<std::string> Issuer::Issue(const CertificateContent& content) const {
  const auto names = EncodeNames(content.alternative_names);
  if (!names) return names;
  const unsigned char* position = Unsigned(content.public_key);
  const OpenSslPointer<EVP_PKEY, EVP_PKEY_free> key(
      d2i_PUBKEY(nullptr, &position, static_cast<long>(content.public_key.size())));
  const Asn1String serial = Asn1Serial(base::ToHex(content.serial));
  const Asn1String not_before = Asn1Time(content.not_before);
  const Asn1String not_after = Asn1Time(content.not_after);
  const OpenSslPointer<X509, X509_free> owner(X509_new());
  X509* const made = owner.get();
  if (!key || !serial || !not_before || !not_after || !owner || X509_set_version(made, X509_VERSION_3) != 1 ||
      X509_set_serialNumber(made, serial.get()) != 1 ||
      X509_set_issuer_name(made, X509_get_subject_name(root_->x509())) != 1 ||
      X509_set1_notBefore(made, not_before.get()) != 1 || X509_set1_notAfter(made, not_after.get()) != 1 ||
      !WriteSubject(content.subject, X509_get_subject_name(made)) || X509_set_pubkey(made, key.get()) != 1 ||
      !AddExtensions(content, *names, *root_, made) || X509_sign(made, key_.get(), EVP_sha256()) <= 0) {
    return OpenSslFailure("the certificate cannot be made");
  }
  return msp::EncodePem("CERTIFICATE", DerOf(made, i2d_X509));
}

base::Result<std::string> Issuer::ListRevoked(const std::map<std::string, Time>& revoked, Time now,
                                              Time next_update) const {
  const OpenSslPointer<X509_CRL, X509_CRL_free> owner(X509_CRL_new());
  X509_CRL* const list = owner.get();
  const Extension key_identifier = AuthorityKeyExtension(*root_);
  if (!owner || !key_identifier || X509_CRL_set_version(list, X509_CRL_VERSION_2) != 1 ||
      X509_CRL_set_issuer_name(list, X509_get_subject_name(root_->x509())) != 1 ||
      X509_CRL_set1_lastUpdate(list, Asn1Time(now).get()) != 1 ||
      X509_CRL_set1_nextUpdate(list, Asn1Time(next_update).get()) != 1 ||
      !std::ranges::all_of(revoked, [&](const auto& entry) { return AddRevoked(entry.first, entry.second, list); }) ||
      X509_CRL_add_ext(list, key_identifier.get(), -1) != 1 || X509_CRL_sign(list, key_.get(), EVP_sha256()) <= 0) {
    return OpenSslFailure("the revocation list cannot be made");
  }
  return msp::EncodePem("X509 CRL", DerOf(list, i2d_X509_CRL));
}

}  // namespace grapevine::ca
