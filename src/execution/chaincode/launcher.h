// How an installed package becomes a running chaincode: the outside of this library.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/handle.h"
#include "base/result.h"
#include "base/transport.h"

namespace grapevine::chaincode {

// One executor.
class Launcher {
 public:
  using Launched = std::move_only_function<void(base::Result<std::unique_ptr<base::Stream>>)>;

  virtual ~Launcher() = default;

  // Starts the chaincode of an installed package, or connects to where it runs. `launched` runs once, as an event of
  // its own, with a stream on which the chaincode registers itself, or with the reason why there is none. Destroying
  // the handle gives up.
  virtual base::Handle Launch(const std::string& package_id, Launched launched) = 0;
  // Tells whether a launch has found that the package is a service: it may come back by itself, and dialling it again
  // costs little.
  virtual bool IsService(const std::string& /*package_id*/) const { return false; }
  // Runs whenever a chaincode has come that nobody has launched: Launch has its stream at once. One observer; null:
  // nobody.
  using Arrived = std::function<void(const std::string& package_id)>;
  virtual void OnArrival(const Arrived& /*arrived*/) {}
};

}  // namespace grapevine::chaincode
