#include "runtime/real_peer.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <random>
#include <ranges>
#include <system_error>
#include <utility>

#include "base/access_table.h"
#include "crypto/own_endorsements.h"
#include "database/storage_memory.h"
#include "encoding/decode.h"
#include "launching/service_package.h"
#include "msp/pem.h"
#include "msp/signer.h"
#include "node/peer_core.h"
#include "node/settings/config_channel.h"
#include "node/settings/config_gossip.h"
#include "node/settings/memory_budget.h"
#include "node/settings/processor_limits.h"
#include "operations/log_spec.h"
#include "operations/logged_calls.h"
#include "os/io_thread.h"
#include "os/read_file.h"
#include "rpc/io_threads.h"
#include "runtime/fabric_erasure_watch.h"
#include "runtime/peer_channels.h"
#include "runtime/private_store_upkeep.h"
#include "runtime/processor_use.h"
#include "runtime/token/token_work.h"

namespace grapevine::runtime {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// The rate limit for log lines about clients that TLS refuses.
constexpr std::uint32_t kRefusalLines = 10;
constexpr base::Duration kRefusalPeriod = std::chrono::seconds(10);

// Signs as msp::SignerOf does, and spares this process the verification of these signatures
// (crypto/own_endorsements.h).
msp::Signer EndorsingSignerOf(const msp::LocalMsp& local) {
  const crypto::EndorsingKey key(local.key, local.identity->hash(), local.serialized_identity.size());
  return [key](base::ByteView message) -> base::Result<base::Bytes> {
    GRAPEVINE_ASSIGN(auto&& signature, key.Sign(message));
    return base::Bytes(std::move(signature));
  };
}

std::uint64_t SystemSeed() {
  std::random_device device;
  return (std::uint64_t{device()} << 32) | device();
}

rpc::SessionLimits LimitsOf(const config::Configuration& configuration) {
  rpc::SessionLimits limits;
  limits.max_receive_message_bytes = configuration.max_receive_bytes;
  limits.max_send_message_bytes = configuration.max_send_bytes;
  limits.max_concurrent_streams = config::StreamsPerConnection(configuration);
  return limits;
}

// The configured limits are meant for other peers. They may only raise the limits for orderers, so that no block is too
// large to be received from there.
rpc::SessionLimits OrdererLimitsOf(const config::Configuration& configuration) {
  rpc::SessionLimits limits;
  limits.max_receive_message_bytes = std::max(limits.max_receive_message_bytes, configuration.max_receive_bytes);
  limits.max_send_message_bytes = std::max(limits.max_send_message_bytes, configuration.max_send_bytes);
  return limits;
}

// Starting a container mostly means waiting for Docker, so the next launch need not wait for it to finish. Processes
// that external builders start are still launched one after another.
chaincode::ChaincodeSettings LaunchingOf(const config::Configuration& configuration) {
  constexpr base::Duration kContainerTurn = std::chrono::milliseconds(100);
  chaincode::ChaincodeSettings launching = node::ToChaincodeSettings(configuration);
  if (!configuration.docker.endpoint.empty() && ChaincodeListenAddress(configuration).empty()) {
    launching.launch_turn = kContainerTurn;
  }
  return launching;
}

// Invalid proxy settings are ignored here, because they were reported when the configuration was read.
rpc::ProxyRules ProxiesOf(const config::Configuration& configuration) {
  return rpc::ProxyRules::Parse(configuration.proxy.https_proxy, configuration.proxy.no_proxy)
      .value_or(rpc::ProxyRules());
}

void LimitRequests(const node::MemoryBudget& memory, rpc::ServerOptions& options) {
  // This also counts small requests and the beginnings of those that wait. A host is refused beyond its half.
  options.max_request_bytes = memory.total() / 2;
  options.request_budget = {.bytes = memory.requests(),
                            .advice =
                                "raise the peer's memory limit, or grapevine.memoryMegabytes, to eight times "
                                "the size of the message",
                            .continuing_methods = {methods::kSubmit, methods::kProcessProposal, methods::kBroadcast},
                            .max_message_bytes = memory.largest_request()};
}

// Tells the callers of a relay that is off how to switch it on, and warns once. The handle also owns `serving`.
base::Handle RefuseRelayCalls(base::Server& server, const base::Logger& log, base::Handle serving) {
  const auto refuse = [log, has_warned = std::make_shared<bool>(false)](std::unique_ptr<base::Stream> stream) {
    constexpr char kReason[] = "this peer is no orderer, and its relay is off; grapevine.relay.enabled switches it on";
    if (!std::exchange(*has_warned, true)) log.Warn("a caller has asked for an orderer's service, but {}", kReason);
    stream->Finish({.code = base::StatusCode::kUnimplemented, .message = kReason, .details = {}});
  };
  return base::Handle([blocks = server.ServeStream(methods::kOrdererDeliver, refuse),
                       envelopes = server.ServeStream(methods::kBroadcast, refuse),
                       serving = std::move(serving)]() mutable {
    blocks.Reset();
    envelopes.Reset();
    serving.Reset();
  });
}

// An address with port 0 stands for the port that the peer listens on.
base::Endpoint WithPort(const base::Endpoint& endpoint, const base::Endpoint& listening) {
  if (!endpoint.ends_with(":0")) return endpoint;
  return endpoint.substr(0, endpoint.size() - 1) + listening.substr(listening.rfind(':') + 1);
}

// Refers to a hook instead of copying it, because a hook may keep state between its calls.
template <typename Signature>
std::function<Signature> Borrow(const std::function<Signature>& hook) {
  return hook ? std::function<Signature>(std::cref(hook)) : nullptr;
}

msp::MspFolder WithoutSigners(msp::MspFolder folder) {
  folder.erase("signcerts");
  folder.erase("keystore");
  return folder;
}

std::vector<PeerCertificate> CertificatesOf(const msp::LocalMsp& local, const PeerFiles& files) {
  using Use = PeerCertificate::Use;
  std::vector<PeerCertificate> certificates = {{Use::kEnrolment, local.identity->not_after()}};
  const auto add = [&](Use use, const std::shared_ptr<const rpc::TlsIdentity>& identity) {
    if (identity == nullptr) return;
    if (const auto certificate = msp::Certificate::FromDer(identity->certificate())) {
      certificates.push_back({use, (*certificate)->not_after()});
    }
  };
  add(Use::kTls, files.tls.server);
  if (files.tls.client != files.tls.server) add(Use::kTlsClient, files.tls.client);
  add(Use::kOperations, files.operations_tls.server);
  return certificates;
}

// Reading a pipe or a device might never end.
Result<std::string> ReadDeclaredFile(const std::string& path, const std::string& purpose, const FileBound& bound) {
  std::error_code error;
  if (!std::filesystem::is_other(path, error)) return ReadFile(path, purpose, bound);
  return Fail(ErrorCode::kInvalid, "{} '{}' is not a regular file", purpose, path);
}

Result<std::string> ReadDeclaredBlock(const std::string& path, const std::string& purpose) {
  return ReadDeclaredFile(path, purpose, kConfigurationMessage);
}

Result<std::string> ReadDeclaredPackage(const config::DeclaredChaincode& declared) {
  return declared.package.empty() ? MakeServicePackage(declared.label, declared.address)
                                  : ReadDeclaredFile(declared.package, "the package", kAnyFile);
}

Result<std::string> ReadDeclaredAuthorities(const std::string& path) {
  GRAPEVINE_ASSIGN(auto&& content, ReadDeclaredFile(path, "caCertsFile", kTextFile));
  const std::vector<std::string> texts = {encoding::DecodeText(std::move(content))};
  if (const auto trust = rpc::TlsTrust::FromPem(texts); !trust)
    return base::Wrap(trust.error(), "caCertsFile '{}'", path);
  return texts.front();
}

base::Error MissingPeerFiles() {
  return {ErrorCode::kInvalid, "the peer's files are missing; read them with LoadPeerFiles"};
}

}  // namespace

Result<std::shared_ptr<const PeerFiles>> LoadPeerFiles(const config::Configuration& configuration) {
  GRAPEVINE_ASSIGN(auto&& files, ReadValidPeerFiles(configuration));
  return std::make_shared<const PeerFiles>(std::move(files));
}

Result<std::unique_ptr<Peer>> Peer::Open(PeerHost host, PeerOptions options) {
  if (options.files == nullptr) return std::unexpected(MissingPeerFiles());
  return RealPeer::Open(host, {.configuration = std::move(options.configuration),
                               .files = *options.files,
                               .hooks = {std::move(options.hooks)},
                               .log_name = std::move(options.log_name),
                               .seed = options.seed});
}

RealPeer::RealPeer(PeerHost host, RealPeerOptions options)
    : host_(host),
      configuration_(std::move(options.configuration)),
      files_(std::move(options.files)),
      hooks_(std::move(options.hooks)),
      random_(options.seed ? *options.seed : SystemSeed()),
      log_(base::Logger(&host.log, std::move(options.log_name)).Renamed("peer")),
      opens_in_background_(options.opens_in_background),
      workers_(host.workers),
      token_work_(files_.find_key ? std::make_unique<TokenWork>(host.loop, log_.Renamed("bccsp_p11")) : nullptr),
      core_(std::make_unique<node::PeerCore>(MakeEnvironment(), configuration_)) {
  // Proposals and commit statuses wait for the newest block, so its validation must not wait for them.
  workers_.HurryValidation([this] { return core_->is_in_use(); });
}

RealPeer::~RealPeer() {
  workers_.HurryValidation(nullptr);
  stop_.request_stop();
  snapshots_.Stop();
}

Result<std::unique_ptr<RealPeer>> RealPeer::Open(PeerHost host, RealPeerOptions options) {
  config::DeriveLeaderDefaults(options.configuration);
  auto peer = std::unique_ptr<RealPeer>(new RealPeer(host, std::move(options)));
  GRAPEVINE_TRY(peer->Open());
  return peer;
}

base::Environment RealPeer::MakeEnvironment() {
  return {.executor = host_.loop, .workers = workers_, .random = random_, .metrics = metrics_, .log = log_};
}

Result<void> RealPeer::Open() {
  GRAPEVINE_ASSIGN(auto&& identity, FindNewIdentity(files_));
  GRAPEVINE_TRY(TakeFiles(std::move(files_), std::move(identity)));
  GRAPEVINE_TRY(OpenDataFolder());
  const auto crossings = StartIoThreads(host_.loop, configuration_.io_threads);
  if (!crossings) return base::Wrap(crossings.error(), "grapevine.ioThreads");
  if (!crossings->empty()) io_threads_ = std::make_shared<rpc::IoThreads>(*crossings);
  GRAPEVINE_ASSIGN(chaincode_host_,
                   ChaincodeHost::Open(base::WithLogger(MakeEnvironment(), "chaincode"),
                                       {host_.loop, host_.workers, host_.files, io_threads_, hooks_.admit_chaincode},
                                       configuration_));
  GRAPEVINE_TRY(OpenChannels());
  return Listen();
}

Result<void> RealPeer::OpenDataFolder() {
  GRAPEVINE_ASSIGN(data_, datafolder::DataFolder::Open(host_.files, configuration_.data_folder));
  if (!data_->discarded_index().empty()) {
    log_.Warn("the index of blocks is rebuilt: {}", data_->discarded_index());
  }
  SuperviseStores();
  OpenPrivateData();
  const auto& validation = configuration_.validation;
  GRAPEVINE_TRY(data_->UseRules(validation.enabled ? validation.state_database : ""));
  for (const std::string& leftover : leftovers()) log_.Warn("{}", leftover);
  const auto incarnation = data_->ReadIncarnation();
  if (!incarnation && incarnation.error().code != ErrorCode::kCorrupt) return std::unexpected(incarnation.error());
  if (!incarnation) log_.Warn("the incarnation is taken from the clock: {}", incarnation.error().message);
  durable_incarnation_ = incarnation.value_or(0);
  return {};
}

Result<void> RealPeer::OpenChannels() {
  auto host = MakeChannelHost({.environment = MakeEnvironment(),
                               .data = *data_,
                               .tls = tls_,
                               .configuration = configuration_,
                               .hooks = hooks_,
                               .identity = *local_,
                               .files = files_,
                               .disk = host_.files,
                               .stop = stop_.get_token(),
                               .taking_part = [this](const std::string& channel) { client_joins_.Follow(channel); }});
  GRAPEVINE_TRY(core_->OpenChannels(std::move(host), opens_in_background_));
  client_joins_.WatchResets(*data_, workers_);
  return {};
}

// Returns the identity in `files`, or nullopt if the current one stays. A new key without its certificate, or the
// reverse, is not a new identity.
Result<std::optional<msp::LocalMsp>> RealPeer::FindNewIdentity(const PeerFiles& files) {
  auto local =
      msp::LoadLocalMsp(files.msp, configuration_.organization, kLocalMspVersion, host_.loop.WallNow(), files.find_key);
  if (!local) {
    // The MSP folder is unchanged, so the current identity has expired. Other renewed files are still used.
    if (local_ && files.msp == files_.msp) return std::nullopt;
    return base::Wrap(local.error(), "peer.mspConfigPath '{}' of peer.localMspId '{}'", configuration_.msp_folder,
                      configuration_.organization);
  }
  for (const std::string& warning : local->warnings) log_.Warn("peer.mspConfigPath: {}", warning);
  next_identity_from_ = local->next_from;
  if (local_ && local->serialized_identity == local_->serialized_identity &&
      WithoutSigners(files.msp) == WithoutSigners(files_.msp)) {
    return std::nullopt;
  }
  return std::move(*local);
}

Result<void> RealPeer::TakeFiles(PeerFiles files, std::optional<msp::LocalMsp> identity) {
  if (configuration_.tls.enabled) {
    if (auto set = tls_.SetMaterial(files.tls); !set) return base::Wrap(set.error(), "peer.tls");
  }
  if (identity) local_ = std::move(*identity);
  files_ = std::move(files);
  certificates_.Watch(CertificatesOf(*local_, files_));
  if (token_work_) token_work_->Watch(local_->key, files_.tls_keys_in_token);
  return {};
}

Result<void> RealPeer::Listen() {
  rpc::ServerOptions options;
  options.listen_address =
      listening_.empty() ? configuration_.listen_address : WithPort(configuration_.listen_address, listening_);
  if (configuration_.tls.enabled) {
    options.tls = tls_.ForServer(configuration_.tls.client_auth_required);
    options.tls->workers = &host_.workers;
    if (token_work_) options.tls->signing_workers = &token_work_->handshakes();
  }
  options.limits = LimitsOf(configuration_);
  if (window_budget_ == nullptr) {
    window_budget_ = std::make_shared<rpc::WindowBudget>(rpc::WindowBudget{StorageMemory::window_bytes()});
  }
  options.limits.window_budget = window_budget_;
  options.io_threads = io_threads_;
  LimitRequests(node::MemoryBudget(configuration_), options);
  options.listener = base::Listener::kPeer;
  options.keepalive = {configuration_.keepalive.server_interval, configuration_.keepalive.server_timeout};
  options.min_ping_interval = configuration_.keepalive.server_min_interval;
  options.max_connection_age = configuration_.max_connection_age;
  options.handshake_timeout = configuration_.connection_timeout;
  options.unary_methods.assign(services::kUnaryGatewayMethods.begin(), services::kUnaryGatewayMethods.end());
  options.refused = [this, limit = base::LogLimit(host_.loop, kRefusalLines, kRefusalPeriod)](
                        const std::string& client, const base::Error& reason) mutable {
    if (limit.Allow()) log_.Renamed("core.comm").Warn("refused a connection from {}: {}", client, reason.message);
  };
  options.overloaded = [this, limit = base::LogLimit(host_.loop, 1, kRefusalPeriod)](const std::string& text) mutable {
    if (limit.Allow()) log_.Renamed("core.comm").Warn("{}", text);
  };
  auto server = rpc::GrpcServer::Listen(host_.loop, std::move(options), &metrics_);
  if (!server) return base::Wrap(server.error(), "peer.listenAddress '{}'", configuration_.listen_address);
  server_ = std::move(*server);
  logged_server_ = LogCalls(host_.loop, *server_, log_.Renamed(kCallLogger),
                            {services::kUnaryGatewayMethods.begin(), services::kUnaryGatewayMethods.end()});
  serving_ = core_->Listen({.server = *logged_server_,
                            .control = *server_,
                            .processors = ProcessorsToUse(configuration_),
                            .add_condition = [this](node::HostCondition& condition) { AddFaults(condition); },
                            .wrap_server = Borrow(hooks_.application_server)});
  // An embedding program with these hooks may serve the orderer's methods itself.
  if (!configuration_.relay_enabled && !hooks_.network && !hooks_.application_server) {
    serving_ = RefuseRelayCalls(*server_, log_, std::move(serving_));
  }
  listening_ = server_->address();
  external_endpoint_ = WithPort(configuration_.gossip.external_endpoint, listening_);
  endpoint_ =
      configuration_.gossip.endpoint.empty() ? listening_ : WithPort(configuration_.gossip.endpoint, listening_);
  return {};
}

Result<void> RealPeer::Start() {
  if (server_ == nullptr) {
    GRAPEVINE_TRY(Listen());
  }
  rpc::ClientOptions client;
  if (configuration_.tls.enabled) {
    client.tls = tls_.ForClient();
    client.tls->workers = &host_.workers;
    if (token_work_) client.tls->signing_workers = &token_work_->handshakes();
  }
  client.limits = LimitsOf(configuration_);
  client.limits.window_budget = window_budget_;
  client.io_threads = io_threads_;
  client.keepalive = {configuration_.keepalive.client_interval, configuration_.keepalive.client_timeout};
  client.proxies = ProxiesOf(configuration_);
  transport_ = std::make_unique<rpc::GrpcTransport>(host_.loop, host_.workers, std::move(client), &metrics_);
  OrdererDialerOptions orderers;
  orderers.tls = configuration_.tls.enabled;
  if (configuration_.tls.client_auth_required) orderers.identity = tls_.client_identity();
  if (token_work_) orderers.signing_workers = &token_work_->handshakes();
  orderers.limits = OrdererLimitsOf(configuration_);
  orderers.limits.window_budget = window_budget_;
  orderers.io_threads = io_threads_;
  orderers.keepalive = {configuration_.keepalive.deliver_interval, configuration_.keepalive.deliver_timeout};
  orderers.proxies = ProxiesOf(configuration_);
  orderers_ = std::make_unique<OrdererDialer>(host_.loop, host_.workers, std::move(orderers), &metrics_);
  chaincodes_.reset();
  GRAPEVINE_TRY(chaincode_host_->Start());
  chaincode::ChaincodeSettings launching = LaunchingOf(configuration_);
  if (hooks_.chaincode_config) hooks_.chaincode_config(launching);
  chaincodes_ = std::make_unique<chaincode::Chaincodes>(base::WithLogger(MakeEnvironment(), "chaincode"),
                                                        chaincode_host_->launcher(), std::move(launching));
  return StartNode();
}

node::NodeConfig RealPeer::MakeNodeConfig(std::uint64_t last_incarnation) const {
  node::NodeConfig config;
  config.gossip = node::ToGossipConfig(configuration_);
  auto& membership = config.gossip.membership;
  membership.endpoint = endpoint_;
  membership.last_incarnation = last_incarnation;
  config.listing = {.endpoint = external_endpoint_, .always = configuration_.always_listed};
  config.channel = node::ToChannelSettings(configuration_);
  node::ScaleToProcessors(ProcessorsToUse(configuration_), config.channel.committer);
  config.channel.orderer_overrides = files_.overrides;
  node::MemoryBudget(configuration_).Fit(config);
  if (hooks_.node_config) hooks_.node_config(config);
  return config;
}

node::NodeSetup RealPeer::MakeNodeSetup() {
  node::NodeSetup setup{
      .transport = *transport_,
      .orderers = *orderers_,
      .crypto = *crypto_,
      .identity = local_->serialized_identity,
      .config = MakeNodeConfig(reserved_incarnation_ > 0 ? reserved_incarnation_ - 1 : durable_incarnation_),
      .wrap_network = Borrow(hooks_.network)};
  UseStoredMembers(setup.config.gossip.membership);
  UseStoredChannels(setup.config.gossip);
  if (configuration_.validation.enabled) {
    setup.services.emplace(
        node::ServiceSetup{.identity = {.msp = local_->msp,
                                        .identity = local_->serialized_identity,
                                        .crypto = *crypto_,
                                        .sign = EndorsingSignerOf(*local_),
                                        .signing_workers = token_work_ ? &token_work_->endorsements() : nullptr},
                           .chaincodes = {.launcher = chaincode_host_->launcher(),
                                          .packages = chaincode_host_->packages(),
                                          .chaincodes = chaincodes_.get()},
                           .control = &client_joins_,
                           .snapshots = &snapshots_,
                           .adjust = Borrow(hooks_.services_config)});
  }
  if (configuration_.relay_enabled) {
    const bool mutual_tls = configuration_.tls.enabled && configuration_.tls.client_auth_required;
    setup.relay = node::OrdererServicesConfig{
        .blocks = {.time_window = configuration_.authentication_time_window, .mutual_tls = mutual_tls},
        .envelopes = {.mutual_tls = mutual_tls}};
    node::MemoryBudget(configuration_).Fit(setup.relay->blocks);
  }
  return setup;
}

void RealPeer::AddFaults(node::HostCondition& condition) const {
  for (const PeerCertificate& certificate : certificates_.certificates()) {
    if (certificate.use == PeerCertificate::Use::kOperations || !certificates_.HasExpired(certificate)) continue;
    condition.faults.push_back({.component = "certificate", .reason = certificates_.Describe(certificate)});
  }
  if (std::string trouble = token_trouble(); !trouble.empty()) {
    condition.faults.push_back({.component = "token", .reason = std::move(trouble)});
  }
  for (const std::string& name : Channels()) {
    if (const std::string rollback = DescribeRollback(name); !rollback.empty()) {
      condition.faults.push_back({.component = "endorser", .reason = fmt::format("channel {}: {}", name, rollback)});
    }
  }
}

Result<void> RealPeer::StartNode() {
  crypto_ = std::make_unique<msp::MspMessageCrypto>(MakeEnvironment(), *local_);
  for (const auto& config : core_->channels().Configs()) crypto_->SetChannel(config->channel_id(), config);
  core_->CreateNode(MakeNodeSetup());
  pki_id_ = node()->pki_id();
  // The incarnation orders this run's gossip messages after those of earlier runs. It is stored before any peer hears
  // it, so that the next start after a crash uses a greater one, whatever the clock says.
  const std::uint64_t incarnation = node()->gossip().membership().incarnation();
  const std::uint64_t reserved = std::exchange(reserved_incarnation_, 0);
  if (auto written = incarnation == reserved ? Result<void>() : data_->WriteIncarnation(incarnation); !written) {
    StopNode();
    return written;
  }
  durable_incarnation_ = incarnation;
  membership_changes_ = node()->gossip().membership().OnChange([this] { PersistIncarnation(); });
  core_->StartNode(crypto_.get());
  const auto make_signer = [this]() -> node::FetchSigner {
    return {std::make_unique<msp::MspMessageCrypto>(MakeEnvironment(), *local_), local_->serialized_identity};
  };
  core_->Declare({.files = host_.files,
                  .orderers = *orderers_,
                  .make_signer = make_signer,
                  .packages = &chaincode_host_->packages(),
                  .read_file = ReadDeclaredBlock,
                  .read_package = ReadDeclaredPackage,
                  .read_authorities = ReadDeclaredAuthorities});
  return {};
}

// Stores the incarnation if it has grown. That happens when one of this peer's own messages with a later incarnation is
// received, because the file or the clock was set back.
void RealPeer::PersistIncarnation() {
  const std::uint64_t incarnation = node()->gossip().membership().incarnation();
  if (incarnation <= durable_incarnation_) return;
  durable_incarnation_ = incarnation;
  reserved_incarnation_ = 0;
  Run([data = data_.get(), incarnation] { return data->WriteIncarnation(incarnation); },
      [this](const Result<void>& written) {
        if (!written) log_.Warn("the incarnation is not stored: {}", written.error().message);
      });
}

// Stored members are only hints, so no failure stops the peer.
void RealPeer::UseStoredMembers(membership::MembershipConfig& config) {
  const auto stored = data_->ReadMembers();
  if (!stored) log_.Warn("the stored members are ignored: {}", stored.error().message);
  config.stored_members = stored.value_or("");
  config.store_members = [this](std::string text) {
    Run([data = data_.get(), text = std::move(text)] { return data->WriteMembers(text); },
        [this](const Result<void>& written) {
          if (!written) log_.Warn("the members are not stored: {}", written.error().message);
        });
  };
}

void RealPeer::UseStoredChannels(channel::GossipConfig& config) {
  const auto stored = data_->ReadAnnounced();
  if (!stored) log_.Warn("the names of former channels are ignored: {}", stored.error().message);
  config.stored_channels = stored.value_or("");
  config.store_channels = [this](std::string text) {
    Run([data = data_.get(), text = std::move(text)] { return data->WriteAnnounced(text); },
        [this](const Result<void>& written) {
          if (!written) log_.Warn("the names of the channels are not stored: {}", written.error().message);
        });
  };
}

void RealPeer::StopNode() {
  membership_changes_.Reset();
  core_->DestroyNode();
  crypto_.reset();
}

void RealPeer::Kill() {
  core_->EndDeclarations();
  StopNode();
  EndRenewal();
  chaincodes_.reset();
  chaincode_host_->Stop();
  orderers_.reset();
  transport_.reset();
  serving_.Reset();
  logged_server_.reset();
  server_.reset();
}

void RealPeer::BeginDrain(base::Task done) {
  if (!core_->is_listening()) return host_.loop.Post(std::move(done));
  EndRenewal();
  core_->BeginDrain(std::move(done));
}

void RealPeer::Stop(base::Task done) {
  if (!core_->is_listening()) return host_.loop.Post(std::move(done));
  core_->EndDeclarations();
  core_->StopServices();
  EndRenewal();
  membership_changes_.Reset();
  core_->Stop(lifetime_.Guard([this, done = std::move(done)]() mutable {
    Kill();
    chaincode_host_->AwaitContainers(std::move(done));
  }));
}

void RealPeer::Renew(const std::shared_ptr<const PeerFiles>& files, Done done) {
  if (files != nullptr) return Renew(*files, std::move(done));
  host_.loop.Post(lifetime_.Guard([done = std::move(done)]() mutable { done(std::unexpected(MissingPeerFiles())); }));
}

std::optional<std::uint64_t> RealPeer::Height(const std::string& channel) {
  const ledger::Ledger* ledger = FindLedger(channel);
  return ledger == nullptr ? std::nullopt : std::optional(ledger->height());
}

base::Handle RealPeer::ReadBlock(const std::string& channel, std::uint64_t number, BlockRead done) {
  const ledger::Ledger* ledger = FindLedger(channel);
  if (ledger == nullptr) {
    return host_.loop.After({}, [channel, done = std::move(done)]() mutable {
      done(Fail(ErrorCode::kNotFound, "the peer has not joined channel {}", channel));
    });
  }
  const node::Channel* joined = FindChannel(channel);
  // Only the ledger reports an error for a block that it does not have.
  const bool is_stored = number >= ledger->first_block() && number < ledger->height();
  if (joined == nullptr || !is_stored) return ledger->ReadBlock(number, std::move(done));
  return joined->ReadBlocks(number, number, 0,
                            [done = std::move(done)](Result<std::vector<base::Bytes>> blocks) mutable {
                              if (!blocks) return done(std::unexpected(blocks.error()));
                              done(std::move(blocks->front()));
                            });
}

bool RealPeer::running() const { return core_->node() != nullptr; }
node::Incarnation* RealPeer::node() { return core_->node(); }
PeerReadiness* RealPeer::readiness() { return core_->readiness(); }
const Declarations* RealPeer::declarations() const { return core_->declarations(); }

node::Channel* RealPeer::FindChannel(const std::string& channel) const {
  return running() ? core_->channels().Find(channel) : nullptr;
}

std::vector<node::Channel*> RealPeer::ActiveChannels() const {
  return running() ? core_->channels().All() : std::vector<node::Channel*>();
}

const node::ChannelChaincodes* RealPeer::FindChaincodes(const std::string& channel) const {
  const node::Channel* const found = FindChannel(channel);
  return found == nullptr ? nullptr : found->chaincodes();
}

const node::InvocableChaincodes* RealPeer::FindInvocable(const std::string& channel) const {
  const node::ChannelChaincodes* const found = FindChaincodes(channel);
  return found == nullptr ? nullptr : found->invocable();
}

base::Endpoint RealPeer::external_endpoint() const {
  return running() ? core_->node()->gossip().Self().external_endpoint : base::Endpoint();
}

std::string RealPeer::token_trouble() const { return token_work_ ? token_work_->trouble() : ""; }

bool RealPeer::HasChannel(const std::string& channel) const { return core_->channels().Has(channel); }
void RealPeer::JoinChannel(base::Bytes block, Joined done) {
  core_->channels().Join(std::move(block), std::move(done));
}
void RealPeer::JoinBySnapshot(std::string folder, Joined done) {
  core_->channels().JoinBySnapshot(std::move(folder), std::move(done));
}

Result<void> RealPeer::LeaveChannel(const std::string& channel) { return core_->channels().Leave(channel); }
void RealPeer::LeaveChannel(const std::string& channel, Done done) {
  core_->channels().Leave(channel, std::move(done));
}
std::vector<std::string> RealPeer::Channels() const { return core_->channels().Running(); }
const std::map<std::string, base::Error>& RealPeer::StoppedChannels() const { return core_->channels().stopped(); }
std::vector<std::string> RealPeer::OpeningChannels() const { return core_->channels().Opening(); }
const std::map<std::string, std::string>& RealPeer::LeftOutChannels() const { return core_->channels().left_out(); }
const std::vector<std::string>& RealPeer::PausedChannels() const { return core_->channels().paused(); }
std::vector<std::string> RealPeer::CertificateWarnings(const std::string& channel) const {
  return core_->channels().CertificateWarnings(channel);
}

void RealPeer::WhenOpen(base::Task done) { core_->channels().WhenOpen(std::move(done)); }
ledger::Ledger* RealPeer::FindLedger(const std::string& channel) { return core_->channels().FindLedger(channel); }
msp::ChannelConfigPtr RealPeer::FindConfig(const std::string& channel) const {
  return core_->channels().FindConfig(channel);
}

}  // namespace grapevine::runtime
