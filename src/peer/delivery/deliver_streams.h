// The streams of all Deliver methods of one service: which clients get one, which channels they read, how they end.
#pragma once

#include <memory>
#include <string>

#include "base/environment.h"
#include "base/transport.h"
#include "delivery/deliver_method.h"

namespace grapevine::delivery {

// Seek semantics, access, one SUCCESS after the stop block, several requests on one stream, one after the other.
// Refused requests end with the protocol's status, which ends the stream, and are counted:
// gossip_delivery_refused{type="seek",reason=...}. The limits hold for all methods together. One executor.
class DeliverStreams {
 public:
  // `server` is borrowed and must outlive it.
  DeliverStreams(const base::Environment& environment, base::Server& server, const DeliverServiceConfig& config);
  ~DeliverStreams();
  DeliverStreams(const DeliverStreams&) = delete;
  DeliverStreams& operator=(const DeliverStreams&) = delete;

  // Serves the method until destruction. `find` returns the source of a channel, which is used until EndStreams; a
  // channel without one is NOT_FOUND.
  void Serve(DeliverMethod method, FindSource find);
  // Ends the streams of every method that read this channel with NOT_FOUND.
  void EndStreams(const std::string& channel);
  // Every stream, and every later one, ends with SERVICE_UNAVAILABLE. Clients hear of it as long as this object and the
  // server live.
  void Stop();

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace grapevine::delivery
