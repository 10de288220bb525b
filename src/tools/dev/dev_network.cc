#include "dev/dev_network.h"

#include <algorithm>
#include <filesystem>
#include <set>
#include <utility>

#include "dev/adopted_snapshot.h"
#include "dev/connection_profiles.h"
#include "dev/dev_channels.h"
#include "dev/dev_files.h"
#include "dev/first_calls.h"
#include "dev/imported_values.h"
#include "dev/stored_plan.h"
#include "os/processors.h"
#include "os/remove_folder.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

DevNetwork::DevNetwork(Waiter& waiter, DevNetworkOptions options, std::ostream& terminal)
    : options_(std::move(options)),
      workers_(waiter.loop(), std::max(2U, runtime::UsableProcessors())),
      world_{waiter, workers_, files_, terminal, setup_.layout, setup_.plan, keys_},
      processes_(waiter.loop()) {}

Result<std::unique_ptr<DevNetwork>> DevNetwork::Start(Waiter& waiter, DevNetworkOptions options,
                                                      std::ostream& terminal) {
  auto network = Prepare(waiter, std::move(options), terminal);
  if (!network) return network;
  GRAPEVINE_TRY((*network)->Launch());
  return network;
}

Result<std::unique_ptr<DevNetwork>> DevNetwork::Prepare(Waiter& waiter, DevNetworkOptions options,
                                                        std::ostream& terminal) {
  std::unique_ptr<DevNetwork> network(new DevNetwork(waiter, std::move(options), terminal));
  if (network->options_.wishes.fork) network->fork_ = std::make_unique<ForkSource>(waiter);
  GRAPEVINE_ASSIGN(network->setup_, SetUp(network->files_, network->options_.wishes, network->fork_.get()));
  if (network->setup_.is_continued) network->fork_.reset();
  if (const auto& fork = network->setup_.plan.fork) {
    GRAPEVINE_TRY(network->setup_.entry->PublishFork(fork->peer));
  }
  return network;
}

Result<void> DevNetwork::Launch() {
  Result<void> done = runtime::RemoveFolder(ForkFolder(setup_.layout));  // A killed start may have left it.
  if (done && fork_) done = fork_->Fetch(world_);
  if (done) done = WriteFiles();
  if (done && fork_) {
    half_fork_ = base::Handle([this] {
      std::error_code error;
      if (!std::filesystem::exists(setup_.layout.plan_file(), error) && !error)
        static_cast<void>(RemoveChain());  // The next start tries again.
    });
  }
  if (done && options_.is_checked) done = check::WriteClockScript(setup_.layout);
  if (done) BeginBuilds();
  if (done) done = StartNodes();
  if (done) done = authorities_.Start();
  if (done) done = StartChaincodes();
  if (!done) return done;
  gate_.EndRound();
  return {};
}

// Writes keys, profiles and the nodes' files. An earlier chain is removed only after the project's files have proved
// valid.
Result<void> DevNetwork::WriteFiles() {
  const DevLayout& layout = setup_.layout;
  const DevPlan& plan = setup_.plan;
  GRAPEVINE_ASSIGN(keys_, MakeKeys(layout, plan));
  std::set<std::string> warnings(setup_.warnings.begin(), setup_.warnings.end());
  for (const DevChannel& channel : plan.channels) {
    if (setup_.is_continued) break;
    GRAPEVINE_ASSIGN(genesis_blocks_[channel.name], MakeGenesisBlock(setup_.configtx, plan, keys_, channel, warnings));
  }
  GRAPEVINE_ASSIGN(const auto& written, WriteKeys(layout, plan, keys_));
  warnings.insert(written.begin(), written.end());
  for (const DevOrganization& organization : plan.organizations) {
    GRAPEVINE_TRY(setup_.is_kept ? RenewDevUsers(world_, organization) : Result<void>());
  }
  GRAPEVINE_TRY(PutFiles(layout, ConnectionProfiles(layout, plan, keys_)));
  GRAPEVINE_ASSIGN(const auto& copied, MakeCopies(layout, plan));
  GRAPEVINE_TRY(LinkKeys(layout, plan));
  GRAPEVINE_TRY(RenewProfiles(layout, plan, keys_, world_.terminal));
  for (const std::string& warning : warnings) world_.Say("Warning: " + warning);
  for (const std::string& note : copied) world_.Say(note);
  const Result<void> cleared = setup_.is_continued ? states().FinishRestore() : RemoveChain();
  return cleared ? WriteNodeFiles(layout, plan) : cleared;
}

// Deletes the nodes' data. Keys, saved states and build results are kept.
Result<void> DevNetwork::RemoveChain() const {
  const DevLayout& layout = setup_.layout;
  std::error_code error;
  std::filesystem::remove(layout.plan_file(), error);
  if (error) return Fail(ErrorCode::kIo, "cannot remove '{}': {}", layout.plan_file(), error.message());
  return runtime::RemoveFolder(layout.nodes());
}

void DevNetwork::BeginBuilds() {
  std::size_t debug_port = options_.debug_port;
  for (const DevDefinition& planned : setup_.plan.chaincodes) {
    if (std::ranges::count(chaincodes_, planned.name, &DevChaincode::name) > 0) continue;
    DevChaincode& chaincode =
        chaincodes_.emplace_back(world_, processes_, planned.name, static_cast<std::uint16_t>(debug_port));
    // builder.sh starts a chaincode in Go in this folder, if it exists.
    const std::string empty = setup_.layout.Chaincode(planned.name) + "/empty";
    (void)runtime::RemoveFolder(empty);
    if (options_.is_checked && !chaincode.Built().is_service) (void)files_.MakeFolder(empty);
    chaincode.BeginBuild();
    if (chaincode.is_debugged() && debug_port != 0) debug_port += setup_.plan.peers.size();
  }
}

Result<void> DevNetwork::StartNodes() {
  const bool adopts = !setup_.is_continued && !setup_.snapshot_channel.empty();
  // Peers with an existing chain launch its chaincodes at once, and must not get the build of an earlier start. A real
  // channel's state gets approvals, which name the packages.
  for (DevChaincode& chaincode : chaincodes_) {
    if (!setup_.is_continued && !adopts) break;
    auto built = chaincode.AwaitBuild();  // StartChaincodes reports other errors.
    if (!built && world_.waiter.is_interrupted()) return built;
  }
  // Losing a chain that has no transaction yet does no harm, so joining does not wait for the disk to sync.
  if (!setup_.is_kept || !setup_.is_continued) throwaway_.emplace();
  GRAPEVINE_TRY(adopts ? AdoptRealState() : Result<void>());
  const auto may_halt = [](const DevChaincode& chaincode) {
    return chaincode.is_debugged() || !chaincode.is_managed();
  };
  nodes_.emplace(world_, DevNodesOptions{.block_time = options_.block_time,
                                         .is_debugging = std::ranges::any_of(chaincodes_, may_halt),
                                         .program = options_.program,
                                         .shows_successes = options_.shown == TransactionTicker::Shown::kAll,
                                         .control_socket = setup_.entry->socket(),
                                         .gate = gate_});
  Result<void> done = nodes_->Start();
  if (done && !setup_.is_continued) done = BeginChannels();
  genesis_blocks_.clear();
  if (done) done = nodes_->AwaitReady(false);
  if (done && adopts) done = AwaitImports(world_, *nodes_, setup_.snapshot_channel);
  if (done && setup_.plan.fork) GreetFork(world_, setup_.is_continued);
  for (const DevChannel& channel : setup_.plan.channels) {
    if (done && setup_.is_continued) done = nodes_->ExchangePrivateData(channel.name);
  }
  if (setup_.is_kept) throwaway_.reset();
  if (!done && setup_.is_continued && done.error().code != ErrorCode::kIo) {
    return Fail(done.error().code, "{}; the logs are in '{}/logs', and --fresh begins a new chain",
                done.error().message, setup_.layout.own());
  }
  return done ? PutFile(setup_.layout.plan_file(), PlanText(setup_.plan)) : done;
}

// Writes the snapshot with which the peers join, and gives them its private values.
Result<void> DevNetwork::AdoptRealState() {
  const std::string& channel = setup_.snapshot_channel;
  const auto define = [&](AdoptedLifecycle& lifecycle) {
    Result<void> done = SkipInheritedFirstCalls(world_, channel, lifecycle);
    for (const DevChaincode& chaincode : chaincodes_) {
      if (done) done = chaincode.DefineAtStart(channel, lifecycle);
    }
    return done;
  };
  OwnSetup own{.channel = channel, .genesis = genesis_blocks_.at(channel), .approvers = {}, .define = define};
  for (const std::string& peer : setup_.plan.channel(channel).peers)
    own.approvers.insert(setup_.plan.peers[setup_.plan.PeerIndex(peer)].msp_id);
  GRAPEVINE_ASSIGN(const auto& adopted,
                   AdoptSnapshot(files_, fork_ ? fork_->snapshot() : options_.wishes.snapshot, adopted_folder(), own));
  genesis_blocks_[channel] = adopted.block;
  auto imported = ImportAtPeers(world_, channel, [&](const std::string& organization, base::KeyValueIndex& store) {
    const auto copied = fork_ ? fork_->CopyPrivateData(organization, channel, store) : Result<void>();
    return copied ? ImportApprovals(adopted, organization, channel, store) : copied;
  });
  fork_.reset();
  return imported;
}

Result<void> DevNetwork::BeginChannels() {
  for (const auto& [channel, block] : genesis_blocks_) {
    GRAPEVINE_TRY(PutFile(setup_.layout.FirstBlock(channel), block));
  }
  if (const auto first = genesis_blocks_.extract(setup_.snapshot_channel)) {
    GRAPEVINE_TRY(nodes_->Join({{first.key(), first.mapped()}}, adopted_folder()));
    GRAPEVINE_TRY(runtime::RemoveFolder(adopted_folder()));
  }
  return nodes_->Join(genesis_blocks_, "");
}

Result<void> DevNetwork::StartChaincodes() {
  reporter_.emplace(world_, nodes_->calls());
  if (options_.is_checked) checker_.emplace(world_, processes_, *nodes_, *reporter_);
  const auto ends_start = [this](const Result<void>& outcome) {
    return !outcome && (options_.needs_all_chaincodes || world_.waiter.is_interrupted());
  };
  std::map<std::string, Result<void>> outcomes;  // by name
  for (DevChaincode& chaincode : chaincodes_) {
    if (const auto& built = outcomes[chaincode.name()] = chaincode.AwaitBuild(); ends_start(built)) return built;
    CheckFromNowOn(chaincode);
  }
  GRAPEVINE_TRY(DefineChaincodes());
  for (DevChaincode& chaincode : chaincodes_) {
    Result<void>& outcome = outcomes[chaincode.name()];
    if (outcome) outcome = chaincode.AwaitRunning(*nodes_);
    if (ends_start(outcome)) return outcome;
    chaincode.Conclude(outcome, *nodes_);
    if (!outcome) chaincode.Report(outcome);
    CheckPackage(chaincode);
  }
  return CallChaincodes();
}

void DevNetwork::CheckFromNowOn(const DevChaincode& chaincode) {
  reporter_->findings().NoteEdit(chaincode.name());
  if (!checker_ || !chaincode.is_managed()) return;
  checker_->Use(chaincode.name(), chaincode.Built(), [&chaincode] { return chaincode.has_changed(); });
}

void DevNetwork::CheckPackage(const DevChaincode& chaincode) {
  if (chaincode.is_running()) reporter_->CheckPackage(chaincode.name(), chaincode.Built());
}

// Packages are checked again, because a chaincode may have loaded more code since it started.
int DevNetwork::FinishChecks() {
  if (checker_) checker_->AwaitChecks();
  for (const DevChaincode& chaincode : chaincodes_) CheckPackage(chaincode);
  return checker_ ? checker_->Summarize(options_.is_strict, options_.failing_kinds) : 0;
}

// Defines the chaincodes on their channels, and returns when the network is ready for applications.
Result<void> DevNetwork::DefineChaincodes(const DevChaincode* only) {
  if (chaincodes_.empty()) return {};
  const DevPlan& plan = setup_.plan;
  std::vector<std::unique_ptr<PeerClient>> clients(plan.peers.size());
  const DevAdministrators administrators = [&](std::size_t i) -> Result<PeerClient*> {
    if (clients[i] != nullptr) return clients[i].get();
    const DevNode& peer = plan.peers[i];
    GRAPEVINE_ASSIGN(clients[i], PeerClient::Connect(
                                     world_.waiter, workers_,
                                     DevProfile(setup_.layout, plan, peer, plan.organization(peer.msp_id), kDevAdmin)));
    return clients[i].get();
  };
  for (DevChaincode& chaincode : chaincodes_) {
    if (only != nullptr && only != &chaincode) continue;
    GRAPEVINE_TRY(chaincode.CheckCollections(*nodes_, needs_all_collections()));
    GRAPEVINE_TRY(chaincode.Define(*nodes_, administrators));
  }
  return nodes_->AwaitReady(true);
}

Result<void> DevNetwork::CallChaincodes() {
  const base::Handle exempt = gate_.ExemptFirstCalls();  // No build can begin while this function waits for its calls.
  StartTickers();
  for (const DevDefinition& chaincode : setup_.plan.chaincodes) {
    if (!std::ranges::find(chaincodes_, chaincode.name, &DevChaincode::name)->is_running()) continue;
    GRAPEVINE_TRY(MakeFirstCalls(world_, *nodes_, chaincode));
  }
  return {};
}

void DevNetwork::StartTickers() {
  if (!tickers_.empty()) return;
  for (const DevChannel& channel : setup_.plan.channels) {
    const std::vector<std::size_t> peers = nodes_->PeersIn(channel.name);
    if (peers.empty()) continue;
    tickers_.emplace_back(
        [this, peer = peers.front(), name = channel.name] { return nodes_->FindCommitter(peer, name); }, channel.name,
        nodes_->calls(), world_.terminal, options_.shown, setup_.plan.channels.size() > 1 ? channel.name + "  " : "");
  }
}

Result<std::unique_ptr<PeerClient>> DevNetwork::Connect(const std::string& organization, const std::string& user) {
  const DevPlan& plan = setup_.plan;
  GRAPEVINE_ASSIGN(const auto& found, FindDevOrganization(plan, organization));
  const DevOrganization& own = *found;
  const DevNode& peer = plan.PeerFor(own.msp_id, plan.ChannelFor(own.msp_id));
  return PeerClient::Connect(world_.waiter, workers_,
                             DevProfile(setup_.layout, plan, peer, own, user.empty() ? own.default_user() : user));
}

void DevNetwork::RebuildChanged() {
  const auto are_saved = [this] { return std::ranges::none_of(chaincodes_, &DevChaincode::is_being_saved); };
  static_cast<void>(world_.waiter.Until(are_saved, SourceWatch::kSettleTime, "an editor"));
  gate_.BeginRound();
  for (DevChaincode& chaincode : chaincodes_) {
    if (!chaincode.has_changed()) continue;
    const base::Handle pause = checker_ ? checker_->Pause() : base::Handle();
    const base::Handle notes = NoteWhileWaiting(world_.waiter.loop(), [&] {
      if (!gate_.has_waiting()) return;
      world_.Say("Calls of all chaincodes wait until the saved code of " + chaincode.name() + " runs" +
                 (chaincode.is_debugged() ? "; if a debugger has paused it, let it continue" : ""));
    });
    chaincode.BeginBuild();
    Result<void> done = chaincode.AwaitBuild();
    if (done && !chaincode.TakeOutdated()) {
      chaincode.Conclude(done, *nodes_);
      CheckPackage(chaincode);
      continue;
    }
    if (checker_) checker_->NoteEdit(chaincode.name());
    if (done) done = chaincode.CheckCollections(*nodes_, needs_all_collections());
    if (done) done = chaincode.Relaunch(*nodes_);
    if (done) CheckFromNowOn(chaincode);
    if (done) done = DefineChaincodes(&chaincode);
    if (done) done = chaincode.AwaitRunning(*nodes_);
    const Result<void> called = done ? CallChaincodes() : Result<void>();
    if (world_.waiter.is_interrupted()) return;
    chaincode.Conclude(done, *nodes_);
    chaincode.Report(done);
    if (done) CheckPackage(chaincode);
    if (!called) world_.Say("Error: " + called.error().message);
  }
  gate_.EndRound();
}

Result<void> DevNetwork::Save(const std::string& name) {
  GRAPEVINE_TRY(SavedStates::CheckName(name));
  return ChangeData(false, [&] { return states().Save(name); });
}

Result<void> DevNetwork::Restore(const std::string& name) {
  GRAPEVINE_TRY(SavedStates::CheckName(name));
  GRAPEVINE_TRY(states().PrepareRestore(name));
  if (checker_) checker_->NoteRestore();
  return ChangeData(true, [&] {
    Result<void> finished = states().FinishRestore();
    is_half_restored_ = !finished;
    return finished;
  });
}

// Runs `change` while the nodes' data is closed. Afterwards the chaincodes are defined and their first calls are made
// again, because a restored state may be older than those.
Result<void> DevNetwork::ChangeData(bool replaces_chains, const std::function<Result<void>()>& change) {
  GRAPEVINE_TRY(nodes_->HoldClients());
  const auto are_reported = [this] { return std::ranges::all_of(tickers_, &TransactionTicker::is_idle); };
  static_cast<void>(world_.waiter.Until(are_reported, kFirstWaitingNote, "the last transactions"));
  tickers_.clear();
  const auto close_and_change = [&] {
    authorities_.CloseRegistries();
    return change();
  };
  Result<void> changed = nodes_->WhileClosed(close_and_change, replaces_chains);
  if (is_broken() || world_.waiter.is_interrupted()) return changed;
  Result<void> ready = nodes_->ReleaseClients([this] { StartTickers(); });
  if (ready) ready = DefineChaincodes();
  if (ready) ready = CallChaincodes();
  return changed ? ready : changed;
}

}  // namespace grapevine::tools
