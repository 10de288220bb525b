#include "simulation/node_peer.h"

#include <utility>

#include "delivery/orderer_endpoints.h"
#include "node/peer_assembly.h"
#include "node/serving/peer_readiness.h"
#include "simulation/model_fabric_channel.h"
#include "simulation/server_control.h"

namespace grapevine::simulation {

namespace {

// Identities of the simulated world have no certificates: everybody may read.
base::Result<base::WallTime> AdmitReader(const msp::ChannelConfig&, const std::string&, const msp::SignedData&) {
  return base::WallTime::max();
}

// The services of other peers check this peer's requests with real MSPs, so those need real signatures.
class ServiceCrypto final : public SimulatedCrypto {
 public:
  ServiceCrypto(Host& host, const Authority& authority, const ApplicationOptions& applications)
      : SimulatedCrypto(host.environment(), authority, applications.identity), host_(host), sign_(applications.sign) {}

  base::Handle Sign(base::Bytes message, msp::Done<base::Bytes> done) override {
    return host_.workers().Run(
        base::WorkKind::kSign, [sign = sign_, message = std::move(message)] { return sign(message); }, std::move(done));
  }

 private:
  Host& host_;
  msp::Signer sign_;
};

}  // namespace

NodePeer::NodePeer(World& world, Authority& authority, NodePeerOptions options)
    : world_(world),
      authority_(authority),
      options_(std::move(options)),
      host_(world_.AddHost(options_.name, options_.host)),
      identity_(options_.applications && options_.applications->gossips_with_identity
                    ? authority.Adopt(options_.organization, options_.applications->identity)
                    : authority.Issue(options_.organization, options_.name)) {
  options_.gossip.membership.endpoint = host_.endpoint();
  if (options_.has_external_endpoint) options_.gossip.membership.external_endpoint = host_.endpoint();
  for (const auto& endpoint : options_.bootstrap) {
    if (endpoint != host_.endpoint()) options_.gossip.membership.bootstrap.push_back(endpoint);
  }
  if (!options_.applications) return;
  options_.applications->configuration.organization = options_.organization;
  options_.applications->configuration.gossip.external_endpoint = options_.gossip.membership.external_endpoint;
}

NodePeer::~NodePeer() { Destroy(); }

base::Result<void> NodePeer::Start() {
  crypto_ = std::make_unique<SimulatedCrypto>(host_.environment(), authority_, identity_);
  dialer_ = std::make_unique<OrdererDialer>(host_);
  auto index = disk_.OpenIndex("index");
  if (!index) return std::unexpected(index.error());
  index_ = std::move(*index);
  auto private_data = disk_.OpenIndex("private_data");
  if (!private_data) return std::unexpected(private_data.error());
  private_data_ = std::move(*private_data);
  node::NodeConfig config{.gossip = options_.gossip, .channel = options_.channel};
  if (options_.is_fabric) ConfigureAsFabric(config, /*is_strict=*/options_.fabric_version > 0);
  election_delay_ = {};
  if (std::exchange(options_.lets_others_lead, false)) {
    election::ElectionConfig& election = config.channel.election;
    election_delay_ = election.membership_sample_interval = election.startup_grace_period = std::chrono::minutes(1);
  }
  config.gossip.membership.last_incarnation = last_incarnation_;
  config.gossip.membership.stored_members = stored_members_;
  config.gossip.membership.store_members = [this](std::string text) { stored_members_ = std::move(text); };
  config.gossip.stored_channels = stored_channels_;
  config.gossip.store_channels = [this](std::string text) { stored_channels_ = std::move(text); };
  node::NodeSetup setup{.transport = host_.transport(),
                        .orderers = *dialer_,
                        .crypto = *crypto_,
                        .identity = identity_,
                        .config = std::move(config)};
  if (options_.is_relay)
    setup.relay = node::OrdererServicesConfig{.blocks = {}, .envelopes = {}, .check_reader = AdmitReader};
  static const config::Configuration kDefaults;
  control_ = std::make_unique<SimulatedServerControl>(world_.network(), host_);
  node::AssemblyHost host{.configuration = options_.applications ? options_.applications->configuration : kDefaults,
                          .server = host_.server(),
                          .control = *control_,
                          .processors = options_.host.workers};
  if (options_.applications) {
    AddApplications(*options_.applications, setup);
    host.condition = [] { return node::HostCondition(); };
  }
  assembly_ = std::make_unique<node::PeerAssembly>(host_.environment(), std::move(host));
  assembly_->CreateNode(std::move(setup));
  last_incarnation_ = node().gossip().membership().incarnation();
  node().Start();
  if (channels_.empty() && options_.applications) assembly_->services()->OfferQueries();
  for (const auto& [name, channel] : channels_) {
    if (auto opened = Open(name); !opened) return opened;
  }
  return {};
}

void NodePeer::AddApplications(const ApplicationOptions& applications, node::NodeSetup& setup) {
  service_crypto_ = std::make_unique<ServiceCrypto>(host_, authority_, applications);
  launcher_ = applications.make_launcher(host_);
  packages_ = std::make_unique<chaincode::InstalledPackages>(host_.environment(), disk_, "chaincodes",
                                                             chaincode::PackageList(applications.packages), nullptr);
  setup.config.listing = {.endpoint = applications.configuration.gossip.external_endpoint,
                          .always = applications.configuration.always_listed};
  setup.services.emplace(node::ServiceSetup{.identity = {.msp = applications.msp,
                                                         .identity = applications.identity,
                                                         .crypto = *service_crypto_,
                                                         .sign = applications.sign},
                                            .chaincodes = {.launcher = *launcher_, .packages = *packages_},
                                            .adjust = applications.adjust});
}

bool NodePeer::running() const { return assembly_ && assembly_->node() != nullptr; }
node::Node& NodePeer::node() { return *assembly_->node(); }
bool NodePeer::is_ready() { return running() && options_.applications && assembly_->readiness()->Check().empty(); }

void NodePeer::Drain(base::Task done) {
  assembly_->BeginDrain([this, done = std::move(done)]() mutable {
    genesis_commits_.clear();
    fabric_channels_.clear();
    assembly_->Stop([this, stopped = std::move(done)]() mutable {
      Crash(CrashKind::kProcess);
      stopped();
    });
  });
}

void NodePeer::Stop() {
  if (assembly_) assembly_->StopServices();
  // Jobs that have begun go on.
  left_.push_back(std::move(index_));
  left_.push_back(std::move(private_data_));
  Destroy();
}

void NodePeer::Destroy() {
  genesis_commits_.clear();
  fabric_channels_.clear();
  assembly_.reset();
  control_.reset();
  packages_.reset();
  launcher_.reset();
  ledgers_.clear();
  index_.reset();
  private_data_.reset();
  dialer_.reset();
  service_crypto_.reset();
  crypto_.reset();
}

void NodePeer::Crash(CrashKind kind) {
  host_.Crash(kind);
  if (!disk_.crashed()) disk_.Crash();
  crash_ = kind;
  Destroy();
}

base::Result<void> NodePeer::Restart(Unsynced fate) {
  if (host_.process_up()) host_.Crash(CrashKind::kProcess);
  host_.Restart();
  left_.clear();
  if (disk_.crashed()) disk_.Restart(crash_ == CrashKind::kProcess ? Unsynced::kKept : fate, world_.random());
  return Start();
}

base::Result<void> NodePeer::Join(JoinedChannel channel) {
  const std::string name = channel.name;
  channels_[name] = std::move(channel);
  return running() ? Open(name) : base::Result<void>();
}

void NodePeer::Leave(const std::string& channel) {
  fabric_channels_.erase(channel);
  if (running()) node().LeaveChannel(channel);
  ledgers_.erase(channel);
  channels_.erase(channel);
}

base::Result<void> NodePeer::Open(const std::string& name) {
  auto opened = ledger::Ledger::Open(
      host_.environment(), disk_, *index_,
      {.folder = "chains/" + name, .channel = name, .limits = {}, .start = {}, .keeps_damaged_blocks = true},
      options_.ledger);
  if (!opened) return std::unexpected(opened.error());
  ledger::Ledger& ledger = *(ledgers_[name] = std::move(*opened));
  if (ledger.height() > 0) {
    TakePart(name);
    return {};
  }
  genesis_commits_[name] = ledger.Commit(channels_.at(name).genesis, [this, name](const base::Result<void>& stored) {
    if (stored) TakePart(name);  // else the height says it
  });
  return {};
}

void NodePeer::TakePart(const std::string& name) {
  JoinedChannel& channel = channels_.at(name);
  privatedata::GetCommittedChain judged;
  if (options_.judge) judged = [this, ledger = ledgers_.at(name).get()] { return options_.judge(*ledger); };
  (void)node().JoinChannel(
      {.name = name,  // joined once per start, so that it cannot fail
       .ledger = *ledgers_.at(name),
       .configuration = channel.configuration,
       .apply = [this, &channel](const base::Bytes& block) { return Apply(channel, block); },
       .committed =
           [this, name](std::uint64_t number) {
             if (committed_) committed_(*this, std::string(name), number);
           },
       .private_data = private_data_.get(),
       .state = channel.judges ? &states_.try_emplace(name, disk_, "state/" + name).first->second : nullptr,
       .judged = std::move(judged)});
  if (options_.is_fabric) AddModel(channel);
}

// Fabric's client for a BFT ordering service asks for the block that it expects, as Grapevine's does.
void NodePeer::AddModel(const JoinedChannel& channel) {
  const node::ChannelPeerConfig& config = options_.channel;
  const delivery::OrdererSources& sources = channel.configuration.orderers;
  std::optional<ModelFabricDelivery::Setup> delivery;
  if (options_.fabric_version > 0 && !delivery::IsByzantine(config.deliver, sources)) {
    delivery.emplace(ModelFabricDelivery::Setup{
        .context = {host_.environment(), *dialer_, *crypto_, channel.name, identity_, config.deliver.conn_timeout},
        .orderers = delivery::OrdererAddresses(sources, config.orderer_overrides),
        .config = config.deliver,
        .counts_blocks = options_.fabric_version >= 3});
  }
  const auto& model = fabric_channels_[channel.name] = std::make_unique<ModelFabricChannel>(
      host_.environment(), node(), channel.name, config, election_delay_, std::move(delivery));
  if (options_.fabric_version > 0 && config.election.org_leader) model->SetLeader(true);
}

ModelFabricChannel* NodePeer::FindModel(const std::string& channel) {
  const auto found = fabric_channels_.find(channel);
  return found == fabric_channels_.end() ? nullptr : found->second.get();
}

bool NodePeer::Leads(const std::string& channel) {
  const ModelFabricChannel* const model = FindModel(channel);
  const node::ChannelPeer* const joined = Find(channel);
  return joined != nullptr && ((model != nullptr && model->is_delivering()) || joined->status().leader);
}

base::Result<node::AppliedConfiguration> NodePeer::Apply(JoinedChannel& channel, const base::Bytes& block) {
  auto next = channel.configuration;
  ++next.join.sequence;
  if (channel.apply) {
    auto applied = channel.apply(block);
    if (!applied) return applied;
    next = std::move(*applied);
  }
  channel.configuration = next;
  return next;
}

std::uint64_t NodePeer::height(const std::string& channel) const {
  const auto found = ledgers_.find(channel);
  return found == ledgers_.end() ? 0 : found->second->height();
}

}  // namespace grapevine::simulation
