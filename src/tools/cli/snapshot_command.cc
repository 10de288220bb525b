// `grapevine snapshot`.
#include <fmt/ostream.h>

#include <CLI/CLI.hpp>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "admin/admin_protocol.h"
#include "cli/subcommands.h"
#include "client/printable.h"

namespace grapevine::tools {

using base::Result;
using nlohmann::json;

namespace {

struct SnapshotOptions {
  NodeTarget target;
  std::string folder;
};

Result<void> OrderSnapshot(const SnapshotOptions& options, std::ostream& out) {
  GRAPEVINE_ASSIGN(const auto& target, ChooseChannel(options.target));
  // The node may work in another folder.
  const std::string folder = options.folder.empty() ? "" : std::filesystem::absolute(options.folder).lexically_normal();
  const auto answer = CallNode(target, kAdminSnapshot, CompactJson({{"channel", target.channel}, {"folder", folder}}),
                               AdminClient::kLongTimeout);
  return PrintAnswer(options.target, answer, out, [&](const json& made) {
    fmt::print(out, "channel {} after block {}: {}\nsnapshot hash  {}\ncommit hash    {}\n", target.channel,
               made.value("lastBlock", std::uint64_t{0}), made.value("folder", ""), made.value("snapshotHash", ""),
               made.value("commitHash", ""));
  });
}

}  // namespace

void AddSnapshotCommand(CLI::App& app, CommandContext& context) {
  CLI::App* snapshot = app.add_subcommand("snapshot", "Write a snapshot of a channel, from which a peer can join");
  SnapshotOptions& options = context.OnRun(*snapshot, OrderSnapshot);
  AddTargetOptions(*snapshot, options.target);
  AddChannelOption(*snapshot, options.target);
  snapshot
      ->add_option("--out", options.folder,
                   "Folder to make (default: snapshots/completed/CHANNEL/BLOCK in ledger.snapshots.rootDir)")
      ->type_name("DIR");
  snapshot->footer(
      "The peer writes it under its own user, and keeps running. Fabric's peers write the same files for the same\n"
      "block, and accept these. Compare both hashes with those of another organisation before you join by a snapshot.\n"
      "Examples:\n"
      "  grapevine snapshot -c mychannel\n"
      "  grapevine snapshot -c mychannel --out /backup/mychannel-today --json");
}

}  // namespace grapevine::tools
