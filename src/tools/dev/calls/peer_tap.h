// Connects one peer of a development network to the log of calls.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "chaincode/chaincode_monitor.h"
#include "dev/calls/call_log.h"
#include "endorsement/execution.h"
#include "services/gateway/gateway_observer.h"

namespace grapevine::runtime {
struct RealPeerHooks;
}

namespace grapevine::tools {

// One executor, the peer's.
class PeerTap final : private chaincode::ChaincodeMonitor,
                      private endorsement::ExecutionObserver,
                      private services::GatewayObserver {
 public:
  // `calls` must outlive the tap, and the tap must outlive its peer.
  PeerTap(CallLog& calls, std::string peer, bool replaces_stuck, bool lacks_private_values)
      : calls_(calls),
        peer_(std::move(peer)),
        replaces_stuck_(replaces_stuck),
        lacks_private_values_(lacks_private_values) {}
  PeerTap(const PeerTap&) = delete;
  PeerTap& operator=(const PeerTap&) = delete;

  // Lets the peer that is opened with these hooks report to the log.
  void Attach(runtime::RealPeerHooks& hooks);

 private:
  void AskedLate(const chaincode::Message& request) override { calls_.AskedLate(peer_, request); }
  bool ShouldReplace(const std::string& package_id, const std::string& transaction_id) override;
  ExecutionObserver::Ended Begin(const base::Bytes& signed_proposal) override;
  void AmendRefusal(std::string& message) const override;
  GatewayObserver::Ended Begin(std::string_view method, const base::Bytes& request) override;

  CallLog& calls_;
  const std::string peer_;
  const bool replaces_stuck_;
  const bool lacks_private_values_;  // The network is a fork without --private.
};

}  // namespace grapevine::tools
