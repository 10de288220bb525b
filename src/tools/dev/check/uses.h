// Finds where a chaincode's own code uses the clock, random numbers, connections, or files that its package lacks.
//
// A process of `grapevine dev --check` lists each use in a line: "clock", "random", "connection" or "file", the file's
// path, and the stack from the inside out, all separated by tabs. A frame is /FILE:LINE, or a name in a library.
// A line with "key" stands for a generated key, and one with "returned" for an error that a contract has returned.
// A line with "hint" has a topic in the place of the path. It gives no warning, but a line for another finding:
// "zone", "order", "clock" and "random" for a confirmed cause, and "access" for Conditions::traced_access.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "dev/check/findings.h"
#include "dev/check/package_check.h"

namespace grapevine::tools::check {

struct Use {
  Finding finding;
  std::string cause;  // It explains a difference by this use.
  bool is_at_start = false;
  std::string muted_place{};  // This FILE:LINE is set if the use gets no warning, as when that line is accepted.
};

// Returns the first use of each kind, and then the muted ones. The first `start_bytes` of the list are from before the
// first transaction, where only files count. Those in `temporary_folder` never do. It blocks on the disk, to read the
// chaincode's source.
std::vector<Use> FindUses(std::string_view list, std::size_t start_bytes, const BuiltChaincode& chaincode,
                          const std::string& temporary_folder);

using Hints = std::map<std::string, std::vector<std::string>>;  // Each topic has its places as FILE:LINE.

// Returns the first places of each topic. It blocks on the disk, as FindUses does.
Hints FindHints(std::string_view list, const BuiltChaincode& chaincode);
// Returns a sentence to append to a finding's text, or nothing if these topics have no place.
std::string DescribeHints(const Hints& hints, std::initializer_list<const char*> topics);

}  // namespace grapevine::tools::check
