#include "node/peer_core.h"

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include "endorsement/admission.h"
#include "node/serving/drain.h"
#include "node/serving/peer_readiness.h"
#include "node/settings/config_channel.h"
#include "node/settings/memory_budget.h"
#include "node/settings/processor_limits.h"

namespace grapevine::node {

namespace {

// Clients get this long to close their connections when the peer stops.
constexpr base::Duration kClosingTime = std::chrono::seconds(2);
// The message that the peer leaves its channels gets this long to be signed and sent.
constexpr base::Duration kLeavingTime = std::chrono::milliseconds(200);

// A peer that is up to date has discovered the other organisations this long after its start.
constexpr base::Duration kWarmUp = std::chrono::seconds(20);

// Converts a configured limit, in which 0 means unlimited.
std::size_t CallLimit(std::uint64_t limit) { return limit == 0 ? std::numeric_limits<std::size_t>::max() : limit; }

std::set<std::string> GatedMethods() {
  std::set<std::string> gated(services::kUnaryGatewayMethods.begin(), services::kUnaryGatewayMethods.end());
  gated.insert("/protos.Endorser/ProcessProposal");
  return gated;
}

}  // namespace

PeerCore::PeerCore(base::Environment environment, const config::Configuration& configuration)
    : environment_(std::move(environment)), configuration_(configuration) {}

PeerCore::~PeerCore() = default;

void PeerCore::SuperviseStores(StoreHost host) {
  stores_ = std::make_unique<StoreSupervisor>(environment_, *this, std::move(host));
}

base::Result<void> PeerCore::OpenChannels(std::shared_ptr<ChannelHost> host, bool in_background,
                                          ledger::LedgerConfig ledgers) {
  channels_ = std::make_unique<ChannelTable>(environment_, std::move(host), ledgers);
  return channels_->Open(in_background);
}

void PeerCore::CloseStores() {
  stores_.reset();
  channels_.reset();
}

base::Handle PeerCore::Listen(CoreHost host) {
  host_.emplace(std::move(host));
  admission_ = std::make_unique<endorsement::Admission>(
      environment_.executor, environment_.metrics,
      endorsement::AdmissionConfig{.memory_bytes = MemoryBudget(configuration_).calls(),
                                   .processors = host_->processors,
                                   .largest_call_bytes = MemoryBudget(configuration_).largest_call()});
  endorse_gate_.emplace(environment_.executor, host_->server, std::set<std::string>{"/gateway.Gateway/Endorse"});
  gate_.emplace(environment_.executor, *endorse_gate_, GatedMethods());
  if (host_->wrap_server) application_server_ = host_->wrap_server(*gate_);
  if (host_->tracks_readiness)
    readiness_ = std::make_unique<PeerReadiness>(environment_, *this, host_->server, host_->control);
  host_->control.ExpectMethods(
      [this] { return node_ == nullptr || opens_ledgers() || (services_ && services_->is_starting()); });
  return base::Handle([this] { StopListening(); });
}

void PeerCore::StopListening() {
  DestroyNode();
  host_->control.ExpectMethods([] { return true; });
  leaving_.Reset();
  drain_.reset();
  readiness_.reset();
  application_server_.reset();
  gate_.reset();
  endorse_gate_.reset();
  admission_.reset();
  declarations_.reset();
  host_.reset();
}

HostCondition PeerCore::host_condition() const {
  HostCondition condition;
  if (declarations_) condition.awaited = declarations_->Awaited();
  if (stores_) condition.faults = stores_->faults();
  if (channels_) {
    condition.opening = channels_->Opening();
    for (const auto& [name, reason] : channels_->stopped()) condition.stopped[name] = "stopped: " + reason.message;
    for (const std::string& name : channels_->paused()) condition.stopped[name] = "paused";
  }
  if (host_->add_condition) host_->add_condition(condition);
  return condition;
}

Incarnation& PeerCore::CreateNode(NodeSetup setup) {
  if (setup.services) services_ = MakeServices(setup, *setup.services);
  if (setup.relay)
    relay_ = std::make_unique<OrdererServices>(environment_, host_->server, setup.orderers, *setup.relay);
  const NodeParts parts{.transport = setup.transport,
                        .server = host_->server,
                        .crypto = setup.crypto,
                        .orderers = setup.orderers,
                        .services = services_.get(),
                        .relay = relay_.get()};
  node_ = std::make_unique<Incarnation>(base::WithLogger(environment_, "gossip"),
                                        setup.wrap_network ? setup.wrap_network(parts) : parts,
                                        std::move(setup.identity), std::move(setup.config));
  return *node_;
}

std::unique_ptr<ApplicationServices> PeerCore::MakeServices(const NodeSetup& setup, const ServiceSetup& given) {
  const config::Configuration& configuration = configuration_;
  const base::Duration window = configuration.authentication_time_window;
  const bool mutual_tls = configuration.tls.enabled && configuration.tls.client_auth_required;
  MoreServices more{.transport = config::ServesGateway(configuration) ? &setup.transport : nullptr,
                    .gateway = {.mutual_tls = mutual_tls,
                                .max_calls = CallLimit(configuration.limits.gateway),
                                .max_waiting = std::max(services::GatewayConfig().max_waiting,
                                                        CallLimit(configuration.limits.gateway)),
                                .max_event_streams = CallLimit(configuration.limits.gateway_streams),
                                .endorsement_timeout = configuration.gateway_endorsement_timeout,
                                .warm_up = configuration.gossip.external_endpoint.empty() ? base::Duration() : kWarmUp,
                                .long_dial_timeout = configuration.gateway_dial_timeout,
                                .broadcast_timeout = configuration.gateway_broadcast_timeout,
                                .admission = admission_.get()},
                    .discovery = {.enabled = configuration.discovery.enabled,
                                  .members_see_peers = configuration.discovery.org_members_allowed,
                                  .mutual_tls = mutual_tls,
                                  .refuses_expired = configuration.has_expiration_check,
                                  .admission = admission_.get()},
                    .orderers = &setup.orderers,
                    .chaincodes = given.chaincodes,
                    .chaincode_support = ToChaincodeSupportConfig(configuration),
                    .control = given.control,
                    .snapshots = given.snapshots,
                    .opens_ledgers = [this] { return opens_ledgers(); }};
  more.chaincode_support.endorsing.max_searches = MaxSearchJobs(host_->processors);
  const MemoryBudget memory(configuration);
  more.chaincode_support.endorsing.max_reads = memory.reads();
  more.chaincode_support.endorsing.cache_bytes = memory.Fit(more.chaincode_support.endorsing.cache_bytes);
  delivery::DeliverServiceConfig events{
      .time_window = window, .mutual_tls = mutual_tls, .max_streams = CallLimit(configuration.limits.deliver)};
  memory.Fit(events);
  if (given.adjust) given.adjust(more);
  return std::make_unique<ApplicationServices>(
      environment_, application_server_ ? *application_server_ : *gate_, given.identity, events,
      services::EndorserConfig{.time_window = config::ProposalTimeWindow(configuration),
                               .max_calls = CallLimit(configuration.limits.endorser),
                               .mutual_tls = mutual_tls,
                               .admission = admission_.get()},
      std::move(more));
}

void PeerCore::StartNode(msp::MspMessageCrypto* crypto) {
  node_->Start();
  channels_->SetNode(node_.get(), crypto, services_.get());
}

void PeerCore::Declare(DeclarationHost host) {
  if (declarations_) return;
  declarations_ = std::make_unique<Declarations>(environment_, configuration_, *channels_, std::move(host));
}

void PeerCore::StopServices() {
  if (services_) services_->Stop();
  if (relay_) relay_->Stop();
}

void PeerCore::DestroyNode() {
  if (channels_) channels_->SetNode(nullptr, nullptr, nullptr);
  node_.reset();
  services_.reset();
  relay_.reset();
}

bool PeerCore::is_in_use() const { return admission_ && admission_->is_in_use(); }

void PeerCore::BeginDrain(base::Task done) {
  const auto resign = [this] {
    if (node_ == nullptr) return;
    for (const std::string& name : node_->Channels()) {
      if (node_->FindChannel(name)->Resign()) environment_.log.Info("channel {}: handing the leadership over", name);
    }
  };
  drain_ = std::make_unique<Drain>(
      environment_.executor, host_->control, environment_.log,
      Drain::Options{.delay = configuration().drain_delay, .timeout = configuration().drain_timeout, .resign = resign},
      std::move(done));
  if (readiness_) readiness_->Check();
}

void PeerCore::Stop(base::Task done) {
  EndDeclarations();
  StopServices();
  if (channels_) channels_->SetNode(nullptr, nullptr, nullptr);
  if (AnnounceLeaving()) {
    leaving_ =
        environment_.executor.After(kLeavingTime, [this, done = std::move(done)]() mutable { Stop(std::move(done)); });
    return;
  }
  node_.reset();  // The services stay, so that they can tell event listeners while the server shuts down.
  host_->control.Shutdown(kClosingTime, std::move(done));
}

// Gossip has no message for a peer that stops, but a state info can say that it has left a channel. Other peers then
// stop choosing it as an endorser at once, and its followers elect a leader. The only peer of an organisation says
// nothing, so that clients are told to try again instead of that their policy cannot be satisfied.
bool PeerCore::AnnounceLeaving() {
  if (!is_draining() || node_ == nullptr || node_->Channels().empty()) return false;
  channel::GossipService& service = node_->gossip();
  if (std::ranges::none_of(service.Peers(), [&](const auto& other) { return service.IsInMyOrg(other); })) return false;
  for (const std::string& name : node_->Channels()) {
    node_->LeaveChannel(name);
    service.UpdateChaincodes(name, {});  // publishes the state info at once
  }
  return true;
}

}  // namespace grapevine::node
