// The table of methods and the handlers that serve them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/handle.h"
#include "base/metrics.h"
#include "base/transport.h"
#include "rpc/call_metrics.h"
#include "rpc/options.h"
#include "rpc/stream_core.h"

namespace grapevine::rpc {

// Returns the size of a method's largest request, or nothing if the server must not have that method.
using RequestLimit = std::function<std::optional<std::size_t>(std::string_view method)>;

// Takes requests from connections to handlers. Unary calls are streams with one message in each direction; the table
// keeps them until they are over. Destroying it forgets them.
class MethodTable {
 public:
  // Calls are counted in `metrics`, if given, which must outlive this object. `unary`: methods served as streams that
  // have one answer all the same.
  explicit MethodTable(base::Metrics* metrics = nullptr, std::vector<std::string> unary = {});
  ~MethodTable();

  // A method that is served already gets the new handler.
  base::Handle ServeStream(std::string method, std::function<void(std::unique_ptr<base::Stream>)> handler);
  base::Handle ServeUnary(std::string method, std::function<void(std::unique_ptr<base::UnaryCall>)> handler);
  // Sets the function that tells, when a method has no handler, whether one may come soon.
  void ExpectMethods(std::function<bool()> may_come) { may_come_ = std::move(may_come); }
  // Sets the limits for the methods that are served from now on.
  void LimitRequests(RequestLimit limit) { request_limit_ = std::move(limit); }
  // Hands `request` to its handler; a method that nobody serves is answered with kUnimplemented, or kUnavailable if it
  // may come (then false).
  bool Dispatch(std::shared_ptr<StreamCore> request);

 private:
  class UnaryOperation;
  struct State;
  using Handler = std::function<void(std::unique_ptr<base::Stream>)>;
  base::Handle Serve(std::string method, MethodKind kind, Handler handler);

  std::shared_ptr<State> state_;
  base::Metrics* metrics_;
  std::vector<std::string> unary_;
  std::function<bool()> may_come_;
  RequestLimit request_limit_;
};

}  // namespace grapevine::rpc
