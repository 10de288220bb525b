// Finds what would keep Fabric from packaging, building or starting a chaincode that runs in its developer's folder.
// The files of the package are those that `grapevine peer lifecycle chaincode package` collects. All calls block on the
// disk.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/result.h"

namespace grapevine::app::check {

inline constexpr std::size_t kMaxPackageProblems = 20;

// A chaincode that the network has built.
struct BuiltChaincode {
  std::string package_id;
  std::string source;
  std::string output;
  std::string language{};   // as builder.sh names it
  bool is_service = false;  // Fabric neither builds nor starts it.
  std::vector<std::string> accepted{};
};

// Returns the language that the builder has found, or nothing.
std::string ReadBuiltLanguage(const std::string& output);

// Lets the processes of a chaincode in Node.js list what they load, and print stacks. Call it after each build that
// succeeds.
base::Result<void> TraceImports(const std::string& source, const std::string& output);
// Empties that list, before new processes start.
void ForgetImports(const std::string& output);

// Returns printable texts with the remedy. `network_folder` is left out, since it may lie in the chaincode's folder.
std::vector<std::string> FindPackageProblems(const BuiltChaincode& chaincode, const std::string& network_folder);
// Returns the printable texts of the builder's findings of one kind.
std::vector<std::string> ReadBuildProblems(const BuiltChaincode& chaincode, const std::string& kind);

}  // namespace grapevine::app::check
