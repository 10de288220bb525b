// Values of a scenario file with their places, for the readers of this library: each says what is wrong, where, and
// what would be right.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/executor.h"
#include "base/yaml_tree.h"

namespace grapevine::scenario {

// The tree must outlive its values. Their functions throw base::YamlError.
class YamlValue {
 public:
  // Errors name `key`, and the place of the node's own key if it is the entry of a map.
  YamlValue(const base::YamlNode& node, std::string key, bool is_entry = false)
      : node_(&node), key_(std::move(key)), is_entry_(is_entry) {}

  const std::string& key() const { return key_; }
  const base::YamlNode& node() const { return *node_; }
  bool is_map() const { return node_->is_map(); }
  bool is_scalar() const { return node_->kind == base::YamlNode::Kind::kText; }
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
  const base::YamlNode* node_;
  std::string key_;
  bool is_entry_;
};

}  // namespace grapevine::scenario
