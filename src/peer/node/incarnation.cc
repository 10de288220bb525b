#include "node/incarnation.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>
#include <vector>

#include "node/channels/channel_table.h"
#include "services/events/block_events.h"
#include "services/queries/snapshot_service.h"

namespace grapevine::node {

namespace {

// Fills in the settings that follow from others.
NodeConfig WithDerivedSettings(NodeConfig config) {
  config.channel.state_limits.small_gap_blocks = config.gossip.channel.block_window;
  config.channel.state_info_interval = config.gossip.channel.publish_state_info_interval;
  config.channel.listing = config.listing;
  if (config.listing.endpoint.empty()) return config;
  config.gossip.membership.external_endpoint = config.listing.endpoint;
  config.gossip.membership.hidden = !config.listing.always;
  return config;
}

NodeParts NetworkOf(const NodeSetup& setup, base::Server& server) {
  const NodeParts parts{
      .transport = setup.transport, .server = server, .crypto = setup.crypto, .orderers = setup.orderers};
  return setup.wrap_network ? setup.wrap_network(parts) : parts;
}

}  // namespace

Incarnation::Gossip::Gossip(const base::Environment& environment, const NodeParts& parts, const base::Bytes& identity,
                            const channel::GossipConfig& config)
    : service(environment, {.transport = parts.transport, .server = parts.server, .crypto = parts.crypto}, identity,
              config),
      arrivals(environment.executor, service),
      arrival_service(environment, parts.server, parts.crypto, service.organization(), arrivals),
      arrival_survey(environment,
                     {.gossip = service, .transport = parts.transport, .crypto = parts.crypto, .log = arrivals},
                     identity),
      stray_pushes(privatedata::RefuseStrayPushes(environment.metrics, service)) {}

Incarnation::Incarnation(base::Environment environment, ChannelTable& channels, base::Server& server, NodeSetup setup)
    : environment_(std::move(environment)),
      channels_(channels),
      setup_(std::move(setup)),
      parts_(NetworkOf(setup_, server)),
      listed_(environment_.metrics.GetGauge("grapevine_listed",
                                            "1 while discovery lists the peer in any channel, else 0")) {
  setup_.config = WithDerivedSettings(std::move(setup_.config));
  if (setup_.services) {
    if (setup_.services->settings.server == nullptr) setup_.services->settings.server = &server;
    PrepareServices();
  }
  if (setup_.relay)
    relay_ =
        std::make_unique<OrdererServices>(environment_, server, setup_.orderers, channels_.ordered(), *setup_.relay);
  gossip_ = std::make_unique<Gossip>(gossip_environment_, parts_, setup_.identity, setup_.config.gossip);
}

// The channels go first, because they use everything else, and because their end ends the calls of the services.
Incarnation::~Incarnation() { StopGossip(); }

void Incarnation::StopGossip() {
  next_update_.Reset();
  const std::vector<Channel*> all = channels_.All();
  for (const Channel* const channel : std::views::reverse(all)) channels_.Erase(std::string(channel->name()));
  gossip_.reset();
}

void Incarnation::Start() {
  gossip().Start();
  // Sign an alive message with the endpoint now. Applications get that message from discovery, and without other peers
  // nothing else would cause it to be signed.
  if (setup_.config.listing.always && !setup_.config.listing.endpoint.empty()) {
    gossip().membership().UpdateExternalEndpoint(setup_.config.listing.endpoint);
  }
  OfferDiscovery();
  listed_.Set(gossip().Self().has_external_endpoint() ? 1 : 0);
  UpdateServing();
}

void Incarnation::UpdatePeriodically(base::Duration delay) {
  next_update_ = environment_.executor.After(delay, [this] {
    UpdateServing();
    UpdatePeriodically(setup_.config.listing.interval);
  });
}

void Incarnation::UpdateServing() {
  const std::string fault = FindPeerFault();
  for (Channel* const channel : channels_.All()) channel->UpdateServing(fault);
  if (!setup_.config.listing.endpoint.empty() && !setup_.config.listing.always) UpdateListing();
}

// All channels share the disk, and a quiet one would notice its failure only with its next block. A disk that is merely
// slow is no fault, because load causes that on all peers.
std::string Incarnation::FindPeerFault() const {
  for (Channel* const channel : channels_.All()) {
    const base::Result<void>& health = channel->ledger().health();
    if (!health && health.error().code != base::ErrorCode::kTimeout) return health.error().message;
  }
  return host_fault_;
}

// The endpoint is published when the first channel needs it, and then stays. Without it the peer would lose the other
// organisations, which it needs for private data and to compare its world state.
void Incarnation::UpdateListing() {
  const std::vector<Channel*> all = channels_.All();
  const bool has_listed =
      std::ranges::any_of(all, [](const Channel* channel) { return IsListed(channel->serving().state); });
  const auto needs_endpoint = [](const Channel* channel) { return channel->serving().needs_endpoint; };
  if (std::ranges::any_of(all, needs_endpoint) && !gossip().Self().has_external_endpoint()) {
    gossip().membership().UpdateExternalEndpoint(setup_.config.listing.endpoint);
    gossip_environment_.log.Info("{} is published{}", setup_.config.listing.endpoint,
                                 has_listed ? ": discovery lists this peer" : "");
  }
  for (Channel* const channel : all) channel->UpdateWithdrawal();
  listed_.Set(has_listed ? 1 : 0);
  listing_obstacle_ = all.empty() ? "no channel is joined" : "";
  if (has_listed || all.empty()) return;
  listing_obstacle_ = fmt::format("channel {}: {}", all.front()->name(), all.front()->serving().reason);
}

base::Result<void> Incarnation::JoinChannel(ChannelSetup setup) {
  if (channels_.Find(setup.name) != nullptr) {
    return base::Fail(base::ErrorCode::kInvalid, "channel '{}' is joined already", setup.name);
  }
  const std::string name = setup.name;
  setup.stopped = [this, name, stopped = std::move(setup.stopped)](const base::Error& reason) {
    StopChannel(name, stopped, reason);
  };
  ChannelParts parts{.gossip = gossip(),
                     .crypto = parts_.crypto,
                     .orderers = parts_.orderers,
                     .identity = setup_.identity,
                     .applications = applications_.get(),
                     .is_relay = relay_ != nullptr,
                     .arrivals = &gossip_->arrivals,
                     .upkeep = &upkeep_};
  channels_.Insert(std::make_unique<Channel>(base::WithLogger(gossip_environment_, "gossip.service", name),
                                             std::move(parts), std::move(setup), setup_.config.channel));
  // Check soon, because the time for which a channel is up to date counts from its first check. The short delay lets
  // channels that are joined together share one check.
  if (!setup_.config.listing.endpoint.empty() || setup_.services)
    UpdatePeriodically(setup_.config.listing.interval / 10);
  return {};
}

void Incarnation::LeaveChannel(const std::string& channel) {
  channels_.Erase(channel);
  gossip().LeaveChannel(channel);
}

void Incarnation::StopChannel(const std::string& channel, const ChannelSetup::OnStopped& stopped,
                              const base::Error& reason) {
  LeaveChannel(channel);
  if (stopped) {
    stopped(reason);
  } else {
    gossip_environment_.log.Error("left channel {}: {}", channel, reason.message);
  }
  gossip().SuspectPeers([] {});
}

}  // namespace grapevine::node
