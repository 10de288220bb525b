// Lets calls wait while the services that answer them are replaced.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "base/executor.h"
#include "base/handle.h"
#include "base/transport.h"

namespace grapevine::node {

// Stands between a server and its services. While the gate is closed, new calls of the gated methods wait for the
// handler that serves the method when it opens. A gated unary call that its handler drops ends with UNAVAILABLE, after
// which clients try again. One executor.
class CallGate final : public base::Server {
 public:
  // More calls do not wait, and end with UNAVAILABLE.
  static constexpr std::size_t kMaxWaiting = 5'000;

  // `server` must outlive the gate. Methods that are not in `gated` are served as without it.
  CallGate(base::Executor& executor, base::Server& server, std::set<std::string> gated);
  ~CallGate() override;
  CallGate(const CallGate&) = delete;
  CallGate& operator=(const CallGate&) = delete;

  base::Handle ServeStream(std::string method, std::function<void(std::unique_ptr<base::Stream>)> handler) override;
  base::Handle ServeUnary(std::string method, std::function<void(std::unique_ptr<base::UnaryCall>)> handler) override;
  const base::Endpoint& address() const override { return server_.address(); }

  // Closes the gate. `idle` runs once, as an event of its own, when the calls in work have ended or `patience` has
  // passed. It replaces the `idle` of an earlier call, and must not destroy the gate.
  void Close(base::Duration patience, base::Task idle);
  // Passes the waiting calls on, and forgets `idle`. A call whose method has no handler ends with UNAVAILABLE.
  void Open();
  bool is_closed() const { return is_closed_; }

 private:
  class Call;
  class GatedCall;
  class GatedStream;
  struct Route {
    std::function<void(std::unique_ptr<Call>)> handler;  // null: no service has the method at the moment
    std::size_t number = 0;                              // tells the handler from its predecessors
    base::Handle served;
  };
  struct Waiting {
    std::string method;
    std::unique_ptr<Call> call;
  };

  base::Handle SetRoute(const std::string& method, std::function<void(std::unique_ptr<Call>)> handler,
                        base::Handle served);
  void Arrive(const std::string& method, std::unique_ptr<Call> call);
  void Pass(const std::string& method, std::unique_ptr<Call> call);
  void PassWaiting();
  void TellIdleAfter(base::Duration pause);

  base::Executor& executor_;
  base::Server& server_;
  const std::set<std::string> gated_;
  std::map<std::string, Route> routes_;  // by method
  std::size_t last_number_ = 0;
  bool is_closed_ = false;
  std::size_t in_work_ = 0;
  std::deque<Waiting> waiting_;
  base::Task idle_;
  base::Handle timer_;  // until `idle_` runs, or more waiting calls are passed on
  base::Lifetime lifetime_;
};

}  // namespace grapevine::node
