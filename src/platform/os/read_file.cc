#include "os/read_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <optional>
#include <string_view>
#include <system_error>
#include <utility>

#include "base/handle.h"

namespace grapevine::runtime {

namespace fs = std::filesystem;
using base::ErrorCode;

namespace {

constexpr std::size_t kReadBytes = std::size_t{32} << 10;
constexpr const char* kMspConfigFile = "config.yaml";

// Nothing if the path leads to no file. What cannot be looked at is an error when it is read.
std::optional<base::Result<std::string>> ReadTextIfFile(const fs::path& path) {
  std::error_code error;
  const auto type = fs::status(path, error).type();
  if (type != fs::file_type::regular && type != fs::file_type::none) return std::nullopt;
  return ReadTextFile(path.string(), "MSP file");
}

// What config.yaml names and the subfolders do not have.
void ReadNamedFiles(const fs::path& folder, msp::MspFolder& content, std::vector<UnreadFile>& unread) {
  for (const fs::path path : msp::FilesNamedIn(content[""][kMspConfigFile])) {
    const std::string subfolder = path.parent_path().string();
    if (content[subfolder].contains(path.filename().string())) continue;
    const auto text = ReadTextIfFile(folder / path);
    if (!text) continue;
    if (*text) {
      content[subfolder][path.filename().string()] = **text;
    } else {
      unread.push_back({subfolder, (folder / path).string(), text->error().message});
    }
  }
}

// A link that leads nowhere stands for a revocation list that cannot be read.
void AddBrokenLinks(const fs::path& folder, std::vector<UnreadFile>& unread) {
  std::vector<std::string> paths = ListFolder(folder).value_or(std::vector<std::string>());
  paths.push_back(folder);
  for (const std::string& path : paths) {
    std::error_code error;
    if (!fs::is_symlink(path, error) || fs::status(path, error).type() != fs::file_type::not_found) continue;
    unread.push_back({folder.filename(), path, fmt::format("the link '{}' leads to no file", path)});
  }
}

}  // namespace

std::expected<std::string, int> ReadToEnd(int descriptor, const FileBound& bound) {
  std::string content;
  if (struct stat status{}; fstat(descriptor, &status) == 0 && S_ISREG(status.st_mode)) {
    if (std::cmp_greater(status.st_size, bound.max_bytes)) return std::unexpected(EFBIG);
    content.reserve(static_cast<std::size_t>(status.st_size));
  }
  std::array<char, kReadBytes> part{};
  while (const ssize_t size = read(descriptor, part.data(), part.size())) {
    if (size < 0 && errno == EINTR) continue;
    if (size < 0) return std::unexpected(errno);
    if (content.size() + static_cast<std::size_t>(size) > bound.max_bytes) return std::unexpected(EFBIG);
    content.append(part.data(), static_cast<std::size_t>(size));
  }
  return content;
}

base::Result<std::string> ReadFile(const std::string& path, const std::string& purpose, const FileBound& bound) {
  std::error_code error;
  if (fs::is_directory(path, error)) {
    return base::Fail(ErrorCode::kIo, "{} '{}' is a folder; a file is wanted{}", purpose, path,
                      fs::is_empty(path, error) ? " (docker makes a folder where the file to mount is missing)" : "");
  }
  const int file = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) {
    const auto code = errno == ENOENT ? ErrorCode::kNotFound : ErrorCode::kIo;
    return base::Fail(code, "cannot read {} '{}': {}", purpose, path, std::strerror(errno));
  }
  const base::Handle closing([file] { close(file); });
  auto content = ReadToEnd(file, bound);
  if (content) return std::move(*content);
  if (content.error() != EFBIG)
    return base::Fail(ErrorCode::kIo, "cannot read {} '{}': {}", purpose, path, std::strerror(content.error()));
  return base::Fail(ErrorCode::kExhausted, "{} '{}' is too long: the limit for {} is {} MiB", purpose, path, bound.kind,
                    (bound.max_bytes + 1) >> 20);
}

base::Result<std::vector<std::string>> ListFolder(const std::string& folder) {
  std::vector<std::string> paths;
  std::error_code error;
  for (fs::directory_iterator entry(folder, error), end; !error && entry != end; entry.increment(error)) {
    paths.push_back(entry->path().string());
  }
  if (error) {
    const auto code = error == std::errc::no_such_file_or_directory ? ErrorCode::kNotFound : ErrorCode::kIo;
    return base::Fail(code, "cannot read the folder '{}': {}", folder, error.message());
  }
  std::ranges::sort(paths);
  return paths;
}

base::Result<std::map<std::string, std::string>> ReadTextFiles(const std::string& folder,
                                                               std::vector<UnreadFile>& unread) {
  GRAPEVINE_ASSIGN(const auto& paths, ListFolder(folder));
  std::map<std::string, std::string> files;
  for (const fs::path path : paths) {
    auto text = ReadTextIfFile(path);
    if (!text) continue;
    if (*text) {
      files[path.filename().string()] = std::move(**text);
    } else {
      unread.push_back({fs::path(folder).filename().string(), path.string(), text->error().message});
    }
  }
  return files;
}

base::Result<msp::MspFolder> ReadMspFolder(const std::string& folder, std::vector<UnreadFile>* unread) {
  GRAPEVINE_TRY(ListFolder(folder));
  msp::MspFolder content;
  std::vector<UnreadFile> passed_over;
  for (const std::string_view name : msp::MspSubfolders()) {
    const fs::path path = fs::path(folder) / name;
    std::error_code error;
    if (fs::status(path, error).type() == fs::file_type::not_found) continue;
    GRAPEVINE_ASSIGN(content[std::string(name)], ReadTextFiles(path.string(), passed_over));
  }
  AddBrokenLinks(fs::path(folder) / "crls", passed_over);
  if (auto text = ReadTextIfFile(fs::path(folder) / kMspConfigFile)) {
    if (!*text) return std::unexpected(text->error());
    content[""][kMspConfigFile] = std::move(**text);
    ReadNamedFiles(folder, content, passed_over);
  }
  if (unread != nullptr) {
    *unread = std::move(passed_over);
  } else if (!passed_over.empty()) {
    return base::Fail(ErrorCode::kIo, "{}", passed_over.front().reason);
  }
  return content;
}

}  // namespace grapevine::runtime
