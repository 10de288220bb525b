#include "rpc/tls_connection.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <chrono>
#include <cstring>
#include <utility>

#include "crypto/openssl_check.h"
#include "rpc/tls_native.h"
#include "rpc/tls_refusal.h"

namespace grapevine::rpc {

using base::Bytes;
using base::ByteView;
using base::Error;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr unsigned char kAlpn[] = {2, 'h', '2'};
constexpr char kTls12Suites[] =
    "ECDHE-ECDSA-AES128-GCM-SHA256:ECDHE-RSA-AES128-GCM-SHA256:ECDHE-ECDSA-AES256-GCM-SHA384:"
    "ECDHE-RSA-AES256-GCM-SHA384:AES128-GCM-SHA256:AES256-GCM-SHA384";

int SelectAlpn(SSL* /*ssl*/, const unsigned char** chosen, unsigned char* chosen_size, const unsigned char* offered,
               unsigned int offered_size, void* /*unused*/) {
  for (unsigned int i = 0; i < offered_size; i += 1U + offered[i]) {
    if (offered[i] == 2 && i + 2 < offered_size && std::memcmp(offered + i, kAlpn, sizeof(kAlpn)) == 0) {
      *chosen = offered + i + 1;
      *chosen_size = 2;
      return SSL_TLSEXT_ERR_OK;
    }
  }
  return SSL_TLSEXT_ERR_ALERT_FATAL;
}

// Accepts a client certificate that is requested but not verified. Possession of its key is still checked.
int AcceptAnyChain(X509_STORE_CTX* /*chain*/, void* /*unused*/) { return 1; }

bool DependsOnClock(long verdict) {  // NOLINT: OpenSSL's type
  return verdict == X509_V_ERR_CERT_HAS_EXPIRED || verdict == X509_V_ERR_CERT_NOT_YET_VALID;
}

bool IsCertificateAlert(int cause) {
  return cause == SSL_R_SSLV3_ALERT_BAD_CERTIFICATE || cause == SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN ||
         cause == SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED || cause == SSL_R_TLSV1_ALERT_UNKNOWN_CA ||
         cause == SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE || cause == SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED;
}

std::string DescribeOwnCertificate(const SSL* ssl) {
  const X509* const own = SSL_get_certificate(ssl);
  if (own == nullptr) return "none";
  return fmt::format("'{}', issued by '{}'", SubjectText(X509_get_subject_name(own)),
                     SubjectText(X509_get_issuer_name(own)));
}

bool IsAddress(const std::string& host) {
  unsigned char buffer[sizeof(in6_addr)];
  return inet_pton(AF_INET, host.c_str(), buffer) == 1 || inet_pton(AF_INET6, host.c_str(), buffer) == 1;
}

}  // namespace

struct TlsContext::Native {
  ContextPtr context;
  ContextPtr unverified;  // servers that do not verify clients
};

namespace {

ContextPtr NewContext(bool server) {
  ContextPtr context(crypto::Required(SSL_CTX_new(server ? TLS_server_method() : TLS_client_method())));
  crypto::Required(SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION));
  SSL_CTX_set_options(context.get(), SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION);
  SSL_CTX_set_mode(context.get(), SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_session_cache_mode(context.get(), SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context.get(), 0);
  crypto::Required(SSL_CTX_set_cipher_list(context.get(), kTls12Suites));
  if (server) {
    SSL_CTX_set_alpn_select_cb(context.get(), SelectAlpn, nullptr);
  } else {
    crypto::Required(SSL_CTX_set_alpn_protos(context.get(), kAlpn, sizeof(kAlpn)) == 0);
  }
  return context;
}

}  // namespace

TlsContext::TlsContext(Role role) : native_(std::make_shared<Native>()) {
  native_->context = NewContext(role == Role::kServer);
  if (role == Role::kServer) {
    native_->unverified = NewContext(true);
    SSL_CTX_set_cert_verify_callback(native_->unverified.get(), AcceptAnyChain, nullptr);
  }
}
TlsContext::~TlsContext() = default;

struct TlsConnection::Native {
  // A worker may be the last owner of what `ssl` shares with other connections. OpenSSL counts references too, but
  // ThreadSanitizer sees only these.
  std::shared_ptr<const void> context;
  std::shared_ptr<const TlsIdentity> identity;
  std::shared_ptr<const TlsTrust> trust;

  SslPtr ssl;
  ByteView input;
  std::string* output = nullptr;  // only during a call that writes
  bool client = false;
  bool is_http1 = false;
  std::string refusal;  // why the other side's certificate is refused

  static int WriteBio(BIO* bio, const char* data, int size) {
    auto* native = static_cast<Native*>(BIO_get_data(bio));
    if (native->output == nullptr) return -1;
    native->output->append(data, static_cast<std::size_t>(size));
    return size;
  }
  static int ReadBio(BIO* bio, char* data, int size) {
    auto* native = static_cast<Native*>(BIO_get_data(bio));
    BIO_clear_retry_flags(bio);
    if (native->input.empty()) {
      BIO_set_retry_read(bio);
      return -1;
    }
    const std::size_t part = std::min(native->input.size(), static_cast<std::size_t>(size));
    std::memcpy(data, native->input.data(), part);
    native->input.remove_prefix(part);
    return static_cast<int>(part);
  }
  static long ControlBio(BIO* /*bio*/, int command, long /*number*/, void* /*pointer*/) {  // NOLINT: OpenSSL's type
    return command == BIO_CTRL_FLUSH ? 1 : 0;
  }
  static const BIO_METHOD* Method() {
    static const BIO_METHOD* const method = [] {
      BIO_METHOD* made = crypto::Required(BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "bytes"));
      BIO_meth_set_write(made, WriteBio);
      BIO_meth_set_read(made, ReadBio);
      BIO_meth_set_ctrl(made, ControlBio);
      return made;
    }();
    return method;
  }
  void Attach(SSL_CTX* settings) {
    ssl.reset(crypto::Required(SSL_new(settings)));
    crypto::Required(SSL_set_app_data(ssl.get(), &refusal));
    BIO* bio = crypto::Required(BIO_new(Method()));
    BIO_set_data(bio, this);
    BIO_set_init(bio, 1);
    SSL_set_bio(ssl.get(), bio, bio);
  }
  void SetTime(base::WallTime now) const {
    X509_VERIFY_PARAM_set_time(SSL_get0_param(ssl.get()), std::chrono::system_clock::to_time_t(
                                                              std::chrono::time_point_cast<std::chrono::seconds>(now)));
  }
};

TlsConnection::TlsConnection(std::unique_ptr<Native> native) : native_(std::move(native)) {}
TlsConnection::~TlsConnection() = default;

Result<void> TlsConnection::UseIdentity(std::shared_ptr<const TlsIdentity> identity, base::Workers* workers,
                                        base::Workers* signing_workers) {
  handshake_workers_ = workers;
  if (!identity) return {};
  if (identity->signer() && signing_workers != nullptr) handshake_workers_ = signing_workers;
  const auto& own = identity->native();
  if (SSL_use_cert_and_key(native_->ssl.get(), own.leaf.get(), own.key.get(), own.chain.get(), 1) != 1) {
    return Fail(ErrorCode::kInvalid, "own TLS certificate cannot be used: {}", TakeOpenSslError());
  }
  local_certificate_ = identity->certificate();
  native_->identity = std::move(identity);
  return {};
}

Result<std::unique_ptr<TlsConnection>> TlsConnection::Connect(const TlsContext& context, const TlsClientConfig& config,
                                                              const std::string& host, base::WallTime now) {
  ERR_clear_error();
  const auto trust = config.trust ? config.trust() : nullptr;
  if (!trust) return Fail(ErrorCode::kInvalid, "TLS client configuration has no trusted roots");
  auto native = std::make_unique<Native>();
  native->context = context.native_;
  native->trust = trust;
  native->client = true;
  native->Attach(context.native_->context.get());
  SSL* const ssl = native->ssl.get();
  SSL_set_connect_state(ssl);
  native->SetTime(now - config.time_shift);
  crypto::Required(SSL_set1_verify_cert_store(ssl, trust->native().store.get()));
  SSL_set_verify(ssl, SSL_VERIFY_PEER, AcceptServerAsGo());
  X509_VERIFY_PARAM* const parameters = SSL_get0_param(ssl);
  X509_VERIFY_PARAM_set_flags(parameters, X509_V_FLAG_PARTIAL_CHAIN);
  X509_VERIFY_PARAM_set_hostflags(parameters,
                                  X509_CHECK_FLAG_NEVER_CHECK_SUBJECT | X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
  const bool address = IsAddress(host);
  // OpenSSL checks no name at all when none is set, which an empty one or one with a NUL would amount to.
  const bool named =
      !host.empty() && (address ? X509_VERIFY_PARAM_set1_ip_asc(parameters, host.c_str())
                                : X509_VERIFY_PARAM_set1_host(parameters, host.data(), host.size())) == 1;
  if (!named) return Fail(ErrorCode::kInvalid, "TLS: '{}' is not a host that a certificate can name", host);
  if (!address && SSL_set_tlsext_host_name(ssl, host.c_str()) != 1) {
    ERR_clear_error();
    return base::Fail(base::ErrorCode::kInvalid, "'{}' is too long for the name of a TLS server", host);
  }
  std::unique_ptr<TlsConnection> connection(new TlsConnection(std::move(native)));
  GRAPEVINE_TRY(
      connection->UseIdentity(config.identity ? config.identity() : nullptr, config.workers, config.signing_workers));
  return connection;
}

Result<std::unique_ptr<TlsConnection>> TlsConnection::Accept(const TlsContext& context, const TlsServerConfig& config,
                                                             base::WallTime now) {
  ERR_clear_error();
  const auto identity = config.identity ? config.identity() : nullptr;
  if (!identity) return Fail(ErrorCode::kInvalid, "TLS server configuration has no certificate");
  auto native = std::make_unique<Native>();
  native->context = context.native_;
  const bool verify = config.require_client_certificate;
  native->Attach(verify ? context.native_->context.get() : context.native_->unverified.get());
  SSL* const ssl = native->ssl.get();
  SSL_set_accept_state(ssl);
  native->SetTime(now);
  if (verify) {
    const auto trust = config.client_trust ? config.client_trust() : nullptr;
    if (!trust) return Fail(ErrorCode::kInvalid, "client certificates are required, but no client CAs are configured");
    native->trust = trust;
    crypto::Required(SSL_set1_verify_cert_store(ssl, trust->native().store.get()));
    X509_VERIFY_PARAM_set_flags(SSL_get0_param(ssl), X509_V_FLAG_PARTIAL_CHAIN);
    // Go does not apply a CA's DNS constraints to the common name.
    X509_VERIFY_PARAM_set_hostflags(SSL_get0_param(ssl), X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
    const STACK_OF(X509)* const certificates = trust->native().certificates.get();
    for (int i = 0; i < sk_X509_num(certificates); ++i)
      crypto::Required(SSL_add_client_CA(ssl, sk_X509_value(certificates, i)));
  }
  SSL_set_verify(ssl, SSL_VERIFY_PEER | (verify ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0), AcceptClientAsGo());
  std::unique_ptr<TlsConnection> connection(new TlsConnection(std::move(native)));
  GRAPEVINE_TRY(connection->UseIdentity(identity, config.workers, config.signing_workers));
  return connection;
}

bool TlsConnection::is_client() const { return native_->client; }

void TlsConnection::SetInput(ByteView ciphertext) { native_->input = ciphertext; }

ByteView TlsConnection::TakeInput() { return std::exchange(native_->input, {}); }

std::unexpected<Error> TlsConnection::Failure(const char* what, int result) const {
  SSL* const ssl = native_->ssl.get();
  const int kind = SSL_get_error(ssl, result);
  if (kind == SSL_ERROR_ZERO_RETURN) return Fail(ErrorCode::kUnavailable, "{}: the other side has closed", what);
  const int cause = ERR_GET_REASON(ERR_peek_error());
  std::string reason = TakeOpenSslError();
  if (const std::string own = TakeSignerError(); !own.empty()) {
    return Fail(ErrorCode::kUnavailable, "{}: the own key cannot sign: {}", what, own);
  }
  if (IsCertificateAlert(cause) && native_->client) {
    reason += fmt::format(" (the server wants a valid client certificate from a CA that it trusts; this client has {})",
                          DescribeOwnCertificate(ssl));
  } else if (IsCertificateAlert(cause)) {
    reason +=
        " (the client does not accept this server's certificate: it must be valid, name the host that the client "
        "dials, and come from a CA that the client trusts)";
  } else if (cause == SSL_R_WRONG_VERSION_NUMBER && native_->client) {
    reason += " (the server's answer is not TLS: it may have TLS switched off)";
  }
  if (const auto verdict = SSL_get_verify_result(ssl); verdict != X509_V_OK) {
    reason += fmt::format(" ({}{})", X509_verify_cert_error_string(verdict),
                          DependsOnClock(verdict) ? ", or this machine's clock is wrong" : "");
    if (!native_->refusal.empty()) reason += ": " + native_->refusal;
  }
  return Fail(ErrorCode::kDenied, "{}: {}", what, reason);
}

void TlsConnection::UseHttp1() {
  native_->is_http1 = true;
  SSL_set_alpn_protos(native_->ssl.get(), nullptr, 0);
}

Result<bool> TlsConnection::Handshake(std::string& out) {
  SSL* const ssl = native_->ssl.get();
  ERR_clear_error();
  native_->output = &out;
  const int result = SSL_do_handshake(ssl);
  native_->output = nullptr;
  if (result != 1) {
    if (SSL_get_error(ssl, result) == SSL_ERROR_WANT_READ) return false;
    return Failure("TLS handshake", result);
  }
  if (native_->is_http1) return true;
  const unsigned char* protocol = nullptr;
  unsigned int size = 0;
  SSL_get0_alpn_selected(ssl, &protocol, &size);
  // Proxies that add TLS often name no protocol. Go's gRPC accepts that of a client, but not of a server.
  if (size == 0 && !native_->client) return true;
  if (size != 2 || std::memcmp(protocol, "h2", 2) != 0) {
    return Fail(ErrorCode::kDenied, "TLS handshake: the other side does not offer HTTP/2 (ALPN 'h2')");
  }
  return true;
}

Result<std::size_t> TlsConnection::Read(char* buffer, std::size_t size, std::string& out) {
  SSL* const ssl = native_->ssl.get();
  if (ERR_peek_error() != 0) ERR_clear_error();  // Clearing an empty queue costs as much as a small record.
  native_->output = &out;
  std::size_t count = 0;
  const int result = SSL_read_ex(ssl, buffer, size, &count);
  native_->output = nullptr;
  if (result == 1) return count;
  if (SSL_get_error(ssl, result) == SSL_ERROR_WANT_READ) return 0;
  return Failure("TLS", result);
}

Result<void> TlsConnection::Write(ByteView plaintext, std::string& out) {
  if (plaintext.empty()) return {};
  if (ERR_peek_error() != 0) ERR_clear_error();
  native_->output = &out;
  std::size_t count = 0;
  const int result = SSL_write_ex(native_->ssl.get(), plaintext.data(), plaintext.size(), &count);
  native_->output = nullptr;
  if (result != 1) return Failure("TLS write", result);
  return {};
}

void TlsConnection::WriteCloseNotify(std::string& out) {
  ERR_clear_error();
  native_->output = &out;
  SSL_shutdown(native_->ssl.get());
  native_->output = nullptr;
  ERR_clear_error();
}

std::string TlsConnection::remote_root() const {
  const auto* const chain = SSL_get0_verified_chain(native_->ssl.get());
  if (sk_X509_num(chain) <= 0 || SSL_get_verify_result(native_->ssl.get()) != X509_V_OK) return {};
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  if (X509_digest(sk_X509_value(chain, sk_X509_num(chain) - 1), EVP_sha256(), digest, &size) != 1) return {};
  return {reinterpret_cast<const char*>(digest), size};
}

Bytes TlsConnection::remote_certificate() const {
  X509* const certificate = SSL_get0_peer_certificate(native_->ssl.get());
  return certificate != nullptr ? EncodeCertificate(certificate) : Bytes();
}

}  // namespace grapevine::rpc
