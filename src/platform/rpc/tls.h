// What TLS needs from outside: own certificate and key, trusted roots, and whether clients must show a certificate.
// Both roles take their certificate from one place at each handshake.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace grapevine::base {
class Workers;
}

namespace grapevine::rpc {

class TlsTrust;
enum class TlsRole { kServer, kClient };

// Returns the DER of an ECDSA signature over a digest. It may block, and any thread may call it, several at once.
using DigestSigner = std::function<base::Result<std::string>(base::ByteView digest)>;

// An own certificate, its chain and its private key. Immutable; share it between roles and connections.
class TlsIdentity {
 public:
  // PEM texts. Error (kInvalid): not PEM, no certificate, an unreadable key, or a key that does not match.
  static base::Result<std::shared_ptr<const TlsIdentity>> FromPem(base::ByteView certificate_chain,
                                                                  base::ByteView private_key);
  // Makes an identity whose key is outside of this process; `sign` has the key of the chain's first certificate.
  // Error (kInvalid): not PEM, no certificate, or no ECDSA key.
  static base::Result<std::shared_ptr<const TlsIdentity>> FromSigner(base::ByteView certificate_chain,
                                                                     DigestSigner sign);
  ~TlsIdentity();

  const base::Bytes& certificate() const { return certificate_; }  // DER of the leaf
  // Whether a party that trusts `trust` accepts the certificate in this role while it is valid, whatever the host.
  // kDenied: why not, as "its issuer '/CN=ca' is not among them".
  base::Result<void> CheckFor(TlsRole role, const TlsTrust& trust) const;
  // Again as texts, for another TLS library.
  std::string ChainPem() const;
  std::string KeyPem() const;  // empty if there is a signer
  // The signer is empty unless FromSigner made the identity.
  const DigestSigner& signer() const;

  struct Native;  // tls_native.h
  const Native& native() const { return *native_; }

 private:
  TlsIdentity(base::Bytes certificate, std::unique_ptr<const Native> native);

  base::Bytes certificate_;
  std::unique_ptr<const Native> native_;
};

// Whether a client that dials `host`, a name or an address without brackets, takes the certificate (DER) for that
// host's. As in Go, its common name does not count, and an address must stand there as one.
bool NamesHost(base::ByteView certificate, const std::string& host);

// Certificates that are trusted as they stand, roots and intermediates alike. Immutable.
class TlsTrust {
 public:
  // Each text holds one or more PEM certificates; the same certificate may come twice. An empty list trusts nobody.
  // Error (kInvalid): not PEM or no certificate in a text.
  static base::Result<std::shared_ptr<const TlsTrust>> FromPem(const std::vector<std::string>& certificates);
  ~TlsTrust();

  struct Native;
  const Native& native() const { return *native_; }

 private:
  explicit TlsTrust(std::unique_ptr<const Native> native);

  std::unique_ptr<const Native> native_;
};

// The sources are asked on the loop when a handshake begins, so that what they return may be replaced at run time. A
// handshake that has begun keeps what it got.
using TlsIdentitySource = std::function<std::shared_ptr<const TlsIdentity>()>;
using TlsTrustSource = std::function<std::shared_ptr<const TlsTrust>()>;

struct TlsClientConfig {
  TlsIdentitySource identity;  // may return null: no certificate is shown
  TlsTrustSource trust;
  std::string server_name = {};  // the name that servers' certificates must have; empty: the dialled host
  // Handshakes with an identity that has a signer run on these workers, which are borrowed; null: on `workers`.
  base::Workers* signing_workers = nullptr;
  std::chrono::nanoseconds time_shift = {};  // servers' certificates are checked for a moment this much earlier
  // Handshakes run on these workers, which must outlive the connections; null: on the loop.
  base::Workers* workers = nullptr;
};

struct TlsServerConfig {
  TlsIdentitySource identity;
  // Used when client certificates are required: then they are verified, and the names of these certificates are sent.
  // Otherwise a certificate is asked for with an empty list of names and is not verified; its subject is the business
  // of the layer above.
  TlsTrustSource client_trust;
  bool require_client_certificate = false;
  base::Workers* signing_workers = nullptr;  // as in TlsClientConfig
  base::Workers* workers = nullptr;          // as in TlsClientConfig
};

}  // namespace grapevine::rpc
