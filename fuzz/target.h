// A fuzz target defines Fuzz and Seeds, and target.cc connects them to libFuzzer.
#pragma once

#include <cstdio>
#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

namespace grapevine::fuzz {

// Checks the target's properties for one input. Returns whether the code under test has accepted the input, so that the
// checks behind the parser have run.
bool Fuzz(std::string_view input);
// Returns inputs to start from. The program fails unless all are accepted, so they cannot become outdated unnoticed.
// It writes them into the folder that GRAPEVINE_FUZZ_CORPUS names.
std::vector<std::string> Seeds();

template <typename Condition>
void Require(const Condition& condition, const char* property) {
  if (condition) return;
  std::fprintf(stderr, "violated: %s\n", property);
  std::abort();
}

// An input may have several parts. Each ends with the line "==", which survives more mutations than a length would.
std::string JoinParts(const std::vector<std::string>& parts);
// Removes the first part from `input`. Missing parts are empty.
std::string TakePart(std::string_view& input);

// Empties this process's temporary folder, and returns its path. A normal exit removes it.
std::string EmptyFolder();
// Creates missing folders too.
void WriteFile(const std::string& path, std::string_view content);

}  // namespace grapevine::fuzz
