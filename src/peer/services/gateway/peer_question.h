// A call of another peer about what the state says. Internal to the library.
#pragma once

#include <cstdint>
#include <functional>

#include "base/handle.h"
#include "services/gateway/gateway_context.h"
#include "services/gateway/peer_connections.h"

namespace grapevine::services {

// A client gets no answer that is older than what this peer has shown, so a peer that may be behind must first prove
// its height (height_probe.h). Calls wait only briefly for a peer that has failed to, until it has caught up. One
// executor.
class PeerQuestion {
 public:
  using Done = std::move_only_function<void(PeerConnections::Answer)>;
  // Says how a peer that may be behind is treated.
  enum class Lag : std::uint8_t {
    kIgnore,  // It is asked at once, and the caller must compare its answer with a current one.
    kWait,    // It is asked even if it has not caught up in time, so the caller must compare its answer too.
    kRefuse,  // It has failed if it has not caught up with this peer's own state in time.
  };

  // Says which blocks the peer must have kept.
  enum class History : std::uint8_t {
    kAny,
    kWhole,  // A Fabric peer must first say that it has all blocks. Grapevine's peers refuse a short history
             // themselves.
  };

  // `done` runs once, as an event of its own, and may destroy this object, which gives up otherwise.
  PeerQuestion(GatewayContext& context, GatewayChannel& channel, const Member& peer, PeerConnections::Request request,
               Done done, Lag lag = Lag::kRefuse, History history = History::kAny);
  PeerQuestion(const PeerQuestion&) = delete;
  PeerQuestion& operator=(const PeerQuestion&) = delete;

 private:
  void FindNewestCommit(std::uint64_t height, std::uint64_t lowest);
  void LetCatchUp();
  void TakeHeight(const base::Result<std::uint64_t>& height);
  void GoOnWithout(const base::Error& reason);
  base::Error StillBehind() const;
  void Ask();
  void TakeChainInfo(const PeerConnections::Answer& answer);
  void End(PeerConnections::Answer answer);

  GatewayContext& context_;
  GatewayChannel& channel_;
  PeerAddress address_;
  std::uint64_t known_height_;  // The peer had this height when the question began.
  std::uint64_t needed_height_ = 0;
  PeerConnections::Request request_;
  Done done_;
  Lag lag_;
  bool must_tell_history_;
  base::Handle pending_;
  base::Handle probed_;
};

}  // namespace grapevine::services
