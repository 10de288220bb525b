// One TLS connection as a function from bytes to bytes; sockets are the Link's affair.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "base/bytes.h"
#include "base/executor.h"
#include "base/result.h"
#include "rpc/tls.h"

namespace grapevine::rpc {

// Settings that all connections of one role share.
class TlsContext {
 public:
  enum class Role { kClient, kServer };
  explicit TlsContext(Role role);
  ~TlsContext();

 private:
  friend class TlsConnection;
  struct Native;
  std::shared_ptr<Native> native_;
};

// Uses no buffers of its own while idle: OpenSSL's are released, input and output belong to the caller. One thread at a
// time may use or destroy it, and it may outlive its context and configuration.
class TlsConnection {
 public:
  // `host`: what was dialled, a name or an address without brackets; the certificate must name it. Certificates are
  // checked for `now`. Error (kInvalid): the configuration gave no usable certificate or trust.
  static base::Result<std::unique_ptr<TlsConnection>> Connect(const TlsContext& context, const TlsClientConfig& config,
                                                              const std::string& host, base::WallTime now);
  static base::Result<std::unique_ptr<TlsConnection>> Accept(const TlsContext& context, const TlsServerConfig& config,
                                                             base::WallTime now);
  ~TlsConnection();

  // Whether this side has dialled, and so sends the first message.
  bool is_client() const;
  // Makes the connection one for HTTP/1.1: it neither offers HTTP/2 nor insists on it. Call it before the handshake.
  void UseHttp1();

  // Received ciphertext; must stay valid until Handshake or Read has used it up, which both do before they ask for
  // more.
  void SetInput(base::ByteView ciphertext);
  // Returns the input that has not been used, and forgets it.
  base::ByteView TakeInput();
  // Goes on with the handshake: true when it is over. Ciphertext to send is appended to `out`, also on failure.
  // Error: kDenied (certificate or protocol refused by this or the other side), kUnavailable (the other side hung up).
  base::Result<bool> Handshake(std::string& out);
  // Decrypts into `buffer`: the number of bytes, 0 when the input is used up. kUnavailable: the other side has closed.
  base::Result<std::size_t> Read(char* buffer, std::size_t size, std::string& out);
  // Encrypts all of `plaintext`.
  base::Result<void> Write(base::ByteView plaintext, std::string& out);
  // The farewell, so that the other side can tell an end from an attack.
  void WriteCloseNotify(std::string& out);

  // Returns the remote's certificate in DER, after the handshake; empty if it showed none.
  base::Bytes remote_certificate() const;
  // SHA-256 of the trusted certificate at which the other side's chain ends; empty when no chain was verified.
  std::string remote_root() const;
  const base::Bytes& local_certificate() const { return local_certificate_; }
  // Returns the workers on which Handshake is to be called; null if it is called on the loop.
  base::Workers* handshake_workers() const { return handshake_workers_; }

 private:
  struct Native;
  explicit TlsConnection(std::unique_ptr<Native> native);
  base::Result<void> UseIdentity(std::shared_ptr<const TlsIdentity> identity, base::Workers* workers,
                                 base::Workers* signing_workers);
  std::unexpected<base::Error> Failure(const char* what, int result) const;

  std::unique_ptr<Native> native_;
  base::Bytes local_certificate_;
  base::Workers* handshake_workers_ = nullptr;
};

}  // namespace grapevine::rpc
