#include "cli/demo/demo_peer.h"

#include <algorithm>
#include <utility>

#include "node/channel.h"

namespace grapevine::tools {

using base::ErrorCode;
using namespace std::chrono_literals;  // NOLINT

namespace {

constexpr char kColumns[] = "{:<14} {:<8} {:>10} {:>7} {:>9} {:>11} {:>11}\n";

// Upper bounds of latencies in microseconds: 100 us to about 100 s in steps of a tenth.
std::vector<std::uint64_t> LatencyBounds() {
  std::vector<std::uint64_t> bounds;
  for (std::uint64_t bound = 100; bound < 100'000'000; bound += bound / 10) bounds.push_back(bound);
  return bounds;
}

// The organisation whose MSP knows the certificate in `signcerts`: the tree of files does not name it.
std::string FindOrganization(const msp::ChannelConfig& config, const msp::MspFolder& folder) {
  const auto certificates = folder.find("signcerts");
  if (certificates == folder.end() || certificates->second.empty()) return {};
  for (const auto& [msp_id, msp] : config.msp_manager().msps()) {
    if (msp->Deserialize(certificates->second.begin()->second)) return msp_id;
  }
  return {};
}

// Configures a peer as operators would, but on loopback and with short intervals, so that a viewer need not wait.
base::Result<config::Configuration> MakeConfiguration(const DemoWorld& world, const NodeFiles& files,
                                                      const std::string& folder, const base::Endpoint& bootstrap) {
  config::Configuration configuration;
  configuration.id = files.name;
  configuration.organization = FindOrganization(*world.genesis_config, files.msp);
  if (configuration.organization.empty()) {
    return base::Fail(
        ErrorCode::kInvalid,
        "no organisation of channel '{}' has issued the certificate in '{}/msp/signcerts': the identities and "
        "the genesis block must be of the same network",
        world.genesis_config->channel_id(), files.folder);
  }
  configuration.msp_folder = files.folder + "/msp";
  configuration.data_folder = folder;
  configuration.tls.enabled = true;
  configuration.tls.client_auth_required = true;
  configuration.always_listed = true;  // there are no applications
  if (!bootstrap.empty()) configuration.gossip.bootstrap = {bootstrap};
  configuration.gossip.publish_state_info_interval = 1s;
  configuration.state.enabled = true;
  configuration.election.use_leader_election = true;
  configuration.election.startup_grace_period = 2s;
  configuration.election.membership_sample_interval = 200ms;
  configuration.election.leader_alive_threshold = 2s;
  configuration.election.leader_election_duration = 1s;
  return configuration;
}

base::Result<runtime::PeerFiles> MakeFiles(const NodeFiles& files) {
  auto identity = rpc::TlsIdentity::FromPem(files.tls_certificate, files.tls_key);
  if (!identity) return base::Wrap(identity.error(), "'{}/tls', server.crt and server.key", files.folder);
  return runtime::PeerFiles{
      .msp = files.msp,
      .tls = {.server = *identity, .client = *identity, .authorities = {}, .client_authorities = {}},
      .operations_tls = {},
      .overrides = {},
      .warnings = {}};
}

}  // namespace

DemoPeer::DemoPeer(const DemoWorld& world, std::string name)
    : world_(world), name_(std::move(name)), latency_(LatencyBounds()) {}

base::Result<std::unique_ptr<DemoPeer>> DemoPeer::Create(const DemoWorld& world, const NodeFiles& files,
                                                         const std::string& folder, const base::Endpoint& bootstrap,
                                                         const base::Endpoint& page, std::uint64_t seed,
                                                         OnCommitted committed) {
  std::unique_ptr<DemoPeer> peer(new DemoPeer(world, files.name));
  auto configuration = MakeConfiguration(world, files, folder, bootstrap);
  if (!configuration) return base::Wrap(configuration.error(), "{}", files.name);
  std::uint16_t port = 0;
  if (auto reserved = peer->port_.Reserve(port); !reserved) return base::Wrap(reserved.error(), "{}", files.name);
  configuration->listen_address = fmt::format("127.0.0.1:{}", port);
  configuration->gossip.endpoint = configuration->gossip.external_endpoint = configuration->listen_address;
  configuration->operations.listen_address = page;
  configuration->operations.trust_all_hosts = true;
  auto content = MakeFiles(files);
  if (!content) return base::Wrap(content.error(), "{}", files.name);
  auto opened = HostedPeer::Open(world.host,
                                 {.configuration = std::move(*configuration),
                                  .files = std::move(*content),
                                  .hooks = peer->MakeHooks(std::move(committed)),
                                  .log_name = "gossip." + files.name,
                                  .seed = seed},
                                 {.log = world.log});
  if (!opened) return base::Wrap(opened.error(), "{}", files.name);
  peer->hosted_ = std::move(*opened);
  if (auto listening = peer->hosted_->Listen(); !listening) return base::Wrap(listening.error(), "--page");
  if (peer->height() > 0) {
    return base::Fail(ErrorCode::kInvalid,
                      "{}: the ledger in '{}' has {} blocks: the demo starts with new ones; name an empty folder",
                      files.name, folder, peer->height());
  }
  return peer;
}

runtime::RealPeerHooks DemoPeer::MakeHooks(OnCommitted committed) {
  return {{.network =
               [this](node::NodeParts parts) {
                 cable_ = std::make_unique<Cable>(world_.host.loop, parts.transport, parts.server, parts.orderers);
                 return node::NodeParts{
                     .transport = *cable_, .server = *cable_, .crypto = parts.crypto, .orderers = *cable_};
               },
           .configuration =
               [this](const std::string&, node::AppliedConfiguration& applied) {
                 applied.join.anchor_peers = world_.anchors;
                 for (auto& [name, organization] : applied.orderers.organizations) organization.addresses.clear();
                 applied.orderers.addresses = {world_.orderer};
               },
           .committed = [this, committed = std::move(committed)](const std::string&,
                                                                 std::uint64_t number) { committed(*this, number); }}};
}

base::Result<void> DemoPeer::Start() {
  if (auto started = peer().Start(); !started) return base::Wrap(started.error(), "{}", name_);
  if (peer().FindConfig(world_.genesis_config->channel_id()) != nullptr) return {};
  peer().JoinChannel(world_.genesis, [this](const base::Result<std::string>& joined) {
    if (!joined) join_failure_ = joined.error();
  });
  return {};
}

void DemoPeer::Kill() {
  peer().Kill();
  cable_.reset();
}

void DemoPeer::SetCut(bool cut) {
  if (!running()) return;
  cable_->SetCut(cut);
  if (!cut) return;
  auto& comm = peer().node()->gossip().comm();
  for (const auto& peer : comm.Peers()) comm.CloseConn(peer.pki_id);
}

node::Channel* DemoPeer::channel() const {
  return running() ? peer().FindChannel(world_.genesis_config->channel_id()) : nullptr;
}

bool DemoPeer::leads() const {
  const auto* joined = channel();
  return joined != nullptr && joined->status().leader;
}

std::optional<base::Error> DemoPeer::trouble() const {
  std::optional<base::Error> found = join_failure_;
  if (const auto& stopped = peer().StoppedChannels(); !stopped.empty()) found = stopped.begin()->second;
  if (const auto* joined = channel(); joined != nullptr && !found) {
    // Nobody here sends bad blocks, so the recorded chain itself is to blame.
    found = joined->last_refusal() ? joined->last_refusal() : joined->status().trouble;
  }
  if (found) found->message = name_ + ": " + found->message;
  return found;
}

std::uint64_t DemoPeer::height() const {
  const auto* ledger = peer().FindLedger(world_.genesis_config->channel_id());
  return ledger == nullptr ? 0 : ledger->height();
}

const committer::Committer* DemoPeer::committer() const {
  node::Channel* joined = channel();
  return joined == nullptr ? nullptr : joined->committer();
}

std::string DemoPeer::current_hash() const {
  const auto* ledger = peer().FindLedger(world_.genesis_config->channel_id());
  return ledger == nullptr ? std::string() : ledger->current_hash();
}

std::size_t DemoPeer::alive() const { return running() ? peer().node()->gossip().Peers().size() : 0; }

std::size_t DemoPeer::channel_members() const {
  if (channel() == nullptr) return 0;
  const auto members = peer().node()->gossip().PeersOfChannel(world_.genesis_config->channel_id());
  return static_cast<std::size_t>(
      std::ranges::count_if(members, [&](const auto& member) { return member.peer.organization == organization(); }));
}

void DemoPeer::ObserveLatency(base::Duration latency) {
  latency_.Observe(static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(latency).count()));
}

std::string DemoPeer::Heading() {
  return fmt::format(kColumns, "node", "", "sees alive", "height", "blocks/s", "delay 50 %", "99 %");
}

std::string DemoPeer::Row(base::Duration elapsed, const char* absence) {
  const std::uint64_t now = height();
  const auto milliseconds = std::chrono::duration_cast<std::chrono::milliseconds>(elapsed).count();
  const std::uint64_t rate =
      milliseconds > 0 ? (now - last_height_) * 1000 / static_cast<std::uint64_t>(milliseconds) : 0;
  last_height_ = now;
  const auto delay = [this](unsigned per_mille) {
    return latency_.Quantile(990) == 0
               ? ""
               : fmt::format("{:.1f} ms", static_cast<double>(latency_.Quantile(per_mille)) / 1e3);
  };
  const char* const role = leads() ? "leader" : "";
  const char* const state = cut() ? "cut off" : role;
  return fmt::format(kColumns, name_, running() ? state : absence, alive(), now, rate, delay(500), delay(990));
}

}  // namespace grapevine::tools
