// One chaincode of a development network, from its source to processes at all peers.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "app/client/lifecycle_client.h"
#include "app/dev/chaincode_choice.h"
#include "app/dev/dev_network.h"
#include "app/dev/source_watch.h"
#include "base/processes.h"

namespace grapevine::app {

// The administrators of all organisations, each at its own peer, in the order of the plan.
using DevAdministrators = std::vector<std::unique_ptr<PeerClient>>;

// Methods other than BeginBuild block while they run the waiter's loop. Errors name the chaincode and the remedy.
class DevChaincode {
 public:
  // `processes` must outlive it. If it is debugged, its processes have `debug_port` and the following ones.
  DevChaincode(const DevWorld& world, base::Processes& processes, ChaincodeChoice choice, std::uint16_t debug_port);

  const std::string& name() const { return choice_.name; }
  // Whether the network starts it; else its developer does, at the first organisation's peer.
  bool is_managed() const { return !choice_.source.empty(); }
  // Whether the source, or the file of its collections, has changed since the last build began.
  bool has_changed() const;
  // Returns lines that tell the developer where it comes from, and how to debug or start it.
  std::vector<std::string> Describe() const;

  // Lets the build run beside everything else; its output goes to the terminal.
  void BeginBuild();
  base::Result<void> AwaitBuild();
  // Installs, approves and commits what is not so already. What the choice leaves open stays as the channel has it.
  base::Result<void> Define(DevAdministrators& administrators);
  // Replaces its processes by new ones; proposals wait for them.
  base::Result<void> Relaunch(DevNetwork& network);
  base::Result<void> AwaitRunning(DevNetwork& network);

 private:
  base::Result<void> WriteDebugPorts() const;
  base::Result<ChaincodeTerms> ChooseTerms(const std::optional<LifecycleClient::Committed>& committed) const;
  base::Result<void> DefineAt(DevAdministrators& administrators);

  const DevWorld world_;
  base::Processes& processes_;
  const ChaincodeChoice choice_;
  const std::uint16_t debug_port_;
  std::vector<std::unique_ptr<SourceWatch>> watches_;
  base::Handle build_;
  std::optional<base::Result<void>> built_;
  std::string package_;  // as of the last build that succeeded
  std::optional<std::string> collections_;
  std::string package_id_;
  std::string version_;  // of the definition
};

}  // namespace grapevine::app
