// Envelopes of other peers' gateways for the ordering service:
// /orderer.AtomicBroadcast/Broadcast.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>

#include "base/environment.h"
#include "base/transport.h"
#include "msp/proof_turns.h"
#include "services/broadcast/orderer_links.h"
#include "services/ordered_channel.h"
#include "services/shared_limit.h"

namespace grapevine::services {

struct OrdererBroadcastConfig {
  // Fabric's gateways open one for each envelope. More are ended with gRPC's RESOURCE_EXHAUSTED, as are those of a
  // client that has its share.
  std::size_t max_streams = 5000;
  // The total size of envelopes that wait for their answer; more are answered with SERVICE_UNAVAILABLE. One is always
  // taken.
  std::size_t max_pending_bytes = 256UL << 20;
  bool mutual_tls = true;  // clients are told apart by their certificates, not by their addresses
  OrdererLinksConfig links{};
};

// Serves the method from construction to destruction: an envelope whose signer satisfies /Channel/Writers goes to the
// real orderers as it is, and their answer goes back. A transaction whose id is in the ledger gets SUCCESS and is not
// sent. FORBIDDEN for others; SERVICE_UNAVAILABLE for whatever another orderer may do better: an unknown channel, or
// orderers that this node does not reach. As from an orderer, any other answer than SUCCESS ends the stream. One
// executor.
class OrdererBroadcast {
 public:
  // `server`, `dialer` and `channels` are borrowed and must outlive it.
  OrdererBroadcast(const base::Environment& environment, base::Server& server, delivery::Dialer& dialer,
                   OrderedChannels& channels, OrdererBroadcastConfig config = {});
  ~OrdererBroadcast();
  OrdererBroadcast(const OrdererBroadcast&) = delete;
  OrdererBroadcast& operator=(const OrdererBroadcast&) = delete;

 private:
  class Client;
  struct Relayed {
    const OrderedChannel& channel;
    bool is_unreached = false;  // Its orderers did not answer the last envelope.
  };

  void Accept(std::unique_ptr<base::Stream> stream);

  base::Environment environment_;
  OrdererBroadcastConfig config_;
  OrdererLinks links_;
  committer::PerChannel<OrderedChannel, Relayed> channels_;  // Clients look their channel up again after each wait.
  std::size_t pending_bytes_ = 0;
  SharedLimit streams_{config_.max_streams};
  msp::ProofTurns proofs_{environment_.executor};
  std::uint64_t next_id_ = 0;
  std::map<std::uint64_t, std::unique_ptr<Client>> clients_;
  base::Handle serving_;
};

}  // namespace grapevine::services
