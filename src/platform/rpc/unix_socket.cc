#include "rpc/unix_socket.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace grapevine::rpc {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr std::string_view kScheme = "unix:";
constexpr int kUnixBacklog = 64;
constexpr uid_t kRoot = 0;
constexpr mode_t kOnlyOwner = 0600;
constexpr mode_t kOnlyOwnerFolder = 0700;

Result<Socket> NewSocket() {
  Socket socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!socket.is_open()) return Fail(ErrorCode::kIo, "no unix socket: {}", std::strerror(errno));
  return socket;
}

Result<void> MakeFolderOf(const std::string& path) {
  const std::string folder = path.substr(0, path.rfind('/'));
  if (folder.empty() || mkdir(folder.c_str(), kOnlyOwnerFolder) == 0 || errno == EEXIST) return {};
  return Fail(ErrorCode::kIo, "make the folder '{}' for a socket: {}", folder, std::strerror(errno));
}

// Makes room for a new socket file: removes one that nobody listens on.
Result<void> RemoveStale(const std::string& path, const SocketAddress& address) {
  struct stat status{};
  if (lstat(path.c_str(), &status) != 0) {
    if (errno == ENOENT) return {};
    return Fail(ErrorCode::kIo, "look at '{}': {}", path, std::strerror(errno));
  }
  if (!S_ISSOCK(status.st_mode)) {
    return Fail(ErrorCode::kInvalid, "'{}' exists and is not a socket; name another path", path);
  }
  GRAPEVINE_ASSIGN(const auto& probe, NewSocket());
  // EAGAIN: a program listens and has no time.
  if (connect(probe.descriptor(), address.raw(), address.size) == 0 || errno == EAGAIN) {
    return Fail(ErrorCode::kUnavailable, "a running program listens on '{}' already", path);
  }
  if (errno != ECONNREFUSED) return Fail(ErrorCode::kIo, "try the socket '{}': {}", path, std::strerror(errno));
  if (unlink(path.c_str()) != 0 && errno != ENOENT) {
    return Fail(ErrorCode::kIo, "remove the old socket '{}': {}", path, std::strerror(errno));
  }
  return {};
}

std::pair<dev_t, ino_t> IdentityOf(const std::string& path) {
  struct stat status{};
  if (lstat(path.c_str(), &status) != 0) return {};
  return {status.st_dev, status.st_ino};
}

constexpr std::size_t kMaxPathBytes = sizeof(sockaddr_un::sun_path) - 1;

// Precondition: no longer than kMaxPathBytes.
SocketAddress ShortAddress(const std::string& path) {
  SocketAddress address;
  auto& local = reinterpret_cast<sockaddr_un&>(address.storage);
  local.sun_family = AF_UNIX;
  std::memcpy(local.sun_path, path.c_str(), path.size() + 1);
  address.size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size() + 1);
  return address;
}

std::optional<uid_t> RemoteUser(const Socket& socket) {
  ucred remote{};
  socklen_t size = sizeof(remote);
  if (getsockopt(socket.descriptor(), SOL_SOCKET, SO_PEERCRED, &remote, &size) != 0) return std::nullopt;
  return remote.uid;
}

}  // namespace

std::optional<std::string> UnixPath(const base::Endpoint& endpoint) {
  if (!endpoint.starts_with(kScheme)) return std::nullopt;
  return endpoint.substr(kScheme.size());
}

Result<SocketAddress> UnixAddress(const std::string& path) {
  if (!path.starts_with('/')) {
    return Fail(ErrorCode::kInvalid, "'unix:{}' is not an endpoint: the path of a socket begins with '/'", path);
  }
  if (path.contains('\0')) return Fail(ErrorCode::kInvalid, "the socket path '{}' has a zero byte", path);
  if (path.size() <= kMaxPathBytes) return ShortAddress(path);
  const std::string name = path.substr(path.rfind('/') + 1);
  if (name.size() > kMaxLongPathName) {
    return Fail(ErrorCode::kInvalid, "the name of the socket '{}' has {} bytes; in so long a path it may have {}", path,
                name.size(), kMaxLongPathName);
  }
  const std::string folder = path.substr(0, path.size() - name.size());
  auto opened = std::make_shared<const Socket>(open(folder.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!opened->is_open()) {
    return Fail(ErrorCode::kUnavailable, "open the folder '{}' of a socket: {}", folder, std::strerror(errno));
  }
  SocketAddress address = ShortAddress(fmt::format("/proc/self/fd/{}/{}", opened->descriptor(), name));
  address.folder = std::move(opened);
  return address;
}

UnixSocketFile::UnixSocketFile(std::string path) : path_(std::move(path)), identity_(IdentityOf(path_)) {}

UnixSocketFile::~UnixSocketFile() {
  if (IdentityOf(path_) == identity_) unlink(path_.c_str());
}

Result<UnixListener> ListenUnix(const std::string& path) {
  if (path.starts_with('/')) {  // else the address has an error
    GRAPEVINE_TRY(MakeFolderOf(path));
  }
  GRAPEVINE_ASSIGN(const auto& address, UnixAddress(path));
  GRAPEVINE_TRY(RemoveStale(path, address));
  GRAPEVINE_ASSIGN(auto&& socket, NewSocket());
  if (bind(socket.descriptor(), address.raw(), address.size) != 0) {
    const auto code = errno == EADDRINUSE ? ErrorCode::kUnavailable : ErrorCode::kIo;
    return Fail(code, "listen on '{}': {}", path, std::strerror(errno));
  }
  UnixListener listener{.socket = std::move(socket), .file = std::make_unique<UnixSocketFile>(path)};
  // Nobody can connect before `listen`, so that the mode is in force from the first connection on.
  if (chmod(path.c_str(), kOnlyOwner) != 0 || listen(listener.socket.descriptor(), kUnixBacklog) != 0) {
    return Fail(ErrorCode::kIo, "listen on '{}': {}", path, std::strerror(errno));
  }
  return listener;
}

bool IsOwnUser(const Socket& socket) { return RemoteUser(socket) == geteuid(); }

bool IsTrustedClient(const Socket& socket) { return IsOwnUser(socket) || RemoteUser(socket) == kRoot; }

bool IsTrustedServer(const Socket& socket) { return IsOwnUser(socket) || geteuid() == kRoot; }

}  // namespace grapevine::rpc
