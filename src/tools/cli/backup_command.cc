// `grapevine backup`. This process does all the work, and asks a running peer only who and where it is.
#include <fmt/ostream.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <chrono>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "admin/admin_protocol.h"
#include "cli/subcommands.h"
#include "datafolder/backup/backup.h"
#include "datafolder/backup/backup_folder.h"
#include "datafolder/takeover/shared_folder.h"
#include "os/folder_owner.h"
#include "os/posix_files.h"
#include "runtime/configuration_file.h"

namespace grapevine::tools {

namespace fs = std::filesystem;
using base::ErrorCode;
using base::Fail;
using base::Result;
using nlohmann::json;

namespace {

constexpr auto kBackupProgressPause = std::chrono::seconds(2);

struct BackupOptions {
  NodeTarget target;
  std::string folder;
  bool verifies = false;
  bool accepts_loss = false;
};

std::string BackupMegabytes(std::uint64_t bytes) { return fmt::format("{:.1f} MB", static_cast<double>(bytes) / 1e6); }

datafolder::BackupProgress ShowBackupProgress(std::ostream& err, const char* verb) {
  return [&err, verb, due = std::chrono::steady_clock::time_point()](const std::string& path,
                                                                     std::uint64_t bytes) mutable {
    const auto now = std::chrono::steady_clock::now();
    if (now < due) return;
    due = now + kBackupProgressPause;
    fmt::print(err, "{} {}, at {}\n", BackupMegabytes(bytes), verb, Printable(path));
  };
}

// Asks the peer, or reads its configuration if it does not run.
Result<datafolder::BackupOrder> FindPeerToBackUp(NodeTarget target, std::ostream& err) {
  datafolder::BackupOrder order;
  target.wait = target.wait.value_or(0);
  const auto status = CallNode(target, kAdminStatus, "{}");
  if (status) {
    order.peer = status->value("id", "") + " of " + status->value("mspId", "");
    order.data_folder = status->value("dataFolder", "");
    order.shared_folder = status->value("sharedFolder", "");
    return order;
  }
  const bool is_configured = target.socket.empty() && target.folder.empty() && target.organization.empty();
  if (status.error().code != ErrorCode::kUnavailable || !is_configured) return std::unexpected(status.error());
  GRAPEVINE_ASSIGN(const auto& loaded, runtime::LoadConfiguration(target.config, runtime::ReadProcessEnvironment()));
  const config::Configuration& configuration = loaded.reading.configuration;
  order.peer = configuration.id + " of " + configuration.organization;
  order.data_folder = configuration.data_folder;
  order.shared_folder = configuration.shared_folder;
  fmt::print(err, "no peer answers: backing up what Grapevine has stored in '{}'\n", order.data_folder);
  return order;
}

// Root gives a new folder to the peer's user and works as that user, so that the peer can start on the backup.
Result<void> BecomeBackupOwner(runtime::ActingUser& user, const runtime::FolderOwner& owner,
                               const std::string& folder) {
  runtime::PosixFileSystem files;
  GRAPEVINE_TRY(files.MakeFolder(folder));
  GRAPEVINE_ASSIGN(auto&& names, files.List(folder));
  std::erase(names, "lost+found");
  if (names.empty() && lchown(folder.c_str(), owner.user, owner.group) == 0) chmod(folder.c_str(), S_IRWXU);
  GRAPEVINE_TRY(user.Become(owner));
  if (access(folder.c_str(), R_OK | W_OK | X_OK) == 0) return {};
  return Fail(ErrorCode::kDenied, "the peer's user {} cannot write to '{}': name a new folder that this user can reach",
              owner.name, folder);
}

Result<datafolder::BackupReport> BackUpPeer(const BackupOptions& options, std::ostream& err) {
  GRAPEVINE_ASSIGN(auto&& order, FindPeerToBackUp(options.target, err));
  order.target = options.folder;
  order.accepts_loss = options.accepts_loss;
  order.progress = ShowBackupProgress(err, "copied");
  runtime::ActingUser user;
  if (const auto owner = runtime::FindOtherOwner(order.data_folder)) {
    auto done = datafolder::CheckBackupOrder(order);
    if (done) done = BecomeBackupOwner(user, *owner, options.folder);
    if (!done) return std::unexpected(done.error());
  }
  // All tables of the private store are open at once.
  if (rlimit limit{}; getrlimit(RLIMIT_NOFILE, &limit) == 0) {
    limit.rlim_cur = limit.rlim_max;
    setrlimit(RLIMIT_NOFILE, &limit);
  }
  const base::Handle mask([before = umask(S_IRWXG | S_IRWXO)] { umask(before); });
  runtime::PosixFileSystem files;
  return datafolder::MakeBackup(files, order);
}

Result<datafolder::BackupReport> VerifyBackupAsOwner(const std::string& folder, std::ostream& err) {
  runtime::ActingUser user;
  const auto owner =
      runtime::FindOtherOwner(datafolder::OwnPartOf(folder)).or_else([&] { return runtime::FindOtherOwner(folder); });
  if (owner && datafolder::BackupFolder::IsInterrupted(folder)) {
    GRAPEVINE_TRY(user.Become(*owner));
  }
  runtime::PosixFileSystem files;
  return datafolder::VerifyBackup(files, folder, ShowBackupProgress(err, "verified"));
}

Result<void> RunBackup(BackupOptions options, CommandContext& context) {
  std::error_code error;
  const fs::path folder = fs::weakly_canonical(fs::absolute(options.folder, error), error);
  if (error || folder.empty()) {
    return Fail(ErrorCode::kInvalid, "cannot use the folder '{}': {}", options.folder,
                error ? error.message() : "no name");
  }
  options.folder = folder;
  GRAPEVINE_ASSIGN(const auto& report,
                   options.verifies ? VerifyBackupAsOwner(folder, context.err) : BackUpPeer(options, context.err));
  const datafolder::BackupContents& contents = report.contents;
  std::uint64_t bytes = 0;
  for (const auto& [path, file] : contents.files) bytes += file.size;
  json answer = {{"folder", options.folder},
                 {"peer", contents.peer},
                 {"began", contents.began},
                 {"bytes", bytes},
                 {"copiedBytes", report.copied_bytes},
                 {"verified", options.verifies},
                 {"channels", json::array()},
                 {"unchecked", report.unchecked},
                 {"warnings", report.warnings}};
  std::string lines;
  for (const auto& [name, channel] : contents.channels) {
    answer["channels"].push_back({{"channel", name}, {"height", channel.height}});
    lines += fmt::format("channel {}: height {}\n", Printable(name), channel.height);
  }
  for (const std::string& part : report.unchecked) lines += fmt::format("not checked: {}\n", Printable(part));
  for (const std::string& warning : report.warnings) fmt::print(context.err, "Warning: {}\n", Printable(warning));
  return PrintAnswer(options.target, answer, context.out, [&](const json&) {
    fmt::print(context.out, "{}{} has {} as of {}: {}, {}\n", lines, options.folder, Printable(contents.peer),
               Printable(contents.began), BackupMegabytes(bytes),
               options.verifies ? "verified" : BackupMegabytes(report.copied_bytes) + " copied");
  });
}

}  // namespace

void AddBackupCommand(CLI::App& app, CommandContext& context) {
  CLI::App* backup = app.add_subcommand("backup", "Back up a peer's blocks, private data and chaincode packages");
  const auto options = std::make_shared<BackupOptions>();
  context.OnRun(*backup, [&context, options] { return RunBackup(*options, context); });
  backup->add_option("FOLDER", options->folder, "A new or empty folder, or this peer's earlier backup")->required();
  backup->add_flag("--verify", options->verifies, "Only check the backup in FOLDER; needs no peer");
  backup->add_flag("--accept-loss", options->accepts_loss, "Drop from the backup what the peer no longer has")
      ->excludes("--verify");
  AddTargetOptions(*backup, options->target);
  backup->footer(
      "The peer may be running or stopped. A repeated backup copies only what is new. The result is a data folder:\n"
      "to restore, start a peer on a copy of it. A backup keeps private values that are purged later.\n"
      "Examples:\n"
      "  grapevine backup /backup/grapevine\n"
      "  grapevine backup --verify /backup/grapevine --json");
}

}  // namespace grapevine::tools
