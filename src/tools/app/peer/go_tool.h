// Runs the program `go` that the PATH has.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "base/result.h"

namespace grapevine::app {

// `go list` may have to download modules.
inline constexpr std::chrono::minutes kGoTimeout{10};

struct GoCall {
  std::vector<std::string> arguments;
  std::string folder;                            // its working folder
  std::map<std::string, std::string> variables;  // they go before those of this process
};

// Blocks until it has ended, and returns its standard output. The error has its standard error.
base::Result<std::string> RunGo(const GoCall& call);

}  // namespace grapevine::app
