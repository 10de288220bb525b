// `grapevine node prepare`: does the long part of a take-over while the Fabric peer still serves.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <csignal>
#include <map>
#include <optional>
#include <stop_token>
#include <utility>

#include "cli/subcommands.h"
#include "client/printable.h"
#include "database/storage_memory.h"
#include "datafolder/data_folder_check.h"
#include "datafolder/takeover/fabric_needs.h"
#include "datafolder/takeover/preparation.h"
#include "datafolder/takeover/preparation_lock.h"
#include "operations/log_output.h"
#include "os/event_loop.h"
#include "os/folder_owner.h"
#include "os/posix_files.h"
#include "os/signal_watch.h"
#include "os/worker_pool.h"
#include "runtime/configuration_file.h"
#include "runtime/needs_check.h"

namespace grapevine::tools {
namespace {

struct PrepareCommandOptions {
  std::string folder;  // the Fabric peer's; empty: the shared one
  std::string config;
  bool follows = false;
};

// Runs the rounds of a preparation on a worker, while the loop watches for signals and for a node that starts.
class PrepareProcess {
 public:
  PrepareProcess(datafolder::PreparationOptions options, const config::Configuration& configuration, bool follows,
                 std::ostream& out)
      : options_(std::move(options)), configuration_(configuration), follows_(follows), out_(out) {}

  base::Result<void> Run() {
    StartRound();
    loop_.Run();
    return result_;
  }

 private:
  struct Round {
    std::vector<datafolder::PreparedChannel> channels;
    std::vector<node::UnmetNeed> unmet;
    std::size_t obstacles = 0;  // This counts the unmet needs other than missing private values.
  };
  using Outcome = base::Result<Round>;

  static constexpr base::Duration kRoundPause = std::chrono::seconds(10);
  // A round that has failed may have copied much in vain.
  static constexpr base::Duration kPauseAfterFailure = std::chrono::minutes(1);
  static constexpr base::Duration kClaimInterval = std::chrono::milliseconds(100);

  Outcome Prepare(const datafolder::ImportControl& control) {
    const auto lock = datafolder::LockForPreparation(files_, options_.to);
    if (datafolder::IsDataFolderClaimed(options_.to)) return GiveWay();
    GRAPEVINE_ASSIGN(auto&& channels,
                     lock ? datafolder::PrepareTakeOver(files_, options_, control) : std::unexpected(lock.error()));
    node::NeedsByChannel needs;
    bool is_complete = true;
    for (const datafolder::PreparedChannel& one : channels) {
      is_complete = is_complete && one.needs.has_value();
      if (!one.skipped.empty()) continue;
      if (one.needs) {
        needs.emplace(one.channel, *one.needs);
      } else if (one.error || !follows_) {  // A sidecar must not search the block files every few seconds.
        auto read =
            datafolder::ReadFabricNeeds(files_, configuration_, options_.from, one.channel, /*with_chaincodes=*/false);
        if (read) needs.emplace(one.channel, std::move(*read));
      }
    }
    for (const config::DeclaredChannel& declared : configuration_.declared_channels) {
      is_complete = is_complete && needs.contains(declared.name);
    }
    const node::PeerAbilities abilities = runtime::ReadPeerAbilities(files_, configuration_, options_.from);
    Round round{std::move(channels), node::FindUnmetNeeds(needs, abilities, is_complete)};
    for (auto& [channel, one] : needs) one.incomplete.clear();
    round.obstacles = node::FindUnmetNeeds(needs, abilities, is_complete).size();
    return round;
  }

  Outcome GiveWay() const {
    return base::Fail(base::ErrorCode::kCancelled, "a Grapevine peer uses '{}', so nothing is prepared", options_.to);
  }

  void StartRound() {
    stop_ = {};
    datafolder::ImportControl control{.log = {&log_, "import"}};
    control.stop = stop_.get_token();
    control.stop_asked = [stop = control.stop] { return stop.stop_requested(); };
    control.snapshots_folder = configuration_.snapshots_folder;
    control.compress = configuration_.blocks.compress;
    if (!shown_.empty()) control.first_progress = control.progress_interval;
    is_working_ = true;
    job_ = workers_.Run(
        base::WorkKind::kDisk, [this, control = std::move(control)] { return Prepare(control); },
        [this](Outcome outcome) { EndRound(std::move(outcome)); });
    WatchForNode();
  }

  void WatchForNode() {
    timer_ = loop_.After(kClaimInterval, [this] {
      if (datafolder::IsDataFolderClaimed(options_.to)) stop_.request_stop();
      WatchForNode();
    });
  }

  // A sidecar must not end with an error, which would make the Fabric peer's pod unready.
  void EndRound(Outcome outcome) {
    is_working_ = false;
    if (!outcome && stop_.stop_requested() && !is_signalled_) outcome = GiveWay();
    const base::Result<void> result = outcome ? Show(*outcome) : std::unexpected(outcome.error());
    if (!follows_) result_ = result;
    if (!follows_ && result) ShowNextStep(*outcome);
    if (!follows_ || is_signalled_) return loop_.Stop();
    ShowIfNew("", outcome ? "" : outcome.error().message);
    timer_ = loop_.After(result || !outcome ? kRoundPause : kPauseAfterFailure, [this] { StartRound(); });
  }

  base::Result<void> Show(const Round& round) {
    base::Result<void> result;
    for (const datafolder::PreparedChannel& one : round.channels) {
      const std::string& reason = one.error ? one.error->message : one.skipped;
      ShowIfNew(one.channel, reason.empty() ? fmt::format("{}: prepared to height {}", one.channel, one.height)
                                            : fmt::format("{}: not prepared: {}", one.channel, reason));
      if (one.error) result = base::Fail(one.error->code, "channel {} is not prepared", one.channel);
      if (one.is_left_out && !follows_) {
        result = base::Fail(base::ErrorCode::kNotFound, "a start would leave channel {} out", one.channel);
      }
    }
    for (const node::UnmetNeed& need : round.unmet) {
      const std::string line = fmt::format("{}: {}", need.channel, Printable(need.ToString()));
      ShowIfNew(line, line);
      if (need.is_certain && !follows_) {
        result = base::Fail(base::ErrorCode::kInvalid, "this peer lacks what channel {} needs", need.channel);
      }
    }
    return result;
  }

  void ShowNextStep(const Round& round) {
    const bool lacks_values = round.unmet.size() > round.obstacles;
    if (lacks_values) out_ << "missing private values do not prevent the switch\n";
    if (round.obstacles > 0)
      out_ << fmt::format("only if no {}warning above applies to this peer: ", lacks_values ? "other " : "");
    out_ << fmt::format("stop the Fabric peer, and run {}`grapevine node start`\n",
                        options_.to.starts_with(options_.from + "/") ? "" : "`grapevine node import` and ");
  }

  void ShowIfNew(const std::string& subject, const std::string& line) {
    if (std::exchange(shown_[subject], line) != line && !line.empty()) out_ << line << '\n' << std::flush;
  }

  void Interrupt() {
    is_signalled_ = true;
    stop_.request_stop();
    if (!is_working_) loop_.Stop();
  }

  const datafolder::PreparationOptions options_;
  const config::Configuration& configuration_;
  const bool follows_;
  std::ostream& out_;
  runtime::PosixFileSystem files_;
  runtime::EventLoop loop_;
  // These must be constructed before the first thread starts.
  runtime::SignalWatch terminate_{loop_, SIGTERM, [this] { Interrupt(); }};
  runtime::SignalWatch interrupt_{loop_, SIGINT, [this] { Interrupt(); }};
  runtime::LogOutput log_;  // on standard error
  runtime::WorkerPool workers_{loop_, 1};
  std::stop_source stop_;
  bool is_working_ = false;
  bool is_signalled_ = false;
  std::map<std::string, std::string> shown_;  // the last line about each channel or need
  base::Result<void> result_;
  base::Handle job_;
  base::Handle timer_;
};

base::Result<void> RunPrepare(const PrepareCommandOptions& options, std::ostream& out) {
  GRAPEVINE_ASSIGN(const auto& loaded, runtime::LoadConfiguration(options.config, runtime::ReadProcessEnvironment()));
  const config::Configuration& configuration = loaded.reading.configuration;
  const std::string& from = options.folder.empty() ? configuration.shared_folder : options.folder;
  if (from.empty() || configuration.data_folder.empty()) {
    return base::Fail(base::ErrorCode::kInvalid,
                      "set grapevine.sharedDataFolder to true to prepare in the Fabric peer's folder, or name that "
                      "folder and set peer.fileSystemPath to another one");
  }
  runtime::ActingUser user;
  if (const auto owner = runtime::FindOtherOwner(configuration.data_folder)) {
    GRAPEVINE_TRY(user.Become(*owner));
    runtime::ActingUser::KeepReading();  // The Fabric peer's folder is often root's. New threads inherit this.
  }
  if (const auto obstacle = datafolder::CheckDataFolder(configuration.data_folder).obstacle) {
    return base::Fail(base::ErrorCode::kInvalid, "peer.fileSystemPath: {}; {}", obstacle->rule, obstacle->remedy);
  }
  runtime::StorageMemory::SetMegabytes(configuration.storage_megabytes);
  const auto& validation = configuration.validation;
  return PrepareProcess({.from = from,
                         .to = configuration.data_folder,
                         .organization = configuration.organization,
                         .state_database = validation.enabled ? validation.state_database : ""},
                        configuration, options.follows, out)
      .Run();
}

}  // namespace

void AddPrepareCommand(CLI::App& node, CommandContext& context) {
  CLI::App* prepare = node.add_subcommand("prepare", "Do most of a take-over while the Fabric peer still runs");
  PrepareCommandOptions& options = context.OnRun(*prepare, RunPrepare);
  prepare->add_option("folder", options.folder, "Its data folder, which is only read (default: the shared folder)")
      ->type_name("FOLDER");
  prepare->add_option("--config", options.config, "core.yaml of the peer (default: as for node start)")
      ->type_name("FILE");
  prepare->add_flag("--follow", options.follows, "Keep up with the Fabric peer until SIGTERM, and outlast errors");
  prepare->footer(
      "Example, with the Fabric peer's variables:\n"
      "  CORE_GRAPEVINE_SHAREDDATAFOLDER=true grapevine node prepare");
}

}  // namespace grapevine::tools
