#include "launching/chaincode_host.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/access_table.h"
#include "config/value.h"
#include "datafolder/takeover/shared_folder.h"
#include "launching/build_folder.h"
#include "launching/docker/docker_chaincodes.h"
#include "launching/package_build.h"
#include "rpc/proxy.h"
#include "rpc/tls.h"

namespace grapevine::runtime {

using base::ErrorCode;
using base::Result;
using config::Configuration;

namespace {

constexpr char kDefaultPort[] = ":7052";
// Nobody else notices that an idle chaincode is gone, or keeps its connection open on the way.
constexpr base::Duration kLookAfterChaincodes = std::chrono::minutes(1);

std::string HostPart(const base::Endpoint& endpoint) { return endpoint.substr(0, endpoint.rfind(':')); }
std::string PortPart(const base::Endpoint& endpoint) { return endpoint.substr(endpoint.rfind(':')); }

bool IsThisMachineOnly(const base::Endpoint& listening) {
  return listening.starts_with("127.") || HostPart(listening) == "[::1]" || HostPart(listening) == "localhost";
}

// Where a chaincode finds a peer that listens at `listening` for it.
Result<base::Endpoint> AddressFor(const Configuration& configuration, const base::Endpoint& listening) {
  base::Endpoint address = configuration.chaincode.address;
  if (address.empty()) address = listening;
  if (config::IsUnspecified(address)) address = HostPart(configuration.address) + PortPart(address);
  if (!config::IsUnspecified(address)) return address;
  if (configuration.chaincode.mode == config::kDevelopmentMode) return "127.0.0.1" + PortPart(address);
  return base::Fail(ErrorCode::kInvalid, "peer.chaincodeAddress: chaincodes cannot connect to '{}'; name a host",
                    address);
}

// Returns the endpoint's host, without the brackets of an IPv6 address.
std::string CertifiedHost(const base::Endpoint& endpoint) {
  const std::string host = HostPart(endpoint);
  return host.starts_with('[') ? host.substr(1, host.size() - 2) : host;
}

Result<rpc::TlsServerConfig> TlsFor(const LaunchAuthority& authority, const std::string& host) {
  GRAPEVINE_ASSIGN(const auto& issued, authority.IssueForServer(host));
  auto identity = rpc::TlsIdentity::FromPem(issued.certificate, issued.key);
  if (!identity) return std::unexpected(identity.error());
  auto trust = rpc::TlsTrust::FromPem({authority.certificate()});
  if (!trust) return std::unexpected(trust.error());
  return rpc::TlsServerConfig{.identity = [identity = std::move(*identity)] { return identity; },
                              .client_trust = [trust = std::move(*trust)] { return trust; },
                              .require_client_certificate = true};
}

base::Endpoint ChaincodePortAddress(const Configuration& configuration) {
  const config::ChaincodeConfig& chaincode = configuration.chaincode;
  if (!chaincode.listen_address.empty()) return chaincode.listen_address;
  // The port of development mode admits anybody: other machines reach it only if the configuration asks for that.
  const bool is_local = chaincode.mode == config::kDevelopmentMode && chaincode.address.empty();
  return (is_local ? "127.0.0.1" : HostPart(configuration.listen_address)) + kDefaultPort;
}

// Gives Docker, if there is one, all packages but services.
chaincode::Build BuildInDocker(DockerChaincodes* docker, chaincode::Build services) {
  if (docker == nullptr) return services;
  return [docker, services = std::move(services)](const auto& package, chaincode::Built built) {
    return chaincode::IsService(*package) ? services(package, std::move(built))
                                          : docker->Build(package, std::move(built));
  };
}

std::string PackagesFolderOf(const Configuration& configuration) {
  return datafolder::ChaincodeFolder(configuration.data_folder, configuration.shared_folder, "lifecycle") +
         "/chaincodes";
}

std::string BuildersFolderOf(const Configuration& configuration) {
  return datafolder::ChaincodeFolder(configuration.data_folder, configuration.shared_folder, "externalbuilder");
}

}  // namespace

base::Endpoint ChaincodeListenAddress(const Configuration& configuration) {
  const config::ChaincodeConfig& chaincode = configuration.chaincode;
  const bool is_needed =
      chaincode.mode == config::kDevelopmentMode || std::ranges::any_of(chaincode.builders, [](const auto& builder) {
        return HasProgram(builder, "detect") && HasProgram(builder, "run");
      });
  return is_needed ? ChaincodePortAddress(configuration) : base::Endpoint();
}

Result<std::unique_ptr<ChaincodeHost>> ChaincodeHost::Open(const base::Environment& environment,
                                                           const ChaincodeHostParts& parts,
                                                           const Configuration& configuration) {
  auto installed = chaincode::InstalledPackages::List(parts.files, PackagesFolderOf(configuration));
  if (!installed) return base::Wrap(installed.error(), "the installed chaincode packages");
  if (configuration.chaincode.mode == config::kDevelopmentMode) *installed = installed->InDevelopment();
  return std::unique_ptr<ChaincodeHost>(new ChaincodeHost(environment, parts, configuration, std::move(*installed)));
}

ChaincodeHost::ChaincodeHost(const base::Environment& environment, const ChaincodeHostParts& parts,
                             const Configuration& configuration, chaincode::PackageList installed)
    : environment_(environment),
      parts_(parts),
      configuration_(configuration),
      processes_(parts.loop),
      builders_(environment, processes_, configuration.chaincode.builders, BuildersFolderOf(configuration)),
      docker_(MakeDocker()),
      packages_(environment, parts.files, PackagesFolderOf(configuration), std::move(installed),
                BuildWith(builders_,
                          BuildInDocker(docker_.get(), BuildAndKeepServices(
                                                           environment.workers, configuration.chaincode.service_values,
                                                           builders_.folder(), builders_.service_builder()))),
                ProtectFile) {}

ChaincodeHost::~ChaincodeHost() = default;

// Many peers have a vm.endpoint that they do not use, and must start although their port for chaincodes is taken.
std::unique_ptr<DockerChaincodes> ChaincodeHost::MakeDocker() {
  if (configuration_.docker.endpoint.empty()) return nullptr;
  return std::make_unique<DockerChaincodes>(environment_, parts_.loop, parts_.resolvers, configuration_,
                                            [this]() -> Result<ChaincodePort> {
                                              GRAPEVINE_TRY(setup_ ? Result<void>() : Listen());
                                              return ChaincodePort{*registrations_, *setup_};
                                            });
}

Result<void> ChaincodeHost::Start() {
  std::unique_ptr<ProcessLauncher> processes;
  if (!ChaincodeListenAddress(configuration_).empty()) {
    GRAPEVINE_TRY(Listen());
    processes = std::make_unique<ProcessLauncher>(environment_, processes_, *registrations_, *setup_);
  }
  if (docker_ != nullptr) docker_->Start();
  auto proxies = rpc::ProxyRules::Parse(configuration_.proxy.https_proxy, configuration_.proxy.no_proxy)
                     .value_or(rpc::ProxyRules());  // what cannot be used was told when it was read
  launcher_ = std::make_unique<PackageLauncher>(
      environment_, PackageLauncher::Parts{.packages = packages_,
                                           .builders = builders_,
                                           .services = ServiceDialer(parts_.loop, parts_.resolvers, std::move(proxies),
                                                                     &environment_.metrics, parts_.io_threads),
                                           .processes = std::move(processes),
                                           .values = configuration_.chaincode.service_values,
                                           .docker = docker_.get()});
  if (is_development() && !parts_.admit) {
    environment_.log.Warn(
        "development mode: any program that reaches {} can register as any chaincode, installed or not, without TLS",
        ChaincodeListenAddress(configuration_));
  }
  if (is_development()) {
    development_ = std::make_unique<chaincode::DevelopmentLauncher>(
        environment_, chaincode::DevelopmentLauncher::Parts{.registrations = *registrations_,
                                                            .packages = packages_,
                                                            .installed = *launcher_,
                                                            .address = setup_->address});
  }
  return {};
}

chaincode::Launcher& ChaincodeHost::launcher() {
  if (development_ != nullptr) return *development_;
  return *launcher_;
}

Result<void> ChaincodeHost::Listen() {
  const base::Endpoint wanted = ChaincodePortAddress(configuration_);
  rpc::ServerOptions options;
  if (!is_development()) {  // else a debugger may hold it
    const base::Duration patience = std::max(options.keepalive.timeout, configuration_.chaincode.execute_timeout);
    options.keepalive = {.interval = kLookAfterChaincodes, .timeout = patience};  // one that computes answers no ping
  }
  options.listen_address = wanted;
  options.io_threads = parts_.io_threads;
  GRAPEVINE_ASSIGN(const auto& named, AddressFor(configuration_, wanted));
  ProcessSetup setup{.address = {},
                     .organization = configuration_.organization,
                     .authority = {},
                     .folder = BuildersFolderOf(configuration_)};
  // Containers get their settings from the peer, but a builder of a network without TLS may ignore the certificates.
  const bool serves_only_containers = ChaincodeListenAddress(configuration_).empty();
  if (serves_only_containers || (configuration_.tls.enabled && !is_development())) {
    GRAPEVINE_ASSIGN(setup.authority, LaunchAuthority::Make(environment_.executor.WallNow()));
    GRAPEVINE_ASSIGN(options.tls, TlsFor(*setup.authority, CertifiedHost(named)));
    options.tls->workers = &parts_.resolvers;
  }
  options.listener = base::Listener::kChaincodes;
  auto server = rpc::GrpcServer::Listen(parts_.loop, std::move(options), &environment_.metrics);
  if (!server) return base::Wrap(server.error(), "peer.chaincodeListenAddress '{}'", wanted);
  server_ = std::move(*server);
  setup.address = named.ends_with(":0") ? HostPart(named) + PortPart(server_->address()) : named;
  registrations_ = std::make_unique<chaincode::Registrations>(environment_, *server_, parts_.admit);
  environment_.log.Info("chaincodes that builders start connect to {}", setup.address);
  if (setup.authority == nullptr && !is_development() && !IsThisMachineOnly(wanted)) {
    environment_.log.Warn(
        "without peer.tls any program that reaches {} can register in the place of a chaincode that is being started: "
        "enable TLS, or set peer.chaincodeListenAddress to 127.0.0.1{}",
        wanted, PortPart(wanted));
  }
  setup_ = std::move(setup);
  return {};
}

void ChaincodeHost::Stop() {
  development_.reset();
  launcher_.reset();
  registrations_.reset();
  server_.reset();
  setup_.reset();
  if (docker_ != nullptr) docker_->Stop();
  RemoveRunFolders(BuildersFolderOf(configuration_));
}

void ChaincodeHost::AwaitContainers(base::Task done) { docker_ ? docker_->AwaitRemovals(std::move(done)) : done(); }

Result<void> ChaincodeHost::CheckDocker() { return docker_ ? docker_->CheckHealth() : Result<void>(); }

Result<void> ChaincodeHost::docker_health() const { return docker_ ? docker_->health() : Result<void>(); }

}  // namespace grapevine::runtime
