// Reports the calls of a gateway. Only a development network has an observer.
#pragma once

#include <functional>
#include <string_view>

#include "base/bytes.h"
#include "base/status.h"

namespace grapevine::services {

// One executor, the gateway's.
class GatewayObserver {
 public:
  using Ended = std::move_only_function<void(const base::Status&)>;

  virtual ~GatewayObserver() = default;
  // Is called with the path of a method and its request, which has not been checked yet. The result may be null. It is
  // called at most once: with the status that the client gets, or with CANCELLED if the client has left. Neither call
  // may use the gateway.
  virtual Ended Begin(std::string_view method, const base::Bytes& request) = 0;
};

}  // namespace grapevine::services
