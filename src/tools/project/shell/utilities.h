// The results of `test`, and of the small utilities with which scripts put names and paths together. Pure functions.
#pragma once

#include <optional>
#include <string>

#include "project/project_files.h"
#include "project/shell/values.h"

namespace grapevine::tools::project {

// Scripts see the project's folder under this path.
inline constexpr std::string_view kShellRoot = "/.outside/.project";

using Truth = std::optional<bool>;  // nothing: only a run would show it

// Returns the normal, absolute form of a path. A path that begins with an unknown value stays relative.
std::string ShellPath(const std::string& folder, const std::string& written);
// Returns the path in the project for a result of ShellPath.
std::optional<std::string> InProject(const std::string& absolute);

// `words` stand between the brackets, and `folder` is the absolute working folder.
Truth EvaluateTest(const Words& words, const ProjectFiles& files, const std::string& folder);

// Returns what a command prints, which is unknown for most programs. Precondition: it has a word.
std::string OutputOf(const Words& words, const std::string& input, const std::string& folder);

}  // namespace grapevine::tools::project
