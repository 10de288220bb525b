// Values of a scenario file with their places, for the readers of this room: each says what is wrong, where, and what
// would be right.
#pragma once

#include <yaml-cpp/yaml.h>

#include <cstdint>
#include <functional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/executor.h"

namespace grapevine::scenario {

// What is wrong with a file. Thrown by the readers, caught where the file is read.
class Complaint : public std::runtime_error {
 public:
  Complaint(const YAML::Mark& mark, const std::string& text)
      : std::runtime_error(text), line_(mark.line + 1), column_(mark.column + 1) {}
  int line() const { return line_; }  // counts from 1
  int column() const { return column_; }

 private:
  int line_;
  int column_;
};

class YamlValue {
 public:
  // `key`: what stands before it, for messages, and where.
  YamlValue(const YAML::Node& node, std::string key, const YAML::Mark& mark)
      : node_(node), key_(std::move(key)), mark_(mark) {}

  const std::string& key() const { return key_; }
  const YAML::Node& node() const { return node_; }
  bool is_map() const { return node_.IsMap(); }
  bool is_scalar() const { return node_.IsScalar(); }
  // "KEY: TEXT", with the place.
  [[noreturn]] void Fail(const std::string& text) const;

  std::string Text() const;
  bool YesOrNo() const;
  std::uint64_t Count(std::uint64_t least, std::uint64_t most) const;
  // 80ms, 5s, 1m30s.
  base::Duration Time(base::Duration least, base::Duration most) const;
  // 20 kB, 1.5MB.
  std::uint64_t Bytes(std::uint64_t least, std::uint64_t most) const;
  // 100 Mbit/s, 10 MB/s; in bytes per second.
  std::uint64_t Rate() const;
  // 0.5%, less than a hundred; in millionths.
  std::uint32_t Share() const;
  // A list, or one element by itself.
  std::vector<YamlValue> Elements() const;
  // A list of words, or one of them; not empty.
  std::vector<std::string> Words() const;
  // Keys and values in their order; none stands twice.
  std::vector<YamlValue> Entries() const;

  struct Field {
    std::string_view key;
    std::function<void(const YamlValue&)> read;
  };
  // A map that has no other keys than these.
  void Fields(const std::vector<Field>& fields) const;

 private:
  YAML::Node node_;
  std::string key_;
  YAML::Mark mark_;
};

}  // namespace grapevine::scenario
