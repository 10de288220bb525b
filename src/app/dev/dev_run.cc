#include "app/dev/dev_run.h"

#include <fmt/ostream.h>
#include <fmt/ranges.h>
#include <sys/resource.h>

#include <csignal>
#include <deque>
#include <list>
#include <utility>

#include "app/dev/dev_protocol.h"
#include "app/dev/user_command.h"
#include "app/printable.h"
#include "rpc/server.h"
#include "runtime/platform/signal_watch.h"

namespace grapevine::app {

using base::Result;

namespace {

void PrintGreeting(const DevNetwork& network, std::ostream& terminal) {
  const DevPlan& plan = network.setup().plan;
  const DevLayout& layout = network.setup().layout;
  const auto row = [&](const std::string& name, const std::string& text) {
    fmt::print(terminal, "  {:<12} {}\n", name, text);
  };
  const auto node_row = [&](const std::string& name, std::uint16_t port, const std::string& host) {
    row(name, fmt::format("{:<16} {}", DevAddress(port), host));
  };
  const DevChannel& first = plan.channels.front();
  fmt::print(terminal, "{}. One node orders it, for development only.\n\n",
             plan.channels.size() > 1
                 ? "The network is ready"
                 : fmt::format("Channel {} is ready at height {}", first.name, network.nodes().height(first.name)));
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
  row("page", fmt::format("http://127.0.0.1:{}/", plan.PeerFor("", first).operations_port));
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
  DevProcess(const std::optional<std::string>& command, std::ostream& terminal)
      : command_line_(command), terminal_(terminal) {}

  Result<int> Run(DevNetworkOptions options) {
    auto network = DevNetwork::Start(waiter_, std::move(options), terminal_);
    if (network) network_ = std::move(*network);
    Result<void> done = network ? Announce() : std::unexpected(network.error());
    while (done && !(command_ && command_->status())) done = ServeNext();
    const std::optional<int> status = command_ ? command_->status() : std::nullopt;
    // What the command has left running must not submit while the checks are awaited.
    if (done) command_.reset();
    const int checked = network_ && (done || signal_ != 0) && !network_->is_broken() ? network_->FinishChecks() : 0;
    if (signal_ != 0) return command_line_ ? kSignalStatus + signal_ : 0;
    if (!done) return std::unexpected(WithRemedy(done.error()));
    return *status != 0 ? *status : checked;
  }

 private:
  struct Request {
    bool is_save = false;
    std::unique_ptr<base::UnaryCall> call;
  };

  std::list<runtime::SignalWatch> WatchSignals() {
    std::list<runtime::SignalWatch> watches;
    for (const int signal : {SIGINT, SIGTERM, SIGHUP}) {
      watches.emplace_back(loop_, signal, [this, signal] {
        signal_ = signal;
        waiter_.Interrupt();
      });
    }
    return watches;
  }

  Result<void> Announce() {
    const DevSetup& setup = network_->setup();
    rpc::ServerOptions listening;
    listening.listen_address = "unix:" + setup.entry->socket();
    auto control = rpc::GrpcServer::Listen(loop_, std::move(listening));
    if (!control) return std::unexpected(control.error());
    control_ = std::move(*control);
    for (const bool is_save : {true, false}) {
      served_.push_back(control_->ServeUnary(is_save ? kDevSave : kDevRestore, [this, is_save](auto call) {
        requests_.push_back({.is_save = is_save, .call = std::move(call)});
      }));
    }
    served_.push_back(control_->ServeUnary(kDevAddUser, [this](auto call) { AddUser(*call); }));
    if (auto published = setup.entry->Publish(setup.layout.root); !published) return published;
    if (!command_line_) {
      PrintGreeting(*network_, terminal_);
      return {};
    }
    DevVariables variables = VariablesOf(setup.layout, setup.plan, **FindDevOrganization(setup.plan, ""));
    const auto chaincode =
        std::ranges::find(setup.plan.chaincodes, setup.plan.channels.front().name, &DevDefinition::channel);
    if (chaincode != setup.plan.chaincodes.end()) variables.emplace_back("CHAINCODE_NAME", chaincode->name);
    auto command = UserCommand::Start(loop_, *command_line_, variables, *setup.entry);
    if (!command) return std::unexpected(command.error());
    command_ = std::move(*command);
    return {};
  }

  void AddUser(base::UnaryCall& call) {
    const auto request = DecodeUserRequest(call.request().ToString());
    const auto added = request ? network_->AddUser(*request) : std::unexpected(request.error());
    call.Respond(added ? base::UnaryResult{.status = {}, .response = base::Bytes(*added)} : Refusal(added.error()));
  }

  static base::UnaryResult Refusal(const base::Error& error) {
    return {.status = {.code = base::StatusCode::kAborted, .message = WithRemedy(error).message, .details = {}},
            .response = {}};
  }

  // An error ends the network.
  Result<void> ServeNext() {
    const auto has_work = [this] {
      return !requests_.empty() || network_->has_changed_source() || (command_ && command_->status());
    };
    if (auto waited = waiter_.Until(has_work, Waiter::kForever, "work"); !waited) return waited;
    if (command_ && command_->status()) return {};
    network_->RebuildChanged();
    if (requests_.empty()) return {};
    const Request request = std::move(requests_.front());
    requests_.pop_front();
    const std::string name = request.call->request().ToString();
    const Result<void> done = request.is_save ? network_->Save(name) : network_->Restore(name);
    base::UnaryResult answer;
    if (done) {
      answer.response =
          base::Bytes(fmt::format("{} '{}' at height {}\n", request.is_save ? "Saved" : "Restored", name, Heights()));
      if (!command_line_) terminal_ << answer.response.view() << std::flush;
    } else {
      answer = Refusal(done.error());
    }
    request.call->Respond(std::move(answer));
    return network_->is_broken() ? done : Result<void>();
  }

  // Returns "8", or for several channels "8 (bread), 1 (cake)".
  std::string Heights() const {
    const std::vector<DevChannel>& channels = network_->setup().plan.channels;
    std::vector<std::string> heights;
    for (const DevChannel& channel : channels) {
      heights.push_back(std::to_string(network_->nodes().height(channel.name)));
      if (channels.size() > 1) heights.back() += " (" + channel.name + ")";
    }
    return fmt::format("{}", fmt::join(heights, ", "));
  }

  static base::Error WithRemedy(base::Error error) {
    if (error.message.contains("No space left on device") || error.message.contains("Disk quota exceeded")) {
      error.message += "; make room on that disk, or name a --folder on another one";
    }
    return error;
  }

  const std::optional<std::string>& command_line_;
  std::ostream& terminal_;
  runtime::EventLoop loop_;
  Waiter waiter_{loop_};
  int signal_ = 0;
  std::list<runtime::SignalWatch> signals_ = WatchSignals();  // made before the first thread
  std::unique_ptr<DevNetwork> network_;
  std::unique_ptr<rpc::GrpcServer> control_;
  std::vector<base::Handle> served_;
  std::deque<Request> requests_;
  std::unique_ptr<UserCommand> command_;
};

}  // namespace

Result<int> RunDev(DevNetworkOptions options, const std::optional<std::string>& command, std::ostream& terminal) {
  std::signal(SIGPIPE, SIG_IGN);  // the reader of the terminal's lines may go first
  // Each peer has a connection to every other one, and databases: many of them pass the usual 1,024 files.
  if (rlimit limit{}; getrlimit(RLIMIT_NOFILE, &limit) == 0) {
    limit.rlim_cur = limit.rlim_max;
    setrlimit(RLIMIT_NOFILE, &limit);
  }
  if (command) options.shown = TransactionTicker::Shown::kInvalid;
  options.needs_all_chaincodes = command.has_value();
  return DevProcess(command, terminal).Run(std::move(options));
}

}  // namespace grapevine::app
