// The development networks that run for this user: each has an entry in a folder for temporary files, by which commands
// find it. All functions block on the disk.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <iosfwd>
#include <memory>
#include <string>
#include <vector>

#include "dev/dev_layout.h"

namespace grapevine::tools {

// The entry of this process's network. It disappears with all that is in it however the process ends: after a kill, a
// small process that has waited for that moment removes it.
class NetworkEntry {
 public:
  // The entry is named after `port` if possible, so that a network without a folder has the same paths each time.
  static base::Result<std::unique_ptr<NetworkEntry>> Make(std::uint16_t port);
  ~NetworkEntry();
  NetworkEntry(const NetworkEntry&) = delete;
  NetworkEntry& operator=(const NetworkEntry&) = delete;

  const std::string& path() const { return path_; }
  std::string socket() const;
  // Lets `dev stop` find the network before it is ready. `runs_command` stands for --run.
  base::Result<void> PublishStart(const std::string& folder, bool runs_command) const;
  // Marks the network as a fork of the peer with this address. Call it before PublishStart.
  base::Result<void> PublishFork(const std::string& peer) const;
  // Lets all commands find the network, whose files are in `folder`.
  base::Result<void> Publish(const std::string& folder) const;
  // Has this group of processes ended, too, if this process is killed. A child may call it between fork and exec.
  void EndAfterKill(pid_t group) const;

 private:
  NetworkEntry(std::string path, int lock) : path_(std::move(path)), lock_(lock) {}
  base::Result<void> StartCleaner();

  const std::string path_;
  const int lock_;
  int to_cleaner_ = -1;
  pid_t cleaner_ = 0;
};

struct RunningNetwork {
  DevLayout layout;
  DevPlan plan;
  std::string socket;         // takes the calls of dev_protocol.h
  pid_t process = 0;          // It is 0 until the network is ready.
  bool is_ready = true;       // if not, the plan is empty, and the network can only be stopped
  bool runs_command = false;  // It was started with --run, as the networks of tests are.
  bool is_guessed = false;    // FindRunningNetwork has chosen it, although the user may mean another one.
  bool is_foreign = false;    // It is guessed, and was neither started nor has its folder in or above the working one.
  std::string origin{};       // the working folder in which it was started
  std::string forked_peer{};  // This address is empty unless the network is a fork.
};

enum class NetworkStage { kReady, kStartingOrReady };

// Returns the admin socket of the plan's peer with this index, for a network whose folder cannot hold Unix sockets.
std::string FallbackAdminSocket(const std::string& control_socket, std::size_t peer);
// Returns the admin socket on which this peer of the network listens.
std::string FindAdminSocket(const RunningNetwork& network, const std::string& peer);

// Returns the networks in the order of their folders.
base::Result<std::vector<RunningNetwork>> ListRunningNetworks(NetworkStage stage = NetworkStage::kReady);

// Returns the network in `folder`; if that is empty, the one that GRAPEVINE_DEV names, else the one that runs or was
// started in the working folder or nearest above it, else the only one. In a tie, networks of --run lose, because their
// own commands have GRAPEVINE_DEV. kNotFound if there is none, kInvalid if there are several to choose from.
base::Result<RunningNetwork> FindRunningNetwork(std::string folder, NetworkStage stage = NetworkStage::kReady);

// Returns the forks, ready or starting, that GRAPEVINE_DEV names, or that run or were started in the working folder or
// above it.
std::vector<RunningNetwork> ListOwnForks();

// Fails with kDenied if that network belongs to another project. Commands call this before they change or stop one.
// They find the network again, and report the errors of that search.
base::Result<void> CheckOwnNetwork(const std::string& folder, NetworkStage stage = NetworkStage::kReady);

// Writes a line with the project of that network, if it is guessed.
void NameGuessedNetwork(const std::string& folder, std::ostream& err, NetworkStage stage = NetworkStage::kReady);

// Makes a call of dev_protocol.h at the network that FindRunningNetwork finds, and returns the answer.
base::Result<std::string> CallRunningNetwork(const std::string& folder, const char* method, const std::string& request);

// Ends a network, and returns when its ports and its folder are free. kTimeout if that takes more than a minute.
base::Result<void> StopRunningNetwork(const RunningNetwork& network);

}  // namespace grapevine::tools
