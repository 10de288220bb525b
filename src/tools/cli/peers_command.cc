// `grapevine peers`: whom a running node sees.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "admin/admin_protocol.h"
#include "cli/subcommands.h"
#include "cli/text_table.h"
#include "client/printable.h"

namespace grapevine::tools {

using base::Result;
using nlohmann::json;

namespace {

constexpr base::Duration kWatchInterval = std::chrono::seconds(2);
constexpr std::size_t kShortPkiId = 8;

struct PeersOptions {
  NodeTarget target;
  bool watch = false;
};

// "mychannel 20 (leader), other 3"; of one channel only without its name.
std::string Heights(const json& peer, const std::string& only) {
  std::string text;
  for (const json& channel : peer["channels"]) {
    const std::string name = channel.value("channel", "");
    if (!only.empty() && name != only) continue;
    if (!text.empty()) text += ", ";
    if (only.empty()) text += name + " ";
    text += std::to_string(channel.value("height", std::uint64_t{0}));
    if (channel.value("leader", false)) text += " (leader)";
  }
  return text;
}

void PrintPeers(const json& peers, const std::string& channel, std::ostream& out) {
  TextTable table = {{"PKI-ID", "MSP", "ENDPOINT", "STATE", channel.empty() ? "CHANNELS" : "HEIGHT"}};
  for (const json& peer : peers) {
    table.push_back({peer.value("pkiId", "").substr(0, kShortPkiId), peer.value("mspId", ""),
                     peer.value("endpoint", ""),
                     peer.value("self", false)    ? "this peer"
                     : peer.value("alive", false) ? "alive"
                                                  : "dead",
                     Heights(peer, channel)});
  }
  PrintRows(table, out);
}

Result<void> Show(AdminClient& client, const PeersOptions& options, std::ostream& out) {
  json request = json::object();
  if (!options.target.channel.empty()) request["channel"] = options.target.channel;
  GRAPEVINE_ASSIGN(const auto& answer, CallNode(client, kAdminPeers, CompactJson(request)));
  if (options.target.json) {
    fmt::print(out, "{}\n", answer.dump(options.watch ? -1 : 2));
  } else {
    PrintPeers(answer["peers"], options.target.channel, out);
  }
  out.flush();
  return {};
}

Result<void> Peers(const PeersOptions& options, std::ostream& out) {
  GRAPEVINE_ASSIGN(const auto& client, ConnectTo(options.target));
  auto shown = Show(*client, options, out);
  while (shown && options.watch) {
    client->Wait(kWatchInterval);
    if (!options.target.json) fmt::print(out, "\n");
    shown = Show(*client, options, out);
  }
  return shown;
}

}  // namespace

void AddPeersCommand(CLI::App& app, CommandContext& context) {
  CLI::App* peers = app.add_subcommand("peers", "Show the alive and dead members that a running peer knows");
  PeersOptions& options = context.OnRun(*peers, Peers);
  AddTargetOptions(*peers, options.target);
  peers->add_option(kChannelOption, options.target.channel, "Only members of this channel")->type_name("CHANNEL");
  peers->add_flag("--watch", options.watch,
                  "Refresh every two seconds until the peer stops; with --json, one line each time");
  peers->footer(
      "Examples:\n"
      "  grapevine peers\n"
      "  grapevine peers -c mychannel --watch\n"
      "  grapevine peers --json --config core.yaml");
}

}  // namespace grapevine::tools
