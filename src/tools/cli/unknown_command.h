// Helps a user who has typed a command that does not exist.
#pragma once

#include <string>
#include <vector>

namespace CLI {  // NOLINT: CLI11's name
class App;
}

namespace grapevine::tools {

// Says which command `arguments` lack or misspell, and what was probably meant. Empty if they name a command of `app`,
// or if an option comes first.
std::string DescribeUnknownCommand(const CLI::App& app, const std::vector<std::string>& arguments);

}  // namespace grapevine::tools
