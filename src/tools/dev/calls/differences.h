// How two executions of one transaction differ, for the chaincode's developer. Pure functions.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/executor.h"
#include "dev/calls/likely_cause.h"
#include "endorsement/execution.h"

namespace grapevine::tools {

// All texts are printable, and their length is bounded.
struct Difference {
  std::string what;  // "write of 'asset7' in basic", "response"
  std::string first;
  std::string second;
};

struct Differences {
  std::vector<Difference> list{};  // empty: the executions agree
  std::size_t left_out = 0;
  std::string cause{};            // with the remedy; empty unless it is confirmed
  Cause guess = Cause::kUnknown;  // from the values
};

// Compares writes, event, response and reads. `now` helps to recognise times among the values.
Differences Compare(const endorsement::Execution& first, const endorsement::Execution& second, base::WallTime now);

// Returns indented lines for the terminal, in which the executions have the given names.
std::string DifferenceLines(const Differences& differences, const std::string& first_name,
                            const std::string& second_name);

}  // namespace grapevine::tools
