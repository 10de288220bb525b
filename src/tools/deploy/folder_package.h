// Collects the files of the package that `chaincode deploy` makes of a folder, and that `dev --check` inspects.
//
// Git says which files belong to the project. A project for Node.js is built in a clean copy of them, because peers
// compile nothing of it, and the package gets all that the build leaves there. docs/develop/packages.md has the rules.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "base/result.h"
#include "client/package_archive.h"
#include "client/waiter.h"
#include "dev/check/package_check.h"

namespace grapevine::tools {

inline constexpr char kPackCommand[] = "dev-pack";

struct FolderPackage {
  std::string type{};  // This and the path are for metadata.json.
  std::string path{};
  PackedFiles files{};
  std::set<std::string> brought_back{};  // These files are named as !PATTERN in .grapevineignore.
  check::BuiltChaincode built{};         // Its output folder has the builder, its findings and the package's list.
  std::string clean_copy{};              // For Node.js, this folder has the built files and the libraries.
};

// Both folders are absolute and without links. `scratch` is empty, and the caller removes it. `say` gets the build's
// output, and what is left out. Blocks on the disk and on the build; a failed build is kInvalid.
base::Result<FolderPackage> PackFolder(const std::string& folder, const std::string& scratch, Waiter& waiter,
                                       const std::function<void(const std::string& line)>& say);

// Runs `grapevine dev-pack FOLDER OUTPUT`, which writes the package's list into a network's output folder. If the
// folder cannot be packed, the list says why.
base::Result<void> ListFolderPackage(const std::string& folder, const std::string& output);

}  // namespace grapevine::tools
