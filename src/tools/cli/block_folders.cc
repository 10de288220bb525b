#include "cli/block_folders.h"

#include <filesystem>
#include <system_error>

#include "ledger/block_files.h"

namespace grapevine::tools {

namespace {

bool HasBlockFiles(base::FileSystem& files, const std::string& folder) {
  const auto numbers = ledger::ListBlockFiles(files, folder);
  if (numbers) return !numbers->empty();
  if (numbers.error().code == base::ErrorCode::kCorrupt) return true;
  // A channel's folder that cannot be listed must be reported, or the other channels would pass for all of them.
  const std::filesystem::path path(folder);
  std::error_code error;
  return path.parent_path().filename() == "chains" && std::filesystem::is_directory(path, error);
}

}  // namespace

std::vector<std::string> FindBlockFolders(base::FileSystem& files, const std::string& folder) {
  if (HasBlockFiles(files, folder)) return {folder};
  std::vector<std::string> found;
  for (const char* below : {"", "/chains", "/chains/chains", "/ledgersData/chains/chains"}) {
    const auto names = files.List(folder + below);
    if (!names) continue;
    for (const std::string& name : *names) {
      if (const std::string path = folder + below + "/" + name; HasBlockFiles(files, path)) found.push_back(path);
    }
  }
  return found;
}

}  // namespace grapevine::tools
