// Reads the files of `grapevine state load` (docs/develop/testing.md#setting-state). Pure functions.
#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <string_view>

#include "base/result.h"

namespace grapevine::tools {

// A file can become one transaction, which must fit into a gRPC message of 100 MB.
inline constexpr std::size_t kMaxStateFileBytes = std::size_t{64} << 20;

struct StateFileEntry {
  std::string collection{};  // It is empty for a public key.
  std::string key{};
  std::string value{};  // An empty value deletes the key.

  friend bool operator==(const StateFileEntry&, const StateFileEntry&) = default;
};

// Each stage of a load takes entries off the front, which frees their memory.
using StateFileEntries = std::deque<StateFileEntry>;

struct StateFile {
  StateFileEntries entries{};
  std::string warning{};  // It says what the file lacks, or what of it is not loaded.
};

// Takes what `state list`, `query` or `get` prints with --json, or an object of keys and values. Entries without a
// collection get `collection`, or else the one that the file names. kInvalid names the entry or the line.
base::Result<StateFile> ParseStateFile(std::string text, const std::string& collection);

// Returns "entry 3 ('asset7')" for the index 2.
std::string NameStateEntry(std::size_t index, std::string_view key);

}  // namespace grapevine::tools
