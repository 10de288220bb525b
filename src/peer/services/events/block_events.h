// The peer's Deliver service, which streams validated blocks to applications: /protos.Deliver/Deliver,
// /protos.Deliver/DeliverFiltered and /protos.Deliver/DeliverWithPrivateData.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "base/environment.h"
#include "base/transport.h"
#include "delivery/deliver_method.h"
#include "delivery/deliver_streams.h"
#include "follower/channel_view.h"
#include "services/events/block_responses.h"
#include "services/events/private_blocks.h"

namespace grapevine::services {

// Serves the three methods from construction until destruction. node::ApplicationServices owns it, calls AddChannel and
// RemoveChannel as the peer joins and leaves channels, and calls Stop at shutdown. Use it on one executor.
//
// A client must satisfy the channel's ACL "event/Block" or "event/FilteredBlock", and gets only the private data of
// collections that it is a member of. Errors are sent to the client as the stream's status. The limits in the
// configuration apply to the three methods together.
class BlockEvents {
 public:
  // `server` is borrowed and must outlive it.
  BlockEvents(const base::Environment& environment, base::Server& server, delivery::DeliverServiceConfig config = {});
  ~BlockEvents();
  BlockEvents(const BlockEvents&) = delete;
  BlockEvents& operator=(const BlockEvents&) = delete;

  // Starts serving a channel. `channel` provides its validated blocks; it and `private_blocks` are borrowed until
  // RemoveChannel or destruction. Clients get NOT_FOUND for a channel that was not added, and also if they ask for
  // private data and `private_blocks` is null.
  void AddChannel(const std::string& name, follower::ChannelView& channel, PrivateBlocks* private_blocks = nullptr);
  // Stops serving a channel. Its listeners get NOT_FOUND.
  void RemoveChannel(const std::string& name);
  // Answers all current and future clients with SERVICE_UNAVAILABLE. Call it before the server shuts down.
  void Stop() { streams_.Stop(); }

 private:
  struct Served;

  base::Environment environment_;
  BlockResponses responses_;
  std::map<std::string, std::unique_ptr<Served>> channels_;
  delivery::DeliverStreams streams_;
};

}  // namespace grapevine::services
