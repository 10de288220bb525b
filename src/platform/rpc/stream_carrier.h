// What a gRPC stream needs from the connection that carries it. Internal to the library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "base/executor.h"
#include "base/transport.h"
#include "rpc/options.h"
#include "rpc/request_memory.h"
#include "rpc/rpc_metrics.h"

namespace grapevine::rpc {

class RequestBudget;
class StreamCore;

// Session implements it with HTTP/2. ThreadedConnection passes the calls to a Session on an I/O thread. It belongs to
// the executor of its streams, which it unlinks before it is destroyed. No method fails.
class StreamCarrier {
 public:
  virtual ~StreamCarrier() = default;

  virtual base::Executor& executor() = 0;
  virtual const SessionLimits& limits() const = 0;
  virtual const std::shared_ptr<const base::PeerInfo>& peer() const = 0;
  virtual const std::shared_ptr<RequestMemory::Account>& memory() const = 0;
  virtual RequestBudget* budget() const = 0;
  virtual RpcMetrics& metrics() = 0;
  // Returns how long the remote took to acknowledge the settings, or zero until then. Unlike TCP's estimate, this
  // includes the way beyond a proxy.
  virtual base::Duration round_trip() const = 0;

  // Reports that the stream has queued one message, or has ended its output.
  virtual void OutputReady(StreamCore& stream) = 0;
  virtual void Reset(StreamCore& stream, std::uint32_t http2_error) = 0;
  // Reports that `bytes` of the stream have been used, so that the remote may send as many more.
  virtual void Consume(StreamCore& stream, std::size_t bytes) = 0;
  // Sets the window of the stream, and makes that of the connection at least as large.
  virtual void GrowWindow(StreamCore& stream, std::uint32_t bytes) = 0;
  // Counts received bytes that wait for credit; a negative number counts those that no longer do.
  virtual void AddHeld(std::ptrdiff_t bytes) = 0;
  // Drops a stream that has ended and has no HTTP/2 id.
  virtual void Forget(StreamCore& stream) = 0;
};

}  // namespace grapevine::rpc
