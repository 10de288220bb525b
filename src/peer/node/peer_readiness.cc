#include "node/peer_readiness.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <chrono>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "follower/judged_channel.h"
#include "node/peer_assembly.h"

namespace grapevine::node {

namespace {

constexpr base::Duration kBetweenReadinessChecks = std::chrono::seconds(1);

// Returns why the gateway may not find all endorsers yet. A peer without an external endpoint never does.
std::string FindUnconnected(PeerAssembly& peer, const std::string& channel) {
  const msp::ChannelConfigPtr config = peer.node()->FindChannel(channel)->follower()->config();
  if (peer.configuration().gossip.external_endpoint.empty() || config == nullptr) return {};
  if (!peer.node()->gossip().Self().has_external_endpoint()) return "discovery does not list this peer yet";
  std::set<std::string> missing;
  for (const auto& [organization, unused] : config->application_organizations()) missing.insert(organization);
  missing.erase(peer.configuration().organization);
  for (const auto& member : peer.node()->gossip().PeersOfChannel(channel)) missing.erase(member.peer.organization);
  return missing.empty() ? std::string() : fmt::format("no peer of {} is known yet", fmt::join(missing, ", "));
}

// An outage of the orderers is none of these reasons: the channel still answers queries.
ChannelReadiness FindChannelReadiness(PeerAssembly& peer, const std::string& name, ChannelPeer& channel) {
  const ChannelProgress progress = channel.progress();
  const ChannelStatus status = channel.status();
  if (!progress.trouble.empty()) return {.broken = progress.trouble};
  if (status.trouble) return {.broken = "it stores no blocks: " + status.trouble->message};
  if (!status.obstacle.empty()) return {.broken = "it gets no blocks: " + status.obstacle};
  const bool is_current = status.judgement && status.judgement->state == follower::FollowerState::kCurrent;
  if (!is_current || progress.known > progress.judged + ListingConfig().near_blocks) {
    if (is_current && !status.supply.trouble.empty()) return {.broken = "it " + status.supply.trouble};
    return {.behind = fmt::format("{} of {} blocks are validated", progress.judged, progress.known),
            .is_in_burst = channel.follower()->fell_behind_within(follower::JudgedChannel::kMaxWait)};
  }
  if (peer.chaincodes() != nullptr && peer.chaincodes()->Find(name) == nullptr) {
    return {.behind = "its chaincodes are not known yet"};
  }
  return {.is_compared = progress.is_compared, .unconnected = FindUnconnected(peer, name)};
}

std::map<std::string, ChannelReadiness> FindChannelsReadiness(PeerAssembly& peer, const HostCondition& host) {
  std::map<std::string, ChannelReadiness> channels;
  for (const auto& [name, reason] : host.stopped) channels[name] = {.broken = reason};
  for (const std::string& name : host.opening) channels[name] = {.behind = "its ledger is being opened"};
  for (const std::string& name : peer.node()->Channels()) {
    channels[name] = FindChannelReadiness(peer, name, *peer.node()->FindChannel(name));
  }
  return channels;
}

}  // namespace

PeerReadiness::PeerReadiness(base::Environment environment, PeerAssembly& peer, base::Server& server)
    : environment_(std::move(environment)),
      peer_(peer),
      gauge_(environment_.metrics.GetGauge("grapevine_ready", "1 while the peer can serve applications, else 0")),
      health_(server, [this] { return FindPublicReason(); }),
      next_check_(environment_.executor.After(kBetweenReadinessChecks, [this] { CheckPeriodically(); })) {
  gauge_.Set(0);
}

// The rule measures its waits from these checks, so its result does not depend on how often others ask.
void PeerReadiness::CheckPeriodically() {
  Check();
  next_check_ = environment_.executor.After(kBetweenReadinessChecks, [this] { CheckPeriodically(); });
}

std::vector<FailedCheck> PeerReadiness::Check() {
  std::vector<FailedCheck> reasons = FindReasons();
  if (std::exchange(is_ready_, reasons.empty()) == reasons.empty()) return reasons;
  gauge_.Set(is_ready_ ? 1 : 0);
  health_.SetServing(is_ready_);
  if (is_ready_) {
    environment_.log.Info("ready for applications");
  } else {
    environment_.log.Info("not ready for applications: {}", reasons.front().reason);
  }
  return reasons;
}

std::vector<FailedCheck> PeerReadiness::FindReasons() {
  if (peer_.is_draining()) return {{.component = "drain", .reason = "the peer is stopping"}};
  if (peer_.node() == nullptr) return {{.component = "gossip", .reason = "the peer is not running"}};
  const HostCondition host = peer_.host_condition();
  std::vector<FailedCheck> reasons = host.faults;
  for (FailedCheck& reason : rule_.Look(environment_.executor.Now(), FindChannelsReadiness(peer_, host))) {
    reasons.push_back(std::move(reason));
  }
  return reasons;
}

// Clients of the health service are not authenticated, so they learn the components but no channel's name.
std::string PeerReadiness::FindPublicReason() {
  std::set<std::string> components;
  for (const FailedCheck& reason : Check()) components.insert(reason.component);
  return components.empty() ? std::string() : fmt::format("not ready: {}", fmt::join(components, ", "));
}

}  // namespace grapevine::node
