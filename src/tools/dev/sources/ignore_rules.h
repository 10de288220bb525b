// Patterns in the format of .gitignore. Pure functions.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace grapevine::tools {

// Libraries, logs, and the files of editors and other tools. The project's ignore files can override these.
inline constexpr char kUsuallyIgnored[] =
    ".*/\nnode_modules\ngrapevine-dev/\n*.log\n*.tmp\n*.tsbuildinfo\n*~\n.*.sw?\n.#*\n\\#*#\n4913\n*___jb_*\n.DS_Store";

class IgnoreRules {
 public:
  // Adds the lines of an ignore file in `folder`, an absolute path; "" is the root. Later lines override earlier ones.
  void Add(const std::string& folder, std::string_view text);
  // Says whether a pattern excludes the absolute path itself; the caller does not enter folders that are excluded.
  bool Excludes(const std::string& path, bool is_folder) const;

 private:
  struct Rule {
    std::size_t number = 0;  // A rule overrides those with lower numbers.
    std::vector<std::string> parts{};
    bool is_anchored = false;  // if not, it has one part, which matches a name at any depth
    bool is_negated = false;
    bool is_for_folders = false;
  };

  std::map<std::string, std::vector<Rule>, std::less<>> rules_;  // The keys are folders, which end with a slash.
  std::size_t count_ = 0;
};

}  // namespace grapevine::tools
