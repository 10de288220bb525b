#include "node/peer_core.h"

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include "base/grpc_methods.h"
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
  gated.insert(methods::kProcessProposal);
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
  endorse_gate_.emplace(environment_.executor, host_->server, std::set<std::string>{methods::kEndorse});
  gate_.emplace(environment_.executor, *endorse_gate_, GatedMethods());
  if (host_->wrap_server) application_server_ = host_->wrap_server(*gate_);
  if (host_->tracks_readiness)
    readiness_ = std::make_unique<PeerReadiness>(environment_, *this, host_->server, host_->control);
  host_->control.ExpectMethods([this] { return node() == nullptr || opens_ledgers() || node_->is_starting(); });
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
  if (setup.services) setup.services->settings = MakeServiceSettings(setup.transport);
  node_ = std::make_unique<Incarnation>(environment_, *channels_, host_->server, std::move(setup));
  return *node_;
}

ServiceSettings PeerCore::MakeServiceSettings(base::Transport& transport) {
  const config::Configuration& configuration = configuration_;
  const bool mutual_tls = configuration.tls.enabled && configuration.tls.client_auth_required;
  ServiceSettings settings{
      .server = application_server_ ? application_server_.get() : &*gate_,
      .transport = config::ServesGateway(configuration) ? &transport : nullptr,
      .events = {.time_window = configuration.authentication_time_window,
                 .mutual_tls = mutual_tls,
                 .max_streams = CallLimit(configuration.limits.deliver)},
      .proposals = {.max_calls = CallLimit(configuration.limits.endorser),
                    .mutual_tls = mutual_tls,
                    .admission = admission_.get()},
      .gateway = {.mutual_tls = mutual_tls,
                  .max_calls = CallLimit(configuration.limits.gateway),
                  .max_waiting =
                      std::max(services::GatewayConfig().max_waiting, CallLimit(configuration.limits.gateway)),
                  .max_event_streams = CallLimit(configuration.limits.gateway_streams),
                  .endorsement_timeout = configuration.gateway_endorsement_timeout,
                  .warm_up = configuration.gossip.external_endpoint.empty() ? base::Duration() : kWarmUp,
                  .long_dial_timeout = configuration.gateway_dial_timeout,
                  .broadcast_timeout = configuration.gateway_broadcast_timeout,
                  .admission = admission_.get()},
      .discovery = {.enabled = configuration.discovery.enabled,
                    .members_see_peers = configuration.discovery.org_members_allowed,
                    .mutual_tls = mutual_tls,
                    .max_response_bytes = configuration.max_send_bytes,
                    .refuses_expired = configuration.has_expiration_check,
                    .admission = admission_.get()},
      .chaincodes = ToChaincodeSettings(configuration),
      .endorsing = ToEndorserConfig(configuration)};
  const MemoryBudget memory(configuration);
  endorsement::EndorserConfig& endorsing = settings.endorsing;
  endorsing.max_searches = MaxSearchJobs(host_->processors);
  endorsing.max_reads = settings.proposals.max_reads = memory.reads();
  endorsing.cache_bytes = memory.Fit(endorsing.cache_bytes);
  memory.Fit(settings.events);
  return settings;
}

void PeerCore::StartNode(msp::MspMessageCrypto* crypto) {
  node_->Start();
  channels_->SetNode(node_.get(), crypto);
}

void PeerCore::Declare(DeclarationHost host) {
  if (declarations_) return;
  declarations_ = std::make_unique<Declarations>(environment_, configuration_, *channels_, std::move(host));
}

void PeerCore::StopServices() {
  if (node_) node_->StopServices();
}

void PeerCore::DestroyNode() {
  if (channels_) channels_->SetNode(nullptr, nullptr);
  node_.reset();
}

bool PeerCore::is_in_use() const { return admission_ && admission_->is_in_use(); }

void PeerCore::BeginDrain(base::Task done) {
  const auto resign = [this] {
    if (node() == nullptr) return;
    for (Channel* const channel : channels_->All()) {
      if (channel->Resign()) environment_.log.Info("channel {}: handing the leadership over", channel->name());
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
  if (channels_) channels_->SetNode(nullptr, nullptr);
  if (AnnounceLeaving()) {
    leaving_ =
        environment_.executor.After(kLeavingTime, [this, done = std::move(done)]() mutable { Stop(std::move(done)); });
    return;
  }
  if (node_)
    node_->StopGossip();  // The services stay, so that they can tell event listeners while the server shuts down.
  host_->control.Shutdown(kClosingTime, std::move(done));
}

// Gossip has no message for a peer that stops, but a state info can say that it has left a channel. Other peers then
// stop choosing it as an endorser at once, and its followers elect a leader. The only peer of an organisation says
// nothing, so that clients are told to try again instead of that their policy cannot be satisfied.
bool PeerCore::AnnounceLeaving() {
  if (!is_draining() || node() == nullptr || channels_->All().empty()) return false;
  channel::GossipService& service = node_->gossip();
  if (std::ranges::none_of(service.Peers(), [&](const auto& other) { return service.IsInMyOrg(other); })) return false;
  for (const Channel* const channel : channels_->All()) {
    const std::string name = channel->name();
    node_->LeaveChannel(name);
    service.UpdateChaincodes(name, {});  // publishes the state info at once
  }
  return true;
}

}  // namespace grapevine::node
