#include "scenario/stage.h"

#include <algorithm>
#include <functional>
#include <iterator>

#include "base/log_event.h"
#include "node/settings/config_channel.h"
#include "node/settings/config_gossip.h"
#include "scenario/machines.h"
#include "scenario/mix.h"
#include "scenario/settings.h"
#include "simulation/simulated_block.h"
#include "wire/message.h"

namespace grapevine::scenario {
namespace {

constexpr char kOrdererOrganization[] = "OrdererOrg";
// Fabric's peer commits blocks much more slowly than it receives them.
constexpr base::Duration kFabricDiskCost = 2ms;

std::string EndpointOf(const std::string& machine) { return machine + ":7051"; }  // simulation::Host's rule

std::string BalancerOf(const Organization& organization) { return EndpointOf("peers." + organization.name); }

// Relays give blocks only of channels whose configuration they know. Of this one the simulated world looks at nothing.
msp::ChannelConfigPtr ConfigOf(const std::string& channel) {
  testnet::ChannelOptions options;
  options.name = channel;
  return msp::ChannelConfig::FromBlock(testnet::BlockMaker(TransactionMaker::Signers(), options).genesis()).value();
}

simulation::NetworkConfig NetworkOf(const Scenario& scenario) {
  simulation::NetworkConfig config;
  // Connections to the ordering service carry blocks of any size.
  config.max_message_bytes = std::max<std::uint64_t>(config.max_message_bytes, 2 * scenario.load.bytes);
  // TCP notices a dead path before gRPC's pings do.
  config.client_keepalive = config.server_keepalive = 2 * config.tcp_keepalive;
  return config;
}

}  // namespace

void MachineLog::WriteWithFields(base::LogLevel level, std::string_view, std::string_view line,
                                 std::span<const base::LogField> fields) {
  if (lines_.size() == kMaxLines) lines_.pop_front();
  lines_.push_back({scheduler_.Now(), level, std::string(line), base::EventOf(fields) == base::kElectionEvent});
  told_(lines_.back());
}

Stage::Stage(const Scenario& scenario, std::uint64_t seed)
    : scenario_(scenario), world_(seed, NetworkOf(scenario)), authority_(seed) {
  std::set<std::string> late;
  for (const Event& event : scenario_.events) {
    if (event.action != Action::kJoin) continue;
    for (const std::string& name : Named(scenario_, event.who)) late.insert(name);
  }
  AddOrderers();
  AddChannels(late);
  for (const Organization& organization : scenario_.organizations) AddPeers(organization, late);
  for (MachineIndex i = 0; i < machines_.size(); ++i) {
    by_name_[machines_[i].name] = i;
    by_host_[machines_[i].host->id()] = i;
    if (machines_[i].peer) by_id_[machines_[i].peer->pki_id()] = i;
  }
  for (const Link& link : scenario_.links) SetLink(link);
  for (const Line& line : scenario_.lines) {
    std::vector<const simulation::Host*> hosts;
    for (const std::string& name : Named(scenario_, line.site)) hosts.push_back(machines_[by_name_.at(name)].host);
    world_.network().AddSite(hosts, line.model);
  }
  world_.network().Observe([this](const simulation::Host& from, const simulation::Host& to, const base::Bytes& message,
                                  bool) { Sent(from, to, message); });
  if (scenario_.is_strict && scenario_.has_applications()) {
    world_.network().ObserveOpenings(std::bind_front(&Stage::Opened, this));
  }
}

Stage::~Stage() {
  observers_.clear();  // They may be gone, and peers log while they stop.
  world_.network().Observe({});
  world_.network().ObserveOpenings({});
  world_.scheduler().End();
  for (Machine& machine : machines_) {
    machine.orderer.reset();
    if (machine.peer) machine.peer->Stop();
  }
}

std::unique_ptr<MachineLog> Stage::MakeLog(MachineIndex index) {
  return std::make_unique<MachineLog>(world_.scheduler(), [this, index](const MachineLog::Line& line) {
    for (StageObserver* observer : observers_) {
      observer->Said(index, line.level, line.text);
      if (line.is_election) observer->Elected(index, line.text);
    }
  });
}

void Stage::AddOrderers() {
  for (std::size_t i = 0; i < scenario_.orderers; ++i) {
    Machine machine{.name = OrdererName(i), .log = MakeLog(machines_.size())};
    simulation::HostOptions options;
    options.log = machine.log.get();
    machine.host = &world_.AddHost(machine.name, options);
    machines_.push_back(std::move(machine));
  }
}

void Stage::AddChannels(const std::set<std::string>& late) {
  for (const Channel& channel : scenario_.channels) {
    ChainState& state = chains_[channel.name];
    state.description = &channel;
    AddChain(state);
    delivery::OrdererSources& orderers = state.configuration.orderers;
    orderers.consensus_type = scenario_.byzantine ? "BFT" : "etcdraft";
    for (std::size_t i = 0; i < scenario_.orderers; ++i) {
      orderers.organizations[kOrdererOrganization].addresses.push_back(EndpointOf(OrdererName(i)));
    }
    for (const Organization& organization : scenario_.organizations) {
      if (!Has(channel.organizations, organization.name)) continue;
      bool is_there = scenario_.has_applications();  // Their genesis block has all organisations.
      for (std::size_t i = 0; i < organization.peers; ++i) is_there |= !late.contains(PeerName(organization, i));
      if (is_there) AddMember(state, organization);
    }
  }
}

void Stage::AddChain(ChainState& state) {
  const Channel& channel = *state.description;
  if (std::ranges::find(scenario_.organizations, Supply::kRelays, &Organization::supply) !=
      scenario_.organizations.end()) {
    state.configuration.config = ConfigOf(channel.name);
  }
  std::ranges::copy_if(credentials_ ? scenario_.applications.collection : scenario_.private_data,
                       std::back_inserter(state.private_members),
                       [&](const std::string& name) { return Has(channel.organizations, name); });
  if (credentials_ && state.private_members.empty()) state.private_members = channel.organizations;
  if (state.private_members.empty()) {
    state.chain = std::make_unique<simulation::OrderedChain>(authority_, channel.name);
    return;
  }
  const testnet::Network& signers = credentials_ ? *credentials_ : TransactionMaker::Signers();
  state.transactions = std::make_unique<TransactionMaker>(
      signers, credentials_ ? channel : Channel{channel.name, {signers.organizations().front().msp_id}},
      state.private_members, scenario_.applications);
  state.chain = std::make_unique<simulation::OrderedChain>(authority_, channel.name, state.transactions->Genesis());
  state.chain->Order(state.transactions->Definition());
  if (credentials_) {
    state.configuration.config = msp::ChannelConfig::FromBlock(state.chain->block(0)).value();
  } else {
    state.application = std::make_unique<Application>(world_.random().Split(), *state.transactions,
                                                      [this, &state] { return EndorsersOf(state); });
  }
}

std::vector<simulation::Host*> Stage::EndorsersOf(const ChainState& state) {
  std::vector<simulation::Host*> endorsers;
  for (MachineIndex i = 0; i < machines_.size(); ++i) {
    if (!IsReachable(i) || !Has(state.private_members, machines_[i].organization)) continue;
    endorsers.push_back(machines_[i].host);
  }
  return endorsers;
}

void Stage::AddMember(ChainState& state, const Organization& organization) {
  channel::JoinMessage& join = state.configuration.join;
  join.organizations.push_back(organization.name);
  for (const std::size_t anchor : organization.anchors) {
    join.anchor_peers.push_back(
        {.endpoint = organization.has_balancer ? BalancerOf(organization) : EndpointOf(PeerName(organization, anchor)),
         .organization = organization.name});
    if (organization.has_balancer) break;
  }
  authority_.SetReaders(state.description->name, {join.organizations.begin(), join.organizations.end()});
}

void Stage::AddPeers(const Organization& organization, const std::set<std::string>& late) {
  std::vector<base::Endpoint> endpoints;
  for (std::size_t i = 0; i < organization.peers; ++i) {
    endpoints.push_back(EndpointOf(PeerName(organization, i)));
    Machine machine{
        .name = PeerName(organization, i), .organization = organization.name, .log = MakeLog(machines_.size())};
    machine.is_fabric = ProgramOf(organization, i) == Program::kFabric;
    machine.chaincode = std::make_shared<BankService>(/*panics=*/scenario_.is_strict && scenario_.has_applications());
    machine.peer = std::make_unique<simulation::NodePeer>(world_, authority_, PeerOptions(organization, i, machine));
    machine.host = &machine.peer->host();
    machine.models_fabric = organization.models_fabric || machine.is_fabric;
    machine.disk_cost = machine.host->options().costs.disk;
    machine.relay = RelayOf(organization, i);
    machine.joins_later = late.contains(machine.name);
    machine.elects = ConfigurationOf(organization, i).election.use_leader_election;
    machine.peer->OnBlock(
        [this, index = machines_.size()](simulation::NodePeer&, const std::string& channel, std::uint64_t number) {
          for (StageObserver* observer : observers_) observer->Committed(index, channel, number);
        });
    machines_.push_back(std::move(machine));
  }
  if (organization.has_balancer) world_.network().AddBalancer(BalancerOf(organization), std::move(endpoints));
}

simulation::NodePeerOptions Stage::PeerOptions(const Organization& organization, std::size_t index,
                                               const Machine& machine) const {
  constexpr std::size_t kBootstrapPeers = 2;
  const config::Configuration core = ConfigurationOf(organization, index);
  simulation::NodePeerOptions options{
      .name = PeerName(organization, index),
      .organization = organization.name,
      .gossip = node::ToGossipConfig(core),
      .channel = node::ToChannelSettings(core),
      .is_relay = organization.supply == Supply::kRelays && index < organization.relays};
  options.host.log = machine.log.get();
  options.gossip.models_fabric = organization.models_fabric;
  options.is_fabric = machine.is_fabric;
  if (machine.is_fabric && scenario_.is_strict) {
    options.fabric_version = organization.fabric_version;
    options.host.costs.disk = kFabricDiskCost;
  }
  options.lets_others_lead = organization.first_leader && organization.first_leader != ProgramOf(organization, index);
  for (std::size_t i = 0; i < std::min(kBootstrapPeers, organization.peers); ++i) {
    options.bootstrap.push_back(EndpointOf(PeerName(organization, i)));
  }
  if (organization.has_balancer) options.bootstrap = {BalancerOf(organization)};
  if (credentials_ || Has(scenario_.private_data, organization.name)) AddServices(core, index, machine, options);
  if (const std::string relay = RelayOf(organization, index); !relay.empty()) {
    for (std::size_t i = 0; i < scenario_.orderers; ++i) {
      options.channel.orderer_overrides.push_back(
          {.from = EndpointOf(OrdererName(i)), .to = {.endpoint = EndpointOf(relay), .tls_authorities = {}}});
    }
  }
  return options;
}

void Stage::StartAll() {
  for (MachineIndex i = 0; i < machines_.size(); ++i) {
    if (!machines_[i].joins_later) Start(i);
  }
  for (const auto& [name, state] : chains_) GiveApprovals(state);
}

void Stage::Start(MachineIndex index) {
  Machine& machine = machines_[index];
  if (machine.running) return;
  const bool was_started = std::exchange(machine.was_started, true);
  if (!machine.peer) {
    if (was_started) machine.host->Restart();
    machine.orderer = std::make_unique<Orderer>(
        *machine.host, machine.withheld,
        [this](const std::string& channel, std::string envelope) { Broadcast(channel, std::move(envelope)); });
    for (const auto& [name, state] : chains_) machine.orderer->AddChannel(*state.chain);
    return SetRunning(index, true);
  }
  EndDrain(machine);
  const auto fate = scenario_.is_strict ? simulation::Unsynced::kScrambled : simulation::Unsynced::kLost;
  const auto started = was_started ? machine.peer->Restart(fate) : machine.peer->Start();
  if (!started && !machine.peer->running()) {
    machine.log->Write(base::LogLevel::kError, "", "does not start: " + started.error().message);
    return;
  }
  for (const auto& [name, state] : chains_) {
    if (!was_started && HasMember(state, machine.organization) && !machine.left.contains(name))
      JoinChannel(machine, state);
  }
  SetRunning(index, true);
}

bool Stage::HasMember(const ChainState& state, const std::string& organization) {
  return Has(state.configuration.join.organizations, organization);
}

void Stage::JoinChannel(Machine& machine, const ChainState& state) {
  const auto apply = [this, &state](const base::Bytes& block) -> base::Result<node::AppliedConfiguration> {
    node::AppliedConfiguration applied = state.configuration;
    if (credentials_) applied.config = msp::ChannelConfig::FromBlock(block).value();
    return applied;
  };
  const auto joined = machine.peer->Join({.name = state.description->name,
                                          .genesis = state.chain->block(0),
                                          .configuration = state.configuration,
                                          .apply = apply,
                                          .validates = state.transactions != nullptr});
  if (!joined) machine.log->Write(base::LogLevel::kError, "", "does not join: " + joined.error().message);
}

void Stage::Join(MachineIndex index) {
  const Machine& machine = machines_[index];
  const auto organization = std::ranges::find(scenario_.organizations, machine.organization, &Organization::name);
  for (auto& [name, state] : chains_) {
    if (HasMember(state, machine.organization) || !Has(state.description->organizations, machine.organization))
      continue;
    AddMember(state, *organization);
    Configure(name);
  }
  Start(index);
}

void Stage::Order(const std::string& channel, std::size_t bytes) {
  const ChainState& state = chains_.at(channel);
  if (state.application) {
    state.chain->Order(state.application->TakeNext(bytes, scenario_.load.private_bytes));
  } else if (state.transactions) {
    state.chain->Order(std::vector{state.transactions->Public(bytes)});
  } else {
    state.chain->Order(bytes);
  }
  Announce(channel);
}

void Stage::Configure(const std::string& channel, std::vector<testnet::ConfigChange> changes) {
  ChainState& state = chains_.at(channel);
  const std::uint64_t sequence = ++state.configuration.join.sequence;
  state.chain->Order(std::vector{state.transactions
                                     ? state.transactions->Configuration(std::move(changes))
                                     : simulation::ConfigTransaction(channel, "update " + std::to_string(sequence))});
  Announce(channel);
}

void Stage::Announce(const std::string& channel) {
  const simulation::OrderedChain& chain = *chains_.at(channel).chain;
  const std::uint64_t number = chain.height() - 1;
  for (StageObserver* observer : observers_) observer->Ordered(channel, number, chain.block(number).size());
  for (Machine& machine : machines_) {
    if (machine.orderer) machine.orderer->Grown(channel);
  }
}

void Stage::Stop(MachineIndex index, std::optional<simulation::CrashKind> crash) {
  Machine& machine = machines_[index];
  if (!machine.running) return;
  machine.orderer.reset();
  if (machine.peer) {
    crash ? machine.peer->Crash(*crash) : machine.peer->Stop();
  } else {
    machine.host->Crash(crash.value_or(simulation::CrashKind::kProcess));
  }
  SetRunning(index, false);
}

void Stage::LoseVolume(MachineIndex index) {
  if (!machines_[index].was_started) return;
  Stop(index, simulation::CrashKind::kProcess);
  machines_[index].peer->LoseVolume();
  for (StageObserver* observer : observers_) observer->LostVolume(index);
}

void Stage::SetRunning(MachineIndex index, bool running) {
  Machine& machine = machines_[index];
  machine.running = running;
  if (machine.obstacles == 0) TellReachable(index, running);
}

void Stage::Obstruct(MachineIndex index, bool obstructed) {
  Machine& machine = machines_[index];
  const bool was_free = machine.obstacles == 0;
  machine.obstacles += obstructed ? 1 : -1;
  const bool is_free = machine.obstacles == 0;
  if (machine.running && was_free != is_free) TellReachable(index, is_free);
}

void Stage::TellReachable(MachineIndex index, bool reachable) {
  for (StageObserver* observer : observers_) observer->Reachable(index, reachable);
}

MachineIndex Stage::IndexOf(const simulation::Host& host) const {
  const auto found = by_host_.find(host.id());
  return found == by_host_.end() ? kStranger : found->second;
}

// An initiator sends its handshake message only after it has checked the responder's.
void Stage::Opened(const simulation::Host& client, const simulation::Host& server, const base::Bytes& message) {
  if (IndexOf(client) == kStranger || IndexOf(server) == kStranger) return;
  const auto envelope = wire::Envelope::Decode(message);
  if (!envelope) return;
  const auto decoded = wire::DecodeMessage(envelope->payload());
  const auto* handshake = decoded ? decoded->As<wire::ConnEstablish>() : nullptr;
  if (handshake == nullptr || handshake->probe) return;
  for (StageObserver* observer : observers_) observer->Authenticated(IndexOf(client), IndexOf(server));
}

void Stage::Sent(const simulation::Host& from, const simulation::Host& to, const base::Bytes& message) {
  for (StageObserver* observer : observers_) observer->Sent(IndexOf(from), IndexOf(to), message);
}

void Stage::Freeze(MachineIndex index, bool frozen) {
  simulation::SimulatedExecutor& executor = machines_[index].host->executor();
  if (frozen) {
    executor.Pause();
  } else {
    executor.Resume();
  }
  Obstruct(index, frozen);
}

void Stage::Cut(const std::vector<MachineIndex>& side, const std::vector<MachineIndex>& from, bool cut) {
  for (const MachineIndex one : side) {
    for (MachineIndex other = 0; other < machines_.size(); ++other) {
      if (Has(side, other) || (!from.empty() && !Has(from, other))) continue;
      int& cuts = cuts_[std::minmax(one, other)];
      const bool was_cut = cuts > 0;
      cuts += cut ? 1 : -1;
      if (was_cut == (cuts > 0)) continue;
      world_.network().SetPath(*machines_[one].host, *machines_[other].host, !cut);
      world_.network().SetPath(*machines_[other].host, *machines_[one].host, !cut);
    }
    if (!from.empty()) machines_[one].partial_cuts += cut ? 1 : -1;
    Obstruct(one, cut);
  }
}

void Stage::Withhold(MachineIndex orderer, bool withholds) {
  Machine& machine = machines_[orderer];
  machine.withheld.clear();
  for (const auto& [name, state] : chains_) {
    if (withholds) machine.withheld[name] = state.chain->height();
    if (machine.orderer) machine.orderer->Grown(name);
  }
}

std::vector<MachineIndex> Stage::Leaders(const std::string& organization, const std::string& channel) const {
  std::vector<MachineIndex> leaders;
  for (MachineIndex i = 0; i < machines_.size(); ++i) {
    const Machine& machine = machines_[i];
    if (!machine.running || machine.organization.empty() || machine.organization != organization) continue;
    if (machine.peer->Leads(channel)) leaders.push_back(i);
  }
  return leaders;
}

std::vector<MachineIndex> Stage::Find(const Group& group, base::Random& random) const {
  constexpr std::size_t kHundred = 100;
  std::vector<MachineIndex> found;
  const auto add = [&](MachineIndex index) {
    if (!Has(found, index)) found.push_back(index);
  };
  for (const std::string& word : group) {
    const auto meaning = Understand(scenario_, word);
    if (!meaning) continue;
    for (const std::string& name : meaning->machines) add(by_name_.at(name));
    if (meaning->kind == Meaning::Kind::kLeader) {
      for (const Organization& organization : scenario_.organizations) {
        if (!meaning->organization.empty() && meaning->organization != organization.name) continue;
        for (const auto& [name, state] : chains_) std::ranges::for_each(Leaders(organization.name, name), add);
      }
    }
    if (meaning->kind == Meaning::Kind::kShare) {
      std::vector<MachineIndex> peers;
      for (MachineIndex i = 0; i < machines_.size(); ++i) {
        if (machines_[i].peer && machines_[i].running) peers.push_back(i);
      }
      const std::size_t count =
          meaning->percent ? (peers.size() * meaning->count + kHundred - 1) / kHundred : meaning->count;
      random.Shuffle(peers);
      peers.resize(std::min(count, peers.size()));
      std::ranges::for_each(peers, add);
    }
  }
  return found;
}

}  // namespace grapevine::scenario
