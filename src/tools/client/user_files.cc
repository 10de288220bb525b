#include "client/user_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "base/ascii.h"
#include "base/handle.h"

namespace grapevine::tools {
namespace {

std::unexpected<base::Error> UserFileError(const char* action, const std::string& path, int cause = errno) {
  return base::Fail(cause == ENOENT ? base::ErrorCode::kNotFound : base::ErrorCode::kIo, "{} {}: {}", action, path,
                    base::ToLower(std::strerror(cause)));
}

}  // namespace

base::Result<std::string> ReadUserFile(const std::string& path, const runtime::FileBound& bound) {
  const int file = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return UserFileError("open", path);
  const base::Handle closing([file] { close(file); });
  auto content = runtime::ReadToEnd(file, bound);
  if (!content) return UserFileError("read", path, content.error());
  return std::move(*content);
}

base::Result<void> WriteUserFile(const std::string& path, std::string_view content, mode_t mode) {
  const int file = open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, mode);
  if (file < 0) return UserFileError("open", path);
  const base::Handle closing([file] { close(file); });
  struct stat status{};
  const bool is_regular = fstat(file, &status) == 0 && S_ISREG(status.st_mode);
  const auto size = static_cast<off_t>(content.size());
  if (is_regular && fallocate(file, FALLOC_FL_KEEP_SIZE, 0, size) != 0 && (errno == ENOSPC || errno == EDQUOT)) {
    return UserFileError("write", path);
  }
  while (!content.empty()) {
    const ssize_t written = write(file, content.data(), content.size());
    if (written < 0) return UserFileError("write", path);
    content.remove_prefix(static_cast<std::size_t>(written));
  }
  if (is_regular && ftruncate(file, size) != 0) return UserFileError("write", path);
  return {};
}

}  // namespace grapevine::tools
