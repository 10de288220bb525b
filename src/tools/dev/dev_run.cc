#include "dev/dev_run.h"

#include <fmt/ostream.h>
#include <fmt/ranges.h>
#include <sys/resource.h>

#include <csignal>
#include <list>
#include <utility>

#include "client/printable.h"
#include "dev/control/control_socket.h"
#include "dev/coverage.h"
#include "dev/dev_files.h"
#include "dev/user_command.h"
#include "os/signal_watch.h"

namespace grapevine::tools {

using base::Result;

namespace {

// Saving or restoring a state would drop the calls that wait for a build, so builds go first, but not for ever.
constexpr int kMaxRoundsBeforeCommand = 5;

void PrintGreeting(const DevNetwork& network, std::ostream& terminal) {
  const DevPlan& plan = network.setup().plan;
  const DevLayout& layout = network.setup().layout;
  const auto row = [&](const std::string& name, const std::string& text) {
    fmt::print(terminal, "  {:<12} {}\n", name, text);
  };
  const auto node_row = [&](const std::string& name, std::uint16_t port, const std::string& host) {
    row(name, fmt::format("{:<16} {}", plan.Announced(port), host));
  };
  const DevChannel& first = plan.channels.front();
  fmt::print(terminal, "{}. One node orders it, for development only.\n\n",
             plan.channels.size() > 1
                 ? "The network is ready"
                 : fmt::format("Channel {} is ready at height {}", first.name, network.nodes().height(first.name)));
  // The owner needs no token on loopback, and other users could read one in the browser's command line.
  const std::string query = plan.is_exposed() ? ReadPlainFile(layout.page_query(), "the token").value_or("") : "";
  row("web UI", plan.Page(plan.PeerFor("", first)) + query + "\n");
  for (const DevNode& peer : plan.peers) node_row(peer.msp_id, peer.port, peer.name);
  node_row("orderer", plan.orderer().port, plan.orderer().name);
  for (const DevOrganization& organization : plan.organizations) {
    const auto& ca = organization.ca;
    if (ca)
      node_row("CA", ca->port,
               fmt::format("{} of {}{}", Printable(ca->name), organization.msp_id, ca->has_tls ? "" : ", without TLS"));
  }
  for (const DevChannel& channel : plan.channels) {
    if (plan.channels.size() == 1) break;
    row("channel", fmt::format("{:<16} height {}; {}", channel.name, network.nodes().height(channel.name),
                               fmt::join(channel.members, ", ")));
  }
  for (const DevChaincode& chaincode : network.chaincodes()) {
    std::string name = chaincode.name();
    for (const std::string& line : chaincode.Describe()) row(std::exchange(name, ""), line);
  }
  const DevOrganization& organization = plan.organization(plan.PeerFor("", first).msp_id);
  const auto relative = [&](const std::string& path) { return path.substr(layout.root.size() + 1); };
  fmt::print(terminal, "\nAn application of {} needs, below {}{}:\n\n", organization.msp_id, layout.root,
             network.setup().is_kept ? "" : " (removed at the end)");
  if (plan.has_tls) row("TLS root", relative(layout.TlsRoot(organization)));
  row("identity", relative(layout.UserMsp(organization, organization.default_user())));
  row("profile", relative(layout.ConnectionProfile(organization)) + ".json");
  fmt::print(terminal,
             "\n  eval \"$(grapevine dev env)\"       sets variables for applications and for Fabric's `peer`\n"
             "  {}\n\nCtrl-C ends the network.\n",
             plan.chaincodes.empty()
                 ? "grapevine dev --chaincode NAME=FOLDER   begins with a chaincode of yours"
                 : fmt::format("grapevine chaincode invoke {} FUNCTION ARGUMENT...", plan.chaincodes.front().name));
  terminal.flush();
}

// Its members are in the order in which they are made, and end in the opposite one.
class DevProcess {
 public:
  DevProcess(const DevRunOptions& run, std::ostream& terminal)
      : command_line_(run.command), omits_variables_(run.omits_variables), terminal_(terminal) {}

  Result<int> Run(DevNetworkOptions options) {
    Result<void> done = Start(std::move(options));
    if (done) done = Announce();
    while (done && !(command_ && command_->status())) done = ServeNext();
    const std::optional<int> status = command_ ? command_->status() : std::nullopt;
    // What the command has left running must not submit while the checks are awaited.
    if (done) command_.reset();
    const int checked = network_ && (done || signal_ != 0) && !network_->is_broken() ? network_->FinishChecks() : 0;
    if (const auto collected = network_ ? CollectCoverage(network_->setup().layout) : Result<void>(); !collected) {
      network_->world().Say("Warning: " + collected.error().message);
    }
    if (signal_ != 0) return command_line_ ? kSignalStatus + signal_ : 0;
    if (!done) return std::unexpected(WithDiskRemedy(done.error()));
    return *status != 0 ? *status : checked;
  }

 private:
  void EndBy(int signal) {
    signal_ = signal;
    waiter_.Interrupt();
  }

  std::list<runtime::SignalWatch> WatchSignals() {
    std::list<runtime::SignalWatch> watches;
    for (const int signal : {SIGINT, SIGTERM, SIGHUP}) {
      watches.emplace_back(loop_, signal, [this, signal] { EndBy(signal); });
    }
    return watches;
  }

  // The control socket listens from the beginning, so that `dev stop` can end a long build.
  Result<void> Start(DevNetworkOptions options) {
    GRAPEVINE_ASSIGN(auto&& network, DevNetwork::Prepare(waiter_, std::move(options), terminal_));
    GRAPEVINE_ASSIGN(auto&& control, ControlSocket::Listen(*network, {.is_quiet = command_line_.has_value(),
                                                                      .stop = [this] { EndBy(SIGTERM); }}));
    const DevSetup& setup = network->setup();
    GRAPEVINE_TRY(setup.entry->PublishStart(setup.layout.root, command_line_.has_value()));
    GRAPEVINE_TRY(network->Launch());
    network_ = std::move(network);
    control_ = std::move(control);
    return {};
  }

  Result<void> Announce() {
    const DevSetup& setup = network_->setup();
    GRAPEVINE_TRY(setup.entry->Publish(setup.layout.root));
    GRAPEVINE_TRY(RunAfterStart(setup));
    if (!command_line_) {
      PrintGreeting(*network_, terminal_);
      return {};
    }
    return StartCommand(setup, *command_line_);
  }

  Result<void> RunAfterStart(const DevSetup& setup) {
    if (setup.plan.after_start.empty()) return {};
    network_->world().Say("Running after_start: " + setup.plan.after_start);
    Result<void> done = StartCommand(setup, "exec >&2; cd \"$GRAPEVINE_DEV\" || exit; " + setup.plan.after_start);
    while (done && !command_->status()) done = ServeNext();
    if (!done) return done;
    const int status = std::exchange(command_, nullptr)->status().value_or(0);
    return status == 0 ? done : base::Fail(base::ErrorCode::kInvalid, "`after_start` has ended with status {}", status);
  }

  Result<void> StartCommand(const DevSetup& setup, const std::string& line) {
    DevVariables variables = RunVariables(setup.layout, setup.plan);
    if (omits_variables_)
      std::erase_if(variables, [](const auto& variable) { return variable.first != "GRAPEVINE_DEV"; });
    GRAPEVINE_ASSIGN(command_, UserCommand::Start(loop_, line, variables, *setup.entry));
    return {};
  }

  // An error ends the network.
  Result<void> ServeNext() {
    const auto has_work = [this] {
      return control_->has_calls() || network_->has_changed_source() || (command_ && command_->status());
    };
    GRAPEVINE_TRY(waiter_.Until(has_work, Waiter::kForever, "work"));
    for (int round = 0; round < kMaxRoundsBeforeCommand && !waiter_.is_interrupted(); ++round) {
      if (command_ && command_->status()) return {};
      network_->RebuildChanged();
      if (!network_->has_changed_source()) break;
    }
    return control_->has_calls() && !waiter_.is_interrupted() ? control_->ServeNext() : Result<void>();
  }

  const std::optional<std::string>& command_line_;
  const bool omits_variables_;
  std::ostream& terminal_;
  runtime::EventLoop loop_;
  Waiter waiter_{loop_};
  int signal_ = 0;
  std::list<runtime::SignalWatch> signals_ = WatchSignals();  // made before the first thread
  std::unique_ptr<DevNetwork> network_;
  std::unique_ptr<ControlSocket> control_;
  std::unique_ptr<UserCommand> command_;
};

}  // namespace

Result<int> RunDev(DevNetworkOptions options, const DevRunOptions& run, std::ostream& terminal) {
  GRAPEVINE_TRY(run.coverage ? RequestCoverage(*run.coverage) : Result<void>());
  std::signal(SIGPIPE, SIG_IGN);  // the reader of the terminal's lines may go first
  // Each peer has a connection to every other one, and databases: many of them pass the usual 1,024 files.
  if (rlimit limit{}; getrlimit(RLIMIT_NOFILE, &limit) == 0) {
    limit.rlim_cur = limit.rlim_max;
    setrlimit(RLIMIT_NOFILE, &limit);
  }
  if (run.command) options.shown = TransactionTicker::Shown::kInvalid;
  options.needs_all_chaincodes = run.command.has_value();
  return DevProcess(run, terminal).Run(std::move(options));
}

}  // namespace grapevine::tools
