#include "project/starter.h"

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>

#include "client/printable.h"

namespace grapevine::tools::project {

base::Result<void> WriteStarter(const std::string& folder, const std::string& language) {
  using std::filesystem::path;
  if (folder.empty()) return base::Fail(base::ErrorCode::kInvalid, "name a folder for the project");
  std::error_code error;
  std::map<path, std::string> files;
  for (const StarterFile& file : StarterFiles()) {
    if (file.language == language) files[file.path] = file.text;
  }
  // The library falls back on this program, which is not in PATH if npx has started it.
  const path library = language == "go" ? "third_party/grapevinetest" : "third_party/grapevine-fabric";
  files[library / "program-path"] = std::filesystem::read_symlink("/proc/self/exe", error);
  std::set<path> entries;
  for (const auto& [name, text] : files) entries.insert(folder / *name.begin());
  for (const path& entry : entries) {
    if (!std::filesystem::exists(std::filesystem::symlink_status(entry, error))) continue;
    return base::Fail(base::ErrorCode::kInvalid, "'{}' exists already, so nothing was written: name a new folder",
                      Printable(entry.string()));
  }
  for (const auto& [name, text] : files) {
    const path file = folder / name;
    std::filesystem::create_directories(file.parent_path(), error);
    if (!error && (std::ofstream(file) << text).flush()) continue;
    const std::string cause = error ? error.message() : std::generic_category().message(errno);
    for (const path& entry : entries) std::filesystem::remove_all(entry, error);
    return base::Fail(base::ErrorCode::kIo, "cannot write '{}': {}", Printable(file.string()), cause);
  }
  return {};
}

}  // namespace grapevine::tools::project
