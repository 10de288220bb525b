// One chaincode of a development network, from its source to processes at the peers of all its channels.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/processes.h"
#include "client/lifecycle_client.h"
#include "dev/check/package_check.h"
#include "dev/dev_nodes.h"
#include "dev/sources/source_watch.h"

namespace grapevine::tools {

class AdoptedLifecycle;

// Returns the connection of a peer's administrator to that peer, by its index in the plan.
using DevAdministrators = std::function<base::Result<PeerClient*>(std::size_t peer)>;

// A chaincode is building from a save until its new processes run, or until that has failed.
enum class BuildState : std::uint8_t { kCurrent, kBuilding, kBroken };

// Methods that return a Result block while they run the waiter's loop. Errors name the chaincode and the remedy.
class DevChaincode {
 public:
  // It has all definitions of the plan with this name. `processes` must outlive it. If it is debugged, its processes
  // have `debug_port` and the following ones.
  DevChaincode(const DevWorld& world, base::Processes& processes, const std::string& name, std::uint16_t debug_port);

  const std::string& name() const { return first().name; }
  // Whether the network starts it; else its developer does, at the first peer of its first channel.
  bool is_managed() const { return !first().source.empty(); }
  bool is_debugged() const;
  const std::string& source() const { return first().source; }
  // Describes its last build. It blocks on the disk.
  check::BuiltChaincode Built() const;
  // Whether one of its files, or that of its collections, has changed since the last build began.
  bool has_changed() const { return watch_->has_changed(); }
  void NoticeSaves() { watch_->Notice(); }
  bool is_being_saved() const { return has_changed() && watch_->is_settling(); }
  BuildState state() const { return has_changed() ? BuildState::kBuilding : state_; }
  // Returns the printable output and error of the last build that has ended, if that has failed.
  const std::string& failure() const { return failure_; }
  // Names the step of that failure: "build", "definition" or "start".
  const char* failed_step() const { return failed_step_; }
  std::uint64_t builds() const { return builds_; }
  // Whether its processes have connected, after the last launch that was awaited.
  bool is_running() const { return is_running_; }
  // Returns lines that tell the developer where it comes from, and how to debug or start it.
  std::vector<std::string> Describe() const;

  // Lets the build run beside everything else; its output goes to the terminal.
  void BeginBuild();
  // After an error it can still be defined, but only code that was built before runs.
  base::Result<void> AwaitBuild();
  // Says whether the build has changed something that the processes depend on; if not, it tells the terminal.
  bool TakeOutdated();
  // Makes it current or broken. A broken one loses its processes.
  void Conclude(const base::Result<void>& outcome, const DevNodes& nodes);
  // Tells the terminal what has become of a change.
  void Report(const base::Result<void>& outcome);
  // Finds out whether the channels would accept its collections in the place of committed ones. If not, that is an
  // error with `is_strict`. Otherwise it warns, and Define keeps the committed ones.
  base::Result<void> CheckCollections(const DevNodes& nodes, bool is_strict);
  // Writes what Define would approve and commit in `channel` into the state with which that begins. Precondition:
  // AwaitBuild has returned.
  base::Result<void> DefineAtStart(const std::string& channel, AdoptedLifecycle& lifecycle) const;
  // Installs, approves and commits what is not so already. What the plan leaves open is as the channel had it before
  // the network changed it.
  base::Result<void> Define(DevNodes& nodes, const DevAdministrators& administrators);
  // Replaces its processes by new ones; proposals wait for them.
  base::Result<void> Relaunch(const DevNodes& nodes);
  // If a chaincode with --service ends without dialling its peer, this starts it again as a service.
  base::Result<void> AwaitRunning(const DevNodes& nodes);

 private:
  struct Definition {
    const DevDefinition* planned;
    std::optional<std::string> collections{};  // as of the last build that succeeded
    std::string version{};                     // in the channel
    bool is_noted = false;                     // whether the terminal has been told what is unexpected in it
    std::string refusal{};                     // It says why the channel refuses `collections`.
  };

  const DevDefinition& first() const { return *definitions_.front().planned; }
  const DevNode& first_peer() const { return world_.plan.PeerFor("", world_.plan.channel(first().channel)); }
  std::set<std::size_t> Peers(const DevNodes& nodes) const;
  std::string output() const { return world_.layout.Chaincode(name()); }
  std::string CollectionsFile(const DevDefinition& planned) const;
  void Watch();
  base::Result<void> AwaitProcesses(const DevNodes& nodes);
  base::Result<void> WriteDebugPorts() const;
  base::Result<void> PrepareBuild();
  void EndBuild(base::Result<void> outcome);
  base::Result<void> Package();
  std::string NameChanges() const;
  void NoteTerms(const Definition& definition, const ChaincodeTerms& terms) const;
  base::Result<std::optional<std::string>> ChoosePolicy(const DevDefinition& planned) const;
  base::Result<ChaincodeTerms> ChooseTerms(const Definition& definition,
                                           const std::optional<ChaincodeTerms>& committed) const;
  base::Result<void> InstallAndApprove(DevNodes& nodes, PeerClient& administrator, const std::string& channel,
                                       const ChaincodeTerms* terms) const;
  base::Result<void> DefineIn(Definition& definition, DevNodes& nodes, const DevAdministrators& administrators);

  const DevWorld world_;
  base::Processes& processes_;
  std::vector<Definition> definitions_;
  const std::uint16_t debug_port_;
  std::unique_ptr<SourceWatch> watch_;
  BuildState state_ = BuildState::kBuilding;
  std::string build_output_;
  std::string failure_;
  const char* failed_step_ = "build";
  bool has_failed_to_start_ = false;  // since the last build began
  std::uint64_t builds_ = 0;
  base::Handle build_;
  base::Handle slow_build_;
  std::optional<base::Result<void>> built_;
  std::set<std::string> edited_;  // the files that the last build is for, and the failed ones just before it
  bool was_built_ = false;        // since the network has started
  bool is_running_ = false;
  bool is_outdated_ = false;           // whether the processes may lack a change
  std::set<std::string> told_unused_;  // the files of the last such line, since they were started
  std::string package_;                // as of the last build that succeeded
  std::string package_id_;
};

}  // namespace grapevine::tools
