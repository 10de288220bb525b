// A library for LD_PRELOAD. It refuses Unix sockets below a folder named "windows-drive", as WSL 2 does below /mnt/c,
// and symbolic links below one named "share".
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <string_view>

extern "C" int symlink(const char* target, const char* path) noexcept {
  if (!std::string_view(path).contains("/share/")) return symlinkat(target, AT_FDCWD, path);
  errno = EOPNOTSUPP;
  return -1;
}

extern "C" int bind(int socket, const sockaddr* address, socklen_t size) noexcept {
  if (address->sa_family == AF_UNIX &&
      std::filesystem::weakly_canonical(reinterpret_cast<const sockaddr_un*>(address)->sun_path)
          .string()
          .contains("/windows-drive/")) {
    errno = EOPNOTSUPP;
    return -1;
  }
  return static_cast<int>(syscall(SYS_bind, socket, address, size));
}
