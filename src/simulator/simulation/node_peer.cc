#include "simulation/node_peer.h"

#include <utility>

#include "delivery/orderer_endpoints.h"
#include "msp/block.h"
#include "node/peer_core.h"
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

// Simulated configuration blocks need not be real ones, so each JoinedChannel says what they mean.
class NodePeer::Storage final : public node::ChannelHost {
 public:
  explicit Storage(NodePeer& peer) : peer_(peer), index_(*peer.index_) {}
  static std::string FolderOf(const std::string& name) { return "chains/" + name; }

  base::Result<Inventory> ListChannels() override {
    Inventory found;
    for (const auto& [name, channel] : peer_.channels_) {
      if (peer_.disk_.List(FolderOf(name))) found.joined.push_back(name);
    }
    return found;
  }

  std::string LedgerFolder(const std::string& name) const override { return FolderOf(name); }

  base::Result<node::StoredChannel> OpenLedger(const std::string& name, ledger::ChainStart start,
                                               const ledger::StopAsked& stop_asked) override {
    peer_.closed_ledgers_.erase(name);  // It holds the lock of the folder.
    auto opened = ledger::OpenLedger(
        peer_.disk_, index_, {FolderOf(name), name, {}, std::move(start), /*keeps_damaged_blocks=*/true}, stop_asked);
    if (!opened) return std::unexpected(opened.error());
    return node::StoredChannel{.ledger = std::move(*opened), .snapshot_config = {}};
  }

  // Joins within the call, because users of NodePeer expect the ledger, or the error, when Join or Start returns.
  base::Result<void> JoinNow(const JoinedChannel& channel) {
    if (!peer_.disk_.List(FolderOf(channel.name))) {
      GRAPEVINE_ASSIGN(auto&& stored, OpenLedger(channel.name, {}, {}));
      static_cast<void>(stored.ledger.store->Append({&channel.genesis, 1}));  // JoinIfMissing repeats a failed write.
    }
    peer_.core_->channels().OpenNow(channel.name);
    return {};
  }

  // Only declarations call this, with a block that they have checked.
  base::Result<std::string> ReadName(const base::Bytes& block, Relatives) override {
    return msp::InspectTransaction(msp::ParseBlock(block).value().transactions.at(0)).value().channel_id;
  }

  base::Result<msp::ChannelConfigPtr> Trust(const std::string& name, const node::StoredChannel&, Relatives,
                                            msp::MspMessageCrypto*) override {
    if (!peer_.channels_.contains(name)) return base::Fail(base::ErrorCode::kCancelled, "it was left meanwhile");
    return nullptr;
  }

  base::Result<msp::ChannelConfigPtr> Trust(const std::string& name, const base::Bytes& block, Relatives,
                                            msp::MspMessageCrypto*) override {
    JoinedChannel& channel = peer_.channels_.at(name);
    if (!channel.apply) {
      ++channel.configuration.join.sequence;
      return nullptr;
    }
    GRAPEVINE_ASSIGN(channel.configuration, channel.apply(block));
    return nullptr;
  }

  // The declared orderers are those of the configuration.
  node::AppliedConfiguration Describe(const std::string& name, const msp::ChannelConfigPtr&,
                                      const std::vector<delivery::OrdererAddress>&) override {
    return peer_.channels_.at(name).configuration;
  }

  base::Result<void> Attach(node::Incarnation& node, node::ChannelSetup setup) override {
    const JoinedChannel& channel = peer_.channels_.at(setup.name);
    const std::string& name = channel.name;
    setup.committed = [&peer = peer_, name](std::uint64_t number) {
      if (peer.committed_) peer.committed_(peer, name, number);
    };
    setup.private_data = peer_.private_data_.get();
    if (channel.validates) setup.state = &peer_.states_.try_emplace(name, peer_.disk_, "state/" + name).first->second;
    if (const auto& view_state = peer_.options_.view_state)
      setup.state_view = [&view_state, &of = setup.ledger] { return view_state(of); };
    auto joined = node.JoinChannel(std::move(setup));
    if (peer_.options_.is_fabric) peer_.AddModel(channel);
    return joined;
  }

  void Detach(const std::string& name, const std::shared_ptr<ledger::Ledger>& closed) override {
    peer_.closed_ledgers_[name] = closed;
  }

 private:
  NodePeer& peer_;
  base::KeyValueIndex& index_;
};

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
  configuration_ = options_.applications->configuration;
}

NodePeer::~NodePeer() { Destroy(); }

base::Result<void> NodePeer::OpenStores() {
  GRAPEVINE_ASSIGN(index_, disk_.OpenIndex("index"));
  GRAPEVINE_ASSIGN(private_data_, disk_.OpenIndex("private_data"));
  core_ = std::make_unique<node::PeerCore>(host_.environment(), configuration_);
  core_->SuperviseStores({.probe_index = [store = index_.get()] { return store->Write({}, true); },
                          .probe_private_data = [store = private_data_.get()] { return store->Write({}, true); }});
  const auto report = process_.emplace().Guard([this](const std::string& path, const base::Error& error) {
    using enum node::StoreKind;
    const node::StoreKind shared = path == "index" ? kBlockIndex : kPrivateData;
    core_->stores()->Handle({path.starts_with("state/") ? kWorldState : shared, {}, error});
  });
  disk_.OnIndexError([this, report](const std::string& path, const base::Error& error) {
    host_.executor().Post(std::bind_front(report, path, error));
  });
  return core_->OpenChannels(std::make_shared<Storage>(*this), /*in_background=*/false, options_.ledger);
}

base::Result<void> NodePeer::Start() {
  crypto_ = std::make_unique<SimulatedCrypto>(host_.environment(), authority_, identity_);
  dialer_ = std::make_unique<OrdererDialer>(host_);
  GRAPEVINE_TRY(OpenStores());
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
  control_ = std::make_unique<SimulatedServerControl>(world_.network(), host_);
  if (options_.applications) AddApplications(*options_.applications, setup);
  serving_ = core_->Listen({.server = host_.server(),
                            .control = *control_,
                            .processors = options_.host.workers,
                            .tracks_readiness = options_.applications.has_value()});
  core_->CreateNode(std::move(setup));
  last_incarnation_ = node().gossip().membership().incarnation();
  core_->StartNode(nullptr);
  if (declares_channels_) DeclareChannels();
  base::Result<void> outcome;
  for (const auto& [name, channel] : channels_) {
    if (declares_channels_ || core_->channels().Has(name)) continue;
    if (auto joined = Storage(*this).JoinNow(channel); !joined) outcome = std::move(joined);
    JoinIfMissing(name);
  }
  const auto& stopped = core_->channels().stopped();
  return stopped.empty() ? outcome : std::unexpected(stopped.begin()->second);
}

// The entries of a user's configuration are replaced, because they name real files and hosts.
void NodePeer::DeclareChannels() {
  configuration_.declared_chaincodes.clear();
  configuration_.declared_channels.clear();
  for (const auto& [name, channel] : channels_) {
    configuration_.declared_channels.push_back({.name = name});
    const auto sources = delivery::OrdererAddresses(channel.configuration.orderers, options_.channel.orderer_overrides);
    for (const auto& source : sources) configuration_.declared_channels.back().orderers.push_back(source.endpoint);
  }
  const auto make_signer = [this]() -> node::FetchSigner {
    return {std::make_unique<SimulatedCrypto>(host_.environment(), authority_, identity_), identity_};
  };
  core_->Declare({.files = disk_, .orderers = *dialer_, .make_signer = make_signer});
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

bool NodePeer::running() const { return core_ && core_->node() != nullptr; }
node::Incarnation& NodePeer::node() { return *core_->node(); }
node::Channel* NodePeer::Find(const std::string& channel) {
  return running() ? core_->channels().Find(channel) : nullptr;
}
bool NodePeer::is_ready() { return running() && options_.applications && core_->readiness()->Check().empty(); }

void NodePeer::Drain(base::Task done) {
  core_->BeginDrain([this, done = std::move(done)]() mutable {
    fabric_channels_.clear();
    core_->Stop([this, stopped = std::move(done)]() mutable {
      Crash(CrashKind::kProcess);
      stopped();
    });
  });
}

void NodePeer::Stop() {
  if (core_) core_->StopServices();
  // Jobs that have begun go on.
  left_.push_back(std::move(index_));
  left_.push_back(std::move(private_data_));
  Destroy();
}

void NodePeer::Destroy() {
  process_.reset();
  join_retries_.clear();
  fabric_channels_.clear();
  serving_.Reset();
  control_.reset();
  packages_.reset();
  launcher_.reset();
  core_.reset();
  closed_ledgers_.clear();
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

void NodePeer::LoseVolume() {
  if (host_.process_up()) Crash(CrashKind::kProcess);
  disk_.Wipe();
  last_incarnation_ = 0;
  stored_members_.clear();
  stored_channels_.clear();
  declares_channels_ = true;
}

base::Result<void> NodePeer::Join(JoinedChannel channel) {
  const std::string name = channel.name;
  channels_[name] = std::move(channel);
  if (!running()) return {};
  const auto joined = Storage(*this).JoinNow(channels_.at(name));
  JoinIfMissing(name);
  const auto& stopped = core_->channels().stopped();
  return stopped.contains(name) ? std::unexpected(stopped.at(name)) : joined;
}

// Acts as an administrator, who repeats a join that has failed.
void NodePeer::JoinIfMissing(const std::string& name) {
  if (!channels_.contains(name) || core_->channels().Has(name)) return;
  core_->channels().JoinAs(name, channels_.at(name).genesis, [this, name](const base::Result<std::string>& joined) {
    if (joined) return;
    host_.environment().log.Warn("{}", joined.error().message);
    join_retries_[name] =
        host_.executor().After(node::ChannelTable::kOpeningRetry, [this, name] { JoinIfMissing(name); });
  });
}

void NodePeer::Leave(const std::string& channel) {
  fabric_channels_.erase(channel);
  if (core_) (void)core_->channels().Leave(channel);  // It fails only if the channel is not joined.
  closed_ledgers_.erase(channel);
  channels_.erase(channel);
}

// Fabric's client for a BFT ordering service asks for the block that it expects, as Grapevine's does.
void NodePeer::AddModel(const JoinedChannel& channel) {
  const node::ChannelSettings& config = options_.channel;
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
  const node::Channel* const joined = Find(channel);
  return joined != nullptr && ((model != nullptr && model->is_delivering()) || joined->status().leader);
}

std::uint64_t NodePeer::height(const std::string& channel) const {
  if (const auto* found = core_ ? core_->channels().FindLedger(channel) : nullptr) return found->height();
  return closed_ledgers_.contains(channel) ? closed_ledgers_.at(channel)->height() : 0;
}

const ledger::Ledger& NodePeer::ledger(const std::string& channel) const {
  if (const auto* found = core_ ? core_->channels().FindLedger(channel) : nullptr) return *found;
  return *closed_ledgers_.at(channel);
}

}  // namespace grapevine::simulation
