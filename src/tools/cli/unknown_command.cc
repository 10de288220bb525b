#include "cli/unknown_command.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <string_view>

#include "client/printable.h"
#include "scenario/machines.h"

namespace grapevine::tools {
namespace {

// These words belong to `grapevine peer lifecycle chaincode`.
constexpr std::array<std::string_view, 10> kLifecycleWords = {
    "lifecycle", "package",        "install",       "approve",        "approveformyorg",
    "commit",    "queryinstalled", "queryapproved", "querycommitted", "checkcommitreadiness"};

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

// Explains the words that other tools have for a development network, or returns null.
const char* SuggestDevCommand(const std::string& word) {
  if (word == "start" || word == "up" || word == "run") return "`grapevine dev` itself starts the network";
  if (word == "reset" || word == "clean" || word == "prune") return "`grapevine dev --fresh` begins a new chain";
  if (word == "deploy" || word == "deployCC") return "`grapevine dev --chaincode NAME=PATH` deploys a chaincode";
  if (word == "status") return "did you mean `grapevine dev list` or `grapevine chaincode status`?";
  return word == "down" ? "did you mean `grapevine dev stop`?" : nullptr;
}

// Recognises a call with the options of Fabric's `peer chaincode`.
std::string DescribeFabricCall(const std::string& typed, const std::vector<std::string>& arguments) {
  const auto is_fabrics = [](const std::string& word) {
    const std::string name = word.starts_with("--") ? word.substr(0, word.find('=')) : word;
    return name == "-n" || name == "--name" || name == "--ctor";
  };
  if (typed != "grapevine chaincode invoke" && typed != "grapevine chaincode query") return {};
  const auto end = std::ranges::find(arguments, "--");
  const auto found = std::find_if(arguments.begin(), end, is_fabrics);
  if (found == end) return {};
  return fmt::format(
      "there is no option {}; put -- before arguments that look like one. This command takes CHAINCODE FUNCTION "
      "ARGUMENT..., and `grapevine peer chaincode {}` takes Fabric's options",
      Printable(*found), arguments[1]);
}

// `word` stands behind `typed`, where one of `names` belongs.
std::string SuggestCommand(const CLI::App& app, const std::string& typed, const std::string& word,
                           const std::vector<std::string>& names) {
  if (const char* const hint = typed == "grapevine dev" ? SuggestDevCommand(word) : nullptr) return hint;
  std::vector<std::string> meant;
  FindNamesakes(app, app.get_name(), word, meant);
  if (meant.empty() && std::ranges::find(kLifecycleWords, word) != kLifecycleWords.end()) {
    return "`grapevine chaincode deploy` takes all steps of the lifecycle, and "
           "`grapevine peer lifecycle chaincode` has Fabric's single commands";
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
  for (auto word = arguments.begin(); command->get_require_subcommand_min() > 0 || typed == "grapevine dev"; ++word) {
    if (word == arguments.end() && command->get_require_subcommand_min() == 0) break;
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
  return DescribeFabricCall(typed, arguments);
}

}  // namespace grapevine::tools
