// Blocks for other peers, as from an orderer: /orderer.AtomicBroadcast/Deliver.
#pragma once

#include <functional>
#include <string>

#include "base/environment.h"
#include "base/transport.h"
#include "delivery/deliver_method.h"
#include "delivery/deliver_streams.h"
#include "endorsement/access.h"
#include "services/events/block_responses.h"
#include "services/ordered_channel.h"

namespace grapevine::services {

// CheckPolicy, or what takes its place where identities are not real. Runs on workers.
using CheckReader = std::function<base::Result<base::WallTime>(
    const msp::ChannelConfig& config, const std::string& policy, const msp::SignedData& request)>;

// Serves the method from construction to destruction, with limits of its own. Callers must satisfy /Channel/Readers;
// while the ordering service is in maintenance, /Channel/Orderer/Readers. Those that are no peers or orderers must
// satisfy the ACL event/Block too. Where no new blocks come, streams end with SERVICE_UNAVAILABLE, so that peers go to
// another orderer. One executor.
class OrdererBlocks {
 public:
  // `server` and `channels` are borrowed and must outlive it. A channel that is not open, or closes, is NOT_FOUND.
  OrdererBlocks(const base::Environment& environment, base::Server& server, OrderedChannels& channels,
                delivery::DeliverServiceConfig config = {}, CheckReader check = endorsement::CheckPolicy);
  ~OrdererBlocks();
  OrdererBlocks(const OrdererBlocks&) = delete;
  OrdererBlocks& operator=(const OrdererBlocks&) = delete;

  // Tells all clients SERVICE_UNAVAILABLE for as long as this object and the server live. Call it before the server
  // shuts down.
  void Stop() { streams_.Stop(); }

 private:
  class Source;

  base::Environment environment_;
  const CheckReader check_;
  BlockResponses responses_;
  committer::PerChannel<OrderedChannel, Source> sources_;
  delivery::DeliverStreams streams_;
};

}  // namespace grapevine::services
