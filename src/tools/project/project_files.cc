#include "project/project_files.h"

#include <algorithm>
#include <filesystem>

namespace grapevine::tools::project {

std::string ProjectFiles::TextOf(const std::string& path) const {
  if (!HasFile(path)) return "";
  auto text = read(path);
  if (!text) problems.insert(text.error().message);
  return std::move(text).value_or("");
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
  const bool is_absolute = IsAbsolutePath(written);
  std::string path = std::filesystem::path(ReplaceAll(is_absolute ? written : JoinPath(folder, written), "\\", "/"))
                         .lexically_normal();
  if (path.ends_with('/')) path.pop_back();
  if (IsWithin(path, "..") || path.contains('\0') || path.size() > kMaxProjectPath) return std::nullopt;
  if (!is_absolute) return path == "." ? "" : path;
  // The best tail leaves the least that does not exist.
  std::optional<std::string> best;
  std::size_t least = path.size();
  while (!(path = CutAt(path, '/').second).empty()) {
    for (const std::string& start : FoldersAbove(JoinPath(folder, "."))) {
      const std::string whole = JoinPath(start, path);
      std::string present = whole;
      while (present.size() > start.size() && !HasFolder(present) && !paths.contains(present))
        present = ParentOf(present);
      if (present.size() <= start.size() || whole.size() - present.size() >= least) continue;
      least = whole.size() - present.size();
      best = whole;
    }
  }
  return best;
}

bool IsAbsolutePath(std::string_view path) {
  return path.starts_with('/') || path.starts_with('\\') || path.starts_with('~') || path.starts_with('$') ||
         (path.size() > 1 && path[1] == ':');
}

std::ptrdiff_t DepthOf(std::string_view path) { return std::count(path.begin(), path.end(), '/'); }

std::ptrdiff_t SharedDepth(std::string_view a, std::string_view b) {
  return std::count(a.begin(), std::ranges::mismatch(a, b).in1, '/');
}

std::vector<std::string> FoldersAbove(std::string path) {
  std::vector<std::string> folders;
  do {
    path = ParentOf(path);
    folders.push_back(path);
  } while (!path.empty());
  return folders;
}

bool IsInSamples(const ProjectFiles& files, const std::string& path) {
  if (ContainsAny(path, {"blockchain-explorer/", "ci/scripts/run-test-network"})) return true;
  for (const char* sample :
       {"asset-transfer-", "token-", "auction", "commercial-paper", "fabcar", "high-throughput", "interest_rate",
        "off_chain_data", "test-network-", "test-application", "full-stack-asset", "hardware-security", "ci/",
        "chaincode/abstore", "chaincode/fabcar", "chaincode/marbles", "chaincode/sacc"}) {
    const std::size_t at = path.find(sample);
    if (at == std::string::npos || (at > 0 && path[at - 1] != '/')) continue;
    if (files.HasFolder(path.substr(0, at) + "high-throughput") ||
        files.HasFolder(path.substr(0, at) + "asset-transfer-sbe"))
      return true;
  }
  return false;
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

}  // namespace grapevine::tools::project
