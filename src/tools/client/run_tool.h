// Runs a program that the PATH has, such as `go` or `git`, for its output.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "base/result.h"

namespace grapevine::tools {

// `go list` may have to download modules.
inline constexpr std::chrono::minutes kToolTimeout{10};

struct ToolCall {
  std::vector<std::string> arguments;
  std::string folder;                            // its working folder
  std::map<std::string, std::string> variables;  // They replace those of this process; an empty one is removed.
};

// Blocks until the program has ended, and returns its standard output. kNotFound if it cannot be started; kInvalid has
// its standard error.
base::Result<std::string> RunTool(const std::string& program, const ToolCall& call);

// Runs `go` in that way. Its errors have the remedies for packaging.
base::Result<std::string> RunGo(const ToolCall& call);

}  // namespace grapevine::tools
