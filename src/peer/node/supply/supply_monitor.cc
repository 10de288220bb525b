#include "node/supply/supply_monitor.h"

#include <utility>

namespace grapevine::node {

SupplyMonitor::SupplyMonitor(base::Executor& executor, SupplyConfig config, Find find, Changed changed)
    : executor_(executor),
      config_(config),
      find_(std::move(find)),
      changed_(std::move(changed)),
      watch_(config, executor.Now()) {
  LookLater();
}

void SupplyMonitor::LookLater() {
  next_look_ = executor_.After(config_.interval, [this] { Look(); });
}

void SupplyMonitor::Look() {
  LookLater();
  const bool is_supplied = watch_.Look(executor_.Now(), find_());
  if (std::exchange(is_supplied_, is_supplied) != is_supplied && changed_) changed_(is_supplied);
}

}  // namespace grapevine::node
