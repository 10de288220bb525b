// Keeps track of whether a peer can serve applications, for /readyz, `node status` and gRPC's health service.
#pragma once

#include <chrono>
#include <set>
#include <string>
#include <vector>

#include "base/environment.h"
#include "base/server_control.h"
#include "node/serving/failed_check.h"
#include "node/serving/health_service.h"

namespace grapevine::node {

class PeerCore;

// A peer first becomes ready when it has all that is declared and its channels serve, except those with a fault, so
// that a rolling update waits for them. It then stays ready while any channel serves, because all peers often join a
// channel at the same time. Use it only on the peer's executor.
class PeerReadiness {
 public:
  // A peer that is no longer ready sends GOAWAY this often, because a load balancer may notice only later.
  static constexpr base::Duration kRedirectInterval = std::chrono::seconds(5);

  // `peer`, `server` and `control` must outlive it.
  PeerReadiness(base::Environment environment, PeerCore& peer, base::Server& server, base::ServerControl& control);
  PeerReadiness(const PeerReadiness&) = delete;
  PeerReadiness& operator=(const PeerReadiness&) = delete;

  // Updates the serving states, and returns why the peer is not ready; the list is empty if it is.
  std::vector<FailedCheck> Check();

 private:
  void CheckPeriodically();
  std::vector<FailedCheck> FindReasons();
  std::string FindPublicReason();

  base::Environment environment_;
  PeerCore& peer_;
  base::ServerControl& control_;
  std::set<std::string> served_;  // the joined channels that have served, also with an earlier node
  base::SteadyTime next_redirect_{};
  bool was_ready_ = false;
  bool is_ready_ = false;
  base::Gauge& gauge_;
  HealthService health_;
  base::Handle next_check_;
};

}  // namespace grapevine::node
