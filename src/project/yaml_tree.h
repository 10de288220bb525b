// The YAML and JSON files of a user's project as plain trees of bounded size.
//
// base::LoadYaml keeps aliases as a graph, which may be circular or grow exponentially when it is walked. Here they are
// expanded and counted while the text is parsed. Pure functions. Readers throw YamlError inside ReadYaml, which returns
// it as a value.
#pragma once

#include <cstddef>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "base/result.h"

namespace grapevine::app::project {

inline constexpr std::size_t kMaxYamlBytes = 1 << 20;
inline constexpr std::size_t kMaxYamlDepth = 64;
// These two limits count every copy that an anchor or an alias makes.
inline constexpr std::size_t kMaxYamlValues = 300'000;
inline constexpr std::size_t kMaxExpandedYamlBytes = 16 << 20;

struct YamlError : std::runtime_error {
  YamlError(int at, const std::string& text) : std::runtime_error(text), line(at) {}
  int line;
};

struct YamlNode {
  enum class Kind { kNull, kText, kList, kMap };

  Kind kind = Kind::kNull;
  bool is_quoted = false;
  int line = 1;
  std::string key;  // an element of a list has the key of the list
  std::string text;
  std::vector<YamlNode> children;  // the keys of a map are unique

  explicit operator bool() const { return kind != Kind::kNull; }
  bool is_map() const { return kind == Kind::kMap; }
  bool is_list() const { return kind == Kind::kList; }

  // The functions below take a null node as empty, and throw YamlError if the node is of another kind.
  const YamlNode& operator[](std::string_view name) const;
  const std::vector<YamlNode>& Entries() const;
  const std::string& Text() const;
  std::string TextOr(std::string_view absent) const { return *this ? Text() : std::string(absent); }
  // Reads true and false in the spellings of YAML 1.1 and of Go.
  bool Flag() const;
  // Reads a whole number in the spellings of YAML and of Go: 16, 0x10, 1_000, 1e3.
  std::uint64_t Number(std::uint64_t most) const;
  // Returns the elements that have a value. A single text or map is a list of one.
  std::vector<const YamlNode*> Elements() const;
  std::vector<std::string> Texts() const;

  // Throws "KEY: PROBLEM" with the node's line.
  [[noreturn]] void Fail(const std::string& problem) const;
};

// Returns the first document of `text`, with aliases and merge keys (<<) resolved. A map's own keys win over merged
// ones, and the last of two equal keys counts. kInvalid says "FILE:LINE: ...".
base::Result<YamlNode> ReadYamlTree(const std::string& text, const std::string& file);

// Returns what `read` makes of the file's tree.
template <typename Read>
base::Result<std::invoke_result_t<Read, const YamlNode&>> ReadYaml(const std::string& text, const std::string& file,
                                                                   Read read) {
  const auto tree = ReadYamlTree(text, file);
  if (!tree) return std::unexpected(tree.error());
  try {
    return read(*tree);
  } catch (const YamlError& error) {
    return base::Fail(base::ErrorCode::kInvalid, "{}:{}: {}", file, error.line, error.what());
  }
}

}  // namespace grapevine::app::project
