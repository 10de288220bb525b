// Commands that change the data folder of a node that does not run, with the names and arguments of Fabric's
// `peer node ...`.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include <CLI/CLI.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/subcommands.h"
#include "committer/trusted_blocks.h"
#include "datafolder/data_folder.h"
#include "datafolder/takeover/shared_folder.h"
#include "os/folder_owner.h"
#include "os/posix_files.h"
#include "runtime/configuration_file.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

struct OfflineOptions {
  std::string config;
  std::string channel;
  std::uint64_t block = 0;
  std::vector<std::string> changing;  // The blocks of these channels may get other results.
};

using Change = std::function<Result<void>(datafolder::DataFolder& data, const OfflineOptions& options)>;

struct OfflineCommand {
  const char* name;
  const char* description;
  bool has_channel;
  Change change;
  std::string done;  // {} stands for the channel, {1} for the block
};

// The trust stays, because the Fabric peer's blocks may need rules or plugins that this program lacks.
void WarnOfTrustedBlocks(base::FileSystem& files, const datafolder::DataFolder& data, const std::string& channel,
                         std::vector<std::string>& warnings) {
  const std::string note = data.LedgerFolder(channel) + "/" + committer::kTrustedBlocksNote;
  const std::uint64_t height = committer::ReadNotedTrust(files, note).value_or(0).value_or(0);
  if (height == 0) return;
  warnings.push_back(
      fmt::format("channel {}: the blocks below {} keep the Fabric peer's validation codes; if the difference begins "
                  "among them, also remove '{}' before you start the peer",
                  channel, height, note));
}

Result<void> ChangeFolder(const OfflineCommand& command, const OfflineOptions& options,
                          std::vector<std::string>& warnings) {
  if (command.has_channel && options.channel.empty()) return Fail(ErrorCode::kInvalid, "Must supply channel ID");
  GRAPEVINE_ASSIGN(const auto& loaded, runtime::LoadConfiguration(options.config, runtime::ReadProcessEnvironment()));
  runtime::ActingUser user;
  if (const auto owner = runtime::FindOtherOwner(loaded.reading.configuration.data_folder)) {
    GRAPEVINE_TRY(user.Become(*owner));
  }
  runtime::PosixFileSystem files;
  const auto data = datafolder::DataFolder::Open(files, loaded.reading.configuration.data_folder);
  if (!data && data.error().code == ErrorCode::kUnavailable) {
    return base::Wrap(data.error(),
                      "as another peer node command is executing, wait for that command to complete its execution or "
                      "terminate it before retrying");
  }
  if (!data) return std::unexpected(data.error());
  // The next start would take the Fabric peer's channel over again.
  const std::string& shared = loaded.reading.configuration.shared_folder;
  if (!shared.empty() && command.name == std::string_view("unjoin")) {
    GRAPEVINE_ASSIGN(const auto& had_it, datafolder::SharedFolder::Unjoin(files, shared, options.channel, warnings));
    if (had_it && !(*data)->HasLedger(options.channel)) {
      const auto removed = (*data)->Remove(options.channel);
      return !removed && removed.error().code == ErrorCode::kNotFound ? Result<void>() : removed;
    }
  }
  GRAPEVINE_TRY(command.change(**data, options));
  for (const std::string& channel : options.changing) WarnOfTrustedBlocks(files, **data, channel, warnings);
  return {};
}

std::vector<OfflineCommand> OfflineCommands() {
  using datafolder::DataFolder;
  return {
      {"pause", "Pause a channel of a stopped peer until it is resumed", true,
       [](DataFolder& data, const OfflineOptions& options) { return data.Pause(options.channel); },
       "The channel [{0}] has been successfully paused"},
      {"resume", "Resume a paused channel of a stopped peer", true,
       [](DataFolder& data, const OfflineOptions& options) { return data.Resume(options.channel); },
       "The channel [{0}] has been successfully resumed"},
      {"rollback", "Remove the newest blocks of a channel of a stopped peer, which fetches them again", true,
       [](DataFolder& data, const OfflineOptions& options) { return data.RollBack(options.channel, options.block); },
       "The channel [{0}] has been successfully rolled back to the block number [{1}]"},
      {"reset", "Remove all blocks but the genesis blocks of a stopped peer, which fetches them again", false,
       [](DataFolder& data, const OfflineOptions&) { return data.Reset(); },
       "All channel ledgers have been successfully reset to the genesis block"},
      {"unjoin", "Remove a channel of a stopped peer with all its data", true,
       [](DataFolder& data, const OfflineOptions& options) { return data.Remove(options.channel); },
       "The channel [{0}] has been successfully unjoined"},
      {"rebuild-dbs", "Remove the world states and indexes of a stopped peer; its next start rebuilds them", false,
       [](DataFolder& data, const OfflineOptions& options) { return data.RemoveDatabases(options.changing); },
       "The databases are rebuilt at the next start"},
      {"upgrade-dbs", "Fails as Fabric's does for current data, because every release opens the data of earlier ones",
       false,
       [](DataFolder&, const OfflineOptions&) -> Result<void> {
         return Fail(ErrorCode::kInvalid, "the data format is already up to date. No upgrade is required");
       },
       ""},
  };
}

}  // namespace

void AddOfflineCommands(CLI::App& node, CommandContext& context) {
  for (OfflineCommand& command : OfflineCommands()) {
    CLI::App* const added = node.add_subcommand(command.name, command.description);
    const auto options = std::make_shared<OfflineOptions>();
    added->add_option("--config", options->config, "core.yaml (default: as for node start)")->type_name("FILE");
    if (command.has_channel) {
      added->add_option(kChannelOption, options->channel, "Name of the channel")->type_name("CHANNEL");
    }
    if (command.name == std::string_view("rollback")) {
      added->add_option("-b,--blockNumber", options->block, "The last block to keep")->type_name("N");
    }
    if (command.name == std::string_view("rebuild-dbs")) {
      added
          ->add_option("--accept-changes", options->changing,
                       "Let the blocks of these channels get other validation codes than they had")
          ->type_name("CHANNEL");
    }
    added->callback([&context, options, command = std::move(command)] {
      std::vector<std::string> warnings;
      const auto changed = ChangeFolder(command, *options, warnings);
      for (const std::string& warning : warnings) fmt::print(context.err, "Warning: {}\n", warning);
      if (!changed) return context.Fail(changed.error());
      fmt::print(context.out, "{}\n", fmt::format(fmt::runtime(command.done), options->channel, options->block));
    });
  }
}

}  // namespace grapevine::tools
