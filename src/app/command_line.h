// The entry point of the `grapevine` program, which dispatches to all its subcommands.
#pragma once

#include <ostream>
#include <string>
#include <vector>

namespace grapevine::app {

struct ProgramInfo {
  std::string version;
  std::string commit;               // the commit of the sources, or empty if unknown
  std::string fabric_release = {};  // the release of Fabric that it imitates when it runs as `peer`
};

// Parses the arguments, which exclude the program's name, runs the command on the calling thread, and returns the exit
// status. Output goes to `out`, and errors are written to `err`.
int RunCommandLine(const ProgramInfo& program, std::vector<std::string> arguments, std::ostream& out,
                   std::ostream& err);

}  // namespace grapevine::app
