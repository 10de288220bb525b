#include "cli/command_line.h"

#include <fmt/ranges.h>
#include <poll.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <set>
#include <utility>

#include "cli/command_context.h"
#include "cli/peer/peer_program.h"
#include "cli/subcommands.h"
#include "cli/unknown_command.h"
#include "deploy/folder_package.h"
#include "dev/service_bridge.h"

namespace grapevine::tools {

namespace {

// Returns whether standard output is a pipe or terminal whose reader has left, as `head` does. That is no error.
bool HasReaderLeft() {
  pollfd output{.fd = STDOUT_FILENO, .events = 0, .revents = 0};
  return poll(&output, 1, 0) > 0;
}

// The help lists its groups in the order of their first commands. A command that is not named here is for operators.
void ArrangeHelp(CLI::App& app) {
  const std::set<std::string> for_developers = {"dev", "chaincode", "explore", "tx", "state"};
  const std::set<std::string> only_named = {"orderer",  "testnet", "demo",       "replay-orderer",
                                            "simulate", "version", "completion", "manual"};
  std::vector<std::string> others;
  for (CLI::App* command : app.get_subcommands([](CLI::App*) { return true; })) {
    const std::string& name = command->get_name();
    command->group(for_developers.contains(name) ? "For developers" : only_named.contains(name) ? "" : "For operators");
    if (only_named.contains(name)) others.push_back(name);
  }
  app.footer(
      fmt::format("Other commands: {}\n\n`grapevine dev new FOLDER` writes a first project, and `grapevine help "
                  "COMMAND` explains a "
                  "command.\nThe manual (docs/README.md) is in /usr/share/doc/grapevine, and in the sources.",
                  fmt::join(others, ", ")));
}

}  // namespace

int RunCommandLine(const ProgramInfo& program, std::vector<std::string> arguments, std::ostream& out,
                   std::ostream& err) {
  CLI::App app("Grapevine: a development network and a peer for Hyperledger Fabric", "grapevine");
  app.failure_message([](const CLI::App*, const CLI::Error& error) {
    return std::string("Error: ") + error.what() + "\nRun with --help for more information.\n";
  });
  app.require_subcommand(1);
  app.set_version_flag("--version", "grapevine " + program.version);
  CommandContext context{.version = program.version,
                         .commit = program.commit,
                         .out = out,
                         .err = err,
                         .fabric_release = program.fabric_release,
                         .is_optimised = program.is_optimised};
  if (arguments.size() == 3 && arguments.front() == kBridgeCommand) {
    if (const auto ended = RunServiceBridge(arguments[1], arguments[2]); !ended) context.Fail(ended.error());
    return context.status;
  }
  if (arguments.size() == 3 && arguments.front() == kPackCommand) {
    if (const auto listed = ListFolderPackage(arguments[1], arguments[2]); !listed) context.Fail(listed.error());
    return context.status;
  }
  AddDevCommand(app, context);
  AddChaincodeCommand(app, context);
  AddExploreCommand(app, context);
  AddNodeCommand(app, context);
  AddChannelCommand(app, context);
  // `peer` has Fabric's syntax and is parsed separately below. It is registered here only so that the help lists it.
  app.add_subcommand("peer", "Run a command of Fabric's `peer` CLI; a link named peer to this program does the same")
      ->footer("Examples:\n  grapevine peer --help\n  grapevine peer lifecycle chaincode queryinstalled");
  AddPeersCommand(app, context);
  AddTransactionCommand(app, context);
  AddStateCommand(app, context);
  AddPrivateDataCommand(app, context);
  AddSnapshotCommand(app, context);
  AddBackupCommand(app, context);
  AddRelayCommand(app, context);
  AddLedgerCommand(app, context);
  AddOrdererCommand(app, context);
  AddTestnetCommand(app, context);
  AddDemoCommand(app, context);
  AddReplayOrdererCommand(app, context);
  AddSimulateCommand(app, context);
  AddVersionCommand(app, context);
  AddManualCommands(app, context);
  // The help is arranged last, because subcommands that are added afterwards would inherit the footer.
  ArrangeHelp(app);
  if (!arguments.empty() && arguments.front() == "help") {
    arguments.erase(arguments.begin());
    arguments.emplace_back("--help");
  }
  if (!arguments.empty() && arguments.front() == "peer") {
    return RunPeerProgram(program, {arguments.begin() + 1, arguments.end()}, out, err);
  }
  if (const std::string unknown = DescribeUnknownCommand(app, arguments); !unknown.empty()) {
    context.Fail({base::ErrorCode::kInvalid, unknown});
    return context.status;
  }
  try {
    // CLI11 expects the arguments in reverse order.
    std::ranges::reverse(arguments);
    app.parse(std::move(arguments));
  } catch (const CLI::ParseError& error) {
    return app.exit(error, out, err) == 0 ? 0 : 1;
  }
  if (context.status == 0 && !context.checks_its_output && !out.flush() && !HasReaderLeft()) {
    context.Fail({base::ErrorCode::kIo, "the output is incomplete: it could not be written; is the disk full?"});
  }
  return context.status;
}

}  // namespace grapevine::tools
