#include "app/unknown_command.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <string_view>

#include "client/printable.h"
#include "scenario/machines.h"

namespace grapevine::app {
namespace {

// These words belong to `grapevine peer lifecycle chaincode`.
constexpr std::array<std::string_view, 11> kLifecycleWords = {
    "lifecycle", "package",        "install",       "approve",        "approveformyorg",
    "commit",    "queryinstalled", "queryapproved", "querycommitted", "checkcommitreadiness",
    "deploy"};

std::vector<const CLI::App*> CommandsBelow(const CLI::App& command) {
  return command.get_subcommands([](const CLI::App*) { return true; });
}

// Finds the commands called `word` at any depth, each as it is typed.
void FindNamesakes(const CLI::App& command, const std::string& typed, const std::string& word,
                   std::vector<std::string>& found) {
  for (const CLI::App* below : CommandsBelow(command)) {
    const std::string path = typed + " " + below->get_name();
    if (below->check_name(word)) found.push_back("`" + path + "`");
    FindNamesakes(*below, path, word, found);
  }
}

// `word` stands behind `typed`, where one of `names` belongs.
std::string SuggestCommand(const CLI::App& app, const std::string& typed, const std::string& word,
                           const std::vector<std::string>& names) {
  std::vector<std::string> meant;
  FindNamesakes(app, app.get_name(), word, meant);
  if (meant.empty() && std::ranges::find(kLifecycleWords, word) != kLifecycleWords.end()) {
    return "`grapevine peer lifecycle chaincode` deploys chaincodes (docs/operate/chaincode.md), and `grapevine "
           "chaincode status` shows how far they are";
  }
  const std::string nearest = scenario::Nearest(word, names);
  if (meant.empty() && !nearest.empty()) meant.push_back(fmt::format("`{} {}`", typed, nearest));
  if (meant.empty()) return fmt::format("there are {}", fmt::join(names, ", "));
  return fmt::format("did you mean {}?", fmt::join(meant, " or "));
}

}  // namespace

std::string DescribeUnknownCommand(const CLI::App& app, const std::vector<std::string>& arguments) {
  const CLI::App* command = &app;
  std::string typed = app.get_name();
  for (auto word = arguments.begin(); command->get_require_subcommand_min() > 0; ++word) {
    const std::vector<const CLI::App*> below = CommandsBelow(*command);
    std::vector<std::string> names;
    for (const CLI::App* one : below) names.push_back(one->get_name());
    if (word == arguments.end()) return fmt::format("`{}` needs a command: {}", typed, fmt::join(names, ", "));
    if (word->starts_with('-')) break;
    const auto found = std::ranges::find_if(below, [&](const CLI::App* one) { return one->check_name(*word); });
    if (found == below.end()) {
      return fmt::format("`{}` has no command '{}'; {}", typed, Printable(*word),
                         SuggestCommand(app, typed, *word, names));
    }
    command = *found;
    typed += " " + *word;
  }
  return {};
}

}  // namespace grapevine::app
