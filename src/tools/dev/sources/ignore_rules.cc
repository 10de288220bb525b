#include "dev/sources/ignore_rules.h"

#include <fnmatch.h>

#include <algorithm>
#include <ranges>
#include <utility>

namespace grapevine::tools {

namespace {

std::vector<std::string> PartsBetween(std::string_view text, char separator) {
  std::vector<std::string> parts;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find(separator), text.size());
    if (end > 0) parts.emplace_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return parts;
}

// The part ** matches any number of names, but at least one at the end of a pattern.
bool MatchesNames(const std::vector<std::string>& parts, const std::vector<std::string>& names) {
  std::vector<bool> matched(names.size() + 1);  // whether the parts so far match this many names
  matched[0] = true;
  for (const std::string& part : parts) {
    std::vector<bool> next(matched.size());
    next[0] = matched[0] && part == "**";
    for (std::size_t i = 0; i < names.size(); ++i) {
      if (part != "**") {
        next[i + 1] = matched[i] && fnmatch(part.c_str(), names[i].c_str(), 0) == 0;
      } else {
        next[i + 1] = next[i] || matched[i] || (matched[i + 1] && &part != &parts.back());
      }
    }
    matched = std::move(next);
  }
  return matched.back();
}

}  // namespace

void IgnoreRules::Add(const std::string& folder, std::string_view text) {
  for (std::string& line : PartsBetween(text, '\n')) {
    if (line.ends_with('\r')) line.pop_back();
    while (line.ends_with(' ') && !line.ends_with("\\ ")) line.pop_back();
    if (line.starts_with('#')) continue;
    Rule rule{.number = count_++, .is_negated = line.starts_with('!'), .is_for_folders = line.ends_with('/')};
    if (rule.is_for_folders) line.pop_back();
    if (rule.is_negated) line.erase(0, 1);
    rule.is_anchored = line.contains('/');
    rule.parts = PartsBetween(line, '/');
    if (!rule.parts.empty()) rules_[folder + "/"].push_back(std::move(rule));
  }
}

bool IgnoreRules::Excludes(const std::string& path, bool is_folder) const {
  const char* const name = path.c_str() + (path.rfind('/') + 1);
  const Rule* last = nullptr;
  for (std::size_t slash = path.find('/'); slash != std::string::npos; slash = path.find('/', slash + 1)) {
    const auto of_folder = rules_.find(std::string_view(path).substr(0, slash + 1));
    if (of_folder == rules_.end()) continue;
    for (const Rule& rule : of_folder->second | std::views::reverse) {
      if (last != nullptr && rule.number < last->number) break;
      if ((rule.is_for_folders && !is_folder) || fnmatch(rule.parts.back().c_str(), name, 0) != 0) continue;
      if (!rule.is_anchored || MatchesNames(rule.parts, PartsBetween(path.substr(slash + 1), '/'))) last = &rule;
    }
  }
  return last != nullptr && !last->is_negated;
}

}  // namespace grapevine::tools
