#include "dev/dev_nodes.h"

#include <fmt/ostream.h>
#include <unistd.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "client/printable.h"
#include "dev/control/cut_blocks.h"
#include "dev/control/proposal_guard.h"
#include "dev/dev_addresses.h"
#include "dev/dev_files.h"
#include "dev/page/ledger_page.h"
#include "dev/running_networks.h"
#include "node/channel.h"
#include "rpc/socket_owner.h"
#include "runtime/configuration_file.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// Nodes of one process find each other at once; without progress for so long something is wrong.
constexpr base::Duration kReadyTimeout = std::chrono::seconds(60);
// A peer that lacks more private write sets, as after a join from a snapshot, would delay each start by seconds.
constexpr std::uint64_t kMaxAwaitedSets = 1000;
constexpr base::Duration kDebuggingTimeout = std::chrono::hours(24);
// A test may fake its clock, and a stream that is kept repeats its old request. base::WallTime holds no wider window.
constexpr base::Duration kDevTimeWindow = std::chrono::years(200);

// A chaincode gets calls with their transient data, so it must be a process of this user or of root.
Result<void> AdmitOwnChaincode(const base::Endpoint& client, const base::Endpoint& server) {
  if (rpc::IsOwnClient(client, server)) return {};
  return Fail(ErrorCode::kDenied,
              "it is not a process of the user who has started the development network: run it as user {}", geteuid());
}

// Returns the only variables that reach the peers.
auto PeerVariables() {
  auto variables = runtime::ReadProcessEnvironment();
  std::erase_if(variables, [](const auto& variable) {
    return variable.first != "CORE_CHAINCODE_EXECUTETIMEOUT" && variable.first != "CORE_GRAPEVINE_ACCEPTSHORTHISTORIES";
  });
  return variables;
}

// Returns what fills the places of a service's connection.json. As in the test network, `peername` is peer0org1 and so
// on, unless the developer's variable has one. A variable that is no JSON object is refused when a package needs it.
std::string ServiceValuesOf(const DevNode& peer, const DevOrganization& organization) {
  std::string given = runtime::ReadVariable(runtime::ReadProcessEnvironment(), "CHAINCODE_AS_A_SERVICE_BUILDER_CONFIG");
  auto values = given.empty() ? nlohmann::json::object() : nlohmann::json::parse(given, nullptr, false);
  if (!values.is_object()) return given;
  values.emplace("peername", peer.name.substr(0, peer.name.find('.')) + organization.label());
  return CompactJson(values);
}

// Two anchor peers that start together would call each other, and TLS handshakes take most of the start of a large
// network. So of two anchor peers only the later one in the plan calls.
void DropLaterAnchors(const DevPlan& plan, std::size_t index, std::vector<membership::AnchorPeer>& anchors) {
  if (std::ranges::count(anchors, plan.Announced(plan.peers[index].port), &membership::AnchorPeer::endpoint) == 0)
    return;
  std::set<std::string> later;
  for (std::size_t i = index + 1; i < plan.peers.size(); ++i) later.insert(plan.Announced(plan.peers[i].port));
  std::erase_if(anchors, [&](const membership::AnchorPeer& anchor) { return later.contains(anchor.endpoint); });
}

}  // namespace

std::vector<std::string> InheritedVariables() {
  std::vector<std::string> names;
  for (const auto& [name, unused] : runtime::ReadProcessEnvironment()) {
    if (!name.starts_with("CORE_PEER_") && name != "CHAINCODE_SERVER_ADDRESS") names.push_back(name);
  }
  return names;
}

DevNodes::DevNodes(const DevWorld& world, DevNodesOptions options) : world_(world), options_(std::move(options)) {
  for (const DevChannel& channel : world_.plan.channels) {
    for (const std::string& name : channel.peers) planned_[channel.name].push_back(world_.plan.PeerIndex(name));
  }
}

DevNodes::~DevNodes() { shows_warnings_ = false; }

Result<std::unique_ptr<DevLog>> DevNodes::OpenLog(const std::string& node, const std::string& shown, DevPeer* of) {
  auto spec = runtime::ParseLogSpec(runtime::ReadVariable(runtime::ReadProcessEnvironment(), "FABRIC_LOGGING_SPEC"));
  if (!spec) return base::Wrap(spec.error(), "FABRIC_LOGGING_SPEC");
  const auto show = [this, shown](std::string_view source, std::string_view line) {
    // A chaincode is the developer's own program, and may colour its lines.
    fmt::print(world_.terminal, "[{} {}] {}\n", source, shown, line);
    world_.terminal.flush();
  };
  const auto warn = [this, show, of](std::string_view line) {
    if (of != nullptr) of->last_warning = line;
    if (shows_warnings_) show("node", Printable(line));
  };
  const auto correct = [this](std::string_view line) { return CorrectCall(world_.plan, line, "", ""); };
  const auto said = [this, show, node](std::string_view label, std::string_view line) {
    show(label, line);
    calls_.AddOutput(node, label, line);
  };
  return std::make_unique<DevLog>(world_.layout.Log(node), std::move(*spec),
                                  DevLog::Listener{.chaincode_said = said, .warned = warn, .find_correction = correct});
}

runtime::PeerHost DevNodes::HostOf(DevLog& log) const {
  return {.loop = world_.waiter.loop(), .workers = world_.workers, .files = world_.files, .log = log};
}

Result<void> DevNodes::Start() {
  if (!rpc::KnowsSocketOwners())
    world_.Say("Warning: this kernel does not tell who owns a socket, so any local user can register as a chaincode");
  page_token_ = MakePageToken();
  GRAPEVINE_TRY(PutFile(world_.layout.page_query(), "?token=" + page_token_, kSecretFile));
  GRAPEVINE_ASSIGN(orderer_log_, OpenLog(world_.plan.orderer().name, "orderer", nullptr));
  GRAPEVINE_TRY(StartOrderer());
  for (std::size_t i = 0; i < world_.plan.peers.size(); ++i) {
    if (auto started = StartPeer(i); !started) return base::Wrap(started.error(), "{}", world_.plan.peers[i].name);
  }
  return {};
}

Result<void> DevNodes::StartOrderer() {
  const DevNode& node = world_.plan.orderer();
  const testnet::Organization& organization = world_.keys.organizations.at(node.msp_id);
  const testnet::Member& member = world_.keys.Of(node);
  standalone::OrdererOptions options{.msp_id = node.msp_id,
                                     .msp = testnet::LocalMspFolder(organization, member),
                                     .listen_address = world_.plan.Listening(node.port),
                                     .admin_listen_address = world_.plan.Listening(world_.plan.orderer_admin_port),
                                     .data_folder = world_.layout.Node(node.name) + "/data",
                                     .block_time = options_.block_time,
                                     .is_hurried = [this] { return is_hurried_; },
                                     .is_held = [this] { return holds_blocks_; }};
  if (world_.plan.has_tls) {
    options.tls_certificate = member.tls_certificate;
    options.tls_key = member.tls_key.PrivatePem();
    options.admin_client_authorities = {organization.tls_ca.certificate};
  }
  auto orderer = standalone::Orderer::Open(HostOf(*orderer_log_), std::move(options));
  if (!orderer) return base::Wrap(orderer.error(), "{}", node.name);
  orderer_ = std::move(*orderer);
  return {};
}

Result<void> DevNodes::StartPeer(std::size_t index) {
  const DevNode& planned = world_.plan.peers[index];
  // The developer's CORE_PEER_ variables are for clients: they must not reach the peers.
  GRAPEVINE_ASSIGN(auto&& loaded,
                   runtime::LoadConfiguration(world_.layout.Node(planned.name) + "/core.yaml", PeerVariables()));
  config::Configuration& configuration = loaded.reading.configuration;
  configuration.chaincode.builders.at(0).variables = InheritedVariables();
  configuration.chaincode.service_values = ServiceValuesOf(planned, world_.plan.organization(planned.msp_id));
  configuration.authentication_time_window = kDevTimeWindow;
  configuration.checks_proposal_times = false;
  configuration.gateway_endorsement_timeout =
      std::max(configuration.gateway_endorsement_timeout, configuration.chaincode.execute_timeout);
  if (options_.is_debugging) {
    configuration.chaincode.execute_timeout = configuration.gateway_endorsement_timeout = kDebuggingTimeout;
  }
  GRAPEVINE_ASSIGN(auto&& files, runtime::ReadValidPeerFiles(configuration));
  DevPeer& node = *peers_.emplace_back(std::make_unique<DevPeer>());
  const bool is_alone = std::ranges::count(world_.plan.peers, planned.msp_id, &DevNode::msp_id) == 1;
  GRAPEVINE_ASSIGN(node.log, OpenLog(planned.name, is_alone ? planned.msp_id : planned.name, &node));
  runtime::RealPeerHooks hooks;
  const bool lacks_private_values = world_.plan.fork && !world_.plan.fork->has_private_data;
  node.tap.emplace(calls_, planned.name, !options_.is_debugging, lacks_private_values).Attach(hooks);
  hooks.node_config = [this](node::NodeConfig& config) {
    config.channel.committer.ordered_height = [this](const std::string& channel) {
      return IsInMaintenance(channel) ? 0 : height(channel);
    };
  };
  hooks.admit_chaincode = AdmitOwnChaincode;
  DialNodesLocally(world_.plan, world_.keys, hooks);
  hooks.configuration = [this, index](const std::string&, node::AppliedConfiguration& applied) {
    DropLaterAnchors(world_.plan, index, applied.join.anchor_peers);
  };
  hooks.application_server = [this, &node, &planned](base::Server& server) {
    auto streams = std::make_unique<KeptStreams>(world_.waiter.loop(), server,
                                                 [this](const std::string& channel) { return height(channel); });
    node.streams = streams.get();
    return std::make_unique<ProposalGuard>(std::move(streams), options_.gate,
                                           world_.keys.organizations.at(planned.msp_id).admin().SerializedIdentity(),
                                           [this](const std::string& line) { world_.Say("Warning: " + line); });
  };
  auto hosted = HostedPeer::Open(
      HostOf(*node.log),
      {.configuration = std::move(configuration), .files = std::move(files), .hooks = std::move(hooks), .seed = {}},
      {.log = node.log->output(),
       .program = options_.program,
       .extend = [this, index](auto& options, auto& sources) { AddPage(index, options, sources); },
       .fallback_socket = FallbackAdminSocket(options_.control_socket, index)});
  if (!hosted) return std::unexpected(hosted.error());
  node.hosted = std::move(*hosted);
  Result<void> started = peer(index).Start();
  if (started) started = node.hosted->Listen();
  node.last_warning.clear();  // A warning of the start does not explain a later wait.
  return started;
}

void DevNodes::AddPage(std::size_t index, runtime::OperationsOptions& options, runtime::OperationsSources& sources) {
  const auto list_peers = [this, index] {
    std::vector<BrowsedPeer> peers = {{world_.plan.peers[index].name, &peer(index)}};
    for (std::size_t i = 0; i < peers_.size(); ++i) {
      if (i != index && peers_[i]->hosted != nullptr) peers.push_back({world_.plan.peers[i].name, &peer(i)});
    }
    return peers;
  };
  const bool is_exposed = world_.plan.is_exposed();
  const PageAccess access{.token = page_token_, .is_exposed = is_exposed, .admits_owner = !is_exposed};
  AddLedgerPage(
      {.world = world_,
       .calls = calls_,
       .peers = list_peers,
       .held = [this] { return holds_blocks_ ? std::optional(CountWaitingTransactions(*this)) : std::nullopt; },
       .generation = std::to_string(world_.waiter.loop().WallNow().time_since_epoch().count()),
       .access = access},
      options, sources);
  PageRoutes(world_.waiter.loop(), sources.routes, access).AddImmediate("builds", [this](const base::HttpRequest&) {
    return PageResponse(options_.gate.Describe());
  });
}

// The peers join all channels at once, so that one contact with an anchor peer serves them all.
Result<void> DevNodes::Join(const std::map<std::string, std::string>& blocks, const std::string& snapshot) {
  const base::Handle notes =
      NoteWhileWaiting(world_.waiter.loop(), [&] { world_.Say("Waiting for the peers to join their channels"); });
  for (const auto& entry : blocks) {
    const auto ordered = world_.waiter.For<std::string>(
        [&](auto done) {
          orderer_->JoinChannel(base::Bytes(entry.second), std::move(done));
          return base::Handle();
        },
        kReadyTimeout, "the ordering node");
    if (!ordered) return base::Wrap(ordered.error(), "{}: channel {}", world_.plan.orderer().name, entry.first);
  }
  std::size_t pending = 0;
  Result<void> outcome;
  const base::Lifetime waiting;
  for (const auto& [channel, block] : blocks) {
    for (const std::size_t i : planned_.at(channel)) {
      ++pending;
      auto done = waiting.Guard([&, i, name = channel](const Result<std::string>& joined) {
        --pending;
        if (!joined) outcome = base::Wrap(joined.error(), "{}: channel {}", world_.plan.peers[i].name, name);
      });
      snapshot.empty() ? peer(i).JoinChannel(base::Bytes(block), std::move(done))
                       : peer(i).JoinBySnapshot(snapshot, std::move(done));
    }
  }
  const auto waited = world_.waiter.Until([&] { return pending == 0; }, Waiter::kForever, "the peers");
  return waited ? outcome : waited;
}

node::Channel* DevNodes::FindChannel(std::size_t index, const std::string& channel) const {
  return peer(index).FindChannel(channel);
}

committer::Committer* DevNodes::FindCommitter(std::size_t index, const std::string& channel) const {
  node::Channel* const joined = FindChannel(index, channel);
  return joined == nullptr ? nullptr : joined->committer();
}

bool DevNodes::IsInMaintenance(const std::string& channel) const {
  const ordering::Chain* const chain = orderer_ ? orderer_->FindChain(channel) : nullptr;
  return chain != nullptr && chain->in_maintenance();
}

// The peers of a removed organisation may never get the block that removes it, so the others' configuration counts.
std::string DevNodes::FindAbsence(std::size_t index, const std::string& channel) const {
  msp::ChannelConfigPtr newest = peer(index).FindConfig(channel);
  if (newest == nullptr)
    return peer(index).StoppedChannels().contains(channel) ? "" : "it has left or paused the channel";
  for (const std::size_t other : planned_.at(channel)) {
    const msp::ChannelConfigPtr config = peer(other).FindConfig(channel);
    if (config != nullptr && config->sequence() > newest->sequence()) newest = config;
  }
  const std::string& msp_id = world_.plan.peers[index].msp_id;
  return newest->application_organizations().contains(msp_id) ? "" : msp_id + " is no longer a member";
}

std::vector<std::size_t> DevNodes::PeersIn(const std::string& channel) const {
  std::vector<std::size_t> present = planned_.at(channel);
  std::erase_if(present, [&](std::size_t i) { return !FindAbsence(i, channel).empty(); });
  return present;
}

std::string DevNodes::FindTrouble(std::size_t index, const std::string& channel) const {
  const auto& stopped = peer(index).StoppedChannels();
  if (stopped.contains(channel)) return stopped.at(channel).message;
  const committer::Committer* const committer = FindCommitter(index, channel);
  return committer != nullptr && committer->status().is_trouble() ? committer->status().reason : "";
}

std::string DevNodes::FindOwnObstacle(std::size_t index, const std::string& channel, bool has_chaincodes) const {
  const committer::Committer* const committer = FindCommitter(index, channel);
  if (committer == nullptr) return "has not opened the ledger";
  if ((committer->height() < height(channel) && !IsInMaintenance(channel)) || committer->height() == 0) {
    return fmt::format("has committed {} of {} blocks", committer->height(), height(channel));
  }
  const auto* const invocable = peer(index).FindInvocable(channel);
  if (invocable == nullptr) return "does not know the channel's chaincodes";
  for (const DevDefinition& chaincode : world_.plan.chaincodes) {
    if (!has_chaincodes || chaincode.channel != channel || invocable->contains(chaincode.name)) continue;
    return "cannot execute the chaincode " + chaincode.name;
  }
  return {};
}

std::string DevNodes::FindUnmetPeer(std::size_t index, const std::vector<std::size_t>& others) const {
  const auto met = peer(index).node()->gossip().Peers();
  if (met.size() + 1 >= peers_.size()) return {};
  for (const std::size_t other : others) {
    const DevNode& planned = world_.plan.peers[other];
    if (other == index || std::ranges::count(met, world_.plan.Announced(planned.port), &spreading::Peer::endpoint) > 0)
      continue;
    return "has not met " + planned.name;
  }
  return {};
}

std::string DevNodes::FindUnknownPeer(std::size_t index, const std::vector<std::size_t>& others,
                                      const std::string& channel, bool has_chaincodes) const {
  const auto known = peer(index).node()->gossip().PeersOfChannel(channel);
  for (const std::size_t other : others) {
    if (other == index) continue;
    const DevNode& planned = world_.plan.peers[other];
    const auto member = std::ranges::find(known, world_.plan.Announced(planned.port),
                                          [](const channel::ChannelMember& one) { return one.peer.endpoint; });
    if (member == known.end()) return "does not see " + planned.name;
    for (const DevDefinition& chaincode : world_.plan.chaincodes) {
      if (!has_chaincodes || chaincode.channel != channel) continue;
      if (std::ranges::count(member->properties.chaincodes, chaincode.name, &wire::Chaincode::name) > 0) continue;
      return fmt::format("has not heard that {} has the chaincode {}", planned.name, chaincode.name);
    }
  }
  return {};
}

Result<void> DevNodes::AwaitEach(const std::string& channel, const FindObstacle& find_obstacle, base::Duration limit) {
  for (const std::size_t i : planned_.at(channel)) {
    const std::string who = fmt::format("{} in channel {}", world_.plan.peers[i].name, channel);
    const auto describe = [&] {
      const std::string& warning = peers_[i]->last_warning;
      return fmt::format("{} {}{}", who, find_obstacle(i), warning.empty() ? "" : "; its last warning: " + warning);
    };
    const base::Handle notes = NoteWhileWaiting(world_.waiter.loop(), [&] { world_.Say("Waiting: " + describe()); });
    const auto is_absent = [&] { return !FindAbsence(i, channel).empty(); };
    auto waited = world_.waiter.Until(
        [&] { return is_absent() || !FindTrouble(i, channel).empty() || find_obstacle(i).empty(); }, limit, "a peer");
    if (!waited)
      return waited.error().code == ErrorCode::kCancelled ? waited : Fail(ErrorCode::kTimeout, "{}", describe());
    if (const std::string trouble = FindTrouble(i, channel); !trouble.empty() && !is_absent()) {
      return Fail(ErrorCode::kUnavailable, "{}: {}", who, trouble);
    }
  }
  return {};
}

Result<void> DevNodes::AwaitBlocks(const std::string& channel, bool has_chaincodes) {
  // Taking over a large snapshot shows no progress.
  auto ready = AwaitEach(
      channel, [&](std::size_t i) { return FindOwnObstacle(i, channel, has_chaincodes); },
      world_.plan.snapshot_hash.empty() ? kReadyTimeout : Waiter::kForever);
  if (IsInMaintenance(channel)) {
    const std::string line = fmt::format(
        "Warning: channel {} is in maintenance, so the orderer refuses transactions and gives peers no blocks: "
        "set the state of ConsensusType to STATE_NORMAL by a configuration update, or begin a new chain with --fresh",
        channel);
    if (told_absences_.insert(line).second) world_.Say(line);
  }
  for (const std::size_t i : planned_.at(channel)) {
    const std::string absence = FindAbsence(i, channel);
    const std::string line = fmt::format("Warning: {} takes no part in channel {}: {}; --fresh begins a new chain",
                                         world_.plan.peers[i].name, channel, absence);
    if (ready && !absence.empty() && told_absences_.insert(line).second) world_.Say(line);
  }
  return ready;
}

// A peer that catches up may commit a block before it knows the holder of its private data, or before the holder has
// that block. After the first round, all stores have processed their blocks. The second can still take over an earlier
// request, so a third follows. They cost nothing if no set is missing.
Result<void> DevNodes::ExchangePrivateData(const std::string& channel) {
  constexpr int kRounds = 3;
  const std::vector<std::size_t> present = PeersIn(channel);
  const std::uint64_t end = height(channel);
  const auto find_store = [&](std::size_t i) -> privatedata::PrivateData* {
    auto* const store = FindCommitter(i, channel) == nullptr ? nullptr : FindChannel(i, channel)->private_data();
    return store != nullptr && store->health().missing() <= kMaxAwaitedSets ? store : nullptr;
  };
  const auto is_asking = [&](std::size_t i) {
    const privatedata::PrivateData* const store = find_store(i);
    return store != nullptr && store->HasUnasked(std::min(end, FindCommitter(i, channel)->height()));
  };
  const std::string activity = "the peers exchange private data of channel " + channel;
  const base::Handle notes = NoteWhileWaiting(world_.waiter.loop(), [&] { world_.Say("Waiting: " + activity); });
  for (int round = 0; round < kRounds; ++round) {
    for (const std::size_t i : present) {
      if (privatedata::PrivateData* const store = find_store(i)) store->AskAgain();
    }
    auto waited = world_.waiter.Until([&] { return std::ranges::none_of(present, is_asking); }, kReadyTimeout, "peers");
    if (waited) continue;
    if (waited.error().code == ErrorCode::kCancelled) return waited;
    world_.Say(fmt::format("Warning: {} in the background; see `grapevine privatedata status`", activity));
    break;
  }
  return {};
}

Result<void> DevNodes::AwaitReady(bool has_chaincodes) {
  for (const DevChannel& channel : world_.plan.channels) {
    GRAPEVINE_TRY(AwaitBlocks(channel.name, has_chaincodes));
    const std::vector<std::size_t> present = PeersIn(channel.name);
    GRAPEVINE_TRY(AwaitEach(channel.name, [&](std::size_t i) { return FindUnmetPeer(i, present); }, kReadyTimeout));
    // What a peer said before it met the others would reach them only with the next round, seconds later.
    for (const std::size_t i : present) {
      if (const auto* chaincodes = peer(i).FindChaincodes(channel.name)) chaincodes->Advertise();
    }
  }
  for (const DevChannel& channel : world_.plan.channels) {
    const std::vector<std::size_t> present = PeersIn(channel.name);
    const auto find_unknown = [&](std::size_t i) { return FindUnknownPeer(i, present, channel.name, has_chaincodes); };
    GRAPEVINE_TRY(AwaitEach(channel.name, find_unknown, kReadyTimeout));
  }
  shows_warnings_ = true;
  return {};
}

base::Handle DevNodes::Hurry() {
  is_hurried_ = true;
  return base::Handle([this] { is_hurried_ = false; });
}

// The first cut lets calls that wait for a commit end; the second one takes what has come meanwhile. A peer that does
// not commit must not prevent a restore, so their timeouts are ignored.
Result<void> DevNodes::HoldClients() {
  const base::Handle hurry = Hurry();
  static_cast<void>(CutBlocks(world_, *this));
  std::size_t busy = peers_.size();
  const base::Lifetime waiting;
  for (const auto& node : peers_) node->hosted->peer().HoldCalls(waiting.Guard([&] { --busy; }));
  const base::Handle notes = NoteWhileWaiting(world_.waiter.loop(), [this] { world_.Say("Waiting for calls to end"); });
  GRAPEVINE_TRY(world_.waiter.Until([&] { return busy == 0; }, Waiter::kForever, "calls"));
  const auto cut = CutBlocks(world_, *this);
  if (!cut && cut.error().code == ErrorCode::kCancelled) return std::unexpected(cut.error());
  for (const auto& node : peers_) node->streams->Detach();
  return {};
}

Result<void> DevNodes::ReleaseClients(const std::function<void()>& before) {
  Result<void> ready = AwaitReady(false);
  if (ready) ready = AwaitCommits(world_, *this);  // also in the channels that the plan does not have
  before();
  for (const auto& node : peers_) {
    node->streams->Attach();
    node->hosted->peer().ReleaseCalls();
  }
  return ready;
}

Result<void> DevNodes::WhileClosed(const std::function<Result<void>()>& change, bool replaces_chains) {
  ChannelHeights before;
  for (const std::string& channel : orderer_->Channels()) before[channel] = height(channel);
  shows_warnings_ = false;
  is_broken_ = true;
  for (const auto& node : peers_) {
    node->hosted->StopListening();
    node->hosted->peer().Suspend();
  }
  orderer_.reset();
  // The results of jobs may hold databases open until the loop has dropped them.
  GRAPEVINE_TRY(
      world_.waiter.Until([this] { return world_.workers.in_flight() == 0; }, Waiter::kForever, "the workers"));
  for (const auto& node : peers_) node->hosted->peer().CloseDataFolder();
  Result<void> changed = change();
  Result<void> opened = StartOrderer();
  for (std::size_t i = 0; opened && i < peers_.size(); ++i) {
    if (replaces_chains) peers_[i]->streams->Rewind(before);
    opened = peer(i).Resume();
    if (opened) opened = peers_[i]->hosted->Listen();
  }
  is_broken_ = !opened;
  return opened ? changed : opened;
}

}  // namespace grapevine::tools
