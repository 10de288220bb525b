// YAML and JSON texts as plain trees of bounded size.
//
// LoadYaml keeps aliases as a graph, which may be circular or grow exponentially when it is walked. Here they are
// expanded and counted while the text is parsed. Pure functions. They throw YamlError, which the reader of a file turns
// into a value.
#pragma once

#include <cstddef>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace grapevine::base {

inline constexpr std::size_t kMaxYamlDepth = 64;
// These two limits count every copy that an anchor or an alias makes.
inline constexpr std::size_t kMaxYamlValues = 300'000;
inline constexpr std::size_t kMaxExpandedYamlBytes = 16 << 20;

struct YamlError : std::runtime_error {
  YamlError(int at, const std::string& text, int at_column = 1)
      : std::runtime_error(text), problem(text), line(at), column(at_column) {}
  std::string problem;  // It may quote any bytes of the file, zeros too.
  int line;
  int column;
};

struct YamlNode {
  enum class Kind { kNull, kText, kList, kMap };
  enum class Tag { kNone, kOverride, kReset };  // Compose files have !override and !reset.

  Kind kind = Kind::kNull;
  bool is_quoted = false;
  bool is_key_repeated = false;
  bool is_ambiguous = false;  // The map has this key with another value, too.
  int line = 1;
  int column = 1;
  int key_line = 1;
  int key_column = 1;
  std::string key;  // an element of a list has the key of the list
  std::string text;
  std::vector<YamlNode> children;  // the keys of a map are unique
  Tag tag = Tag::kNone;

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
// ones, and the last of two equal keys counts. A syntax error is a YAML::Exception.
YamlNode ParseYamlTree(const std::string& utf8);
// Returns a part of a parsed tree as text, for a reader that takes text.
std::string WriteYamlTree(const YamlNode& tree);

}  // namespace grapevine::base
