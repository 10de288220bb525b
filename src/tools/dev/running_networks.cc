#include "dev/running_networks.h"

#include <fcntl.h>
#include <fmt/ranges.h>
#include <spawn.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <limits>
#include <ostream>
#include <tuple>
#include <vector>

#include "admin/admin_client.h"
#include "base/ascii.h"
#include "base/escaping.h"
#include "client/printable.h"
#include "dev/dev_files.h"
#include "dev/dev_protocol.h"
#include "dev/stored_plan.h"
#include "os/read_file.h"
#include "os/remove_folder.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr char kControlSocket[] = "/control.sock";
constexpr char kFolderFile[] = "/folder";
constexpr char kStartingFile[] = "/starting";  // It names the folder, too, but from the beginning.
constexpr char kProcessFile[] = "/process";
constexpr char kOriginFile[] = "/origin";
constexpr char kForkFile[] = "/fork";
constexpr char kCommandFile[] = "/command";  // It exists for a network of --run.
constexpr int kMaxEntriesOfPort = 1000;      // networks in namespaces of their own can have equal ports
constexpr base::Duration kStopTimeout = std::chrono::minutes(1);
constexpr base::Duration kBetweenLockAttempts = std::chrono::milliseconds(5);  // flock has no timeout

// The cleaner reads until its input ends, which is when the network's process has. Its output holds the entry's lock.
constexpr char kCleaner[] = R"(group=0
while read -r line; do group=$line; done
[ "$group" = 0 ] || kill -s KILL -- "-$group"
chmod -R u+w -- "$0"
rm -rf -- "$0")";

// Other users must not be able to put anything there.
Result<std::string> EntriesFolder() {
  const char* const temporary = std::getenv("TMPDIR");
  std::string path = fmt::format("{}/grapevine-dev-{}",
                                 FullPath(temporary != nullptr && *temporary != 0 ? temporary : "/tmp"), geteuid());
  struct stat status{};
  if ((mkdir(path.c_str(), S_IRWXU) != 0 && errno != EEXIST) || lstat(path.c_str(), &status) != 0) {
    return Fail(ErrorCode::kIo, "cannot make the folder '{}': {}; TMPDIR names another place", path,
                std::strerror(errno));
  }
  if (S_ISDIR(status.st_mode) && status.st_uid == geteuid() && (status.st_mode & (S_IWGRP | S_IWOTH)) == 0) return path;
  return Fail(ErrorCode::kDenied, "'{}' is not this user's alone: remove it, or name another place in TMPDIR", path);
}

// Returns a descriptor that holds the lock of a folder, or -1 if another process has it or has just removed the folder.
int LockEntry(const std::string& path, int kind) {
  const int folder = open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  struct stat status{};
  if (folder >= 0 && flock(folder, kind | LOCK_NB) == 0 && fstat(folder, &status) == 0 && status.st_nlink > 0)
    return folder;
  if (folder >= 0) close(folder);
  return -1;
}

std::vector<RunningNetwork> ListRunning(const std::string& entries, NetworkStage stage) {
  std::vector<RunningNetwork> running;
  for (const std::string& entry : runtime::ListFolder(entries).value_or(std::vector<std::string>())) {
    auto folder = runtime::ReadTextFile(entry + kFolderFile, "an entry");
    const bool is_ready = folder.has_value();
    if (!is_ready && stage != NetworkStage::kReady) folder = runtime::ReadTextFile(entry + kStartingFile, "an entry");
    if (!folder) continue;
    if (const int unused = LockEntry(entry, LOCK_SH); unused >= 0) {  // a reset of the machine has left it
      close(unused);
      continue;
    }
    const DevLayout layout{.root = *folder};
    const auto plan =
        is_ready ? ParsePlan(runtime::ReadTextFile(layout.plan_file(), "the plan").value_or("")) : DevPlan();
    if (!plan) continue;
    const auto process = base::ParseNumber<pid_t>(runtime::ReadTextFile(entry + kProcessFile, "an entry").value_or(""));
    running.push_back({.layout = layout,
                       .plan = *plan,
                       .socket = entry + kControlSocket,
                       .process = process.value_or(0),
                       .is_ready = is_ready,
                       .runs_command = access((entry + kCommandFile).c_str(), F_OK) == 0,
                       .origin = runtime::ReadTextFile(entry + kOriginFile, "an entry").value_or(""),
                       .forked_peer = runtime::ReadTextFile(entry + kForkFile, "an entry").value_or("")});
  }
  std::ranges::sort(running, {}, [](const RunningNetwork& network) { return network.layout.root; });
  return running;
}

// Returns the length of the network's folder or origin, whichever is nearer above `wanted`, or 0 if neither is above
// it.
std::size_t DepthAbove(const std::string& wanted, const RunningNetwork& network) {
  const auto above = [&](const std::string& path) {
    return !path.empty() && (wanted + "/").starts_with(path == "/" ? path : path + "/") ? path.size() : 0;
  };
  return std::max(above(network.layout.root), above(network.origin));
}

Result<std::string> CallNetwork(const RunningNetwork& network, const char* method, const std::string& request) {
  const auto client = AdminClient::Connect(network.socket);
  if (!client) {
    return Fail(client.error().code, "the development network in '{}' does not answer: it is ending, or suspended",
                network.layout.root);
  }
  GRAPEVINE_ASSIGN(const auto& answer, (*client)->Call(method, base::Bytes(request), AdminClient::kLongTimeout));
  return answer.ToString();
}

}  // namespace

Result<std::unique_ptr<NetworkEntry>> NetworkEntry::Make(std::uint16_t port) {
  GRAPEVINE_ASSIGN(const auto& entries, EntriesFolder());
  for (int attempt = 1; attempt <= kMaxEntriesOfPort; ++attempt) {
    const std::string path = fmt::format("{}/{}{}", entries, port, attempt == 1 ? "" : fmt::format("-{}", attempt));
    if (mkdir(path.c_str(), S_IRWXU) != 0 && errno != EEXIST) {
      return Fail(ErrorCode::kIo, "cannot make the folder '{}': {}", path, std::strerror(errno));
    }
    const int lock = LockEntry(path, LOCK_EX);
    if (lock < 0) continue;
    std::unique_ptr<NetworkEntry> entry(new NetworkEntry(path, lock));
    for (const std::string& left : runtime::ListFolder(path).value_or(std::vector<std::string>())) {
      if (unlink(left.c_str()) == 0) continue;
      GRAPEVINE_TRY(runtime::RemoveFolder(left));
    }
    GRAPEVINE_TRY(entry->StartCleaner());
    return entry;
  }
  return Fail(ErrorCode::kExhausted, "no folder in '{}' can be locked: name another place in TMPDIR", entries);
}

Result<void> NetworkEntry::StartCleaner() {
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0)
    return Fail(ErrorCode::kIo, "no pipe can be opened: {}", std::strerror(errno));
  to_cleaner_ = ends[1];
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, ends[0], STDIN_FILENO);
  posix_spawn_file_actions_adddup2(&actions, lock_, STDOUT_FILENO);
  posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
  posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID);  // signals to the terminal's processes pass it by
  std::array<std::string, 4> words = {"sh", "-c", kCleaner, path_};
  const std::array<char*, 5> arguments = {words[0].data(), words[1].data(), words[2].data(), words[3].data(), nullptr};
  const int error = posix_spawn(&cleaner_, "/bin/sh", &actions, &attributes, arguments.data(), environ);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&actions);
  close(ends[0]);
  if (error == 0) return {};
  cleaner_ = 0;
  return Fail(ErrorCode::kIo, "/bin/sh cannot be started: {}", std::strerror(error));
}

NetworkEntry::~NetworkEntry() {
  static_cast<void>(runtime::RemoveFolder(path_));  // the next network of this port tries again
  if (cleaner_ > 0) {
    kill(cleaner_, SIGKILL);
    waitpid(cleaner_, nullptr, 0);
  }
  if (to_cleaner_ >= 0) close(to_cleaner_);
  close(lock_);
}

std::string NetworkEntry::socket() const { return path_ + kControlSocket; }

Result<void> NetworkEntry::PublishStart(const std::string& folder, bool runs_command) const {
  auto put = PutFile(path_ + kOriginFile, FullPath("."));
  if (put && runs_command) put = PutFile(path_ + kCommandFile, "");
  return put ? PutFile(path_ + kStartingFile, folder) : put;
}

Result<void> NetworkEntry::PublishFork(const std::string& peer) const { return PutFile(path_ + kForkFile, peer); }

Result<void> NetworkEntry::Publish(const std::string& folder) const {
  const auto put = PutFile(path_ + kProcessFile, std::to_string(getpid()));
  return put ? PutFile(path_ + kFolderFile, folder) : put;
}

void NetworkEntry::EndAfterKill(pid_t group) const {
  std::array<char, std::numeric_limits<pid_t>::digits10 + 3> line{};
  const char* const end = fmt::format_to(line.data(), "{}\n", group);
  static_cast<void>(!write(to_cleaner_, line.data(), static_cast<std::size_t>(end - line.data())));
}

std::string FallbackAdminSocket(const std::string& control_socket, std::size_t peer) {
  return std::filesystem::path(control_socket).replace_filename(fmt::format("admin-{}.sock", peer));
}

std::string FindAdminSocket(const RunningNetwork& network, const std::string& peer) {
  const auto index = std::ranges::find(network.plan.peers, peer, &DevNode::name) - network.plan.peers.begin();
  const std::string fallback = FallbackAdminSocket(network.socket, static_cast<std::size_t>(index));
  return access(fallback.c_str(), F_OK) == 0 ? fallback : network.layout.Node(peer) + "/data/grapevine/admin.sock";
}

Result<std::vector<RunningNetwork>> ListRunningNetworks(NetworkStage stage) {
  GRAPEVINE_ASSIGN(const auto& entries, EntriesFolder());
  return ListRunning(entries, stage);
}

Result<RunningNetwork> FindRunningNetwork(std::string folder, NetworkStage stage) {
  GRAPEVINE_ASSIGN(const auto& entries, EntriesFolder());
  if (const char* const named = std::getenv("GRAPEVINE_DEV"); folder.empty() && named != nullptr) folder = named;
  const std::string wanted = FullPath(folder.empty() ? "." : folder);
  const auto depth = [&](const RunningNetwork& network) { return DepthAbove(wanted, network); };
  const auto nearness = [&](const RunningNetwork& network) {
    return std::tuple(depth(network), network.layout.root == wanted, !network.runs_command,
                      network.is_ready || stage != NetworkStage::kReady);
  };
  std::vector<RunningNetwork> running = ListRunning(entries, NetworkStage::kStartingOrReady);
  if (!folder.empty()) std::erase_if(running, [&](const RunningNetwork& one) { return one.layout.root != wanted; });
  if (running.empty()) {
    return Fail(ErrorCode::kNotFound, "no development network runs{}: start one with `grapevine dev`",
                folder.empty() ? "" : " in '" + wanted + "'");
  }
  RunningNetwork& nearest = *std::ranges::max_element(running, {}, nearness);
  nearest.is_foreign = folder.empty() && depth(nearest) == 0;
  nearest.is_guessed = folder.empty() && (depth(nearest) == 0 || nearest.runs_command ||
                                          std::ranges::count(running, depth(nearest), depth) > 1);
  if (!nearest.is_ready && stage == NetworkStage::kReady) {
    return Fail(ErrorCode::kNotFound, "the development network in '{}' is still starting: wait until it is ready",
                nearest.layout.root);
  }
  if (std::ranges::count(running, nearness(nearest), nearness) == 1) return nearest;
  std::vector<std::string> folders;
  for (const RunningNetwork& one : running)
    folders.push_back(one.layout.root + (one.origin.empty() ? "" : " (started in " + one.origin + ")"));
  return Fail(ErrorCode::kInvalid, "several development networks run; name one with --folder or GRAPEVINE_DEV: {}",
              fmt::join(folders, ", "));
}

std::vector<RunningNetwork> ListOwnForks() {
  const char* const named = std::getenv("GRAPEVINE_DEV");
  auto forks = ListRunningNetworks(NetworkStage::kStartingOrReady).value_or(std::vector<RunningNetwork>());
  std::erase_if(forks, [&](const RunningNetwork& network) {
    const bool is_named = named != nullptr && *named != 0 && FullPath(named) == network.layout.root;
    return network.forked_peer.empty() || (!is_named && DepthAbove(FullPath("."), network) == 0);
  });
  return forks;
}

Result<void> CheckOwnNetwork(const std::string& folder, NetworkStage stage) {
  const auto network = FindRunningNetwork(folder, stage);
  if (!network || !network->is_foreign) return {};
  return Fail(ErrorCode::kDenied,
              "no development network runs for this folder, and the one of '{}' is another project's: start one with "
              "`grapevine dev`, or name that one with --folder {}",
              Printable(network->origin.empty() ? network->layout.root : network->origin),
              Printable(base::QuoteForShell(network->layout.root)));
}

void NameGuessedNetwork(const std::string& folder, std::ostream& err, NetworkStage stage) {
  const auto network = FindRunningNetwork(folder, stage);
  if (!network || !network->is_guessed) return;
  err << fmt::format("Using the network that {} has started in {}\n",
                     network->runs_command ? "a test or --run" : "`grapevine dev`",
                     Printable(network->origin.empty() ? network->layout.root : network->origin));
}

Result<std::string> CallRunningNetwork(const std::string& folder, const char* method, const std::string& request) {
  const auto network = FindRunningNetwork(folder);
  return network ? CallNetwork(*network, method, request) : std::unexpected(network.error());
}

// The network has the lock of its entry until its end. A network that ends cuts the call off, and takes no further one.
Result<void> StopRunningNetwork(const RunningNetwork& network) {
  const int entry =
      open(std::filesystem::path(network.socket).parent_path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (entry < 0) return {};
  const base::Handle closing([entry] { close(entry); });
  const auto called = CallNetwork(network, kDevStop, {});
  if (!called && called.error().code != ErrorCode::kUnavailable) return std::unexpected(called.error());
  runtime::EventLoop loop;
  for (const base::SteadyTime end = loop.Now() + kStopTimeout; flock(entry, LOCK_SH | LOCK_NB) != 0;) {
    if (loop.Now() >= end)
      return Fail(ErrorCode::kTimeout, "it has not ended in a minute: `dev list` shows its process");
    loop.RunUntil([] { return false; }, kBetweenLockAttempts);
  }
  return {};
}

}  // namespace grapevine::tools
