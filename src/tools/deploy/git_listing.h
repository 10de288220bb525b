// Asks git which files belong to a project. All calls block on git.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "base/result.h"

namespace grapevine::tools {

// Returns the nearest folder, from `folder` upwards, that has a .git, or else `otherwise`.
std::filesystem::path FindWorkTree(const std::filesystem::path& folder, const std::filesystem::path& otherwise);

// The view of one repository. Paths are absolute and without links.
class GitListing {
 public:
  // Opens the repository of `work_tree` for its folder `root`. If there is none, or it ignores `root` as a whole, an
  // empty one in `scratch` takes its place. kNotFound if git is not installed; kInvalid has git's message.
  static base::Result<GitListing> Open(const std::filesystem::path& work_tree, const std::filesystem::path& root,
                                       const std::filesystem::path& scratch);

  const std::filesystem::path& work_tree() const { return work_tree_; }
  // Returns the files below the folder that are not ignored, and whether each is tracked. Patterns that ignore the
  // folder itself do not count. A submodule or another repository is one entry.
  base::Result<std::map<std::filesystem::path, bool>> List(const std::filesystem::path& folder) const;
  bool Ignores(const std::filesystem::path& path) const;

 private:
  base::Result<std::string> Run(std::vector<std::string> arguments, const std::filesystem::path& folder) const;

  std::filesystem::path work_tree_;
  std::filesystem::path empty_repository_;  // It is set if the work tree's own repository is not used.
};

}  // namespace grapevine::tools
