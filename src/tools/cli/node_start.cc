#include "cli/node_start.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <iostream>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "admin/admin_report.h"
#include "admin/hosted_peer.h"
#include "cli/command_line.h"
#include "client/printable.h"
#include "config/check.h"
#include "database/storage_memory.h"
#include "database/storage_trimmer.h"
#include "datafolder/data_folder_check.h"
#include "datafolder/disk_space.h"
#include "datafolder/folder_rights.h"
#include "datafolder/takeover/linked_blocks.h"
#include "datafolder/takeover/preparation_lock.h"
#include "datafolder/takeover/restored_blocks.h"
#include "datafolder/takeover/shared_folder.h"
#include "datafolder/takeover/take_over_check.h"
#include "node/settings/memory_budget.h"
#include "operations/log_output.h"
#include "operations/process_metrics.h"
#include "operations/statsd_sender.h"
#include "os/crash_guard.h"
#include "os/event_loop.h"
#include "os/file_watch.h"
#include "os/folder_owner.h"
#include "os/log_writer.h"
#include "os/memory_limit.h"
#include "os/posix_files.h"
#include "os/processors.h"
#include "os/signal_watch.h"
#include "os/worker_pool.h"
#include "runtime/configuration_file.h"
#include "runtime/operations_peer.h"
#include "runtime/peer_check.h"
#include "runtime/processor_use.h"
#include "runtime/real_peer.h"
#include "runtime/startup_endpoint.h"
#include "runtime/tls_check.h"
#include "runtime/token/token.h"
#include "validation/known_identities.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr const char* kServiceUser = "grapevine";
constexpr const char* kNodeLogger = "nodeCmd";
// A short job then need not wait for a long one, even on a single processor.
constexpr std::size_t kMinCores = 2;
constexpr base::Duration kPrinterExitWait = std::chrono::seconds(1);
constexpr base::Duration kLogSummaryInterval = std::chrono::seconds(10);
// A state that is built anew takes longer, and nobody waits for that.
constexpr base::Duration kStatesOpenSoon = std::chrono::seconds(10);
// The delay before a reload is tried again that failed for a reason other than the files, such as a full disk.
constexpr base::Duration kReloadAgain = std::chrono::hours(1);

// FABRIC_LOGGING_SPEC and FABRIC_LOGGING_FORMAT.
Result<runtime::LogOptions> ReadLogOptions(const runtime::ProcessEnvironment& environment) {
  runtime::LogOptions options;
  auto spec = runtime::ParseLogSpec(runtime::ReadVariable(environment, "FABRIC_LOGGING_SPEC"));
  if (!spec) return base::Wrap(spec.error(), "FABRIC_LOGGING_SPEC");
  options.spec = std::move(*spec);
  const auto format = runtime::ParseLogFormat(runtime::ReadVariable(environment, "FABRIC_LOGGING_FORMAT"));
  if (!format) return base::Wrap(format.error(), "FABRIC_LOGGING_FORMAT");
  options.format = *format;
  return options;
}

// The event loop does not run during the start, so these signals, which it would read, stay pending.
bool IsStopPending() {
  sigset_t pending;
  return sigpending(&pending) == 0 && (sigismember(&pending, SIGTERM) == 1 || sigismember(&pending, SIGINT) == 1);
}

// Prints the lines that are not the log's own. They often share its reader, so they have its format and do not block.
class NodePrinter {
 public:
  // The printer writes to `descriptor` itself if `stream` is `standard`, the stream of that descriptor.
  NodePrinter(std::ostream& stream, const std::ostream& standard, int descriptor, runtime::LogFormat format)
      : stream_(stream), format_(format) {
    if (stream.rdbuf() == standard.rdbuf()) writer_.emplace(descriptor, runtime::LogLimits().max_waiting_bytes);
  }
  ~NodePrinter() {
    if (writer_) writer_->Flush(std::chrono::steady_clock::now() + kPrinterExitWait);
  }
  NodePrinter(const NodePrinter&) = delete;
  NodePrinter& operator=(const NodePrinter&) = delete;

  void Print(base::LogLevel level, const std::string& text) {
    const std::string line =
        format_ == runtime::LogFormat::kConsole
            ? text + "\n"
            : runtime::FormatLogEntry(format_, std::chrono::system_clock::now(), level, kNodeLogger, text);
    if (writer_) {
      writer_->Write(line);
    } else {
      stream_ << line << std::flush;
    }
  }

 private:
  std::ostream& stream_;
  const runtime::LogFormat format_;
  std::optional<runtime::LogWriter> writer_;
};

// Everything of a running node, in the order in which it is made.
class NodeProcess {
 public:
  // The destructor sets `given_back` to an error if a Fabric peer would not find everything in a shared folder.
  NodeProcess(const NodeStartOptions& options, runtime::LogOptions log, std::ostream& out, Result<void>& given_back)
      : options_(options),
        out_(out, std::cout, STDOUT_FILENO, log.format),
        given_back_(given_back),
        sink_(std::move(log)) {}

  Result<void> Run() {
    GRAPEVINE_TRY(ReadConfiguration());
    if (!options_.is_optimised) log_.Warn("{}", kNotOptimised);
    if (auto prepared = PrepareDataFolder(); !prepared) {
      return IsStopPending() ? StopDuringStart(prepared.error()) : prepared;
    }
    GRAPEVINE_TRY(OpenPeer());
    GRAPEVINE_TRY(StartServices());
    // The node runs while ledgers are still opening: one of them may take minutes.
    peer_->WhenOpen([this] { AnnounceWhenServed(); });
    loop_.Run();
    log_.Info("stopped");
    return {};
  }

 private:
  runtime::ProgramVersion Program() const {
    return {.version = options_.version, .commit = options_.commit, .fabric_release = options_.fabric_release};
  }

  Result<void> ReadConfiguration() {
    auto environment = runtime::ReadProcessEnvironment();
    if (options_.is_development) environment["CORE_CHAINCODE_MODE"] = config::kDevelopmentMode;
    GRAPEVINE_ASSIGN(auto&& loaded, runtime::LoadConfiguration(options_.config, environment));
    configuration_ = std::move(loaded.reading.configuration);
    if (configuration_.allows_core_dumps) runtime::AllowCoreDumps(true);
    workers_.SetCores(std::max(kMinCores, runtime::ProcessorsToUse(configuration_)));
    configuration_.container_memory_bytes = runtime::ReadMemoryLimit().value_or(0);
    const node::MemoryBudget budget(configuration_);
    runtime::StorageMemory::SetMegabytes(budget.storage_megabytes());
    validation::LimitKnownIdentities(budget.FitSmallCache(validation::kUsualKnownIdentitiesMemory));
    LogResources();
    GRAPEVINE_TRY(LeaveRoot());
    AnswerProbes(/*may_use_token=*/false);
    claim_ = datafolder::ClaimDataFolder(configuration_.data_folder, log_);
    if (UsesToken(configuration_)) GRAPEVINE_TRY(PrepareToken());
    config::ConfigFindings findings = std::move(loaded.reading.findings);
    std::ranges::move(config::Advise(configuration_), std::back_inserter(findings));
    std::ranges::move(CheckPeer(), std::back_inserter(findings));
    for (const auto& finding : findings) {
      if (finding.severity == config::Severity::kNote) log_.Info("{}", ToString(finding));
      if (finding.severity == config::Severity::kWarning) log_.Warn("{}", ToString(finding));
      if (finding.severity == config::Severity::kError) log_.Error("{}", ToString(finding));
    }
    if (!config::HasError(findings)) return {};
    return Fail(ErrorCode::kInvalid,
                "the configuration '{}' has errors, listed above: `grapevine node check` lists all", loaded.path);
  }

  // A refused PIN is noted in the data folder. Without that note, each restart would use one of the token's attempts.
  Result<void> PrepareToken() {
    const std::string& folder = configuration_.data_folder;
    if (const auto obstacle = datafolder::CheckDataFolder(folder).obstacle) {
      return Fail(ErrorCode::kInvalid, "peer.fileSystemPath '{}': {}; {}", folder, obstacle->rule, obstacle->remedy);
    }
    if (const auto made = file_system_.MakeFolder(folder); !made)
      return base::Wrap(made.error(), "peer.fileSystemPath");
    token_ = runtime::Token::Of(configuration_);
    return {};
  }

  void LogResources() const {
    const auto quota = runtime::ReadProcessorQuota();
    const std::uint64_t limit = configuration_.container_memory_bytes;
    log_.Info("processors: {} (CPU quota: {}); memory budget: {} MB (limit of the container: {})",
              runtime::ProcessorsToUse(configuration_), quota ? fmt::format("{}, rounded up", *quota) : "none",
              node::MemoryBudget(configuration_).total() >> 20, limit > 0 ? fmt::format("{} MB", limit >> 20) : "none");
    if (limit > 0 && configuration_.memory_megabytes > limit >> 20) {
      log_.Warn("grapevine.memoryMegabytes is above the container's limit, so the kernel may kill the peer under load");
    }
  }

  // The check would find the address of the operations endpoint in use, by this process.
  config::ConfigFindings CheckPeer() {
    config::ConfigFindings findings = runtime::CheckPeer(configuration_, loop_.WallNow());
    std::erase_if(findings, [&](const auto& finding) {
      return probes_ != nullptr && finding.severity == config::Severity::kError &&
             finding.key == "operations.listenAddress";
    });
    return findings;
  }

  // A token may take a minute to open, so the endpoint waits for it only if its key is there. A failure is not reported
  // here: the check of the configuration or the peer's own endpoint reports it.
  void AnswerProbes(bool may_use_token) {
    if (probes_ != nullptr || configuration_.operations.listen_address.empty()) return;
    config::Configuration used = configuration_;
    if (!may_use_token) used.key_provider = "SW";
    const auto tls =
        used.operations.tls.enabled ? runtime::ReadPeerFiles(used).files.operations_tls : runtime::TlsMaterial();
    auto probes = runtime::StartupEndpoint::Listen(used.operations, tls, sink_, Program());
    if (!probes) return;
    probes_ = std::move(*probes);
    log_.Info("starting; /healthz answers at {}", probes_->address());
  }

  // Root would leave files in the folder of the service that keep it from starting. A container that runs as root on a
  // new volume of some other user stays root, and so does a node that cannot start as the owner.
  Result<void> LeaveRoot() {
    const auto owner = runtime::FindOtherOwner(configuration_.data_folder);
    if (!owner || !(owner->has_run || owner->name == kServiceUser)) return {};
    runtime::ActingUser user;
    if (user.Become(*owner) && !config::HasError(runtime::CheckPeer(configuration_, loop_.WallNow()))) {
      log_.Info("started by root, and runs as user {}, the owner of the data folder", owner->name);
      return user.Stay();
    }
    log_.Warn("runs as root in the folder of user {0}: before a node starts there as {0}, run `chown -R {0} {1}`",
              owner->name, configuration_.data_folder);
    return {};
  }

  // Takes as long as copying a Fabric peer's data. Fails with kCancelled after SIGTERM or SIGINT.
  Result<void> PrepareDataFolder() {
    AnswerProbes(/*may_use_token=*/true);
    const std::string& own = configuration_.data_folder;
    if (!claim_ && file_system_.MakeFolder(own)) claim_ = datafolder::ClaimDataFolder(own, log_);
    const std::string& shared = configuration_.shared_folder;
    // A running Fabric peer keeps the folder as it is, since this start will fail.
    const std::string& whole = shared.empty() ? own : shared;
    if (!datafolder::IsFabricPeerRunning(whole)) datafolder::CloseStoresToOthers(whole, log_);
    auto done = datafolder::CopyLinkedBlocks(file_system_, configuration_.data_folder,
                                             {.log = log_, .stop_asked = IsStopPending});
    if (done && !shared.empty())
      done = datafolder::AdoptRestoredBlocks(file_system_, shared, configuration_.data_folder, log_);
    return done ? TakeOver() : done;
  }

  // Reads the pending signal, which would otherwise kill the process when its watch is destroyed.
  Result<void> StopDuringStart(const base::Error& reason) {
    stopping_ = true;
    loop_.Run();
    if (reason.code != ErrorCode::kCancelled) return std::unexpected(reason);
    log_.Info("{}; the next start continues there", reason.message);
    log_.Info("stopped");
    return {};
  }

  Result<void> TakeOver() {
    if (configuration_.shared_folder.empty()) return {};
    auto shared = datafolder::SharedFolder::TakeOver(file_system_, configuration_.shared_folder,
                                                     configuration_.organization, log_, IsStopPending,
                                                     configuration_.snapshots_folder, configuration_.blocks.compress);
    if (!shared) return std::unexpected(shared.error());
    (*shared)->Attach(hooks_);
    giving_back_ = base::Handle([this, folder = std::move(*shared)] { given_back_ = folder->GiveBack(); });
    return {};
  }

  Result<void> OpenPeer() {
    GRAPEVINE_ASSIGN(auto&& files, runtime::ReadValidPeerFiles(configuration_));
    GRAPEVINE_ASSIGN(hosted_,
                     HostedPeer::Open({.loop = loop_, .workers = workers_, .files = file_system_, .log = sink_},
                                      {.configuration = configuration_,
                                       .files = std::move(files),
                                       .hooks = std::move(hooks_),
                                       .seed = {},
                                       .opens_in_background = true},
                                      {.log = sink_, .program = Program()}));
    peer_ = &hosted_->peer();
    workers_.ShowIn(peer_->metrics());
    loop_.ShowIn(peer_->metrics());
    disk_space_.emplace(loop_, workers_, peer_->metrics(), datafolder::ChainsFolder(configuration_.data_folder));
    return {};
  }

  Result<void> StartServices() {
    probes_.reset();
    GRAPEVINE_TRY(hosted_->Listen());
    if (const auto* operations = hosted_->operations()) log_.Info("operations endpoint at {}", operations->address());
    SendMetrics();
    WriteLogSummaries();
    auto watch = runtime::FileWatch::Start(loop_, runtime::WatchedPaths(configuration_), [this] { PrepareReload(); });
    if (watch) {
      file_watch_ = std::move(*watch);
      file_watch_->Poll(workers_);
    } else {
      log_.Warn("renewed certificates are loaded on SIGHUP only: {}", watch.error().message);
    }
    ReloadLater({});
    return peer_->Start();
  }

  void SendMetrics() {
    if (configuration_.operations.metrics_provider != "statsd") return;
    runtime::ShowVersion(options_.version, peer_->metrics(), Program().fabric_release);
    statsd_.emplace(
        runtime::StatsdSender::Parts{.loop = loop_, .resolvers = workers_, .metrics = peer_->metrics(), .log = sink_},
        configuration_.operations.statsd);
    CountTroubles();
  }

  // Nobody scrapes the metrics, which would count them.
  void CountTroubles() {
    runtime::ShowTroubles(*peer_);
    troubles_ = loop_.After(configuration_.operations.statsd.write_interval, [this] { CountTroubles(); });
  }

  // Writes the summaries of suppressed lines periodically, so that they appear even if nothing more is logged.
  void WriteLogSummaries() {
    sink_.WriteSummaries();
    log_summaries_ = loop_.After(kLogSummaryInterval, [this] { WriteLogSummaries(); });
  }

  // Announces the node only when it can answer: scripts send queries right after that line, as they do to a Fabric
  // peer.
  void AnnounceWhenServed() {
    for (const std::string& channel : peer_->Channels()) {
      committer::Committer* const committer = runtime::FindBeginning(*peer_, channel);
      if (committer == nullptr) continue;
      states_opening_[channel] = committer->OnGrowth([this, channel] {
        states_opening_.erase(channel);
        if (states_opening_.empty()) Announce();
      });
    }
    if (states_opening_.empty()) return Announce();
    announcement_ = loop_.After(kStatesOpenSoon, [this] { Announce(); });
  }

  void Announce() {
    states_opening_.clear();
    announcement_.Reset();
    const auto channels = peer_->Channels();
    const auto& stopped = peer_->StoppedChannels();
    std::string joined = channels.empty() ? "no channels yet: grapevine channel join -b BLOCK"
                                          : fmt::format("channels {}", fmt::join(channels, ", "));
    const auto& paused = peer_->PausedChannels();
    if (channels.empty() && stopped.size() + paused.size() > 0) joined = "no channel that runs";
    if (!paused.empty()) joined += fmt::format(", paused {} (grapevine node resume)", fmt::join(paused, ", "));
    if (!stopped.empty()) {
      joined += fmt::format(", stopped {} (why: grapevine node status)", fmt::join(stopped | std::views::keys, ", "));
    }
    out_.Print(base::LogLevel::kInfo,
               fmt::format("grapevine {}: {} of {} at {}, {}", options_.version, configuration_.id,
                           configuration_.organization, peer_->endpoint(), joined));
    if (options_.ready_fd < 0) return;
    constexpr std::string_view kReady = "ready\n";
    if (write(options_.ready_fd, kReady.data(), kReady.size()) < 0) {
      log_.Warn("cannot write to descriptor {} (--ready-fd): it has no reader", options_.ready_fd);
    }
    close(options_.ready_fd);
  }

  // What fails there fails in Reload too, and is told then.
  void PrepareReload() {
    if (!stopping_) peer_->PrepareReload([this](const Result<void>&) { Reload(); });
  }

  void Reload() {
    if (stopping_) return;
    auto files = runtime::ReadValidPeerFiles(configuration_);
    if (files) {
      for (const auto& finding : files->warnings) log_.Warn("{}", ToString(finding));
      for (const auto& finding : runtime::CheckTlsCertificates(configuration_, *files)) {
        log_.Warn("{}", ToString(finding));
      }
      if (const auto renewed = hosted_->RenewOperations(files->operations_tls); !renewed) {
        log_.Error("{}", renewed.error().message);
      }
    }
    if (!files) return Reloaded(std::unexpected(files.error()));
    peer_->Renew(std::move(*files), [this](const Result<void>& taken) { Reloaded(taken); });
  }

  void Reloaded(const Result<void>& taken) {
    if (stopping_) return;
    if (!taken)
      log_.Error("renewed certificates and keys are not loaded, the old ones stay: {}", taken.error().message);
    if (AdminService* const admin = hosted_->admin()) admin->SetRenewal(taken);
    ReloadLater(taken);
  }

  // When no change of the files will tell.
  void ReloadLater(const Result<void>& taken) {
    reload_.Reset();
    const auto& next_identity = peer_->next_identity_from();
    if (taken && !next_identity) return;
    constexpr base::Duration kMargin = std::chrono::seconds(1);
    const base::Duration pause = taken ? std::max(*next_identity - loop_.WallNow(), {}) + kMargin : kReloadAgain;
    reload_ = loop_.After(pause, [this] { PrepareReload(); });
  }

  void LogSignal(int signal) { log_.Info("Received signal: {} ({})", signal, sigdescr_np(signal)); }

  // Logs the node's state for support cases, including installations that scrape no metrics.
  void LogState() {
    LogSignal(SIGUSR1);
    if (peer_ == nullptr) return;
    log_.Info("Go routines report: there are none, since this program is in C++; its state instead:");
    const auto log = [this](const char* what, const nlohmann::json& state) {
      log_.Info("{}: {}", what, CompactJson(state));
    };
    log("status", DescribePeer(*peer_));
    log("peers", DescribePeers(*peer_, "")["peers"]);
    log("metrics", peer_->metrics().Snapshot());
  }

  void Stop(int signal) {
    // The next signal has its default effect.
    terminate_.reset();
    interrupt_.reset();
    stopping_ = true;
    LogSignal(signal);
    log_.Info("stopping");
    file_watch_.reset();
    reload_.Reset();
    if (peer_ == nullptr) return loop_.Stop();
    peer_->BeginDrain([this] {
      hosted_->StopListening();
      peer_->Stop([this] { loop_.Stop(); });
    });
  }

  const NodeStartOptions& options_;
  NodePrinter out_;
  Result<void>& given_back_;
  config::Configuration configuration_;
  runtime::LogOutput sink_;
  base::Logger log_{&sink_, kNodeLogger};
  runtime::PosixFileSystem file_system_;
  std::optional<base::Handle> claim_;  // keeps `node prepare` out of the data folder
  runtime::RealPeerHooks hooks_;
  base::Handle giving_back_;  // runs when all below has let go of the data folder, also after a failed start
  runtime::EventLoop loop_;
  // These must be constructed before the first thread starts.
  std::optional<runtime::SignalWatch> terminate_{std::in_place, loop_, SIGTERM, [this] { Stop(SIGTERM); }};
  std::optional<runtime::SignalWatch> interrupt_{std::in_place, loop_, SIGINT, [this] { Stop(SIGINT); }};
  runtime::SignalWatch hang_up_{loop_, SIGHUP, [this] { PrepareReload(); }};
  runtime::SignalWatch report_{loop_, SIGUSR1, [this] { LogState(); }};
  runtime::WorkerPool workers_{loop_, kMinCores};
  std::shared_ptr<runtime::Token> token_;             // stays open between the check and the start
  std::unique_ptr<runtime::StartupEndpoint> probes_;  // until the peer's own operations endpoint listens
  std::unique_ptr<HostedPeer> hosted_;
  runtime::RealPeer* peer_ = nullptr;  // that of `hosted_`
  // It is destroyed before the peer, because cancelling its job updates the peer's metrics.
  runtime::StorageTrimmer trimmer_{loop_, workers_};
  std::optional<datafolder::DiskSpaceWatch> disk_space_;
  std::optional<runtime::StatsdSender> statsd_;
  base::Handle troubles_;
  base::Handle log_summaries_;
  std::map<std::string, base::Handle> states_opening_;  // by channel, until something of it is validated
  base::Handle announcement_;                           // at the latest
  std::unique_ptr<runtime::FileWatch> file_watch_;
  base::Handle reload_;
  bool stopping_ = false;
};

// Shells give a process 1024 descriptors, and each client needs one. Fabric's peers raise the limit, too.
void RaiseDescriptorLimit() {
  constexpr rlim_t kWanted = 65536;
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= kWanted) return;
  limit.rlim_cur = std::min(kWanted, limit.rlim_max);
  setrlimit(RLIMIT_NOFILE, &limit);
}

}  // namespace

int RunNodeStart(const NodeStartOptions& options, std::ostream& out, std::ostream& err) {
  std::signal(SIGPIPE, SIG_IGN);  // the reader of the log may exit first
  RaiseDescriptorLimit();
  const runtime::ProcessEnvironment environment = runtime::ReadProcessEnvironment();
  auto log = ReadLogOptions(environment);
  Result<void> given_back;
  const Result<void> ran =
      log ? NodeProcess(options, std::move(*log), out, given_back).Run() : std::unexpected(log.error());
  if (ran && given_back) return 0;
  const auto format = runtime::ParseLogFormat(runtime::ReadVariable(environment, "FABRIC_LOGGING_FORMAT"));
  NodePrinter(err, std::cerr, STDERR_FILENO, format.value_or(runtime::LogFormat::kConsole))
      .Print(base::LogLevel::kError, "Error: " + (ran ? given_back : ran).error().message);
  return 1;
}

}  // namespace grapevine::tools
