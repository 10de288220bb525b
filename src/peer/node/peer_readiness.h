// Keeps track of whether a peer can serve applications, for /readyz, `node status` and gRPC's health service.
#pragma once

#include <string>
#include <vector>

#include "base/environment.h"
#include "node/health_service.h"
#include "node/readiness.h"

namespace grapevine::node {

class PeerAssembly;

// One executor, the peer's.
class PeerReadiness {
 public:
  // `peer` and `server` must outlive it.
  PeerReadiness(base::Environment environment, PeerAssembly& peer, base::Server& server);
  PeerReadiness(const PeerReadiness&) = delete;
  PeerReadiness& operator=(const PeerReadiness&) = delete;

  // Looks at the peer now, and returns why it is not ready; the list is empty if it is.
  std::vector<FailedCheck> Check();

 private:
  void CheckPeriodically();
  std::vector<FailedCheck> FindReasons();
  std::string FindPublicReason();

  base::Environment environment_;
  PeerAssembly& peer_;
  ReadinessRule rule_;
  bool is_ready_ = false;
  base::Gauge& gauge_;
  HealthService health_;
  base::Handle next_check_;
};

}  // namespace grapevine::node
