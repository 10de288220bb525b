// `grapevine node start`: runs a peer until a signal ends it.
#pragma once

#include <ostream>
#include <string>

namespace grapevine::tools {

struct NodeStartOptions {
  std::string config;           // core.yaml; empty: where Fabric looks for it
  bool is_development = false;  // has the effect of chaincode.mode: dev
  int ready_fd = -1;            // a line is written to this descriptor, and it is closed, when the node takes part
  std::string version;
  std::string commit;          // the commit of the program's sources
  std::string fabric_release;  // as in ProgramInfo
  bool is_optimised = true;    // as in ProgramInfo
};

// Returns the exit status after SIGTERM or SIGINT, or after printing why the node cannot start. A second such signal
// ends the process at once. SIGHUP, and a change of their files, takes up renewed certificates and keys. SIGUSR1 writes
// the node's state to the log.
int RunNodeStart(const NodeStartOptions& options, std::ostream& out, std::ostream& err);

}  // namespace grapevine::tools
