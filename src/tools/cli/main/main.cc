// The command `grapevine`. Called by the name `peer`, it is `grapevine peer`.
#include <google/protobuf/stubs/common.h>
#include <openssl/crypto.h>
#if GOOGLE_PROTOBUF_VERSION >= 4022000
#include <absl/log/globals.h>
#else
#include <google/protobuf/stubs/logging.h>
#endif

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/command_line.h"
#include "config/value.h"
#include "crypto/openssl_check.h"
#include "os/crash_guard.h"
#include "os/first_process.h"
#include "os/simulation_memory.h"

// The settings of jemalloc, which the variable MALLOC_CONF can override. Free memory goes back to the system within two
// seconds, also while the program is idle. Each further arena keeps free memory of its own, so only a peer with many
// processors adds some (os/allocator_arenas.h).
extern "C" {
[[gnu::visibility("default"), gnu::used]] const char* malloc_conf =
    "background_thread:true,max_background_threads:1,dirty_decay_ms:2000,narenas:2";
}

#ifdef __OPTIMIZE__
constexpr bool kIsOptimised = true;
#else
constexpr bool kIsOptimised = false;
#endif

namespace {

// Every command follows the variable of grapevine.coreDumps, and `node start` also the key in its file.
bool AsksForCoreDumps() {
  const char* const text = std::getenv("CORE_GRAPEVINE_COREDUMPS");
  return text != nullptr && grapevine::config::ParseBoolean(grapevine::config::CleanVariable(text)).value_or(false);
}

}  // namespace

int main(int argc, char** argv) {
  // No command is exempt: `dev` can have the state of a real channel, and `simulate` a core.yaml with a PIN.
  grapevine::runtime::AllowCoreDumps(AsksForCoreDumps());
  grapevine::runtime::SuperviseIfFirstProcess(argv);
  grapevine::runtime::ReportCrashes("grapevine " GRAPEVINE_VERSION " (" GRAPEVINE_COMMIT ")");
  // A thread that waits for a token is left behind at the end, and may still use OpenSSL while the process exits.
  OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
  if (argc > 1 && std::string_view(argv[1]) == "simulate") grapevine::runtime::TuneForSimulation(argv);
  // What hostile input makes the library say is not for people; the program's own errors are.
#if GOOGLE_PROTOBUF_VERSION >= 4022000
  absl::SetMinLogLevel(absl::LogSeverityAtLeast::kFatal);
#else
  google::protobuf::SetLogHandler(nullptr);
#endif
  if (const auto usable = grapevine::crypto::CheckOpenSsl(); !usable) {
    std::cerr << "Error: " << usable.error().message << '\n';
    return 1;
  }
  std::vector<std::string> arguments(argv + std::min(argc, 1), argv + argc);
  if (argc > 0 && std::filesystem::path(argv[0]).filename() == "peer") arguments.insert(arguments.begin(), "peer");
  return grapevine::tools::RunCommandLine(
      {.version = GRAPEVINE_VERSION, .commit = GRAPEVINE_COMMIT, .is_optimised = kIsOptimised}, std::move(arguments),
      std::cout, std::cerr);
}
