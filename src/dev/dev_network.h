// A whole development network as an object: one call starts it, and destroying it leaves no process and no open port.
// `grapevine dev` adds signals, a greeting and a socket for commands; tests use it as it is.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <ostream>
#include <string>

#include "dev/check/checker.h"
#include "dev/dev_chaincode.h"
#include "dev/dev_revocation.h"
#include "dev/dev_setup.h"
#include "dev/dev_users.h"
#include "dev/saved_states.h"
#include "dev/transaction_ticker.h"
#include "runtime/platform/posix_files.h"
#include "runtime/platform/posix_processes.h"
#include "runtime/platform/throwaway_data.h"

namespace grapevine::app {

struct DevNetworkOptions {
  DevWishes wishes{};
  std::optional<base::Duration> block_time{};  // nothing: a transaction is in a block at once
  std::uint16_t debug_port = 9229;
  TransactionTicker::Shown shown = TransactionTicker::Shown::kAll;
  runtime::ProgramVersion program{};
  bool needs_all_chaincodes = true;  // if not, the network starts although a chaincode is not built or does not run
  bool is_checked = false;           // --check
  bool is_strict = false;            // --strict
};

// The network serves while the waiter's loop runs, and its methods block while they run that loop. Errors name the
// remedy; kCancelled means that the waiter was interrupted.
class DevNetwork {
 public:
  // Returns when the first transaction will succeed. `terminal` gets warnings, the output of chaincodes, and a line for
  // each transaction. It and `waiter` must outlive the network.
  static base::Result<std::unique_ptr<DevNetwork>> Start(Waiter& waiter, DevNetworkOptions options,
                                                         std::ostream& terminal);
  // These are the two halves of Start. Between them the network has its setup and its world, but no nodes. After an
  // error of Launch it can only be destroyed.
  static base::Result<std::unique_ptr<DevNetwork>> Prepare(Waiter& waiter, DevNetworkOptions options,
                                                           std::ostream& terminal);
  base::Result<void> Launch();

  const DevSetup& setup() const { return setup_; }
  const DevWorld& world() const { return world_; }
  const DevNodes& nodes() const { return *nodes_; }
  const std::list<DevChaincode>& chaincodes() const { return chaincodes_; }

  // Connects a user to its organisation's peer. The organisation is named as for FindDevOrganization; an empty user is
  // its default one. The client must not outlive the network.
  base::Result<std::unique_ptr<PeerClient>> Connect(const std::string& organization, const std::string& user);

  // Returns lines for the developer.
  base::Result<std::string> AddUser(const DevUserRequest& request) { return AddDevUser(world_, authorities_, request); }
  base::Result<std::string> RevokeUser(const DevUserRequest& request) {
    return RevokeDevUser(world_, authorities_, *nodes_, request);
  }

  bool has_changed_source() const { return std::ranges::any_of(chaincodes_, &DevChaincode::has_changed); }
  // Builds and starts the chaincodes whose source has changed. A failure goes to the terminal.
  void RebuildChanged();

  // Waits for the checks of --check, writes their summary, and returns their exit status; 0 without that option.
  int FinishChecks();

  // While blocks are held, transactions wait for CutBlocks.
  void HoldBlocks(bool holds) { nodes_->HoldBlocks(holds); }

  // Both commit the transactions that wait for a block, and return when the network is ready again.
  base::Result<void> Save(const std::string& name);
  base::Result<void> Restore(const std::string& name);
  // One of these two has failed halfway: the loop must not turn any more. The next start finishes a restore.
  bool is_broken() const { return nodes_->is_broken() || is_half_restored_; }

 private:
  DevNetwork(Waiter& waiter, DevNetworkOptions options, std::ostream& terminal);
  base::Result<void> WriteFiles();
  void BeginBuilds();
  base::Result<void> StartNodes();
  base::Result<void> RemoveChain() const;
  base::Result<void> BeginChannels();
  base::Result<void> StartChaincodes();
  base::Result<void> DefineChaincodes();
  base::Result<void> CallChaincodes();
  void StartTickers();
  void CheckPackage(const DevChaincode& chaincode);
  void CheckFromNowOn(const DevChaincode& chaincode);
  base::Result<void> ChangeData(bool replaces_chains, const std::function<base::Result<void>()>& change);
  SavedStates states() const { return {setup_.layout, setup_.plan}; }

  // The members are in the order in which they are made, and end in the opposite one.
  const DevNetworkOptions options_;
  runtime::PosixFileSystem files_;
  DevSetup setup_;
  DevKeys keys_;
  std::map<std::string, std::string> genesis_blocks_;  // by channel, until the nodes have joined
  runtime::WorkerPool workers_;
  const DevWorld world_;
  runtime::PosixProcesses processes_;
  std::list<DevChaincode> chaincodes_;
  bool is_half_restored_ = false;
  std::optional<runtime::ThrowawayData> throwaway_;
  std::optional<DevNodes> nodes_;
  std::optional<check::Reporter> reporter_;
  std::optional<check::Checker> checker_;
  DevAuthorities authorities_{world_};
  std::list<TransactionTicker> tickers_;
};

}  // namespace grapevine::app
