#include "app/dev/dev_run.h"

#include <fmt/ostream.h>
#include <sys/resource.h>

#include <algorithm>
#include <csignal>
#include <deque>
#include <filesystem>
#include <list>
#include <thread>
#include <utility>

#include "app/dev/adopted_snapshot.h"
#include "app/dev/dev_chaincode.h"
#include "app/dev/dev_files.h"
#include "app/dev/dev_protocol.h"
#include "app/dev/saved_states.h"
#include "app/dev/transaction_ticker.h"
#include "app/dev/user_command.h"
#include "rpc/server.h"
#include "runtime/platform/posix_files.h"
#include "runtime/platform/posix_processes.h"
#include "runtime/platform/remove_folder.h"
#include "runtime/platform/signal_watch.h"
#include "runtime/platform/throwaway_data.h"
#include "runtime/platform/worker_pool.h"
#include "testnet/block_maker.h"

namespace grapevine::app {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// Its members are in the order in which they are made, and end in the opposite one.
class DevProcess {
 public:
  DevProcess(const DevOptions& options, std::ostream& terminal) : options_(options), terminal_(terminal) {}

  Result<int> Run() {
    Result<void> done = Prepare();
    if (done) done = StartNodes();
    if (done) done = StartChaincodes();
    if (done) done = Announce();
    while (done && !(command_ && command_->status())) done = ServeNext();
    if (signal_ != 0) return options_.command ? kSignalStatus + signal_ : 0;
    if (!done) return std::unexpected(WithRemedy(done.error()));
    return *command_->status();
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

  Result<void> Prepare() {
    auto choices = ChooseChaincodes(options_.chaincodes);
    if (!choices) return std::unexpected(choices.error());
    auto setup = SetUp(files_, options_.wishes);
    if (!setup) return std::unexpected(setup.error());
    setup_ = std::move(*setup);
    auto identities = MakeIdentities(setup_.layout, setup_.plan);
    if (!identities) return std::unexpected(identities.error());
    identities_ = std::move(*identities);
    if (auto written = WriteNetworkFiles(setup_.layout, setup_.plan, *identities_); !written) return written;
    std::size_t debug_port = options_.debug_port;
    for (const ChaincodeChoice& choice : *choices) {
      chaincodes_.emplace_back(world_, processes_, choice, static_cast<std::uint16_t>(debug_port)).BeginBuild();
      if (choice.is_debugged && debug_port != 0) debug_port += setup_.plan.organizations.size();
      is_debugging_ = is_debugging_ || choice.is_debugged || choice.source.empty();
    }
    return {};
  }

  Result<void> StartNodes() {
    const DevLayout& layout = setup_.layout;
    if (!setup_.is_kept) throwaway_.emplace();
    Result<void> done = setup_.is_continued ? states().FinishRestore() : RemoveChain();
    if (!done) return done;
    network_.emplace(world_, *identities_,
                     DevNetworkOptions{.block_time = options_.block_time,
                                       .is_debugging = is_debugging_,
                                       .program = {.version = options_.version, .commit = options_.commit}});
    done = network_->Start();
    if (done && !setup_.is_continued) done = BeginChain();
    if (done) done = network_->AwaitReady({});
    if (!done && setup_.is_continued && done.error().code != ErrorCode::kIo) {
      return Fail(done.error().code, "{}; the logs are in '{}/logs', and --fresh begins a new chain",
                  done.error().message, layout.own());
    }
    return done ? PutFile(layout.plan_file(), PlanText(setup_.plan)) : done;
  }

  // Keys, saved states and what was built stay.
  Result<void> RemoveChain() const {
    const DevLayout& layout = setup_.layout;
    std::error_code error;
    std::filesystem::remove(layout.plan_file(), error);
    if (error) return Fail(ErrorCode::kIo, "cannot remove '{}': {}", layout.plan_file(), error.message());
    if (auto removed = runtime::RemoveFolder(layout.nodes()); !removed) return removed;
    return WriteNetworkFiles(layout, setup_.plan, *identities_);
  }

  Result<void> BeginChain() {
    const testnet::ChannelOptions channel = DevChannel(setup_.plan);
    const std::string adopted = options_.wishes.snapshot.empty() ? "" : setup_.layout.nodes() + "/snapshot";
    const Result<std::string> block =
        adopted.empty() ? testnet::BlockMaker(*identities_, channel).genesis()
                        : AdoptSnapshot(files_, options_.wishes.snapshot, adopted, *identities_, channel);
    if (!block) return std::unexpected(block.error());
    Result<void> done = PutFile(setup_.layout.FirstBlock(channel.name), *block);
    if (done) done = network_->Join(*block, adopted);
    return done && !adopted.empty() ? runtime::RemoveFolder(adopted) : done;
  }

  Result<void> StartChaincodes() {
    for (DevChaincode& chaincode : chaincodes_) {
      if (auto built = chaincode.AwaitBuild(); !built) return built;
    }
    Result<void> done = DefineChaincodes();
    for (DevChaincode& chaincode : chaincodes_) {
      if (done) done = chaincode.AwaitRunning(*network_);
    }
    return done;
  }

  // Ends when the network is ready for applications.
  Result<void> DefineChaincodes() {
    const base::Handle hurry = network_->Hurry();
    DevAdministrators administrators;
    for (std::size_t i = 0; !chaincodes_.empty() && i < setup_.plan.organizations.size(); ++i) {
      auto client = PeerClient::Connect(waiter_, workers_, DevProfile(setup_.layout, setup_.plan, i, "Admin"));
      if (!client) return std::unexpected(client.error());
      administrators.push_back(std::move(*client));
    }
    std::vector<std::string> names;
    for (DevChaincode& chaincode : chaincodes_) {
      if (auto defined = chaincode.Define(administrators); !defined) return defined;
      names.push_back(chaincode.name());
    }
    return network_->AwaitReady(names);
  }

  Result<void> Announce() {
    rpc::ServerOptions listening;
    listening.listen_address = "unix:" + setup_.entry->socket();
    auto control = rpc::GrpcServer::Listen(loop_, std::move(listening));
    if (!control) return std::unexpected(control.error());
    control_ = std::move(*control);
    for (const bool is_save : {true, false}) {
      served_.push_back(control_->ServeUnary(is_save ? kDevSave : kDevRestore, [this, is_save](auto call) {
        requests_.push_back({.is_save = is_save, .call = std::move(call)});
      }));
    }
    if (auto published = setup_.entry->Publish(setup_.layout.root); !published) return published;
    StartTicker();
    if (!options_.command) {
      PrintGreeting();
      return {};
    }
    DevVariables variables = VariablesOf(setup_.layout, setup_.plan, 0);
    if (!chaincodes_.empty()) variables.emplace_back("CHAINCODE_NAME", chaincodes_.front().name());
    auto command = UserCommand::Start(loop_, *options_.command, variables, *setup_.entry);
    if (!command) return std::unexpected(command.error());
    command_ = std::move(*command);
    return {};
  }

  void PrintGreeting() {
    const DevPlan& plan = setup_.plan;
    const auto row = [this](const std::string& name, const std::string& text) {
      fmt::print(terminal_, "  {:<12} {}\n", name, text);
    };
    fmt::print(terminal_, "Channel {} is ready at height {}. One node orders it, for development only.\n\n",
               plan.channel, network_->height());
    for (std::size_t i = 0; i < plan.organizations.size(); ++i) {
      const DevOrganization& organization = plan.organizations[i];
      row(organization.msp_id, fmt::format("{:<16} {}", DevAddress(organization.peer_port), DevLayout::PeerName(i)));
    }
    row("orderer", fmt::format("{:<16} {}", DevAddress(plan.orderer_port), DevLayout::kOrdererName));
    row("page", fmt::format("http://127.0.0.1:{}/", plan.organizations.front().operations_port));
    for (const DevChaincode& chaincode : chaincodes_) {
      std::string name = chaincode.name();
      for (const std::string& line : chaincode.Describe()) row(std::exchange(name, ""), line);
    }
    const auto relative = [this](const std::string& path) { return path.substr(setup_.layout.root.size() + 1); };
    fmt::print(terminal_, "\nAn application of {} needs, below {}{}:\n\n", plan.organizations.front().msp_id,
               setup_.layout.root, setup_.is_kept ? "" : " (removed at the end)");
    row("TLS root", relative(setup_.layout.TlsRoot(0)));
    row("identity", relative(setup_.layout.UserMsp(0, "User1")));
    row("profile", relative(setup_.layout.Organization(0)) + "/connection-org1.json");
    fmt::print(terminal_,
               "\n  eval \"$(grapevine dev env)\"       sets variables for applications and for Fabric's `peer`\n"
               "  {}\n\nCtrl-C ends the network.\n",
               chaincodes_.empty()
                   ? "grapevine dev --chaincode NAME=FOLDER   begins with a chaincode of yours"
                   : fmt::format("grapevine chaincode invoke {} FUNCTION ARGUMENT...", chaincodes_.front().name()));
    terminal_.flush();
  }

  void StartTicker() {
    using Shown = TransactionTicker::Shown;
    ticker_.emplace([this] { return network_->FindFollower(0); }, terminal_,
                    options_.command ? Shown::kInvalid : Shown::kAll);
  }

  // An error ends the network.
  Result<void> ServeNext() {
    const auto has_work = [this] {
      return !requests_.empty() || std::ranges::any_of(chaincodes_, &DevChaincode::has_changed) ||
             (command_ && command_->status());
    };
    if (auto waited = waiter_.Until(has_work, Waiter::kForever, "work"); !waited) return waited;
    if (command_ && command_->status()) return {};
    for (DevChaincode& chaincode : chaincodes_) {
      if (chaincode.has_changed()) Rebuild(chaincode);
    }
    if (requests_.empty()) return {};
    const Request request = std::move(requests_.front());
    requests_.pop_front();
    const std::string name = request.call->request().ToString();
    Result<void> done = SavedStates::CheckName(name);
    if (done) done = request.is_save ? Save(name) : Restore(name);
    base::UnaryResult answer;
    if (done) {
      answer.response = base::Bytes(
          fmt::format("{} '{}' at height {}\n", request.is_save ? "Saved" : "Restored", name, network_->height()));
      if (!options_.command) terminal_ << answer.response.view() << std::flush;
    } else {
      answer.status = {.code = base::StatusCode::kAborted, .message = WithRemedy(done.error()).message, .details = {}};
    }
    request.call->Respond(std::move(answer));
    return network_->is_broken() || is_half_restored_ ? done : Result<void>();
  }

  // A failure is told, and the next change is tried again.
  void Rebuild(DevChaincode& chaincode) {
    chaincode.BeginBuild();
    Result<void> done = chaincode.AwaitBuild();
    if (done) done = chaincode.Relaunch(*network_);
    if (done) done = DefineChaincodes();
    if (done) done = chaincode.AwaitRunning(*network_);
    if (waiter_.is_interrupted()) return;
    fmt::print(
        terminal_, "{}\n",
        done ? "chaincode " + chaincode.name() + " has changed, and runs anew" : "Error: " + done.error().message);
    terminal_.flush();
  }

  Result<void> Save(const std::string& name) {
    return ChangeData([&] { return states().Save(name); });
  }

  Result<void> Restore(const std::string& name) {
    if (auto prepared = states().PrepareRestore(name); !prepared) return prepared;
    return ChangeData([&] {
      Result<void> finished = states().FinishRestore();
      is_half_restored_ = !finished;  // the network ends, and its next start finishes the restore
      return finished;
    });
  }

  // A restored state may be older than the definitions of the chaincodes.
  Result<void> ChangeData(const std::function<Result<void>()>& change) {
    ticker_.reset();
    const Result<void> changed = network_->WhileClosed(change);
    if (network_->is_broken() || is_half_restored_ || waiter_.is_interrupted()) return changed;
    Result<void> ready = network_->AwaitReady({});
    for (std::size_t i = 0; i < setup_.plan.organizations.size(); ++i) network_->peer(i).ReleaseCalls();
    if (ready) ready = DefineChaincodes();
    StartTicker();
    return changed ? ready : changed;
  }

  static base::Error WithRemedy(base::Error error) {
    if (error.message.contains("No space left on device") || error.message.contains("Disk quota exceeded")) {
      error.message += "; make room on that disk, or name a --folder on another one";
    }
    return error;
  }

  SavedStates states() const { return {setup_.layout, setup_.plan}; }

  const DevOptions& options_;
  std::ostream& terminal_;
  runtime::PosixFileSystem files_;
  runtime::EventLoop loop_;
  Waiter waiter_{loop_};
  int signal_ = 0;
  std::list<runtime::SignalWatch> signals_ = WatchSignals();  // made before the first thread
  DevSetup setup_;
  runtime::WorkerPool workers_{loop_, std::max(2U, std::thread::hardware_concurrency())};
  const DevWorld world_{waiter_, workers_, files_, terminal_, setup_.layout, setup_.plan};
  std::optional<testnet::Network> identities_;
  runtime::PosixProcesses processes_{loop_};
  std::list<DevChaincode> chaincodes_;
  bool is_debugging_ = false;
  bool is_half_restored_ = false;
  std::optional<runtime::ThrowawayData> throwaway_;
  std::optional<DevNetwork> network_;
  std::optional<TransactionTicker> ticker_;
  std::unique_ptr<rpc::GrpcServer> control_;
  std::vector<base::Handle> served_;
  std::deque<Request> requests_;
  std::unique_ptr<UserCommand> command_;
};

}  // namespace

Result<int> RunDev(const DevOptions& options, std::ostream& terminal) {
  std::signal(SIGPIPE, SIG_IGN);  // the reader of the terminal's lines may go first
  // Each peer has a connection to every other one, and databases: many of them pass the usual 1,024 files.
  if (rlimit limit{}; getrlimit(RLIMIT_NOFILE, &limit) == 0) {
    limit.rlim_cur = limit.rlim_max;
    setrlimit(RLIMIT_NOFILE, &limit);
  }
  return DevProcess(options, terminal).Run();
}

}  // namespace grapevine::app
