#include "admin/moved_socket.h"

#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "crypto/hash.h"

namespace grapevine::tools {
namespace {

constexpr const char* kMovedEnding = ".moved";
constexpr const char* kAdminSocketName = "admin.sock";

// The private folder is named after the configured path, so that a copy of a data folder does not lead to the peer of
// the original.
std::string MovedFolderPrefix(const std::string& configured) {
  constexpr std::size_t kHashDigits = 12;
  std::error_code ignored;
  const std::string whole = std::filesystem::weakly_canonical(configured, ignored).string();
  return "grapevine-admin-" + crypto::Sha256(whole).ToHex().substr(0, kHashDigits) + "-";
}

// Returns an empty path if none is recorded.
std::filesystem::path ReadMovedSocket(const std::string& configured) {
  std::ifstream file(configured + kMovedEnding);
  std::string line;
  if (!std::getline(file, line)) return {};
  std::filesystem::path moved = line;
  if (!moved.parent_path().filename().string().starts_with(MovedFolderPrefix(configured))) return {};
  return moved;
}

}  // namespace

void RemoveSocketLeftovers(const std::string& configured) {
  std::error_code ignored;
  if (const std::filesystem::path moved = ReadMovedSocket(configured); !moved.empty()) {
    if (std::filesystem::is_socket(moved, ignored)) unlink(moved.c_str());
    rmdir(moved.parent_path().c_str());
  }
  unlink((configured + kMovedEnding).c_str());
  // Some file systems, such as exFAT under FUSE, make an empty file before they refuse the socket.
  if (std::filesystem::path(configured).filename() == kAdminSocketName &&
      std::filesystem::file_size(configured, ignored) == 0) {
    unlink(configured.c_str());
  }
}

// A container with a read-only root often has no temporary folder, but it has /dev/shm.
base::Result<MovedSocket> MoveAdminSocket(const std::string& configured) {
  RemoveSocketLeftovers(configured);
  std::error_code ignored;
  for (const std::string& parent : {std::string("/dev/shm"), std::filesystem::temp_directory_path(ignored).string()}) {
    std::string folder = parent + "/" + MovedFolderPrefix(configured) + "XXXXXX";
    if (!parent.starts_with('/') || mkdtemp(folder.data()) == nullptr) continue;
    MovedSocket moved{.path = folder + "/" + kAdminSocketName,
                      .removal = base::Handle([record = configured + kMovedEnding, folder] {
                        unlink(record.c_str());
                        rmdir(folder.c_str());
                      })};
    std::ofstream file(configured + kMovedEnding);
    file << moved.path << '\n';
    file.close();
    if (file) return moved;
    return base::Fail(base::ErrorCode::kIo, "cannot write '{}{}': {}", configured, kMovedEnding, std::strerror(errno));
  }
  return base::Fail(base::ErrorCode::kIo, "neither /dev/shm nor the temporary folder can be written");
}

std::string ResolveAdminSocket(const std::string& configured) {
  std::error_code ignored;
  if (configured.empty() || std::filesystem::is_socket(configured, ignored)) return configured;
  const std::filesystem::path moved = ReadMovedSocket(configured);
  return moved.empty() ? configured : moved.string();
}

}  // namespace grapevine::tools
