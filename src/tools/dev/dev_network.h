// A whole development network in one object: peers, an orderer, certificate authorities and chaincodes. One call starts
// it, and destroying it leaves no process and no open port. `grapevine dev` adds signal handling, a greeting and a
// socket for commands; tests use it directly.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <ostream>
#include <string>

#include "dev/check/checker.h"
#include "dev/control/build_gate.h"
#include "dev/dev_revocation.h"
#include "dev/dev_setup.h"
#include "dev/dev_users.h"
#include "dev/fork/fork_source.h"
#include "dev/saved_states.h"
#include "dev/transaction_ticker.h"
#include "launching/posix_processes.h"
#include "os/posix_files.h"
#include "os/throwaway_data.h"

namespace grapevine::tools {

struct DevNetworkOptions {
  DevWishes wishes{};
  std::optional<base::Duration> block_time{};  // If this is empty, each transaction is put into a block at once.
  std::uint16_t debug_port = 9229;
  TransactionTicker::Shown shown = TransactionTicker::Shown::kAll;
  runtime::ProgramVersion program{};
  bool needs_all_chaincodes = true;  // If this is false, the network starts even if a chaincode fails to build or run.
  bool is_checked = false;           // --check
  bool is_strict = false;            // --strict
  std::vector<std::string> failing_kinds{};  // --fail-on
};

// Call Start, then use Connect to get clients. The caller owns the network and uses it on one thread, that of the
// Waiter, which runs the event loop until a condition holds. The network serves requests only while that loop runs, and
// its own methods block by running it. Errors name the remedy; kCancelled means that the waiter was interrupted.
class DevNetwork {
 public:
  // Starts the network, and returns when it is ready for the first transaction. `terminal` gets warnings, the output of
  // chaincodes, and a line for each transaction. It and `waiter` must outlive the network.
  static base::Result<std::unique_ptr<DevNetwork>> Start(Waiter& waiter, DevNetworkOptions options,
                                                         std::ostream& terminal);
  // These are the two halves of Start. Between them, setup() and world() are available, but nodes() is not. After an
  // error of Launch, the network can only be destroyed.
  static base::Result<std::unique_ptr<DevNetwork>> Prepare(Waiter& waiter, DevNetworkOptions options,
                                                           std::ostream& terminal);
  base::Result<void> Launch();

  const DevSetup& setup() const { return setup_; }
  const DevWorld& world() const { return world_; }
  DevNodes& nodes() { return *nodes_; }
  const DevNodes& nodes() const { return *nodes_; }
  const std::list<DevChaincode>& chaincodes() const { return chaincodes_; }

  // Connects a user to its organisation's peer. The organisation is named as for FindDevOrganization, and an empty
  // `user` means its default user. The client must not outlive the network.
  base::Result<std::unique_ptr<PeerClient>> Connect(const std::string& organization, const std::string& user);

  // These return a report for the developer.
  base::Result<std::string> AddUser(const DevUserRequest& request) { return AddDevUser(world_, authorities_, request); }
  base::Result<std::string> RevokeUser(const DevUserRequest& request) {
    return RevokeDevUser(world_, authorities_, *nodes_, request);
  }

  bool has_changed_source() const { return gate_.needs_round(); }
  // Builds and starts the chaincodes whose source has changed; calls wait for this. A failure goes to the terminal.
  void RebuildChanged();

  // Waits for the checks of --check, writes their summary, and returns their exit status. Without that option it
  // returns 0.
  int FinishChecks();

  // Sets whether the orderer holds transactions back instead of cutting blocks by itself.
  void HoldBlocks(bool holds) { nodes_->HoldBlocks(holds); }

  // These save the network's data under a name, and restore it. Both first commit the transactions that wait for a
  // block, and return when the network is ready again.
  base::Result<void> Save(const std::string& name);
  base::Result<void> Restore(const std::string& name);
  // Returns whether Save or Restore has failed halfway. The loop must then not run any more. The next start completes
  // an interrupted restore.
  bool is_broken() const { return nodes_->is_broken() || is_half_restored_; }

 private:
  DevNetwork(Waiter& waiter, DevNetworkOptions options, std::ostream& terminal);
  base::Result<void> WriteFiles();
  void BeginBuilds();
  base::Result<void> StartNodes();
  base::Result<void> RemoveChain() const;
  base::Result<void> AdoptRealState();
  base::Result<void> BeginChannels();
  base::Result<void> StartChaincodes();
  base::Result<void> DefineChaincodes(const DevChaincode* only = nullptr);
  base::Result<void> CallChaincodes();
  void StartTickers();
  void CheckPackage(const DevChaincode& chaincode);
  void CheckFromNowOn(const DevChaincode& chaincode);
  base::Result<void> ChangeData(bool replaces_chains, const std::function<base::Result<void>()>& change);
  // Refused collections are an error with --run or --state, because they predict a refused upgrade.
  bool needs_all_collections() const { return options_.needs_all_chaincodes || !setup_.plan.snapshot_hash.empty(); }
  std::string adopted_folder() const { return setup_.layout.nodes() + "/snapshot"; }
  SavedStates states() const { return {setup_.layout, setup_.plan}; }

  // The order of the members matters: they are created in this order and destroyed in the reverse one.
  const DevNetworkOptions options_;
  runtime::PosixFileSystem files_;
  DevSetup setup_;
  std::unique_ptr<ForkSource> fork_;  // It exists until the state of a new fork is adopted.
  base::Handle half_fork_;            // It removes the nodes' data if a new fork has not become a chain.
  DevKeys keys_;
  std::map<std::string, std::string> genesis_blocks_;  // by channel, until the nodes have joined
  runtime::WorkerPool workers_;
  const DevWorld world_;
  runtime::PosixProcesses processes_;
  std::list<DevChaincode> chaincodes_;
  BuildGate gate_{world_, chaincodes_};
  bool is_half_restored_ = false;
  std::optional<runtime::ThrowawayData> throwaway_;
  std::optional<DevNodes> nodes_;
  base::Handle waiting_calls_{[this] { gate_.DropWaiting(); }};  // They must end before their servers.
  std::optional<check::Reporter> reporter_;
  std::optional<check::Checker> checker_;
  DevAuthorities authorities_{world_};
  std::list<TransactionTicker> tickers_;
};

}  // namespace grapevine::tools
