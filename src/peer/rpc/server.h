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
#include "base/transport.h"
#include "rpc/options.h"

namespace grapevine::rpc {

// Create it with Listen, and register handlers with ServeStream and ServeUnary; each method is served until its handle
// is destroyed. To stop gracefully, call Shutdown and destroy the server when that is done.
//
// Use it only on the executor of `loop`. Destroying it closes every connection at once. Streams that were passed to
// handlers get no event about that, and may be destroyed later.
class GrpcServer final : public base::Server {
 public:
  // Starts listening; connections are served once the loop runs. `loop` and the optional `metrics` must outlive the
  // server. It fails with kInvalid for a malformed address, kUnavailable if the address is in use, and otherwise kIo.
  static base::Result<std::unique_ptr<GrpcServer>> Listen(base::IoLoop& loop, ServerOptions options,
                                                          base::Metrics* metrics = nullptr);
  ~GrpcServer() override;

  base::Handle ServeStream(std::string method, std::function<void(std::unique_ptr<base::Stream>)> handler) override;
  base::Handle ServeUnary(std::string method, std::function<void(std::unique_ptr<base::UnaryCall>)> handler) override;
  const base::Endpoint& address() const override;

  // Sets the test for whether a method without a handler may get one soon, for example during startup. While `may_come`
  // returns true, and after Shutdown, a call of such a method gets kUnavailable, which clients retry, instead of
  // kUnimplemented.
  void ExpectMethods(std::function<bool()> may_come);

  // Stops listening, and tells every client to go elsewhere by two GOAWAYs. Calls that are on their way are still
  // accepted, and all streams go on. Call it once, before Shutdown.
  void Retire();
  // Returns whether new calls may still come after Retire.
  bool takes_calls() const;
  using MethodFilter = std::function<bool(std::string_view method)>;
  // Returns whether a call or stream of such a method is open; it is from its first header to its last byte.
  bool HasStream(const MethodFilter& filter) const;
  // Makes last_watched_call() return the time at which a call of such a method has last begun, however short it was.
  void WatchCalls(MethodFilter filter);
  base::SteadyTime last_watched_call() const;  // SteadyTime::min() before the first one
  // Ends the streams of such methods with `status` after what they have queued, as if their handlers had called Finish.
  void FinishStreams(const MethodFilter& filter, const base::Status& status);

  // Stops accepting connections and sends GOAWAY to every client. `done` runs when the last stream has ended and the
  // clients have closed their connections, for which they get one second. After `drain`, the remaining connections are
  // closed and `done` runs anyway. Call it only once.
  void Shutdown(base::Duration drain, base::Task done);
  // These count the established connections, and those that have not finished their handshake.
  std::size_t connections() const;
  std::size_t unauthenticated() const;

 private:
  class Impl;
  explicit GrpcServer(std::shared_ptr<Impl> impl);
  std::shared_ptr<Impl> impl_;
};

}  // namespace grapevine::rpc
