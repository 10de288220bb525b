// Writes the project of `grapevine dev new`: a folder of examples/starters, with a copy of its test library.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/result.h"

namespace grapevine::tools::project {

struct StarterFile {
  std::string_view language;
  std::string_view path;
  std::string_view text;
};

// Returns the files that cmake/GrapevineStarters.cmake has put into the program.
std::span<const StarterFile> StarterFiles();

// Creates the folder if necessary, and blocks on the disk. If the folder has an entry that the project has too, nothing
// is written: kInvalid. After kIo the new files are removed.
base::Result<void> WriteStarter(const std::string& folder, const std::string& language);

}  // namespace grapevine::tools::project
