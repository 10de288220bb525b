#include "os/read_file.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string_view>
#include <system_error>
#include <utility>

namespace grapevine::runtime {

namespace fs = std::filesystem;
using base::ErrorCode;

namespace {

constexpr std::uintmax_t kMaxTextFile = 64 << 20;  // far above the longest revocation list
constexpr const char* kMspConfigFile = "config.yaml";

// Nothing if the path leads to no file. What cannot be looked at is an error when it is read.
std::optional<base::Result<std::string>> ReadTextIfFile(const fs::path& path) {
  std::error_code error;
  const auto type = fs::status(path, error).type();
  if (type != fs::file_type::regular && type != fs::file_type::none) return std::nullopt;
  if (const auto size = fs::file_size(path, error); !error && size > kMaxTextFile) {
    return base::Fail(ErrorCode::kExhausted, "'{}' is too long for a certificate or key: {} bytes", path.string(),
                      size);
  }
  return ReadFile(path.string(), "MSP file");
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

base::Result<std::string> ReadFile(const std::string& path, const std::string& purpose) {
  std::error_code error;
  if (fs::is_directory(path, error)) {
    return base::Fail(ErrorCode::kIo, "{} '{}' is a folder; a file is wanted{}", purpose, path,
                      fs::is_empty(path, error) ? " (docker makes a folder where the file to mount is missing)" : "");
  }
  std::ifstream file(path, std::ios::binary);
  if (!file) {
    const auto code = errno == ENOENT ? ErrorCode::kNotFound : ErrorCode::kIo;
    return base::Fail(code, "cannot read {} '{}': {}", purpose, path, std::strerror(errno));
  }
  // A stream iterator would throw on a read error, whereas read() sets the stream's state.
  std::string content;
  for (std::array<char, BUFSIZ> buffer{}; file;) {
    file.read(buffer.data(), buffer.size());
    content.append(buffer.data(), static_cast<std::size_t>(file.gcount()));
  }
  if (file.bad()) return base::Fail(ErrorCode::kIo, "cannot read {} '{}': {}", purpose, path, std::strerror(errno));
  return content;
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
