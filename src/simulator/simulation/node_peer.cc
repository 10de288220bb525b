#include "simulation/node_peer.h"

#include <utility>

namespace grapevine::simulation {

namespace {

// Identities of the simulated world have no certificates: everybody may read.
base::Result<base::WallTime> AdmitReader(const msp::ChannelConfig&, const std::string&, const msp::SignedData&) {
  return base::WallTime::max();
}

}  // namespace

NodePeer::NodePeer(World& world, Authority& authority, NodePeerOptions options)
    : world_(world),
      authority_(authority),
      options_(std::move(options)),
      host_(world_.AddHost(options_.name, options_.host)),
      identity_(authority.Issue(options_.organization, options_.name)) {
  options_.gossip.membership.endpoint = host_.endpoint();
  if (options_.has_external_endpoint) options_.gossip.membership.external_endpoint = host_.endpoint();
  for (const auto& endpoint : options_.bootstrap) {
    if (endpoint != host_.endpoint()) options_.gossip.membership.bootstrap.push_back(endpoint);
  }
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
  config.gossip.membership.last_incarnation = last_incarnation_;
  config.gossip.membership.stored_members = stored_members_;
  config.gossip.membership.store_members = [this](std::string text) { stored_members_ = std::move(text); };
  if (options_.is_relay) {
    relay_ = std::make_unique<node::OrdererServices>(
        host_.environment(), host_.server(), *dialer_,
        node::OrdererServicesConfig{.blocks = {}, .envelopes = {}, .check_reader = AdmitReader});
  }
  node_ = std::make_unique<node::Node>(host_.environment(),
                                       node::NodeParts{.transport = host_.transport(),
                                                       .server = host_.server(),
                                                       .crypto = *crypto_,
                                                       .orderers = *dialer_,
                                                       .relay = relay_.get()},
                                       identity_, config);
  last_incarnation_ = node_->gossip().membership().incarnation();
  node_->Start();
  for (const auto& [name, channel] : channels_) {
    if (auto opened = Open(name); !opened) return opened;
  }
  return {};
}

void NodePeer::Stop() {
  if (relay_) relay_->Stop();
  // Jobs that have begun go on.
  left_.push_back(std::move(index_));
  left_.push_back(std::move(private_data_));
  Destroy();
}

void NodePeer::Destroy() {
  genesis_commits_.clear();
  node_.reset();
  relay_.reset();
  ledgers_.clear();
  index_.reset();
  private_data_.reset();
  dialer_.reset();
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
  if (running()) node_->LeaveChannel(channel);
  ledgers_.erase(channel);
  channels_.erase(channel);
}

base::Result<void> NodePeer::Open(const std::string& name) {
  auto opened =
      ledger::Ledger::Open(host_.environment(), disk_, *index_,
                           {.folder = "chains/" + name, .channel = name, .limits = {}, .start = {}}, options_.ledger);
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
  (void)node_->JoinChannel(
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
