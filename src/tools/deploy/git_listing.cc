#include "deploy/git_listing.h"

#include <utility>

#include "client/run_tool.h"
#include "project/project_files.h"

namespace grapevine::tools {

namespace fs = std::filesystem;

fs::path FindWorkTree(const fs::path& folder, const fs::path& otherwise) {
  std::error_code ignored;
  for (fs::path above = folder; above.has_relative_path(); above = above.parent_path()) {
    if (fs::exists(above / ".git", ignored)) return above;
  }
  return otherwise;
}

base::Result<GitListing> GitListing::Open(const fs::path& work_tree, const fs::path& root, const fs::path& scratch) {
  GitListing git;
  git.work_tree_ = work_tree;
  const auto top = git.Run({"rev-parse", "--show-toplevel"}, work_tree);
  // Another error, such as that of a repository with another owner, must not turn tracked files into ignored ones.
  if (!top && !top.error().message.contains("not a git repository") && !top.error().message.contains("gitfile")) {
    return std::unexpected(top.error());
  }
  const fs::path empty = scratch / "repository";
  GRAPEVINE_TRY(git.Run({"init", "--quiet", "--template=", empty}, scratch));
  if (top != work_tree.native() + "\n") git.empty_repository_ = empty / ".git";
  if (root != work_tree && git.Ignores(root)) {
    git.work_tree_ = root;
    git.empty_repository_ = empty / ".git";
  }
  return git;
}

base::Result<std::map<fs::path, bool>> GitListing::List(const fs::path& folder) const {
  std::vector<std::string> arguments = {
      "ls-files", "-z", "-t", "--cached", "--others", "--exclude-standard", "--exclude=node_modules"};
  for (fs::path above = folder; above != work_tree_ && above.has_relative_path(); above = above.parent_path()) {
    std::string& option = arguments.emplace_back("--exclude=!/");
    for (const char c : above.lexically_relative(work_tree_).string()) {
      if (std::string_view("\\*?[").contains(c)) option += '\\';
      option += c;
    }
  }
  GRAPEVINE_ASSIGN(const auto& output, Run(std::move(arguments), folder));
  std::map<fs::path, bool> files;
  // An entry is a letter for its state, a space and the path.
  for (std::string entry : project::SplitAt(output, std::string_view("\0", 1))) {
    if (entry.ends_with('/')) entry.pop_back();
    if (entry.size() > 2) files[folder / entry.substr(2)] = entry[0] != '?';
  }
  return files;
}

bool GitListing::Ignores(const fs::path& path) const {
  return Run({"check-ignore", "--quiet", "./" + path.lexically_relative(work_tree_).string()}, work_tree_).has_value();
}

base::Result<std::string> GitListing::Run(std::vector<std::string> arguments, const fs::path& folder) const {
  // A hook of git sets the first three variables for its own repository. The last one keeps a repository's
  // configuration from starting a program, and still lets the user's GIT_CONFIG_COUNT name a safe.directory.
  return RunTool("git", {std::move(arguments),
                         folder,
                         {{"GIT_DIR", empty_repository_},
                          {"GIT_WORK_TREE", empty_repository_.empty() ? "" : work_tree_},
                          {"GIT_INDEX_FILE", ""},
                          {"LC_ALL", "C"},
                          {"GIT_CONFIG_PARAMETERS", "'core.fsmonitor='"}}});
}

}  // namespace grapevine::tools
