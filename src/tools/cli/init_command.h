// `grapevine dev init`: reads the project in a folder and writes its grapevine-dev.yaml. It blocks on the disk.
#pragma once

#include <cstddef>
#include <ostream>
#include <string>

#include "base/result.h"
#include "cli/command_context.h"
#include "project/project_files.h"

namespace grapevine::tools::project {

inline constexpr std::size_t kMaxProjectEntries = 500'000;

struct InitOptions {
  std::string folder = ".";
  std::string source{};  // the configtx.yaml or Fablo file; empty: it is searched
  bool overwrites = false;
  bool only_prints = false;
  std::string keys_folder{};
  std::string after_start{};
};

// Lists a project's regular files. It follows no links, and skips hidden folders and those of libraries and output.
base::Result<ProjectFiles> ListProject(const std::string& folder);

// An existing file with other content stays unless `overwrites` is set.
base::Result<void> InitProject(const InitOptions& options, std::ostream& out);

void AddInitCommand(CLI::App& dev, CommandContext& context);

}  // namespace grapevine::tools::project
