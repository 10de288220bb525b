#include "style/tree.h"

#include <fnmatch.h>

#include <algorithm>
#include <fstream>
#include <sstream>

namespace grapevine::style {
namespace {

std::vector<std::string> IgnorePatterns(const std::filesystem::path& root) {
  std::vector<std::string> patterns = {".git"};
  std::ifstream file(root / ".gitignore");
  for (std::string line; std::getline(file, line);) {
    if (!line.empty() && !line.starts_with('#')) patterns.push_back(line);
  }
  return patterns;
}

// A pattern that ends in a slash matches folders only. One with another slash matches from the root.
bool MatchesIgnorePattern(std::string pattern, const std::filesystem::path& path, bool is_folder) {
  if (pattern.ends_with('/')) {
    if (!is_folder) return false;
    pattern.pop_back();
  }
  const std::filesystem::path compared = pattern.contains('/') ? path : path.filename();
  if (pattern.starts_with('/')) pattern.erase(0, 1);
  return ::fnmatch(pattern.c_str(), compared.c_str(), FNM_PATHNAME) == 0;
}

}  // namespace

std::vector<std::string> ProjectPaths(const std::filesystem::path& root) {
  const std::vector<std::string> patterns = IgnorePatterns(root);
  std::vector<std::string> paths;
  for (auto entry = std::filesystem::recursive_directory_iterator(root); entry != end(entry); ++entry) {
    const std::filesystem::path path = entry->path().lexically_relative(root);
    const bool is_folder = entry->is_directory();
    const auto matches = [&](const std::string& pattern) { return MatchesIgnorePattern(pattern, path, is_folder); };
    if (std::ranges::any_of(patterns, matches) || (is_folder && exists(entry->path() / "CMakeCache.txt"))) {
      entry.disable_recursion_pending();
    } else {
      paths.push_back(path.string());
    }
  }
  std::ranges::sort(paths);
  return paths;
}

std::string TextOf(const std::filesystem::path& path) {
  std::ostringstream text;
  text << std::ifstream(path, std::ios::binary).rdbuf();
  return std::move(text).str();
}

}  // namespace grapevine::style
