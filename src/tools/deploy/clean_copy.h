// Copies a project for Node.js, so that its build finds no output of an earlier one. All calls block on the disk.
#pragma once

#include <filesystem>
#include <string>

#include "base/result.h"
#include "deploy/chaincode_files.h"

namespace grapevine::tools {

// Returns the outermost workspace of npm, Yarn or pnpm that has the folder, or else the folder.
std::filesystem::path FindNodeWorkspace(const std::filesystem::path& folder);

// Copies the files of the project in `folder`, its installed libraries and its package manager's settings, but not the
// subfolder `skipped`. The path of a copy is `prefix` followed by that of its original. kIo names the file.
base::Result<void> CopyProject(ChaincodeFiles& project, const std::filesystem::path& folder, const std::string& prefix,
                               const std::filesystem::path& skipped = {});

// Fills the folders above a copy with links to their originals' entries, so that a path such as ../tsconfig.json works.
void LinkSurroundings(const std::filesystem::path& folder, const std::string& prefix);

}  // namespace grapevine::tools
