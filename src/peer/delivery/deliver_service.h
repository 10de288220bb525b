// The ordering service's Deliver method over any chain: for demos, tests and replays
// (docs/protocol/ordering-service.md#checking-a-request).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "base/environment.h"
#include "base/transport.h"
#include "delivery/deliver_method.h"
#include "delivery/deliver_streams.h"

namespace grapevine::delivery {

// A chain that is served as it is; it may grow. Readers are those of /Channel/Readers in the orderer.
class BlockChain : public DeliverSource {
 public:
  // A serialised common.Block below the height.
  virtual base::Handle Read(std::uint64_t number, std::move_only_function<void(base::Result<base::Bytes>)> done) = 0;

  base::Handle ReadResponse(std::uint64_t number, bool headers_only,
                            std::move_only_function<void(base::Result<base::Bytes>)> done) override;
};

// Serves /orderer.AtomicBroadcast/Deliver from construction to destruction, as DeliverStreams says.
class DeliverService {
 public:
  // `server` is borrowed and must outlive it.
  DeliverService(const base::Environment& environment, base::Server& server, DeliverServiceConfig config = {});
  DeliverService(const DeliverService&) = delete;
  DeliverService& operator=(const DeliverService&) = delete;

  // Starts serving a channel. `chain` is borrowed and must outlive its use. An unknown channel is NOT_FOUND.
  void AddChannel(std::string channel, BlockChain& chain);
  // Streams that read the channel end with NOT_FOUND, and its chain is no longer used.
  void RemoveChannel(const std::string& channel);

 private:
  std::map<std::string, BlockChain*> chains_;
  DeliverStreams streams_;
};

}  // namespace grapevine::delivery
