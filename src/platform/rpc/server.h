// The gRPC server, which implements base::Server over TCP or Unix sockets, with or without TLS.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/io_loop.h"
#include "base/metrics.h"
#include "base/result.h"
#include "base/server_control.h"
#include "base/transport.h"
#include "rpc/options.h"

namespace grapevine::rpc {

// Create it with Listen, and register handlers with ServeStream and ServeUnary; each method is served until its handle
// is destroyed. To stop gracefully, call Shutdown and destroy the server when that is done.
//
// Use it only on the executor of `loop`. Destroying it closes every connection at once. Streams that were passed to
// handlers get no event about that, and may be destroyed later.
class GrpcServer final : public base::Server, public base::ServerControl {
 public:
  // Starts listening; connections are served once the loop runs. `loop` and the optional `metrics` must outlive the
  // server. It fails with kInvalid for a malformed address, kUnavailable if the address is in use, and otherwise kIo.
  static base::Result<std::unique_ptr<GrpcServer>> Listen(base::IoLoop& loop, ServerOptions options,
                                                          base::Metrics* metrics = nullptr);
  ~GrpcServer() override;

  base::Handle ServeStream(std::string method, std::function<void(std::unique_ptr<base::Stream>)> handler) override;
  base::Handle ServeUnary(std::string method, std::function<void(std::unique_ptr<base::UnaryCall>)> handler) override;
  const base::Endpoint& address() const override;

  void ExpectMethods(std::function<bool()> may_come) override;
  void RedirectClients() override;
  void Retire() override;
  bool takes_calls() const override;
  bool HasStream(const MethodFilter& filter) const override;
  void WatchCalls(MethodFilter filter) override;
  base::SteadyTime last_watched_call() const override;
  void FinishStreams(const MethodFilter& filter, const base::Status& status) override;
  void Shutdown(base::Duration drain, base::Task done) override;
  std::size_t connections() const override;
  // Counts the connections that have not finished their handshake.
  std::size_t unauthenticated() const;

 private:
  class Impl;
  explicit GrpcServer(std::shared_ptr<Impl> impl);
  std::shared_ptr<Impl> impl_;
};

}  // namespace grapevine::rpc
