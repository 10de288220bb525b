// Controls the connections of a base::Server: it sends clients elsewhere, and stops the server without failing calls.
#pragma once

#include <cstddef>
#include <functional>
#include <string_view>

#include "base/executor.h"
#include "base/status.h"

namespace grapevine::base {

// The gRPC server and the simulator implement it. Use it only on the server's executor. No method fails or blocks.
class ServerControl {
 public:
  using MethodFilter = std::function<bool(std::string_view method)>;

  virtual ~ServerControl() = default;

  // Sets the test for whether a method without a handler may get one soon, for example during startup. While `may_come`
  // returns true, and after Shutdown, a call of such a method gets kUnavailable, which clients retry, instead of
  // kUnimplemented.
  virtual void ExpectMethods(std::function<bool()> may_come) = 0;

  // Tells the connected clients by GOAWAY to make further calls on a new connection. Calls that are on their way are
  // still accepted, all streams go on, and the server keeps listening.
  virtual void RedirectClients() = 0;
  // Stops listening, and redirects all clients. Call it once, before Shutdown.
  virtual void Retire() = 0;
  // Returns whether new calls may still come after Retire.
  virtual bool takes_calls() const = 0;
  // Returns whether a call or stream of such a method is open; it is from its first header to its last byte.
  virtual bool HasStream(const MethodFilter& filter) const = 0;
  // Makes last_watched_call() return the time at which a call of such a method has last begun, however short it was.
  virtual void WatchCalls(MethodFilter filter) = 0;
  virtual SteadyTime last_watched_call() const = 0;  // SteadyTime::min() before the first one
  // Ends the streams of such methods with `status` after what they have queued, as if their handlers had called Finish.
  virtual void FinishStreams(const MethodFilter& filter, const Status& status) = 0;

  // Stops accepting connections and sends GOAWAY to every client. `done` runs when the last stream has ended and the
  // clients have closed their connections, for which they get one second. After `drain`, the remaining connections are
  // closed and `done` runs anyway. Call it only once.
  virtual void Shutdown(Duration drain, Task done) = 0;
  // Counts the established connections.
  virtual std::size_t connections() const = 0;
};

}  // namespace grapevine::base
