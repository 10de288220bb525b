// The operations endpoint of a process whose peer is not open yet. Liveness probes would otherwise kill a process that
// takes long to open a token, or to take over a Fabric peer's data.
#pragma once

#include <memory>
#include <thread>

#include "base/metrics.h"
#include "base/result.h"
#include "os/event_loop.h"
#include "runtime/operations_peer.h"

namespace grapevine::runtime {

// Answers on a thread of its own, so the caller may block: /healthz succeeds, and /readyz and /troubles say that
// the peer is starting. Destroying it frees the address.
class StartupEndpoint {
 public:
  // `log` must outlive it. The errors are those of OperationsServer::Listen.
  static base::Result<std::unique_ptr<StartupEndpoint>> Listen(const config::OperationsConfig& config,
                                                               const TlsMaterial& tls, LogOutput& log,
                                                               ProgramVersion program);
  ~StartupEndpoint() { loop_.Stop(); }
  StartupEndpoint(const StartupEndpoint&) = delete;
  StartupEndpoint& operator=(const StartupEndpoint&) = delete;

  const base::Endpoint& address() const { return server_->address(); }

 private:
  StartupEndpoint() = default;

  base::Metrics metrics_;
  EventLoop loop_;
  std::unique_ptr<OperationsServer> server_;
  std::jthread thread_;
};

}  // namespace grapevine::runtime
