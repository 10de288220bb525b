// The I/O threads that the servers and transports of one loop share (docs/internals/io-threads.md).
#pragma once

#include <memory>
#include <vector>

#include "base/crossing.h"
#include "rpc/grpc_connection.h"
#include "rpc/link.h"

namespace grapevine::rpc {

// Use and destroy it on the main loop of its crossings. A connection keeps its thread, and may outlive this object.
class IoThreads {
 public:
  struct Thread {
    std::shared_ptr<base::Crossing> crossing;
    std::shared_ptr<SharedBuffers> buffers;  // Only the I/O thread uses their content.
  };

  // There must be at least one crossing.
  explicit IoThreads(const std::vector<std::shared_ptr<base::Crossing>>& crossings);

  // Returns the thread that has the fewest connections. Each copy of the result counts as one.
  std::shared_ptr<const Thread> Choose() const;

 private:
  std::vector<std::shared_ptr<const Thread>> threads_;
};

// Makes a connection that moves to one of `threads` after its TLS handshake, or stays on `loop` if `threads` is null.
std::shared_ptr<GrpcConnection> MakeConnection(base::IoLoop& loop, const IoThreads* threads,
                                               const ConnectionSettings& settings, Socket socket,
                                               std::unique_ptr<TlsConnection> tls,
                                               std::shared_ptr<SharedBuffers> buffers,
                                               std::shared_ptr<RpcMetrics> metrics);

}  // namespace grapevine::rpc
