// GnuTLS credentials of a server whose key is outside of this process. Internal to the library.
#pragma once

#include <memory>
#include <string>

#include "base/result.h"
#include "rpc/tls.h"

struct gnutls_certificate_credentials_st;
struct gnutls_session_int;

namespace grapevine::runtime {

// The credentials must outlive the sessions that use them. A handshake blocks its thread while the signer works.
class DelegatingCredentials {
 public:
  // `identity` has a signer. `client_authorities` is PEM, and may be empty. Error: kInvalid.
  static base::Result<std::unique_ptr<DelegatingCredentials>> Make(const rpc::TlsIdentity& identity,
                                                                   std::string client_authorities);
  ~DelegatingCredentials();
  DelegatingCredentials(const DelegatingCredentials&) = delete;
  DelegatingCredentials& operator=(const DelegatingCredentials&) = delete;

  // Replaces the credentials of a session whose handshake has not begun.
  void UseFor(gnutls_session_int* session) const;

 private:
  explicit DelegatingCredentials(rpc::DigestSigner sign) : sign_(std::move(sign)) {}
  int SetKey(std::string chain);

  rpc::DigestSigner sign_;
  gnutls_certificate_credentials_st* native_ = nullptr;
};

}  // namespace grapevine::runtime
