// Fabric's line for each gRPC call, with its client, outcome and duration.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "base/executor.h"
#include "base/log.h"
#include "base/transport.h"

namespace grapevine::runtime {

// Returns a server that serves through `server`, and logs the end of each call at INFO, without a rate limit. A call
// that begins while `log` is off reaches its handler untouched. `unary` names the methods that have one answer although
// they are served as streams. `server` must outlive the result; the executor and the log's sink must outlive the calls.
// One executor.
std::unique_ptr<base::Server> LogCalls(const base::Executor& executor, base::Server& server, base::Logger log,
                                       std::set<std::string> unary);

}  // namespace grapevine::runtime
