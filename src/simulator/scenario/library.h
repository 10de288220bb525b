// The scenarios that come with the program: src/simulator/scenario/library/*.yaml, compiled in.
#pragma once

#include <span>
#include <string_view>

namespace grapevine::scenario {

struct LibraryScenario {
  std::string_view name;  // the file's name without .yaml
  std::string_view text;
};

// Returns the scenarios in order of name.
std::span<const LibraryScenario> Library();

// Returns the text of packaging/core.yaml, which a new installation has.
std::string_view PackagedCoreYaml();

}  // namespace grapevine::scenario
