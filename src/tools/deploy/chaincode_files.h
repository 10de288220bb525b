// Decides which files of a folder belong to a chaincode's project, and which of those its package leaves out.
// All calls block on the disk and on git. Paths are absolute, and name the developer's folder, not a copy.
#pragma once

#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "base/result.h"
#include "deploy/git_listing.h"
#include "dev/sources/ignore_rules.h"

namespace grapevine::tools {

// Joins the first few names for a message.
std::string NameSomeFiles(const std::set<std::string>& files);

class ChaincodeFiles {
 public:
  // The .gitignore files count from `top` downwards if there is no repository. `unpacked` has patterns of what the
  // language does not pack. Git gets a folder in `scratch`.
  ChaincodeFiles(std::filesystem::path root, const std::filesystem::path& top, std::string_view unpacked,
                 std::filesystem::path scratch);

  // Adds a file, or a folder with all its files, although git ignores it. With an `ending`, only such files are added.
  void Need(const std::filesystem::path& path, std::string_view ending = "");
  // Adds a folder that an earlier build has written. Git's patterns for its content hold, unless they leave no code.
  void NeedOutput(const std::filesystem::path& folder);

  // Tells whether the path belongs to the project. A folder must be asked about before its content.
  bool Includes(const std::filesystem::path& path, bool is_folder);
  // Tells whether the package leaves out a path of the project or of its build. The file is read at `place`.
  bool LeavesOut(const std::filesystem::path& path, bool is_folder, const std::filesystem::path& place);
  bool IsBroughtBack(const std::filesystem::path& path, bool is_folder) const;
  // Tells whether .grapevineignore excludes the path.
  bool IsExcluded(const std::filesystem::path& path, bool is_folder) const { return own_.Excludes(path, is_folder); }

  // These two return what was left out, relative to the root, except for libraries, logs and the like.
  const std::set<std::string>& ignored() const { return ignored_; }
  const std::set<std::string>& secrets() const { return secrets_; }
  // Returns the first error of any call. The answers may then be wrong, so no package may be made.
  const base::Result<void>& outcome() const { return outcome_; }

 private:
  void Note(base::Error error);
  void Add(const std::filesystem::path& file, bool is_tracked);
  void AddListed(const std::filesystem::path& folder);
  const GitListing& RepositoryOf(const std::filesystem::path& path) const;
  void Enter(const std::filesystem::path& folder);
  void CheckGitIgnoreFile(const std::filesystem::path& file);

  const std::filesystem::path root_;
  const std::filesystem::path scratch_;
  std::map<std::filesystem::path, GitListing> repositories_;  // The keys are folders. It is empty without git.
  std::map<std::filesystem::path, bool> listed_;  // It has files and their folders, and whether each is tracked.
  std::set<std::filesystem::path> empty_submodules_;
  IgnoreRules unpacked_;          // These hold for tracked files, too.
  IgnoreRules usual_;             // These do not.
  IgnoreRules own_;               // These are the rules of .grapevineignore.
  IgnoreRules not_brought_back_;  // It excludes whatever no !PATTERN in .grapevineignore names.
  bool brings_back_ = false;
  std::set<std::string> ignored_;
  std::set<std::string> secrets_;
  base::Result<void> outcome_;
};

}  // namespace grapevine::tools
