#include "app/dev/dev_network.h"

#include <fmt/ostream.h>

#include <algorithm>
#include <utility>

#include "app/dev/transaction_list.h"
#include "app/printable.h"
#include "node/channel_peer.h"
#include "runtime/configuration_file.h"

namespace grapevine::app {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// Nodes of one process find each other at once; without progress for so long something is wrong.
constexpr base::Duration kReadyTimeout = std::chrono::seconds(60);
constexpr base::Duration kDebuggingTimeout = std::chrono::hours(24);

// Chaincodes get the developer's environment, without what is meant for clients and for chaincodes that are services.
std::vector<std::string> InheritedVariables() {
  std::vector<std::string> names;
  for (const auto& [name, unused] : runtime::ReadProcessEnvironment()) {
    if (!name.starts_with("CORE_PEER_") && name != "CHAINCODE_SERVER_ADDRESS") names.push_back(name);
  }
  return names;
}

}  // namespace

DevNetwork::DevNetwork(const DevWorld& world, const testnet::Network& identities, DevNetworkOptions options)
    : world_(world), identities_(identities), options_(std::move(options)) {}

DevNetwork::~DevNetwork() { shows_warnings_ = false; }

Result<std::unique_ptr<DevLog>> DevNetwork::OpenLog(const std::string& node, const std::string& shown) {
  auto spec = runtime::ParseLogSpec(runtime::ReadVariable(runtime::ReadProcessEnvironment(), "FABRIC_LOGGING_SPEC"));
  if (!spec) return base::Wrap(spec.error(), "FABRIC_LOGGING_SPEC");
  const auto show = [this, shown](std::string_view source, std::string_view line) {
    // A chaincode is the developer's own program, and may colour its lines.
    fmt::print(world_.terminal, "[{} {}] {}\n", source, shown, line);
    world_.terminal.flush();
  };
  const auto warn = [this, show](std::string_view line) {
    if (shows_warnings_) show("node", Printable(line));
  };
  return std::make_unique<DevLog>(world_.layout.Log(node), std::move(*spec),
                                  DevLog::Listener{.chaincode_said = show, .warned = warn});
}

runtime::PeerHost DevNetwork::HostOf(DevLog& log) const {
  return {.loop = world_.waiter.loop(), .workers = world_.workers, .files = world_.files, .log = log};
}

Result<void> DevNetwork::Start() {
  auto log = OpenLog(DevLayout::kOrdererName, "orderer");
  if (!log) return std::unexpected(log.error());
  orderer_log_ = std::move(*log);
  if (auto started = StartOrderer(); !started) return started;
  for (std::size_t i = 0; i < world_.plan.organizations.size(); ++i) {
    if (auto started = StartPeer(i); !started) return base::Wrap(started.error(), "{}", DevLayout::PeerName(i));
  }
  return {};
}

Result<void> DevNetwork::StartOrderer() {
  const testnet::Organization& organization = identities_.orderer_organization();
  const testnet::Member& member = organization.nodes.front();
  auto orderer = runtime::Orderer::Open(
      HostOf(*orderer_log_), {.msp_id = organization.msp_id,
                              .msp = testnet::LocalMspFolder(organization, member),
                              .tls_certificate = member.tls_certificate,
                              .tls_key = member.tls_key.PrivatePem(),
                              .admin_client_authorities = {organization.tls_ca.certificate},
                              .listen_address = fmt::format("127.0.0.1:{}", world_.plan.orderer_port),
                              .admin_listen_address = fmt::format("127.0.0.1:{}", world_.plan.orderer_admin_port),
                              .data_folder = world_.layout.Node(DevLayout::kOrdererName) + "/data",
                              .block_time = options_.block_time,
                              .is_hurried = [this] { return is_hurried_; }});
  if (!orderer) return base::Wrap(orderer.error(), "{}", DevLayout::kOrdererName);
  orderer_ = std::move(*orderer);
  return {};
}

Result<void> DevNetwork::StartPeer(std::size_t organization) {
  const std::string name = DevLayout::PeerName(organization);
  // The developer's CORE_PEER_ variables are for clients: they must not reach the peers.
  auto loaded = runtime::LoadConfiguration(world_.layout.Node(name) + "/core.yaml", {});
  if (!loaded) return std::unexpected(loaded.error());
  config::Configuration& configuration = loaded->reading.configuration;
  configuration.chaincode.builders.at(0).variables = InheritedVariables();
  if (options_.is_debugging) {
    configuration.chaincode.execute_timeout = configuration.gateway_endorsement_timeout = kDebuggingTimeout;
  }
  auto files = runtime::LoadPeerFiles(configuration);
  if (!files) return std::unexpected(files.error());
  auto log = OpenLog(name, world_.plan.organizations[organization].msp_id);
  if (!log) return std::unexpected(log.error());
  DevPeer& node = *peers_.emplace_back(std::make_unique<DevPeer>());
  node.log = std::move(*log);
  runtime::PeerHooks hooks;
  hooks.node_config = [this](node::NodeConfig& config) {
    config.channel.follower.ordered_height = [this](const std::string& channel) {
      return orderer_ ? orderer_->height(channel) : 0;
    };
  };
  auto peer = runtime::Peer::Open(
      HostOf(*node.log),
      {.configuration = std::move(configuration), .files = std::move(*files), .hooks = std::move(hooks), .seed = {}});
  if (!peer) return std::unexpected(peer.error());
  node.peer = std::move(*peer);
  if (auto started = node.peer->Start(); !started) return started;
  return Serve(organization);
}

Result<void> DevNetwork::Serve(std::size_t organization) {
  DevPeer& node = *peers_[organization];
  runtime::EventLoop& loop = world_.waiter.loop();
  auto admin =
      AdminService::Listen(loop, *node.peer, node.peer->configuration().admin_socket, options_.program.version);
  if (!admin) return std::unexpected(admin.error());
  node.admin = std::move(*admin);
  runtime::OperationsSources sources = runtime::ShowPeer(loop, *node.peer, node.log->output(), options_.program);
  const auto list = std::make_shared<TransactionList>([this, organization] { return FindFollower(organization); },
                                                      std::to_string(loop.WallNow().time_since_epoch().count()));
  sources.transactions = [list](std::string_view since) { return list->Answer(since); };
  sources.when_transactions_are_read = [list](base::Task ready) { return list->WhenRead(std::move(ready)); };
  auto operations = runtime::OperationsServer::Listen(
      loop, {.listen_address = node.peer->configuration().operations.listen_address, .tls = {}, .limits = {}},
      std::move(sources));
  if (!operations) return std::unexpected(operations.error());
  node.operations = std::move(*operations);
  return {};
}

Result<void> DevNetwork::Join(const std::string& block, const std::string& snapshot) {
  const auto ordered = world_.waiter.For<std::string>(
      [&](auto done) {
        orderer_->JoinChannel(base::Bytes(block), std::move(done));
        return base::Handle();
      },
      kReadyTimeout, "the ordering node");
  if (!ordered) return base::Wrap(ordered.error(), "{}", DevLayout::kOrdererName);
  std::size_t pending = peers_.size();
  Result<void> outcome;
  const base::Lifetime waiting;
  for (const auto& node : peers_) {
    auto done = waiting.Guard([&, name = node->peer->configuration().id](const Result<std::string>& joined) {
      --pending;
      if (!joined) outcome = base::Wrap(joined.error(), "{}", name);
    });
    snapshot.empty() ? node->peer->JoinChannel(base::Bytes(block), std::move(done))
                     : node->peer->JoinBySnapshot(snapshot, std::move(done));
  }
  const auto waited = world_.waiter.Until([&] { return pending == 0; }, Waiter::kForever, "the peers");
  return waited ? outcome : waited;
}

follower::Follower* DevNetwork::FindFollower(std::size_t organization) {
  node::Node* const running = peer(organization).node();
  node::ChannelPeer* const channel = running == nullptr ? nullptr : running->FindChannel(world_.plan.channel);
  return channel == nullptr ? nullptr : channel->follower();
}

std::string DevNetwork::FindOwnObstacle(std::size_t organization, const std::vector<std::string>& chaincodes) {
  const follower::Follower* const follower = FindFollower(organization);
  if (follower == nullptr) return "is not in the channel";
  if (follower->height() < height() || follower->height() == 0) return "has not judged all blocks";
  const auto* const invocable = peer(organization).chaincodes()->Find(world_.plan.channel);
  if (invocable == nullptr) return "does not know the channel's chaincodes";
  for (const std::string& name : chaincodes) {
    if (!invocable->contains(name)) return "cannot execute the chaincode " + name;
  }
  return {};
}

std::string DevNetwork::FindUnknownPeer(std::size_t organization, const std::vector<std::string>& chaincodes) {
  const auto others = peer(organization).node()->gossip().PeersOfChannel(world_.plan.channel);
  for (const DevOrganization& other : world_.plan.organizations) {
    if (&other == &world_.plan.organizations[organization]) continue;
    const auto member = std::ranges::find_if(others, [&](const channel::ChannelMember& known) {
      return known.peer.endpoint == DevAddress(other.peer_port);
    });
    if (member == others.end()) return "does not see the peer of " + other.msp_id;
    for (const std::string& name : chaincodes) {
      if (std::ranges::count(member->properties.chaincodes, name, &wire::Chaincode::name) > 0) continue;
      return fmt::format("has not heard that {} has the chaincode {}", other.msp_id, name);
    }
  }
  return {};
}

Result<void> DevNetwork::AwaitEach(const std::function<std::string(std::size_t)>& find_obstacle, base::Duration limit) {
  for (std::size_t i = 0; i < peers_.size(); ++i) {
    const auto find_trouble = [&]() -> std::string {
      const auto& stopped = peer(i).StoppedChannels();
      if (stopped.contains(world_.plan.channel)) return stopped.at(world_.plan.channel).message;
      const follower::Follower* const follower = FindFollower(i);
      return follower != nullptr && follower->status().is_trouble() ? follower->status().reason : "";
    };
    auto waited =
        world_.waiter.Until([&] { return !find_trouble().empty() || find_obstacle(i).empty(); }, limit, "a peer");
    if (!waited && waited.error().code == ErrorCode::kCancelled) return waited;
    if (!waited) return Fail(ErrorCode::kTimeout, "{} {}", DevLayout::PeerName(i), find_obstacle(i));
    if (!find_trouble().empty()) return Fail(ErrorCode::kUnavailable, "{}: {}", DevLayout::PeerName(i), find_trouble());
  }
  return {};
}

Result<void> DevNetwork::AwaitReady(const std::vector<std::string>& chaincodes) {
  // Taking over a large snapshot shows no progress.
  Result<void> ready = AwaitEach([&](std::size_t i) { return FindOwnObstacle(i, chaincodes); },
                                 world_.plan.snapshot_hash.empty() ? kReadyTimeout : Waiter::kForever);
  const auto find_unmet = [&](std::size_t i) {
    return peer(i).node()->gossip().Peers().size() + 1 < peers_.size() ? "has not met all other peers" : "";
  };
  if (ready) ready = AwaitEach(find_unmet, kReadyTimeout);
  if (!ready) return ready;
  // What a peer said before it met the others would reach them only with the next round, seconds later.
  for (const auto& node : peers_) node->peer->chaincodes()->Advertise(world_.plan.channel);
  ready = AwaitEach([&](std::size_t i) { return FindUnknownPeer(i, chaincodes); }, kReadyTimeout);
  shows_warnings_ = ready.has_value();
  return ready;
}

base::Handle DevNetwork::Hurry() {
  is_hurried_ = true;
  return base::Handle([this] { is_hurried_ = false; });
}

Result<void> DevNetwork::WhileClosed(const std::function<Result<void>()>& change) {
  std::size_t busy = peers_.size();
  const base::Lifetime waiting;
  for (const auto& node : peers_) node->peer->HoldCalls(waiting.Guard([&] { --busy; }));
  if (auto waited = world_.waiter.Until([&] { return busy == 0; }, Waiter::kForever, "calls"); !waited) return waited;

  shows_warnings_ = false;
  is_broken_ = true;
  for (const auto& node : peers_) {
    node->operations.reset();
    node->admin.reset();
    node->peer->Suspend();
  }
  orderer_.reset();
  // The results of jobs may hold databases open until the loop has dropped them.
  auto idle = world_.waiter.Until([this] { return world_.workers.in_flight() == 0; }, Waiter::kForever, "the workers");
  if (!idle) return idle;
  for (const auto& node : peers_) node->peer->CloseDataFolder();
  Result<void> changed = change();
  Result<void> opened = StartOrderer();
  for (std::size_t i = 0; opened && i < peers_.size(); ++i) {
    opened = peer(i).Resume();
    if (opened) opened = Serve(i);
  }
  is_broken_ = !opened;
  return opened ? changed : opened;
}

}  // namespace grapevine::app
