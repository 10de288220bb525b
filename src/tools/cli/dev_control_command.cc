// The commands of `grapevine dev` that control running networks: hold, cut, release, list and stop.
#include <fmt/ostream.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>
#include <set>

#include "cli/subcommands.h"
#include "cli/text_table.h"
#include "client/printable.h"
#include "dev/dev_files.h"
#include "dev/dev_protocol.h"
#include "dev/running_networks.h"

namespace grapevine::tools {

using base::Result;
using nlohmann::json;

namespace {

struct DevControlOptions {
  std::string folder;
  bool is_for_all = false;
  bool wants_json = false;
};

Result<void> HoldDevBlocks(const DevControlOptions& options, std::ostream& out) {
  GRAPEVINE_ASSIGN(const auto& answer, CallRunningNetwork(options.folder, kDevHold, {}));
  out << answer;
  return {};
}

Result<void> PrintCutBlocks(const DevControlOptions& options, const char* method, std::ostream& out) {
  GRAPEVINE_ASSIGN(const auto& answer, CallRunningNetwork(options.folder, method, {}));
  const json cut = json::parse(answer, nullptr, false);
  if (!cut.contains("blocks")) return base::Fail(base::ErrorCode::kInvalid, "the network's answer cannot be read");
  if (options.wants_json) {
    fmt::print(out, "{}\n", PrintableJson(cut));
    return {};
  }
  if (cut["blocks"].empty()) out << "No transaction was waiting for a block\n";
  for (const json& block : cut["blocks"]) {
    const auto count = block.value("transactions", std::size_t{0});
    fmt::print(out, "Block {} of channel {} is committed, with {} transaction{}\n",
               block.value("number", std::uint64_t{0}), block.value("channel", ""), count, count == 1 ? "" : "s");
  }
  return {};
}

Result<void> CutDevBlocks(const DevControlOptions& options, std::ostream& out) {
  return PrintCutBlocks(options, kDevCut, out);
}

Result<void> ReleaseDevBlocks(const DevControlOptions& options, std::ostream& out) {
  return PrintCutBlocks(options, kDevRelease, out);
}

Result<void> ListDevNetworks(const DevControlOptions& options, std::ostream& out) {
  GRAPEVINE_ASSIGN(const auto& networks, ListRunningNetworks());
  auto list = json::array();
  TextTable table = {{"FOLDER", "PID", "PEER", "CHANNELS", "CHAINCODES", "PAGE"}};
  for (const RunningNetwork& network : networks) {
    const DevPlan& plan = network.plan;
    std::vector<std::string> channels;
    std::set<std::string> chaincodes;
    auto peers = json::array();
    for (const DevChannel& channel : plan.channels) channels.push_back(channel.name);
    for (const DevDefinition& chaincode : plan.chaincodes) chaincodes.insert(chaincode.name);
    for (const DevNode& peer : plan.peers) {
      peers.push_back({{"name", peer.name}, {"mspId", peer.msp_id}, {"address", plan.Address(peer.port)}});
    }
    const DevNode& first = plan.PeerFor("", plan.channels.front());
    const std::string query = ReadPlainFile(network.layout.page_query(), "the token").value_or("");
    const std::string page = plan.Page(first) + (plan.is_exposed() ? query : "");
    list.push_back({{"folder", network.layout.root},
                    {"pid", network.process > 0 ? json(network.process) : json()},
                    {"page", page},
                    {"token", query.substr(query.find('=') + 1)},
                    {"channels", channels},
                    {"chaincodes", chaincodes},
                    {"peers", peers}});
    table.push_back({network.layout.root, network.process > 0 ? std::to_string(network.process) : "-",
                     plan.Address(first.port), fmt::format("{}", fmt::join(channels, ",")),
                     chaincodes.empty() ? "-" : fmt::format("{}", fmt::join(chaincodes, ",")), page});
  }
  if (options.wants_json) {
    fmt::print(out, "{}\n", PrintableJson(list));
  } else if (networks.empty()) {
    out << "No development network runs\n";
  } else {
    PrintRows(table, out);
  }
  return {};
}

Result<std::vector<RunningNetwork>> ChooseDevNetworks(const DevControlOptions& options) {
  if (options.is_for_all) return ListRunningNetworks(NetworkStage::kStartingOrReady);
  GRAPEVINE_ASSIGN(const auto& network, FindRunningNetwork(options.folder, NetworkStage::kStartingOrReady));
  return std::vector<RunningNetwork>{network};
}

// A network that cannot be stopped does not keep the others running.
Result<void> StopDevNetworks(const DevControlOptions& options, std::ostream& out) {
  GRAPEVINE_ASSIGN(const auto& networks, ChooseDevNetworks(options));
  Result<void> outcome;
  for (const RunningNetwork& network : networks) {
    if (auto stopped = StopRunningNetwork(network); stopped) {
      fmt::print(out, "Stopped the network in {}\n", Printable(network.layout.root));
    } else {
      outcome = base::Wrap(stopped.error(), "the network in '{}' goes on", network.layout.root);
    }
  }
  return outcome;
}

// Works like CommandContext::OnRun, for a command that changes a network.
DevControlOptions& OnDevChange(CLI::App& command, CommandContext& context,
                               Result<void> (*run)(const DevControlOptions&, std::ostream&),
                               NetworkStage stage = NetworkStage::kReady) {
  const auto options = std::make_shared<DevControlOptions>();
  context.OnRun(command, [&context, options, run, stage] {
    if (!options->is_for_all) {
      if (auto own = CheckOwnNetwork(options->folder, stage); !own) return own;
      NameGuessedNetwork(options->folder, context.err, stage);
    }
    return run(*options, context.out);
  });
  return *options;
}

}  // namespace

CLI::Option* AddDevFolderOption(CLI::App& command, std::string& folder) {
  return command.add_option("--folder", folder, "Folder of the network (default: $GRAPEVINE_DEV, or this project's)")
      ->type_name("FOLDER");
}

void AddDevControlCommands(CLI::App& dev, CommandContext& context) {
  constexpr char kConflict[] =
      "Example:\n"
      "  grapevine dev hold\n"
      "  grapevine chaincode invoke basic TransferAsset asset1 Ann --no-wait\n"
      "  grapevine chaincode invoke basic TransferAsset asset1 Eve --no-wait\n"
      "  grapevine dev cut\n"
      "  grapevine dev release";
  CLI::App& hold = *dev.add_subcommand("hold", "Accept transactions, but put them into no block until `cut`");
  AddDevFolderOption(hold, OnDevChange(hold, context, &HoldDevBlocks).folder);
  hold.footer(kConflict);

  for (const bool is_cut : {true, false}) {
    CLI::App& command = is_cut ? *dev.add_subcommand("cut", "Commit the transactions that wait, in one block")
                               : *dev.add_subcommand("release", "Cut a block, and hold no further ones");
    DevControlOptions& options = OnDevChange(command, context, is_cut ? &CutDevBlocks : &ReleaseDevBlocks);
    AddDevFolderOption(command, options.folder);
    command.add_flag("--json", options.wants_json, "Print JSON");
    command.footer(kConflict);
  }

  CLI::App& list = *dev.add_subcommand("list", "List this user's running development networks");
  list.add_flag("--json", context.OnRun(list, &ListDevNetworks).wants_json, "Print JSON");
  list.footer("Example:\n  grapevine dev list --json");

  CLI::App& stop = *dev.add_subcommand("stop", "End a running network, and wait until its ports are free");
  DevControlOptions& options = OnDevChange(stop, context, &StopDevNetworks, NetworkStage::kStartingOrReady);
  CLI::Option* const folder = AddDevFolderOption(stop, options.folder);
  stop.add_flag("--all", options.is_for_all, "End all networks of this user, also those that are starting")
      ->excludes(folder);
  stop.footer("Example:\n  grapevine dev stop --folder ./test-network");
}

}  // namespace grapevine::tools
