#include "project/project_files.h"

#include <algorithm>
#include <filesystem>

namespace grapevine::app::project {

std::string ProjectFiles::TextOf(const std::string& path) const {
  return paths.contains(path) ? read(path).value_or("") : "";
}

std::vector<std::string> ProjectFiles::Below(const std::string& folder) const {
  if (folder.empty()) return {paths.begin(), paths.end()};
  return {paths.lower_bound(folder + '/'), paths.lower_bound(folder + '0')};  // '0' follows '/'
}

bool ProjectFiles::HasFolder(const std::string& folder) const {
  const auto first = paths.lower_bound(folder + '/');
  return first != paths.end() && IsWithin(*first, folder);
}

std::optional<std::string> ProjectFiles::Resolve(const std::string& folder, const std::string& written) const {
  std::string path =
      std::filesystem::path(written.starts_with('/') ? written : JoinPath(folder, written)).lexically_normal().string();
  if (path.ends_with('/')) path.pop_back();
  if (!written.starts_with('/')) {
    if (IsWithin(path, "..") || path.contains('\0')) return std::nullopt;
    return path == "." ? "" : path;
  }
  for (std::size_t slash = 0; slash < path.size(); slash = path.find('/', slash + 1)) {
    const std::string first = path.substr(slash + 1, path.find('/', slash + 1) - slash - 1);
    for (std::string start = folder;; start = ParentOf(start)) {
      if (HasFolder(JoinPath(start, first))) return JoinPath(start, path.substr(slash + 1));
      if (start.empty()) break;
    }
  }
  return std::nullopt;
}

std::string ParentOf(std::string_view path) {
  return path.contains('/') ? std::string(path.substr(0, path.rfind('/'))) : "";
}

std::string LastPartOf(std::string_view path) { return std::string(path.substr(path.rfind('/') + 1)); }

std::string JoinPath(const std::string& folder, const std::string& path) {
  return folder.empty() ? path : folder + '/' + path;
}

bool IsWithin(std::string_view path, std::string_view folder) {
  return folder.empty() || (path.starts_with(folder) && (path.size() == folder.size() || path[folder.size()] == '/'));
}

bool IsYamlFile(std::string_view path) { return path.ends_with(".yaml") || path.ends_with(".yml"); }

std::vector<std::string> SplitAt(std::string_view text, std::string_view separators) {
  std::vector<std::string> parts;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of(separators), text.size());
    if (end != 0) parts.emplace_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return parts;
}

}  // namespace grapevine::app::project
