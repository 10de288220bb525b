// Finds the shell commands in scripts, Makefiles, package.json files and documents. Pure functions.
#pragma once

#include <string>

#include "project/shell/syntax.h"

namespace grapevine::tools::project {

bool IsDocument(const std::string& path);
// Tells by its name whether a file that is no document may have commands.
bool MayBeScript(const std::string& path);

// Returns the commands of a file, with the lines on which they stand.
ShellNode CommandsOfFile(const std::string& path, std::string text);

}  // namespace grapevine::tools::project
