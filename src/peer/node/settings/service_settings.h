// The settings of a peer's services for applications.
#pragma once

#include "base/transport.h"
#include "chaincode/chaincodes.h"
#include "delivery/deliver_method.h"
#include "endorsement/endorser.h"
#include "services/discovery/discovery.h"
#include "services/gateway/gateway.h"
#include "services/queries/endorser.h"

namespace grapevine::node {

// The pointers are borrowed, and must outlive the services.
struct ServiceSettings {
  base::Server* server = nullptr;  // The services register here. If it is null, they use the server of gossip.
  base::Transport* transport =
      nullptr;  // The gateway reaches other peers through it. If it is null, there is no gateway.
  delivery::DeliverServiceConfig events{};
  services::ProposalServiceConfig proposals{};
  services::GatewayConfig gateway{};
  services::DiscoveryConfig discovery{};
  chaincode::ChaincodeSettings chaincodes{};
  endorsement::EndorserConfig endorsing{};
};

}  // namespace grapevine::node
