// What OpenSSL's verification refuses and Go's accepts, and with it every Fabric program. The reverse is OpenSSL's
// affair.
#include <openssl/x509v3.h>

#include <algorithm>
#include <string_view>

#include "crypto/openssl_check.h"
#include "rpc/socket.h"
#include "rpc/tls_native.h"
#include "rpc/tls_refusal.h"

namespace grapevine::rpc {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

using NamesPtr = std::unique_ptr<GENERAL_NAMES, Freer<GENERAL_NAMES_free>>;

std::string_view ContentOf(const ASN1_STRING* text) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)),
          static_cast<std::size_t>(ASN1_STRING_length(text))};
}

bool EqualsIgnoringCase(std::string_view a, std::string_view b) {
  const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; };
  return std::ranges::equal(a, b, {}, lower, lower);
}

// A star stands for the whole first label, whatever follows.
bool MatchesName(std::string_view pattern, std::string_view host) {
  if (EqualsIgnoringCase(pattern, host)) return true;
  return pattern.starts_with('*') &&
         EqualsIgnoringCase(pattern.substr(1), host.substr(std::min(host.find('.'), host.size())));
}

// `usages`: of the extended key usage; an absent extension allows all.
bool HasUsage(X509* certificate, std::uint32_t usages) {
  return (X509_get_extended_key_usage(certificate) & (usages | XKU_ANYEKU)) != 0;
}

// OpenSSL wants 2048 bits on most systems.
bool HasRsaKeyThatGoAccepts(X509* certificate) {
  constexpr int kShortestRsaBits = 1024;
  const EVP_PKEY* const key = X509_get0_pubkey(certificate);
  return key != nullptr && EVP_PKEY_get_base_id(key) == EVP_PKEY_RSA && EVP_PKEY_get_bits(key) >= kShortestRsaBits;
}

// The certificate is only at hand during the verification, so a connection gets the description here.
void RecordRefusal(X509_STORE_CTX* verification, TlsRole role) {
  const auto* const ssl =
      static_cast<const SSL*>(X509_STORE_CTX_get_ex_data(verification, SSL_get_ex_data_X509_STORE_CTX_idx()));
  auto* const refusal = static_cast<std::string*>(ssl != nullptr ? SSL_get_app_data(ssl) : nullptr);
  if (refusal != nullptr) *refusal = DescribeRefusal(verification, role);
}

// A role's key usage and Netscape's certificate type are nothing to Go.
template <std::uint32_t kUsages>
int AcceptAsGo(int good, X509_STORE_CTX* verification) {
  if (good == 1) return 1;
  X509* const certificate = X509_STORE_CTX_get_current_cert(verification);
  const int error = X509_STORE_CTX_get_error(verification);
  bool accepted = error == X509_V_ERR_INVALID_PURPOSE && HasUsage(certificate, kUsages);
  if (error == X509_V_ERR_HOSTNAME_MISMATCH) {
    const char* const host = X509_VERIFY_PARAM_get0_host(X509_STORE_CTX_get0_param(verification), 0);
    accepted = host != nullptr && NamesHost(certificate, host);
  }
  if (error == X509_V_ERR_EE_KEY_TOO_SMALL && kUsages == XKU_SSL_CLIENT) accepted = HasRsaKeyThatGoAccepts(certificate);
  if (accepted) {
    X509_STORE_CTX_set_error(verification, X509_V_OK);
    return 1;
  }
  RecordRefusal(verification, kUsages == XKU_SSL_SERVER ? TlsRole::kServer : TlsRole::kClient);
  return 0;
}

// Explains why a certificate is refused.
std::string Explain(X509_STORE_CTX* verification, TlsRole role) {
  const int error = X509_STORE_CTX_get_error(verification);
  X509* const certificate = X509_STORE_CTX_get_current_cert(verification);
  switch (error) {
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
      return fmt::format("its issuer '{}' is not among them", SubjectText(X509_get_issuer_name(certificate)));
    case X509_V_ERR_INVALID_PURPOSE:
      return fmt::format("the extended key usage of '{}' has no {}", SubjectText(X509_get_subject_name(certificate)),
                         role == TlsRole::kServer ? "serverAuth" : "clientAuth");
    default:
      return fmt::format("{} ('{}')", X509_verify_cert_error_string(error),
                         SubjectText(X509_get_subject_name(certificate)));
  }
}

}  // namespace

VerifyCallback AcceptServerAsGo() { return AcceptAsGo<XKU_SSL_SERVER>; }
VerifyCallback AcceptClientAsGo() { return AcceptAsGo<XKU_SSL_CLIENT>; }

bool NamesHost(X509* certificate, const std::string& host) {
  const HostPort endpoint{.host = host, .port = "0"};
  const auto addresses = ParseNumeric(endpoint);
  const NamesPtr names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  if (addresses) return X509_check_ip_asc(certificate, host.c_str(), 0) == 1;
  std::string_view name = host;
  if (name.ends_with('.')) name.remove_suffix(1);
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* const entry = sk_GENERAL_NAME_value(names.get(), i);
    if (entry->type == GEN_DNS && MatchesName(ContentOf(entry->d.dNSName), name)) return true;
  }
  return false;
}

bool NamesHost(base::ByteView certificate, const std::string& host) {
  const auto* bytes = reinterpret_cast<const unsigned char*>(certificate.data());
  const X509Ptr parsed(d2i_X509(nullptr, &bytes, static_cast<long>(certificate.size())));
  ERR_clear_error();
  return parsed != nullptr && NamesHost(parsed.get(), host);
}

Result<void> TlsIdentity::CheckFor(TlsRole role, const TlsTrust& trust) const {
  const std::unique_ptr<X509_STORE_CTX, Freer<X509_STORE_CTX_free>> verification(
      crypto::Required(X509_STORE_CTX_new()));
  crypto::Required(
      X509_STORE_CTX_init(verification.get(), trust.native().store.get(), native_->leaf.get(), native_->chain.get()));
  const bool is_server = role == TlsRole::kServer;
  crypto::Required(X509_STORE_CTX_set_default(verification.get(), is_server ? "ssl_server" : "ssl_client"));
  X509_STORE_CTX_set_verify_cb(verification.get(), is_server ? AcceptServerAsGo() : AcceptClientAsGo());
  X509_VERIFY_PARAM* const parameters = X509_STORE_CTX_get0_param(verification.get());
  X509_VERIFY_PARAM_set_flags(parameters, X509_V_FLAG_NO_CHECK_TIME);
  X509_VERIFY_PARAM_set_hostflags(parameters, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
  X509_VERIFY_PARAM_set_auth_level(parameters, 1);  // no SHA-1, no MD5
  const bool good = X509_verify_cert(verification.get()) == 1;
  ERR_clear_error();
  if (!good) return Fail(ErrorCode::kDenied, "{}", Explain(verification.get(), role));
  // Go does not mind. Other programs do: applications in Java and JavaScript, for example.
  if ((X509_get_key_usage(native_->leaf.get()) & KU_DIGITAL_SIGNATURE) == 0) {
    return Fail(ErrorCode::kDenied, "its key usage has no digitalSignature, which not only applications want");
  }
  return {};
}

}  // namespace grapevine::rpc
