#include "simulation/orderer_dialer.h"

#include <utility>

#include "simulation/transport.h"

namespace grapevine::simulation {

base::Handle OrdererDialer::Dial(const delivery::OrdererAddress& address, base::Duration timeout,
                                 std::move_only_function<void(base::Result<std::unique_ptr<base::Connection>>)> done) {
  if (observer_) observer_(address);
  return host_.dialling().DialOnce(address.endpoint, timeout, std::move(done));
}

base::Bytes OrdererDialer::client_certificate() const { return host_.client_certificate(); }

}  // namespace grapevine::simulation
