// `grapevine channel join | list | getinfo | fetch | leave`, as `peer channel` of Fabric, and `dismiss-dispute`.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include <CLI/CLI.hpp>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <vector>

#include "admin/admin_protocol.h"
#include "admin/admin_report.h"
#include "cli/ledger_source.h"
#include "cli/reconfig/commands.h"
#include "cli/subcommands.h"
#include "client/printable.h"
#include "os/read_file.h"

namespace grapevine::tools {

using base::Result;
using nlohmann::json;

namespace {

struct ChannelOptions {
  LedgerTarget target;
  std::string block;     // -b
  std::string snapshot;  // --snapshot
  std::string position;  // fetch
  std::string output;    // fetch
};

std::string ForChannel(const ChannelOptions& options) { return CompactJson({{"channel", options.target.channel}}); }

Result<json> OrderJoin(ChannelOptions options) {
  constexpr unsigned kWaitSeconds = 10;  // scripts join right after they have started the node
  options.target.wait = options.target.wait.value_or(kWaitSeconds);
  if (!options.snapshot.empty()) {
    // The node may work in another folder.
    const std::string folder = std::filesystem::absolute(options.snapshot).lexically_normal();
    return CallNode(options.target, kAdminJoinBySnapshot, CompactJson({{"folder", folder}}), AdminClient::kLongTimeout);
  }
  if (options.block.empty()) {
    return base::Fail(base::ErrorCode::kInvalid,
                      "name the channel's genesis block with -b, or a snapshot with --snapshot");
  }
  GRAPEVINE_ASSIGN(const auto& block, runtime::ReadFile(options.block, "the channel's genesis or configuration block",
                                                        runtime::kConfigurationMessage));
  return CallNode(options.target, kAdminJoin, block);
}

Result<void> Join(const ChannelOptions& options, std::ostream& out) {
  GRAPEVINE_TRY(CheckOwnPeer(options.target));
  return PrintAnswer(options.target, OrderJoin(options), out, [&](const json& joined) {
    fmt::print(out, "joined channel {}: height {}\n", joined.value("channel", ""), joined.value("height", 0));
    if (joined.contains("notice")) fmt::print(out, "note: {}\n", Printable(joined.value("notice", "")));
  });
}

Result<void> List(const ChannelOptions& options, std::ostream& out) {
  const auto answer = LedgerSource(options.target).Call(kAdminChannels, json::object());
  return PrintAnswer(options.target, answer, out, [&](const json& channels) {
    fmt::print(out, "Channels peers has joined:\n");
    for (const json& name : channels["channels"]) fmt::print(out, "{}\n", Printable(name.get<std::string>()));
    for (const std::string& name : channels.value("paused", std::vector<std::string>())) {
      fmt::print(out, "{} is paused: {}\n", name, DescribeResuming(name));
    }
  });
}

Result<void> GetInfo(const ChannelOptions& options, std::ostream& out) {
  LedgerSource source(options.target);
  GRAPEVINE_ASSIGN(const auto& target, source.WithChannel());
  return PrintAnswer(target, source.Call(kAdminGetInfo, {{"channel", target.channel}}), out, [&](const json& info) {
    // The line of Fabric's command, for scripts that read it.
    fmt::print(out, "Blockchain info: {{\"height\":{},\"currentBlockHash\":\"{}\",\"previousBlockHash\":\"{}\"}}\n",
               info.value("height", 0), info.value("currentBlockHash", ""), info.value("previousBlockHash", ""));
  });
}

Result<void> Fetch(const ChannelOptions& options, std::ostream& out) {
  LedgerSource source(options.target);
  const auto target = source.WithChannel();
  GRAPEVINE_ASSIGN(const auto& block, target ? source.Fetch(options.position) : std::unexpected(target.error()));
  const std::string path =
      options.output.empty() ? fmt::format("{}_{}.block", target->channel, options.position) : options.output;
  std::ofstream file(path, std::ios::binary | std::ios::trunc);
  file.write(block.data(), static_cast<std::streamsize>(block.size()));
  file.close();
  if (!file) return base::Fail(base::ErrorCode::kIo, "cannot write the block to '{}'", path);
  if (options.target.json) {
    fmt::print(out, "{}\n", PrintableJson({{"file", path}, {"bytes", block.size()}}));
  } else {
    fmt::print(out, "block {} of channel {} is in {}\n", options.position, target->channel, path);
  }
  return {};
}

Result<void> Leave(const ChannelOptions& options, std::ostream& out) {
  GRAPEVINE_TRY(CheckOwnPeer(options.target));
  return PrintAnswer(options.target, CallNode(options.target, kAdminLeave, ForChannel(options)), out, [&](const json&) {
    fmt::print(out, "left channel {}; its ledger stays on the disk\n", options.target.channel);
  });
}

Result<void> DismissDispute(const ChannelOptions& options, std::ostream& out) {
  GRAPEVINE_TRY(CheckOwnPeer(options.target));
  return PrintAnswer(options.target, CallNode(options.target, kAdminDismissDispute, ForChannel(options)), out,
                     [&](const json& answer) {
                       fmt::print(out, "channel {} {}\n", options.target.channel,
                                  answer.value("dismissed", false)
                                      ? "serves again; the dispute can return after a restart"
                                      : "is not in dispute");
                     });
}

}  // namespace

void AddChannelCommand(CLI::App& app, CommandContext& context) {
  CLI::App* channel = app.add_subcommand("channel", "Join, leave and inspect the channels of a running peer");
  channel->require_subcommand(1);
  const auto options = std::make_shared<ChannelOptions>();
  const auto add = [&](const char* name, const char* description, auto run) {
    CLI::App* command = channel->add_subcommand(name, description);
    AddTargetOptions(*command, options->target);
    context.OnRun(*command, [&context, options, run] { return run(*options, context.out); });
    return command;
  };
  const auto add_reading = [&](const char* name, const char* description, auto run) {
    CLI::App* command = channel->add_subcommand(name, description);
    AddLedgerOptions(*command, options->target);
    context.OnRun(*command, [&context, options, run] { return run(*options, context.out); });
    return command;
  };
  CLI::App* join = add("join", "Join a channel", Join);
  CLI::Option* block = join->add_option("FILE,-b,--blockpath", options->block,
                                        "File with its genesis block, or a later configuration block")
                           ->type_name("FILE");
  join->add_option("--snapshot", options->snapshot, "Folder with a peer's snapshot, instead of a block")
      ->type_name("DIR")
      ->excludes(block);
  add_reading("list", "Show the channels of the peer", List);
  AddChannelOption(*add_reading("getinfo", "Show height and hashes of a channel's ledger", GetInfo), options->target);
  CLI::App* fetch = add_reading("fetch", "Write a block of the peer's ledger to a file", Fetch);
  AddChannelOption(*fetch, options->target);
  fetch->add_option("BLOCK", options->position, "newest, oldest, config or a number")->required();
  fetch->add_option("FILE", options->output, "File to write (default: CHANNEL_BLOCK.block)");
  AddTailCommand(*channel, context);
  reconfig::AddConfigCommand(*channel, context);
  reconfig::AddChangeCommand(*channel, context);
  reconfig::AddSignCommand(*channel, context);
  for (CLI::App* command :
       {add("leave", "Leave a channel: the ledger stays on the disk", Leave),
        add("dismiss-dispute", "Serve although most others have another world state", DismissDispute)}) {
    command->add_option(kChannelOption, options->target.channel, "Name of the channel")
        ->required()
        ->type_name("CHANNEL");
  }
  channel->footer(
      "Examples:\n"
      "  grapevine channel join -b mychannel.block\n"
      "  grapevine channel join --snapshot snapshots/completed/mychannel/4711\n"
      "  grapevine channel list\n"
      "  grapevine channel getinfo -c mychannel --json\n"
      "  grapevine channel fetch config config.block -c mychannel\n"
      "  grapevine channel tail -c mychannel --from newest\n"
      "  grapevine channel leave -c mychannel --socket /var/hyperledger/production/grapevine/admin.sock");
}

}  // namespace grapevine::tools
