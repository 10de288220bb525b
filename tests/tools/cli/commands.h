// What the tests of the commands share.
#pragma once

#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <utility>

#include "support/paths.h"
#include "support/scratch_folder.h"

namespace grapevine::tools {

inline const std::filesystem::path kRecordedNetwork = testing::TestData() / "fabric-2.5.5";

// What a command returned and printed.
struct Outcome {
  int status = 0;
  std::string out;
  std::string err;
};

inline std::string ContentOf(const std::filesystem::path& file) {
  std::ostringstream text;
  text << std::ifstream(file, std::ios::binary).rdbuf();
  return std::move(text).str();
}

using test::ScratchFolder;

}  // namespace grapevine::tools
