#include "project/shell/command.h"

#include <algorithm>

#include "project/shell/utilities.h"

namespace grapevine::tools::project {

bool ScriptCommand::Has(std::string_view word) const { return std::ranges::find(words, word) != words.end(); }

Words ScriptCommand::Options(std::initializer_list<std::string_view> names) const {
  Words values;
  for (std::size_t i = 1; i < words.size(); ++i) {
    const std::size_t equals = words[i].find('=');
    if (!IsOneOf(std::string_view(words[i]).substr(0, equals), names)) continue;
    if (equals != std::string::npos) {
      values.push_back(words[i].substr(equals + 1));
    } else if (i + 1 < words.size()) {
      values.push_back(words[i + 1]);
    }
  }
  return values;
}

std::string ScriptCommand::Option(std::initializer_list<std::string_view> names) const {
  const Words values = Options(names);
  return values.empty() ? "" : values.back();
}

std::string ScriptCommand::Variable(const std::string& name) const {
  return variables.contains(name) ? variables.at(name) : "";
}

std::optional<std::string> ScriptCommand::Locate(const std::string& written,
                                                 const std::function<bool(const std::string&)>& exists) const {
  if (written.empty()) return std::nullopt;
  std::string tail = ShellPath(folder, written);
  if (tail.size() > kMaxProjectPath) return std::nullopt;
  if (auto path = InProject(tail); path && exists(*path)) return path;
  for (; !tail.empty(); tail = CutAt(tail, '/').second) {
    if (tail.starts_with('/')) continue;
    for (const std::string& start : FoldersAbove(place.file)) {
      if (exists(JoinPath(start, tail))) return JoinPath(start, tail);
    }
  }
  return std::nullopt;
}

}  // namespace grapevine::tools::project
