// The command `grapevine`. Called by the name `peer`, it is `grapevine peer`.
#include <google/protobuf/stubs/logging.h>

#include <algorithm>
#include <filesystem>
#include <iostream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "app/command_line.h"
#include "app/main/heaps.h"
#include "runtime/platform/simulation_memory.h"

int main(int argc, char** argv) {
  const bool is_simulation = argc > 1 && std::string_view(argv[1]) == "simulate";
  if (is_simulation) grapevine::runtime::TuneForSimulation(argv);
  grapevine::app::TuneHeaps(is_simulation);
  // What hostile input makes the library say is not for people; the program's own errors are.
  google::protobuf::SetLogHandler(nullptr);
  std::vector<std::string> arguments(argv + std::min(argc, 1), argv + argc);
  if (argc > 0 && std::filesystem::path(argv[0]).filename() == "peer") arguments.insert(arguments.begin(), "peer");
  return grapevine::app::RunCommandLine({.version = GRAPEVINE_VERSION, .commit = GRAPEVINE_COMMIT},
                                        std::move(arguments), std::cout, std::cerr);
}
