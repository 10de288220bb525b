// The house rules that a program can check. Each function returns findings, one line of text each, empty if all is
// well.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace grapevine::style {

using Findings = std::vector<std::string>;

inline constexpr int kMaxFunctionLines = 70;
inline constexpr int kMaxFileLines = 800;

// `path` is relative to the source folder, as "src/gossip/comm/handshake.cc"; `source` is the file's text.

// Nothing sleeps, tests neither: C++, Go and shell.
Findings CheckSleeping(std::string_view path, std::string_view source);
// Finds sleeps in disguise, dependence on the real time, polling and retries in tests: C++, shell, JavaScript, Go,
// Java and Python.
Findings CheckTiming(std::string_view path, std::string_view source);
// Finds checks that cannot fail, and scripts that pass when they have not run.
Findings CheckIneffectiveChecks(std::string_view path, std::string_view source);
// Libraries that reach the outside through base's interfaces only: no threads, locks, clocks, sockets, files,
// randomness.
Findings CheckOutside(std::string_view path, std::string_view source);
// Functions and files that fit into a head.
Findings CheckLengths(std::string_view path, std::string_view source);
// A block of comment lines does not begin in the middle of a sentence.
Findings CheckComments(std::string_view path, std::string_view source);

// The library of a path ("comm" of src/gossip/comm/handshake.cc), empty outside of src.
std::string_view LibraryOf(std::string_view path);
// Returns "comm/comm.h" for src/gossip/comm/comm.h, and an empty name outside of src and testing.
std::string IncludeNameOf(const std::string& path);
// Returns the names that a source includes in quotes.
std::vector<std::string> QuotedIncludesOf(const std::string& source);

}  // namespace grapevine::style
