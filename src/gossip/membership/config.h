// Settings of membership (docs/protocol/membership.md#settings).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/executor.h"
#include "base/settings.h"
#include "base/transport.h"
#include "spreading/intake.h"

namespace grapevine::membership {

using namespace std::chrono_literals;  // NOLINT: 5s in the defaults below

// These are Fabric's default times, with which other peers must be expected to run.
inline constexpr base::Duration kDefaultAliveInterval = 5s;
inline constexpr base::Duration kDefaultAliveExpiration = 25s;

struct MembershipConfig {
  base::Endpoint endpoint{};        // peer.gossip.endpoint: host:port, shown to the own organisation only
  std::string external_endpoint{};  // peer.gossip.externalEndpoint: empty hides the peer from other organisations
  bool hidden = false;              // until Discovery::UpdateExternalEndpoint, though there is an external endpoint
  std::vector<base::Endpoint> bootstrap{};  // peer.gossip.bootstrap
  base::Duration alive_interval = base::GossipKeys().alive_interval;
  base::Duration alive_expiration = base::GossipKeys().alive_expiration;
  base::Duration reconnect_interval = base::GossipKeys().reconnect_interval;
  std::uint64_t expiration_factor = base::GossipKeys().expiration_factor;  // silent for so many expirations: forgotten
  // Alive messages carry the identity for this long.
  base::Duration publish_cert_period = base::GossipKeys().publish_cert_period;
  base::Duration sync_interval = base::GossipKeys().pull_interval;
  // peer.gossip.pullPeerNum. One, if the round is quiet (spreading/rounds.h) and nobody is overdue.
  std::size_t sync_peers = base::GossipKeys().pull_peers;
  // An alive message that comes from its author and says nothing new waits so long for others with which it is passed
  // on, but at most a fifth of alive_interval, and not while the view is in motion. Zero where alive messages do not
  // share a tree (spreading/router.h).
  base::Duration gathering = 1s;
  base::Duration response_wait = 5s;  // the wait for a membership response that must arrive

  // The greatest incarnation that this peer is known to have used; the new one is greater also if the clock is not. The
  // code that stores it gets it from Discovery::incarnation().
  std::uint64_t last_incarnation = 0;
  // A peer that is unknown or dead, and by its own account (incarnation plus sequence times alive_interval) last spoke
  // longer ago than this, is alive only when it speaks itself on its own connection; until then it is dead and gets
  // contacted. Zero: twenty expirations, as forgetting.
  base::Duration freshness_bound{};

  std::size_t max_members = 20000;          // alive and dead; more are refused
  std::size_t max_alive_bytes = 64 * 1024;  // the largest alive message, certificate included
  std::size_t max_tombstones = 20000;       // timestamps of the forgotten; the oldest makes room
  spreading::IntakeConfig intake{.max_in_work = 128, .max_in_work_per_peer = 64};  // liveness messages

  // Whether overdue members are asked and hints are followed. Without it, members are heard by chance, as in Fabric.
  bool is_scheduled = true;
  // Receives a text with the endpoints of the members when they have changed, at most once per alive_interval. It is
  // called on the executor and must not block. Empty: nothing is stored.
  std::function<void(std::string text)> store_members{};
  // The last such text of an earlier start. A damaged one is ignored.
  std::string stored_members{};
};

// What the peer's first messages say.
inline std::string FirstExternalEndpoint(const MembershipConfig& config) {
  return config.hidden ? std::string() : config.external_endpoint;
}

// Every member gets one of so many heartbeats directly: by default every second one, so that one may be lost.
inline std::size_t HeartbeatTurns(const MembershipConfig& config) {
  const base::Duration timeout = std::min(config.alive_expiration, kDefaultAliveExpiration);
  const auto turns = timeout * 2 / 5 / config.alive_interval;
  return turns > 1 ? static_cast<std::size_t>(turns) : 1;
}

// The silence after which a member is overdue: its last alive message was missed, or it is dead. A message waits a
// fifth of an interval at most (`gathering`), and is on its way for less than the rest.
inline base::Duration OverdueAfter(const MembershipConfig& config) { return config.alive_interval * 3 / 2; }

}  // namespace grapevine::membership
