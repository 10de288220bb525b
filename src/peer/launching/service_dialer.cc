#include "launching/service_dialer.h"

#include <utility>

#include "base/client_channel.h"
#include "base/grpc_methods.h"
#include "chaincode/held_stream.h"
#include "rpc/tls.h"

namespace grapevine::runtime {

using base::Result;

namespace {

Result<rpc::ClientOptions> OptionsFor(const chaincode::Connection& connection) {
  rpc::ClientOptions options;
  if (!connection.tls) return options;
  auto trust = rpc::TlsTrust::FromPem({connection.tls->root_certificate});
  if (!trust) return base::Wrap(trust.error(), "root_cert of connection.json");
  std::shared_ptr<const rpc::TlsIdentity> identity;
  if (!connection.tls->client_certificate.empty()) {
    auto own = rpc::TlsIdentity::FromPem(connection.tls->client_certificate, connection.tls->client_key);
    if (!own) return base::Wrap(own.error(), "client_cert and client_key of connection.json");
    identity = std::move(*own);
  }
  options.tls = {.identity = [identity] { return identity; },
                 .trust = [trust = std::move(*trust)] { return trust; },
                 .server_name = connection.tls->server_name};
  return options;
}

// It takes its connection with it.
std::unique_ptr<base::Stream> OnlyStream(base::Executor& executor, std::unique_ptr<base::Connection> connection) {
  auto stream = std::make_unique<chaincode::HeldStream>(executor, connection->Open(methods::kConnectChaincode, {}));
  stream->Hold(base::Handle([connection = std::move(connection)]() mutable { connection.reset(); }));
  return stream;
}

}  // namespace

base::Handle ServiceDialer::Dial(const chaincode::Connection& connection, chaincode::Launcher::Launched launched) {
  auto options = OptionsFor(connection);
  if (!options) {
    return loop_.After({}, [launched = std::move(launched), error = std::move(options.error())]() mutable {
      launched(std::unexpected(std::move(error)));
    });
  }
  options->proxies = proxies_;
  options->io_threads = io_threads_;
  if (options->tls) options->tls->workers = &workers_;
  const auto dial = [transport = std::make_shared<rpc::GrpcTransport>(loop_, workers_, std::move(*options), metrics_),
                     address = connection.address](base::Duration timeout, base::ClientChannel::Dialled done) {
    // The handle keeps the transport, whose end would give up the dial without a word.
    return base::Handle(
        [transport, dialling = transport->DialOnce(address, timeout, std::move(done))]() mutable { dialling.Reset(); });
  };
  return base::ClientChannel::Connect(
      loop_, dial, connection.dial_timeout,
      [this, launched = std::move(launched)](Result<std::unique_ptr<base::Connection>> dialled) mutable {
        if (!dialled) return launched(std::unexpected(std::move(dialled.error())));
        launched(OnlyStream(loop_, std::move(*dialled)));
      });
}

}  // namespace grapevine::runtime
