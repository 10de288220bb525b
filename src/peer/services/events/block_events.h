// The peer's Deliver service, which streams validated blocks to applications: /protos.Deliver/Deliver,
// /protos.Deliver/DeliverFiltered and /protos.Deliver/DeliverWithPrivateData.
#pragma once

#include <functional>
#include <string>

#include "base/environment.h"
#include "base/transport.h"
#include "committer/channel_view.h"
#include "delivery/deliver_method.h"
#include "delivery/deliver_streams.h"
#include "services/events/block_responses.h"
#include "services/events/private_blocks.h"
#include "services/turns.h"

namespace grapevine::services {

// Serves the three methods for all open channels, from construction until destruction. node::Incarnation owns it, and
// calls Stop at shutdown. Use it on one executor.
//
// A client must satisfy the channel's ACL "event/Block" or "event/FilteredBlock", and gets only the private data of
// collections that it is a member of. Errors are sent to the client as the stream's status, which is NOT_FOUND if
// the channel is not open or closes. The limits in the configuration apply to the three methods together.
class BlockEvents {
 public:
  // Returns the private data of an open channel. If that is null, clients that ask for private data get NOT_FOUND.
  using FindPrivateBlocks = std::function<PrivateBlocks*(const std::string& channel)>;

  // `server` and `channels` are borrowed and must outlive it.
  BlockEvents(const base::Environment& environment, base::Server& server, committer::ChannelViews& channels,
              const FindPrivateBlocks& find_private_blocks, delivery::DeliverServiceConfig config = {});
  ~BlockEvents();
  BlockEvents(const BlockEvents&) = delete;
  BlockEvents& operator=(const BlockEvents&) = delete;

  // Answers all current and future clients with SERVICE_UNAVAILABLE. Call it before the server shuts down.
  void Stop() { streams_.Stop(); }

 private:
  struct Served;

  base::Environment environment_;
  BlockResponses responses_;
  Turns private_encodings_;
  committer::PerChannel<committer::ChannelView, Served> channels_;
  delivery::DeliverStreams streams_;
};

}  // namespace grapevine::services
