// What every command of the command line gets, and how it finds the running node.
#pragma once

#include <functional>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <ostream>
#include <string>

#include "admin/admin_client.h"
#include "base/result.h"
#include "client/printable.h"

namespace CLI {  // NOLINT: CLI11's name
class App;
class Option;
}  // namespace CLI

namespace grapevine::tools {

// Lives as long as the command line is parsed and run. Commands add themselves with callbacks that set `status`.
struct CommandContext {
  std::string version;  // the program's version
  std::string commit;   // the commit of its sources; empty: not known
  std::ostream& out;
  std::ostream& err;
  int status = 0;                   // exit status
  bool checks_its_output = false;   // The command itself reports output that cannot be written.
  std::string fabric_release = {};  // as in ProgramInfo
  bool is_optimised = true;         // as in ProgramInfo

  // Says why the command failed.
  void Fail(const base::Error& error);
  // Makes `command` call `run`, and fail with its error.
  void OnRun(CLI::App& command, std::function<base::Result<void>()> run);
  // Makes `command` call `run` with the options that are returned, and `out`. They live as long as the command.
  template <typename Options>
  Options& OnRun(CLI::App& command, base::Result<void> (*run)(const Options&, std::ostream&)) {
    const auto options = std::make_shared<Options>();
    OnRun(command, [this, options, run] { return run(*options, out); });
    return *options;
  }
};

// The node that a command talks to.
struct NodeTarget {
  std::string socket;                 // --socket
  std::string config;                 // --config
  bool json = false;                  // --json
  std::optional<unsigned> wait = {};  // --wait: the seconds for which a node that is starting is waited for
  // These choose a development network, and a peer of it that is in the channel or has the chaincode.
  std::string folder = {};        // --folder
  std::string organization = {};  // --org
  std::string channel = {};       // -c
  std::string chaincode = {};
};
void AddTargetOptions(CLI::App& command, NodeTarget& target);
// Commands accept the names that Fabric's commands and `grapevine dev` have for this option.
inline constexpr char kChannelOption[] = "-c,-C,--channelID,--channel";
// Adds -c for a command that calls ChooseChannel.
void AddChannelOption(CLI::App& command, NodeTarget& target);

// Returns the target with its socket, and with its channel even if the user has named none: the one that has the
// chaincode in a development network, else the first one there, else the peer's only one.
base::Result<NodeTarget> ChooseChannel(NodeTarget target);
base::Result<std::unique_ptr<AdminClient>> ConnectTo(const NodeTarget& target);
// A call whose answer is a JSON object.
base::Result<nlohmann::json> CallNode(AdminClient& client, const char* method, std::string request,
                                      base::Duration timeout = AdminClient::kTimeout);
base::Result<nlohmann::json> CallNode(const NodeTarget& target, const char* method, std::string request,
                                      base::Duration timeout = AdminClient::kTimeout);

// Prints an answer by `print`, or by `to_json` if the user has asked for JSON. An error is passed on.
base::Result<void> PrintAnswer(const NodeTarget& target, const base::Result<nlohmann::json>& answer, std::ostream& out,
                               const std::function<void(const nlohmann::json&)>& print,
                               std::string (*to_json)(const nlohmann::json&) = IndentedJson);

}  // namespace grapevine::tools
