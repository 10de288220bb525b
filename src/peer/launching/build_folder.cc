#include "launching/build_folder.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <string_view>
#include <system_error>
#include <utility>

#include "chaincode/connection.h"
#include "os/read_file.h"
#include "os/remove_folder.h"

namespace grapevine::runtime {

namespace fs = std::filesystem;
using base::ErrorCode;
using base::Fail;
using base::Result;
using nlohmann::json;

namespace {

constexpr char kRunFolders[] = "run";
constexpr char kInfoFile[] = "build-info.json";
constexpr char kInfoDraft[] = "build-info.json.new";
constexpr char kConnectionFile[] = "release/chaincode/server/connection.json";
constexpr std::size_t kSourcePartBytes = std::size_t{1} << 20;  // in memory at a time
constexpr fs::perms kOwnFolder = fs::perms::owner_all;
constexpr fs::perms kOwnFile = fs::perms::owner_read | fs::perms::owner_write;

std::string FileNameOf(std::string package_id) {
  std::ranges::replace_if(package_id, [](char c) { return std::string_view("<>:\"/\\|?*&").contains(c); }, '-');
  return package_id;
}

Result<void> AppendToFile(const fs::path& path, const std::string& content) {
  std::ofstream file(path, std::ios::binary | std::ios::app);
  file << content;
  file.close();
  if (file) return {};
  return Fail(ErrorCode::kIo, "cannot write '{}'", path.string());
}

Result<void> WriteFile(const fs::path& path, const std::string& content, fs::perms mode) {
  std::error_code error;
  {
    const std::ofstream empty(path, std::ios::binary | std::ios::trunc);
  }
  fs::permissions(path, mode, error);  // before it has anything to hide
  return AppendToFile(path, content);
}

Result<void> MakeFolder(const fs::path& path) {
  std::error_code error;
  fs::create_directories(path, error);
  if (!error) fs::permissions(path, kOwnFolder, error);
  if (!error) return {};
  return Fail(ErrorCode::kIo, "cannot make the folder '{}': {}", path.string(), error.message());
}

Result<void> CheckLinks(const fs::path& folder) {
  const fs::path whole = folder.lexically_normal();
  std::error_code error;
  for (auto entry = fs::recursive_directory_iterator(folder, error); !error && entry != fs::end(entry);
       entry.increment(error)) {
    if (!entry->is_symlink()) continue;
    const fs::path target = fs::read_symlink(entry->path(), error);
    const fs::path inside = (entry->path().parent_path() / target).lexically_normal().lexically_relative(whole);
    if (target.is_absolute() || *inside.begin() == "..") {
      return Fail(ErrorCode::kInvalid, "the link '{}' leads out of what was built, to '{}'", entry->path().string(),
                  target.string());
    }
  }
  if (error) return Fail(ErrorCode::kIo, "cannot read '{}': {}", folder.string(), error.message());
  return {};
}

// All that was written to the disk that has this folder.
void SyncDisk(const std::string& folder) {
  const int descriptor = open(folder.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) return;
  syncfs(descriptor);
  close(descriptor);
}

Result<void> WriteBuildInfo(const fs::path& file, const std::string& builder) {
  return WriteFile(file, json({{"builder_name", builder}}).dump(), kOwnFile);
}

Result<void> ReplaceBuildInfo(const fs::path& build, const std::string& builder) {
  const fs::path draft = build / kInfoDraft;
  GRAPEVINE_TRY(WriteBuildInfo(draft, builder));
  SyncDisk(build);
  std::error_code error;
  fs::rename(draft, build / kInfoFile, error);
  if (!error) return {};
  return Fail(ErrorCode::kIo, "cannot rename '{}': {}", draft.string(), error.message());
}

}  // namespace

Result<void> FillScratch(const BuildScratch& scratch, const chaincode::Package& package) {
  for (const std::string& folder : {scratch.source(), scratch.metadata(), scratch.build(), scratch.release()}) {
    GRAPEVINE_TRY(MakeFolder(folder));
  }
  const auto write = [&](const chaincode::CodeEntry& entry) -> Result<void> {
    const fs::path path = fs::path(scratch.source()) / entry.path;
    if (entry.is_folder) return MakeFolder(path);
    if (entry.continues) return AppendToFile(path, entry.content);
    GRAPEVINE_TRY(MakeFolder(path.parent_path()));
    return WriteFile(path, entry.content, static_cast<fs::perms>(entry.mode) | kOwnFile);
  };
  GRAPEVINE_TRY(chaincode::UnpackCode(package.code, write, kSourcePartBytes));
  return WriteFile(fs::path(scratch.metadata()) / "metadata.json", package.metadata.text, kOwnFile);
}

Result<void> KeepBuild(const BuildScratch& scratch, const std::string& builder, const std::string& folder,
                       const std::string& package_id) {
  for (const std::string& part : {scratch.build(), scratch.release()}) {
    GRAPEVINE_TRY(CheckLinks(part));
  }
  static_cast<void>(RemoveFolder(scratch.source()));
  static_cast<void>(RemoveFolder(scratch.metadata()));
  GRAPEVINE_TRY(WriteBuildInfo(fs::path(scratch.folder) / kInfoFile, builder));
  const fs::path builds = fs::path(folder) / "builds";
  GRAPEVINE_TRY(MakeFolder(builds));
  SyncDisk(scratch.folder);
  const fs::path target = builds / FileNameOf(package_id);
  static_cast<void>(RemoveFolder(target));  // else it cannot be renamed
  std::error_code error;
  fs::rename(scratch.folder, target, error);
  if (!error) return {};
  return Fail(ErrorCode::kIo, "cannot rename '{}' to '{}': {}", scratch.folder, target.string(), error.message());
}

Result<void> KeepConnection(const std::string& folder, const std::string& package_id, const std::string& connection,
                            const std::string& builder) {
  const BuildScratch scratch{folder + "/unfinished/" + FileNameOf(package_id)};
  const fs::path file = fs::path(scratch.folder) / kConnectionFile;
  for (const fs::path& part : {fs::path(scratch.build()), file.parent_path()}) {
    GRAPEVINE_TRY(MakeFolder(part));
  }
  GRAPEVINE_TRY(WriteFile(file, connection, kOwnFile));
  return KeepBuild(scratch, builder, folder, package_id);
}

Result<void> KeepIndexFiles(const std::string& folder, const chaincode::Package& package) {
  const fs::path build = fs::path(folder) / "builds" / FileNameOf(package.id);
  const fs::path target = build / "release/statedb";
  std::error_code error;
  // An external builder leaves its output in bld, and decides itself what it releases.
  if (!fs::is_empty(build / "bld", error) || fs::exists(target, error)) return {};
  const BuildScratch scratch{folder + "/unfinished/indexes-" + FileNameOf(package.id)};
  const fs::path indexes = fs::path(scratch.source()) / "META-INF/statedb";
  auto done = FillScratch(scratch, package);
  if (done) done = MakeFolder(indexes);  // An empty folder records that the package has no index.
  if (done) {
    SyncDisk(scratch.folder);
    fs::rename(indexes, target, error);
    if (error) done = Fail(ErrorCode::kIo, "cannot rename '{}': {}", indexes.string(), error.message());
  }
  static_cast<void>(RemoveFolder(scratch.folder));
  return done;
}

Result<void> RenameServiceBuilder(const std::string& folder, const std::string& builder) {
  const fs::path builds = fs::path(folder) / "builds";
  Result<void> outcome;
  std::error_code error;
  for (auto entry = fs::directory_iterator(builds, error); !error && entry != fs::end(entry); entry.increment(error)) {
    const auto build = FindBuild(folder, entry->path().filename());
    if (!build || build->builder != kServiceBuilder || !build->connection) continue;
    if (auto replaced = ReplaceBuildInfo(entry->path(), builder); !replaced) outcome = std::move(replaced);
  }
  if (!error || error == std::errc::no_such_file_or_directory) return outcome;
  return Fail(ErrorCode::kIo, "cannot read '{}': {}", builds.string(), error.message());
}

Result<void> ProtectFile(const std::string& path) {
  std::error_code error;
  fs::permissions(path, kOwnFile, error);
  // A file system without modes refuses the call, and has nothing to protect the file with.
  if (!error || error == std::errc::operation_not_permitted || error == std::errc::not_supported) return {};
  return Fail(ErrorCode::kIo, "cannot change the mode of '{}': {}", path, error.message());
}

Result<FinishedBuild> FindBuild(const std::string& folder, const std::string& package_id) {
  const fs::path build = fs::path(folder) / "builds" / FileNameOf(package_id);
  const auto text = ReadTextFile(build / kInfoFile, "the build information");
  if (!text) return Fail(ErrorCode::kNotFound, "{}", text.error().message);
  const json info = json::parse(*text, nullptr, false);
  const auto name = info.is_object() ? info.find("builder_name") : info.end();
  if (!info.is_object() || name == info.end() || !name->is_string()) {
    return Fail(ErrorCode::kNotFound, "'{}' does not say which builder built it", (build / kInfoFile).string());
  }
  FinishedBuild found{.builder = name->get<std::string>(), .folder = build.string(), .connection = {}};
  auto connection = ReadTextFile(build / kConnectionFile, "the connection file");
  // A damaged build counts as missing. ParseConnection also takes other encodings than UTF-8.
  if (connection && !json::accept(*connection) && !chaincode::ParseConnection(*connection, {})) {
    return Fail(ErrorCode::kNotFound, "'{}' is not JSON", (build / kConnectionFile).string());
  }
  if (connection) found.connection = std::move(*connection);
  return found;
}

Result<std::string> WriteRunFolder(const std::string& folder, const std::string& package_id,
                                   const std::string& chaincode) {
  const fs::path path = fs::path(folder) / kRunFolders / FileNameOf(package_id);
  static_cast<void>(RemoveFolder(path));
  GRAPEVINE_TRY(MakeFolder(path));
  GRAPEVINE_TRY(WriteFile(path / "chaincode.json", chaincode, kOwnFile));
  return path.string();
}

void RemoveRunFolders(const std::string& folder) { static_cast<void>(RemoveFolder(fs::path(folder) / kRunFolders)); }

}  // namespace grapevine::runtime
