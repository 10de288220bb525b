// The command `grapevine`. Called by the name `peer`, it is `grapevine peer`.
#include <google/protobuf/stubs/logging.h>
#include <malloc.h>

#include <algorithm>
#include <filesystem>
#include <iostream>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "app/command_line.h"
#include "runtime/platform/simulation_memory.h"

int main(int argc, char** argv) {
  if (argc > 1 && std::string_view(argv[1]) == "simulate") grapevine::runtime::TuneForSimulation(argv);
  // What hostile input makes the library say is not for people; the program's own errors are.
  google::protobuf::SetLogHandler(nullptr);
#ifdef M_ARENA_MAX
  // glibc would make eight heaps for each processor, and every one keeps what a burst has taken. With fewer than these
  // the event loop and busy workers wait for each other.
  mallopt(M_ARENA_MAX, static_cast<int>(std::thread::hardware_concurrency()) + 2);
#endif
  std::vector<std::string> arguments(argv + std::min(argc, 1), argv + argc);
  if (argc > 0 && std::filesystem::path(argv[0]).filename() == "peer") arguments.insert(arguments.begin(), "peer");
  return grapevine::app::RunCommandLine({.version = GRAPEVINE_VERSION, .commit = GRAPEVINE_COMMIT},
                                        std::move(arguments), std::cout, std::cerr);
}
