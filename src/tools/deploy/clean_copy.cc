#include "deploy/clean_copy.h"

#include <nlohmann/json.hpp>

#include "dev/dev_files.h"

namespace grapevine::tools {

namespace fs = std::filesystem;

namespace {

constexpr std::size_t kMaxLinkedNeighbours = 2'000;  // A folder such as /tmp may have many more.

// This file would tell tsc that its output is written already.
bool IsCompilerState(const fs::path& path) { return path.native().ends_with(".tsbuildinfo"); }

// A link to the folder would be faster, but bundlers write the libraries' real paths into their output, and `npm ci`
// would empty the original. Tools rewrite the files at the top in place, so those are not shared.
void CopyLibraries(const fs::path& folder, const std::string& prefix, std::error_code& error) {
  fs::create_directory(prefix + folder.native(), error);
  if (error) return;
  for (fs::recursive_directory_iterator entry(folder, error), end; !error && entry != end; entry.increment(error)) {
    const fs::path copy = prefix + entry->path().native();
    if ((entry.depth() == 0 && copy.filename() == ".cache") || IsCompilerState(copy)) {
      entry.disable_recursion_pending();
    } else if (entry->is_symlink(error)) {
      fs::copy_symlink(*entry, copy, error);
    } else if (entry->is_directory(error)) {
      fs::create_directory(copy, error);
    } else if (entry->is_regular_file(error)) {
      if (entry.depth() > 0) fs::create_hard_link(*entry, copy, error);
      if (entry.depth() == 0 || error) fs::copy_file(*entry, copy, error);
    }
    if (error) return;
  }
}

}  // namespace

fs::path FindNodeWorkspace(const fs::path& folder) {
  fs::path top = folder;
  std::error_code ignored;
  for (fs::path above = folder; above.has_relative_path(); above = above.parent_path()) {
    const std::string manifest = ReadPlainFile(above / "package.json", "the manifest").value_or("");
    if (nlohmann::json::parse(manifest, nullptr, false).contains("workspaces") ||
        fs::exists(above / "pnpm-workspace.yaml", ignored)) {
      top = above;
    }
  }
  return top;
}

base::Result<void> CopyProject(ChaincodeFiles& project, const fs::path& folder, const std::string& prefix,
                               const fs::path& skipped) {
  const auto failure = [](const fs::path& path, const std::error_code& error) {
    return base::Fail(base::ErrorCode::kIo, "cannot copy '{}' for the build: {}", path.native(), error.message());
  };
  std::error_code error;
  fs::create_directories(prefix + folder.native(), error);
  if (error) return failure(folder, error);
  for (fs::directory_iterator entry(folder, error), end; !error && entry != end; entry.increment(error)) {
    const fs::path& path = entry->path();
    const std::string name = path.filename();
    const fs::path copy = prefix + path.native();
    std::error_code unknown;
    const bool is_folder = entry->is_directory(unknown);
    const bool is_setting = name == ".npmrc" || name == ".yarnrc" || name == ".yarnrc.yml";
    if (path == skipped || IsCompilerState(path)) continue;
    if (name != "node_modules" && name != ".git" && !is_setting && !project.Includes(path, is_folder)) continue;
    if (name == ".git" || (name == "node_modules" && entry->is_symlink(unknown))) {
      fs::create_symlink(path, copy, error);  // Builds ask git for a version.
    } else if (entry->is_regular_file(unknown)) {
      fs::copy_file(path, copy, error);
    } else if (entry->is_symlink(unknown)) {
      fs::copy_symlink(path, copy, error);
    } else if (is_folder && name == "node_modules") {
      CopyLibraries(path, prefix, error);
    } else if (is_folder) {
      auto copied = CopyProject(project, path, prefix, skipped);
      if (!copied && !project.IsExcluded(path, true)) return copied;
    }
    if (error && !project.IsExcluded(path, is_folder)) return failure(path, error);
  }
  if (error) return failure(folder, error);
  return {};
}

void LinkSurroundings(const fs::path& folder, const std::string& prefix) {
  std::error_code error;
  std::error_code ignored;  // A build that needs the entry says so.
  for (fs::path above = folder; above.has_relative_path();) {
    above = above.parent_path();
    std::size_t count = 0;
    for (fs::directory_iterator entry(above, error), end; !error && entry != end; entry.increment(error)) {
      if (++count > kMaxLinkedNeighbours) break;
      fs::create_symlink(entry->path(), prefix + entry->path().native(), ignored);
    }
  }
}

}  // namespace grapevine::tools
