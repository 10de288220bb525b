// Programs that run beside this one: what an administrator has set up to build and run chaincodes.
//
// Real: runtime::PosixProcesses. Tests play programs in simulated time.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/handle.h"
#include "base/result.h"

namespace grapevine::base {

struct Program {
  std::string path;
  std::vector<std::string> arguments;
  std::vector<std::string> variables;  // names of those of the own environment that it gets; there are no others
};

// One executor.
class Processes {
 public:
  // Gets a line that the program has written to its standard error, without the line feed. Must not end the program.
  using Said = std::function<void(std::string_view line)>;
  // Success is the exit status 0; an error says how it has ended, as "exit status 1", or why it could not begin.
  using Ended = std::move_only_function<void(Result<void>)>;

  virtual ~Processes() = default;

  // Starts the program, with an empty input; its standard output is not read. `ended` runs once, as an event of its
  // own, when the program itself has ended, after its last line. Destroying the handle ends it and all that it has
  // started, and goes on if that takes some time; nothing is called any more. Keep it as long as something of it may
  // run.
  virtual Handle Start(Program program, Said said, Ended ended) = 0;
};

}  // namespace grapevine::base
