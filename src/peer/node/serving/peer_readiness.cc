#include "node/serving/peer_readiness.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <chrono>
#include <map>
#include <set>
#include <utility>

#include "node/peer_core.h"

namespace grapevine::node {

namespace {

constexpr base::Duration kBetweenReadinessChecks = std::chrono::seconds(1);

// Returns whether a channel leaves this state by itself.
bool IsOnItsWay(ServingState state) {
  return state == ServingState::kRecovering || state == ServingState::kCatchingUp || state == ServingState::kConnecting;
}

std::map<std::string, ServingStatus> FindServingStates(Incarnation& node, const HostCondition& host) {
  node.SetHostFault(host.faults.empty() ? std::string() : host.faults.front().reason);
  node.UpdateServing();
  std::map<std::string, ServingStatus> channels;
  for (const auto& [name, reason] : host.stopped) channels[name] = {ServingState::kStopped, reason};
  for (const std::string& name : host.opening)
    channels[name] = {ServingState::kRecovering, "its ledger is being opened"};
  for (const Channel* const channel : node.channels().All()) channels[channel->name()] = channel->serving();
  return channels;
}

}  // namespace

PeerReadiness::PeerReadiness(base::Environment environment, PeerCore& peer, base::Server& server,
                             base::ServerControl& control)
    : environment_(std::move(environment)),
      peer_(peer),
      control_(control),
      gauge_(environment_.metrics.GetGauge("grapevine_ready", "1 while the peer can serve applications, else 0")),
      health_(server, [this] { return FindPublicReason(); }),
      next_check_(environment_.executor.After(kBetweenReadinessChecks, [this] { CheckPeriodically(); })) {
  gauge_.Set(0);
}

// A load balancer routes only new connections, and gRPC's clients keep theirs for ever. A drain has its own schedule.
// The gate is closed so that clients can stay while the node is replaced.
void PeerReadiness::CheckPeriodically() {
  const bool keeps_clients =
      Check().empty() || !was_ready_ || peer_.is_draining() || peer_.node() == nullptr || peer_.gate().is_closed();
  const base::SteadyTime now = environment_.executor.Now();
  if (keeps_clients || now >= next_redirect_) {
    next_redirect_ = now + kRedirectInterval;
    if (!keeps_clients) control_.RedirectClients();
  }
  next_check_ = environment_.executor.After(kBetweenReadinessChecks, [this] { CheckPeriodically(); });
}

std::vector<FailedCheck> PeerReadiness::Check() {
  std::vector<FailedCheck> reasons = FindReasons();
  if (std::exchange(is_ready_, reasons.empty()) == reasons.empty()) return reasons;
  gauge_.Set(is_ready_ ? 1 : 0);
  health_.SetServing(is_ready_);
  if (is_ready_) {
    was_ready_ = true;
    environment_.log.Info("ready for applications");
  } else {
    environment_.log.Info("not ready for applications: {}", reasons.front().reason);
  }
  return reasons;
}

std::vector<FailedCheck> PeerReadiness::FindReasons() {
  if (peer_.is_draining()) return {{.component = "drain", .reason = "the peer is stopping"}};
  if (peer_.node() == nullptr) return {{.component = "gossip", .reason = "the peer is not running"}};
  for (const std::string& name : served_) {
    if (Channel* const channel = peer_.channels().Find(name)) channel->ResumeServing();
  }
  const HostCondition host = peer_.host_condition();
  const std::map<std::string, ServingStatus> channels = FindServingStates(*peer_.node(), host);
  std::erase_if(served_, [&](const std::string& name) { return !channels.contains(name); });
  if (!host.faults.empty()) return host.faults;
  if (!was_ready_ && !host.awaited.empty()) return host.awaited;
  if (channels.empty()) return {{.component = "channel", .reason = "no channel is joined"}};
  std::vector<FailedCheck> reasons;
  bool is_starting = false;
  for (const auto& [name, channel] : channels) {
    if (channel.state == ServingState::kServing) {
      served_.insert(name);
      continue;
    }
    is_starting = is_starting || (!was_ready_ && IsOnItsWay(channel.state) && !channel.is_stuck);
    reasons.push_back({.component = IsOnItsWay(channel.state) ? "catchup" : "channel",
                       .reason = fmt::format("channel {}: {}", name, channel.reason)});
  }
  if (reasons.size() < channels.size() && !is_starting) reasons.clear();
  return reasons;
}

// Clients of the health service are not authenticated, so they learn the components but no channel's name.
std::string PeerReadiness::FindPublicReason() {
  std::set<std::string> components;
  for (const FailedCheck& reason : Check()) components.insert(reason.component);
  return components.empty() ? std::string() : fmt::format("not ready: {}", fmt::join(components, ", "));
}

}  // namespace grapevine::node
