// Blocks for applications: /protos.Deliver/Deliver, /protos.Deliver/DeliverFiltered and
// /protos.Deliver/DeliverWithPrivateData.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "base/environment.h"
#include "base/transport.h"
#include "delivery/deliver_method.h"
#include "delivery/deliver_streams.h"
#include "services/events/block_responses.h"
#include "services/events/private_blocks.h"
#include "services/judged_channel.h"

namespace grapevine::services {

// Serves the methods from construction to destruction. An application may read what the channel's ACLs "event/Block"
// and "event/FilteredBlock" say, and of private data what its collections admit it to. The limits hold for all
// together. One executor.
class BlockEvents {
 public:
  // `server` is borrowed and must outlive it.
  BlockEvents(const base::Environment& environment, base::Server& server, delivery::DeliverServiceConfig config = {});
  ~BlockEvents();
  BlockEvents(const BlockEvents&) = delete;
  BlockEvents& operator=(const BlockEvents&) = delete;

  // Starts serving a channel. `channel` and `private_blocks` are borrowed until RemoveChannel or destruction. An
  // unknown channel is NOT_FOUND; so is one without `private_blocks` for clients that want private data.
  void AddChannel(const std::string& name, JudgedChannel& channel, PrivateBlocks* private_blocks = nullptr);
  // Stops serving a channel. Its listeners get NOT_FOUND.
  void RemoveChannel(const std::string& name);
  // Tells all clients SERVICE_UNAVAILABLE for as long as this object and the server live. Call it before the server
  // shuts down.
  void Stop() { streams_.Stop(); }

 private:
  struct Served;

  base::Environment environment_;
  BlockResponses responses_;
  std::map<std::string, std::unique_ptr<Served>> channels_;
  delivery::DeliverStreams streams_;
};

}  // namespace grapevine::services
