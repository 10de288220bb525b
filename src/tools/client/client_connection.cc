#include "client/client_connection.h"

#include <algorithm>

#include "client/grpc_target.h"
#include "crypto/hash.h"
#include "encoding/decode.h"
#include "os/read_file.h"

namespace grapevine::tools {

using base::Result;

namespace {

Result<rpc::TlsClientConfig> LoadTls(const DialSettings& settings) {
  const Result<std::string> root =
      settings.root_file.empty()
          ? settings.root_pem
          : encoding::DecodeFile(runtime::ReadTextFile(settings.root_file, "the TLS root certificate"));
  if (!root) return std::unexpected(root.error());
  const auto trust = rpc::TlsTrust::FromPem({*root});
  if (!trust) return base::Wrap(trust.error(), "the TLS root certificate '{}'", settings.root_file);
  Result<std::shared_ptr<const rpc::TlsIdentity>> identity = settings.identity;
  if (!settings.certificate_file.empty()) {
    GRAPEVINE_ASSIGN(const auto& certificate, encoding::DecodeFile(runtime::ReadTextFile(
                                                  settings.certificate_file, "the TLS client certificate")));
    GRAPEVINE_ASSIGN(const auto& key,
                     encoding::DecodeFile(runtime::ReadTextFile(settings.key_file, "the TLS client key")));
    identity = rpc::TlsIdentity::FromPem(certificate, key);
    if (!identity) return base::Wrap(identity.error(), "the TLS client certificate '{}'", settings.certificate_file);
  }
  return rpc::TlsClientConfig{.identity = [own = *identity] { return own; },
                              .trust = [trusted = *trust] { return trusted; },
                              .server_name = HostOfOverride(settings.server_name),
                              .time_shift = settings.time_shift};
}

}  // namespace

Result<std::unique_ptr<ClientConnection>> ClientConnection::Dial(Waiter& waiter, base::Workers& workers,
                                                                 const DialSettings& settings) {
  GRAPEVINE_ASSIGN(const auto& endpoint, EndpointOfTarget(settings.address));
  std::unique_ptr<ClientConnection> client(new ClientConnection(waiter, settings.address));
  rpc::ClientOptions options;
  options.limits = settings.limits;
  options.proxies = settings.proxies;
  if (!settings.root_file.empty() || !settings.root_pem.empty()) {
    GRAPEVINE_ASSIGN(auto&& tls, LoadTls(settings));
    if (const auto own = tls.identity()) client->certificate_hash_ = crypto::Sha256(own->certificate()).ToString();
    options.tls = std::move(tls);
    options.tls->workers = &workers;
  }
  client->transport_ = std::make_unique<rpc::GrpcTransport>(waiter.loop(), workers, std::move(options));
  auto connection = waiter.For<std::unique_ptr<base::Connection>>(
      [&](auto done) {
        return client->transport_->DialOnce(endpoint, std::min(settings.timeout, Waiter::kForever), std::move(done));
      },
      Waiter::kForever, "a connection");
  if (!connection) return std::unexpected(connection.error());
  client->connection_ = std::move(*connection);
  return client;
}

Result<base::UnaryResult> ClientConnection::Call(const char* method, std::string request, base::Duration limit) {
  return waiter_.For<base::UnaryResult>(
      [&](auto done) { return connection_->Unary(method, base::Bytes(std::move(request)), {}, std::move(done)); },
      limit, "the peer's answer");
}

}  // namespace grapevine::tools
