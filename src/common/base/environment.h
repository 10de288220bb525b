// Everything outside that a component may use, passed in by its constructor. No globals, no singletons.
#pragma once

#include <string>
#include <string_view>

#include "base/executor.h"
#include "base/log.h"
#include "base/metrics.h"
#include "base/random.h"
#include "base/workers.h"

namespace grapevine::base {

// Holds references only. The code that builds a node owns the objects and keeps them alive longer than the node.
struct Environment {
  Executor& executor;
  Workers& workers;
  Random& random;
  Metrics& metrics;
  Logger log;
};

// Returns the environment of a component that logs under Fabric's name `logger` (Logger::Renamed).
inline Environment WithLogger(Environment environment, std::string_view logger) {
  environment.log = environment.log.Renamed(logger);
  return environment;
}

// Does the same for a component of one channel, which all its lines name in the field `channel`.
inline Environment WithLogger(Environment environment, std::string_view logger, const std::string& channel) {
  environment.log = environment.log.Renamed(logger).With("channel", channel);
  return environment;
}

}  // namespace grapevine::base
