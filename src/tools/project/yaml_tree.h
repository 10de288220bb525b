// Reads the YAML and JSON files of a user's project. Pure functions. Readers throw YamlError inside ReadYaml, which
// returns it as a value.
#pragma once

#include <cstddef>
#include <string>
#include <type_traits>

#include "base/result.h"
#include "base/yaml_tree.h"
#include "client/printable.h"

namespace grapevine::tools::project {

using base::YamlError;
using base::YamlNode;

inline constexpr std::size_t kMaxYamlBytes = 1 << 20;

// Decodes and parses the text. kInvalid says "FILE:LINE: ...".
base::Result<YamlNode> ReadYamlTree(const std::string& text, const std::string& file);

// Returns what `read` makes of the file's tree.
template <typename Read>
base::Result<std::invoke_result_t<Read, const YamlNode&>> ReadYaml(const std::string& text, const std::string& file,
                                                                   Read read) {
  GRAPEVINE_ASSIGN(const auto& tree, ReadYamlTree(text, file));
  try {
    return read(tree);
  } catch (const YamlError& error) {
    return base::Fail(base::ErrorCode::kInvalid, "{}:{}: {}", file, error.line, Printable(error.problem));
  }
}

}  // namespace grapevine::tools::project
