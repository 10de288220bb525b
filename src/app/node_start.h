// `grapevine node start`: runs a peer until a signal ends it.
#pragma once

#include <ostream>
#include <string>

#include "base/result.h"

namespace grapevine::app {

struct NodeStartOptions {
  std::string config;           // core.yaml; empty: where Fabric looks for it
  bool is_development = false;  // has the effect of chaincode.mode: dev
  int ready_fd = -1;            // a line is written to this descriptor, and it is closed, when the node takes part
  std::string version;
  std::string commit;  // the commit of the program's sources
};

// Returns after SIGTERM or SIGINT, or with the reason why the node cannot start. A second such signal ends the process
// at once. SIGHUP, and a change of their files, takes up renewed certificates and keys. SIGUSR1 writes the node's state
// to the log.
base::Result<void> RunNodeStart(const NodeStartOptions& options, std::ostream& out);

}  // namespace grapevine::app
