// Lists the project's own files. It needs no git, so that it works in a source archive.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace grapevine::style {

// Returns the files and folders below `root`, relative to it and sorted. It leaves out .git, CMake's build folders and
// what the file .gitignore in `root` names. Patterns with `!` or `**` are not supported.
std::vector<std::string> ProjectPaths(const std::filesystem::path& root);

// Returns the content of a file, or an empty string if it cannot be read.
std::string TextOf(const std::filesystem::path& path);

}  // namespace grapevine::style
