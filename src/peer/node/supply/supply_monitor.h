// Watches whether new blocks still reach a channel of this node.
#pragma once

#include <functional>

#include "base/executor.h"
#include "node/supply/supply_watch.h"

namespace grapevine::node {

// Looks at each interval. One executor, which is borrowed.
class SupplyMonitor {
 public:
  using Find = std::function<Supply()>;                   // asked at each look
  using Changed = std::function<void(bool is_supplied)>;  // runs as an event of its own; may be null

  SupplyMonitor(base::Executor& executor, SupplyConfig config, Find find, Changed changed);

  // True until it has been otherwise for long enough.
  bool is_supplied() const { return is_supplied_; }

 private:
  void LookLater();
  void Look();

  base::Executor& executor_;
  SupplyConfig config_;
  Find find_;
  Changed changed_;
  SupplyWatch watch_;
  bool is_supplied_ = true;
  base::Handle next_look_;
};

}  // namespace grapevine::node
