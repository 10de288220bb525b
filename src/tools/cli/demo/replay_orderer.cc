#include "cli/demo/replay_orderer.h"

#include <optional>
#include <utility>

#include "base/access_table.h"
#include "rpc/tls.h"

namespace grapevine::tools {

namespace {

// Nothing: plaintext.
base::Result<std::optional<rpc::TlsServerConfig>> MakeTls(const ReplayOrdererOptions& options) {
  if (options.tls_certificate.empty() && options.tls_key.empty()) return std::nullopt;
  auto identity = rpc::TlsIdentity::FromPem(options.tls_certificate, options.tls_key);
  if (!identity) return base::Wrap(identity.error(), "the TLS certificate and key");
  auto trust = rpc::TlsTrust::FromPem(options.tls_client_authorities);
  if (!trust) return base::Wrap(trust.error(), "the TLS client CAs");
  return rpc::TlsServerConfig{.identity = [identity = std::move(*identity)] { return identity; },
                              .client_trust = [trust = std::move(*trust)] { return trust; },
                              .require_client_certificate = !options.tls_client_authorities.empty()};
}

}  // namespace

base::Result<std::unique_ptr<ReplayOrderer>> ReplayOrderer::Start(base::Environment environment, base::IoLoop& loop,
                                                                  base::FileSystem& files,
                                                                  const ReplayOrdererOptions& options) {
  GRAPEVINE_ASSIGN(auto&& tls, MakeTls(options));
  GRAPEVINE_ASSIGN(auto&& recorded, RecordedChain::Open(files, options.chain));
  GRAPEVINE_ASSIGN(auto&& chain, ReplayChain::Create(environment, std::move(recorded), options.start_height));

  const bool mutual_tls = tls.has_value() && tls->require_client_certificate;
  rpc::ServerOptions server_options;
  server_options.listen_address = options.listen;
  server_options.tls = std::move(tls);
  if (server_options.tls) server_options.tls->workers = &environment.workers;
  server_options.listener = base::Listener::kOrderer;
  GRAPEVINE_ASSIGN(auto&& server, rpc::GrpcServer::Listen(loop, std::move(server_options), &environment.metrics));

  std::unique_ptr<ReplayOrderer> orderer(new ReplayOrderer);
  orderer->chain_ = std::move(chain);
  orderer->server_ = std::move(server);
  delivery::DeliverServiceConfig config;
  config.mutual_tls = mutual_tls;
  orderer->service_ = std::make_unique<delivery::DeliverService>(environment, *orderer->server_, config);
  orderer->service_->AddChannel(orderer->chain_->recorded().channel(), *orderer->chain_);
  return orderer;
}

}  // namespace grapevine::tools
