#include "standalone/orderer.h"

#include <random>
#include <utility>

#include "base/access_table.h"
#include "http/host_name.h"
#include "msp/signer.h"
#include "rpc/socket.h"

namespace grapevine::standalone {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr base::Duration kAdminConnectionTime = std::chrono::seconds(60);

// A web site whose name leads to this machine could otherwise read the ledger, unless the port has TLS.
bool AsksForBlockUnderForeignName(const base::HttpRequest& request) {
  const auto host = request.headers.find("host");
  return request.path.contains("/blocks/") && host != request.headers.end() && !runtime::IsLoopbackName(host->second) &&
         host->second != request.server;
}

base::HttpResponse RefuseForeignName() {
  return {.status = 403,
          .headers = {{"Content-Type", "application/json"}},
          .body = R"({"error":"without TLS, blocks are served only under the names 127.0.0.1 and localhost"})"};
}

std::uint64_t SeedForNonces() {
  std::random_device device;
  return std::uint64_t{device()} << 32 | device();
}

bool IsOnLoopback(const base::Endpoint& endpoint) {
  const auto parts = rpc::SplitEndpoint(endpoint);
  return parts && (parts->host.starts_with("127.") || parts->host == "::1" || parts->host == "localhost");
}

// Answers grpc.health.v1 with SERVING.
void AnswerHealthCheck(std::unique_ptr<base::UnaryCall> call) {
  call->Respond({.status = {}, .response = base::Bytes::Copy("\x08\x01")});
}

}  // namespace

Orderer::Orderer(runtime::PeerHost host, OrdererOptions options)
    : host_(host), options_(std::move(options)), random_(SeedForNonces()) {}

Result<std::unique_ptr<Orderer>> Orderer::Open(runtime::PeerHost host, OrdererOptions options) {
  std::unique_ptr<Orderer> orderer(new Orderer(host, std::move(options)));
  GRAPEVINE_TRY(orderer->Start());
  return orderer;
}

Result<void> Orderer::Start() {
  const auto local = msp::LoadLocalMsp(options_.msp, options_.msp_id, runtime::kLocalMspVersion, host_.loop.WallNow());
  if (!local) return base::Wrap(local.error(), "the orderer's MSP");
  for (const std::string& warning : local->warnings) log_.Warn("{}", warning);
  if (!options_.tls_certificate.empty() || !options_.tls_key.empty()) {
    auto identity = rpc::TlsIdentity::FromPem(options_.tls_certificate, options_.tls_key);
    if (!identity) return base::Wrap(identity.error(), "the orderer's TLS certificate and key");
    tls_ = std::move(*identity);
  }
  auto opened = Listen();
  if (opened) opened = ListenForAdmins();
  if (opened) opened = OpenFolder();
  return opened ? Serve(*local) : opened;
}

Result<void> Orderer::Listen() {
  rpc::ServerOptions options;
  options.listen_address = options_.listen_address;
  if (tls_) {
    options.tls = rpc::TlsServerConfig{.identity = [this] { return tls_; },
                                       .client_trust = [nobody = *rpc::TlsTrust::FromPem({})] { return nobody; },
                                       .workers = &host_.workers};
  }
  options.refused = [this](const std::string& client, const base::Error& reason) {
    log_.Warn("client {} did not get through TLS: {}", client, reason.message);
  };
  options.listener = base::Listener::kOrderer;
  auto server = rpc::GrpcServer::Listen(host_.loop, std::move(options), &metrics_);
  if (!server) return base::Wrap(server.error(), "the orderer's port");
  server_ = std::move(*server);
  health_ = server_->ServeUnary(ServedTo(base::Audience::kAnyone, methods::kHealthCheck), AnswerHealthCheck);
  return {};
}

Result<void> Orderer::ListenForAdmins() {
  const base::Endpoint& address = options_.admin_listen_address;
  if (address.empty()) return {};
  const bool is_secure = !options_.admin_client_authorities.empty();
  if (is_secure && !tls_) {
    return Fail(ErrorCode::kInvalid, "the orderer's admin port has client CAs, but no TLS certificate and key");
  }
  if (const auto trust = rpc::TlsTrust::FromPem(options_.admin_client_authorities); !trust) {
    return base::Wrap(trust.error(), "the client CAs of the orderer's admin port");
  }
  if (!is_secure && !IsOnLoopback(address)) {
    return Fail(ErrorCode::kInvalid,
                "the orderer's admin port at '{}' would let any client remove channels; give it client CAs for mutual "
                "TLS, or listen on 127.0.0.1",
                address);
  }
  static constexpr base::Listener kListener = base::Listener::kOrdererAdmin;
  const auto serve = [this, is_secure](base::HttpRequest request, runtime::HttpServer::Respond respond) {
    if (!is_secure && AsksForBlockUnderForeignName(request)) {
      respond(RefuseForeignName());
      return base::Handle();
    }
    // A path without a row gets the answer for an unknown one.
    if (base::FindAccessRule(kListener, request.path) == nullptr) request.path.clear();
    return participation_->Serve(request, std::move(respond));
  };
  auto admin = runtime::HttpServer::Listen(host_.loop,
                                           {.listen_address = address,
                                            .identity = is_secure ? tls_ : nullptr,
                                            .client_authorities = options_.admin_client_authorities,
                                            .require_client_certificate = is_secure,
                                            .connection_time = kAdminConnectionTime,
                                            .max_body_bytes = base::LargestRequestOf(kListener)},
                                           serve);
  if (!admin) return base::Wrap(admin.error(), "the orderer's admin port");
  admin_ = std::move(*admin);
  return {};
}

Result<void> Orderer::OpenFolder() {
  const std::string& folder = options_.data_folder;
  if (folder.empty()) return Fail(ErrorCode::kInvalid, "the orderer needs a data folder");
  if (auto made = host_.files.MakeFolder(folder); !made) return base::Wrap(made.error(), "the orderer's data folder");
  auto lock = host_.files.LockFolder(folder);
  if (!lock) return base::Wrap(lock.error(), "the orderer's data folder");
  lock_ = std::move(*lock);
  auto index = runtime::LevelDbIndex::Open(folder + "/index");
  if (!index) return base::Wrap(index.error(), "the orderer's data folder");
  index_ = std::move(*index);
  if (!index_->discarded().empty()) log_.Warn("the block index is built again: {}", index_->discarded());
  return {};
}

Result<void> Orderer::Serve(const msp::LocalMsp& local) {
  const base::Environment environment{
      .executor = host_.loop, .workers = workers_, .random = random_, .metrics = metrics_, .log = log_};
  auto service = ordering::OrderingService::Open(
      environment, *server_, ordering::LedgerFolder(host_.files, *index_, options_.data_folder),
      {.identity = {.serialized = local.serialized_identity, .sign = msp::SignerOf(local)},
       .tls_certificate = options_.tls_certificate,
       .chain = {.block_time = options_.block_time, .is_hurried = options_.is_hurried, .is_held = options_.is_held}});
  if (!service) return base::Wrap(service.error(), "the orderer's data folder '{}'", options_.data_folder);
  service_ = std::move(*service);
  participation_.emplace(host_.loop, *service_);
  return {};
}

void Orderer::JoinChannel(base::Bytes block, std::move_only_function<void(Result<std::string> channel)> done) {
  service_->Join(std::move(block), [done = std::move(done)](const auto& channel) mutable {
    if (channel) return done(*channel);
    const bool is_disk = channel.error().kind == ordering::ChannelRefusal::Kind::kDisk;
    done(Fail(is_disk ? ErrorCode::kIo : ErrorCode::kInvalid, "{}", channel.error().message));
  });
}

std::uint64_t Orderer::height(const std::string& channel) const {
  const ordering::Chain* chain = service_->Find(channel);
  return chain == nullptr ? 0 : chain->height();
}

}  // namespace grapevine::standalone
