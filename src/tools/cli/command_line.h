// The entry point of the `grapevine` program, which dispatches to all its subcommands.
#pragma once

#include <ostream>
#include <string>
#include <vector>

namespace grapevine::tools {

struct ProgramInfo {
  std::string version;
  std::string commit;               // the commit of the sources, or empty if unknown
  std::string fabric_release = {};  // the release of Fabric that it imitates when it runs as `peer`
  bool is_optimised = true;         // false in the builds that compile quickly, such as the demo's
};

// The warning of a program that is not optimised.
inline constexpr const char* kNotOptimised =
    "this program is not optimised, and needs several times the CPU of a release; in its sources, "
    "`scripts/package.sh` builds the fast one";

// Parses the arguments, which exclude the program's name, runs the command on the calling thread, and returns the exit
// status. Output goes to `out`, and errors are written to `err`.
int RunCommandLine(const ProgramInfo& program, std::vector<std::string> arguments, std::ostream& out,
                   std::ostream& err);

}  // namespace grapevine::tools
