#include "node/incarnation.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace grapevine::node {

namespace {

NodeConfig WithListing(NodeConfig config) {
  config.channel.listing = config.listing;
  if (config.listing.endpoint.empty()) return config;
  config.gossip.membership.external_endpoint = config.listing.endpoint;
  config.gossip.membership.hidden = !config.listing.always;
  return config;
}

}  // namespace

Incarnation::Incarnation(base::Environment environment, NodeParts parts, base::Bytes identity, NodeConfig config)
    : environment_(std::move(environment)),
      config_(WithListing(std::move(config))),
      parts_(parts),
      identity_(std::move(identity)),
      gossip_(environment_, {.transport = parts.transport, .server = parts.server, .crypto = parts.crypto}, identity_,
              config_.gossip),
      arrival_survey_(environment_,
                      {.gossip = gossip_, .transport = parts_.transport, .crypto = parts_.crypto, .log = arrivals_},
                      identity_),
      listed_(environment_.metrics.GetGauge("grapevine_listed",
                                            "1 while discovery lists the peer in any channel, else 0")) {
  config_.channel.state_limits.small_gap_blocks = config_.gossip.channel.block_window;
  config_.channel.state_info_interval = config_.gossip.channel.publish_state_info_interval;
  stray_pushes_ = privatedata::RefuseStrayPushes(environment_.metrics, gossip_);
}

void Incarnation::Start() {
  gossip_.Start();
  // Sign an alive message with the endpoint now. Applications get that message from discovery, and without other peers
  // nothing else would cause it to be signed.
  if (config_.listing.always && !config_.listing.endpoint.empty()) {
    gossip_.membership().UpdateExternalEndpoint(config_.listing.endpoint);
  }
  if (parts_.services != nullptr) parts_.services->ShowPeers(members_);
  listed_.Set(gossip_.Self().has_external_endpoint() ? 1 : 0);
  UpdateServing();
}

void Incarnation::UpdatePeriodically(base::Duration delay) {
  next_update_ = environment_.executor.After(delay, [this] {
    UpdateServing();
    UpdatePeriodically(config_.listing.interval);
  });
}

void Incarnation::UpdateServing() {
  const std::string fault = FindPeerFault();
  for (const auto& [name, channel] : channels_) channel->UpdateServing(fault);
  if (!config_.listing.endpoint.empty() && !config_.listing.always) UpdateListing();
}

// All channels share the disk, and a quiet one would notice its failure only with its next block. A disk that is merely
// slow is no fault, because load causes that on all peers.
std::string Incarnation::FindPeerFault() const {
  for (const auto& [name, channel] : channels_) {
    const base::Result<void>& health = channel->ledger().health();
    if (!health && health.error().code != base::ErrorCode::kTimeout) return health.error().message;
  }
  return host_fault_;
}

// The endpoint is published when the first channel needs it, and then stays. Without it the peer would lose the other
// organisations, which it needs for private data and to compare its world state.
void Incarnation::UpdateListing() {
  const bool has_listed =
      std::ranges::any_of(channels_, [](const auto& entry) { return IsListed(entry.second->serving().state); });
  const auto needs_endpoint = [](const auto& entry) { return entry.second->serving().needs_endpoint; };
  if (std::ranges::any_of(channels_, needs_endpoint) && !gossip_.Self().has_external_endpoint()) {
    gossip_.membership().UpdateExternalEndpoint(config_.listing.endpoint);
    environment_.log.Info("{} is published{}", config_.listing.endpoint,
                          has_listed ? ": discovery lists this peer" : "");
  }
  for (const auto& [name, channel] : channels_) channel->UpdateWithdrawal();
  listed_.Set(has_listed ? 1 : 0);
  listing_obstacle_ = channels_.empty() ? "no channel is joined" : "";
  if (has_listed || channels_.empty()) return;
  const auto& [name, channel] = *channels_.begin();
  listing_obstacle_ = fmt::format("channel {}: {}", name, channel->serving().reason);
}

base::Result<void> Incarnation::JoinChannel(ChannelSetup setup) {
  if (channels_.contains(setup.name)) {
    return base::Fail(base::ErrorCode::kInvalid, "channel '{}' is joined already", setup.name);
  }
  const std::string name = setup.name;
  setup.stopped = [this, name, stopped = std::move(setup.stopped)](const base::Error& reason) {
    StopChannel(name, stopped, reason);
  };
  channels_.emplace(name, std::make_unique<Channel>(base::WithLogger(environment_, "gossip.service", name),
                                                    ChannelParts{.gossip = gossip_,
                                                                 .crypto = parts_.crypto,
                                                                 .orderers = parts_.orderers,
                                                                 .services = parts_.services,
                                                                 .identity = identity_,
                                                                 .members = &members_,
                                                                 .relay = parts_.relay,
                                                                 .arrivals = &arrivals_,
                                                                 .upkeep = &upkeep_},
                                                    std::move(setup), config_.channel));
  // Check soon, because the time for which a channel is up to date counts from its first check. The short delay lets
  // channels that are joined together share one check.
  if (!config_.listing.endpoint.empty() || parts_.services != nullptr)
    UpdatePeriodically(config_.listing.interval / 10);
  return {};
}

void Incarnation::LeaveChannel(const std::string& channel) {
  channels_.erase(channel);
  gossip_.LeaveChannel(channel);
}

void Incarnation::StopChannel(const std::string& channel, const ChannelSetup::OnStopped& stopped,
                              const base::Error& reason) {
  LeaveChannel(channel);
  if (stopped) {
    stopped(reason);
  } else {
    environment_.log.Error("left channel {}: {}", channel, reason.message);
  }
  gossip_.SuspectPeers([] {});
}

Channel* Incarnation::FindChannel(const std::string& channel) {
  const auto found = channels_.find(channel);
  return found == channels_.end() ? nullptr : found->second.get();
}

std::vector<std::string> Incarnation::Channels() const {
  std::vector<std::string> names;
  for (const auto& [name, channel] : channels_) names.push_back(name);
  return names;
}

}  // namespace grapevine::node
