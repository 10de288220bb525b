// A command of a project's scripts, with the values that its variables have there. Pure functions.
#pragma once

#include <functional>
#include <initializer_list>
#include <optional>
#include <set>
#include <string>

#include "project/evidence.h"
#include "project/project_files.h"
#include "project/shell/values.h"

namespace grapevine::tools::project {

struct ScriptCommand {
  Place place;
  Words words;                 // The first one is the program without its folder; `docker compose` is "docker-compose".
  std::string folder;          // the working folder, as ShellPath returns it
  ShellVariables variables{};  // those that the program reads
  std::set<std::string> doubtful{};  // the words that depend on an unknown condition

  bool Has(std::string_view word) const;
  // Returns the values of "NAME VALUE" and "NAME=VALUE".
  Words Options(std::initializer_list<std::string_view> names) const;
  // Returns the last of these values, or an empty text.
  std::string Option(std::initializer_list<std::string_view> names) const;
  std::string Variable(const std::string& name) const;
  // Finds the path in the project that a word means. The working folder may be another one than assumed, and the path
  // may be that of a container, so its longest tail counts that exists beside the script or above it.
  std::optional<std::string> Locate(const std::string& written,
                                    const std::function<bool(const std::string&)>& exists) const;
};

}  // namespace grapevine::tools::project
