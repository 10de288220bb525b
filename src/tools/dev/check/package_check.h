// Finds what would keep Fabric from packaging, building or starting a chaincode that runs in its developer's folder.
// The package is that of `grapevine chaincode deploy` if the output folder has its list, and otherwise that of
// `grapevine peer lifecycle chaincode package`. All calls block on the disk.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/result.h"

namespace grapevine::tools::check {

inline constexpr std::size_t kMaxPackageProblems = 20;
// This file of the output folder has a line "file PATH" for each packed file and "needs PATH" for each that the code is
// known to need, or else "problem TEXT" if the folder cannot be packed. The paths are those in the developer's folder.
inline constexpr char kPackageList[] = "/packed";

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
// Tells whether there is such a list, and it lacks the file, which is no library's.
bool IsLeftOutOfPackage(const BuiltChaincode& chaincode, const std::string& file);
// Returns the printable texts of the builder's findings of one kind.
std::vector<std::string> ReadBuildProblems(const BuiltChaincode& chaincode, const std::string& kind);

}  // namespace grapevine::tools::check
