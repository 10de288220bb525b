// Reads a file of `grapevine state load`. It gets entries with keys, or an error with a cause.
#include "dev/control/state_file.h"
#include "target.h"

namespace grapevine::fuzz {

std::vector<std::string> Seeds() {
  return {R"({"a": "text", "b": {"size": [1, 2.5, null]}})", R"({"keys": [{"key": "a", "value": "b"}]})",
          R"({"documentsRead": 1, "entries": [{"key": "a", "value": "b"}], "bookmark": "c"})",
          R"({"channel": "c", "chaincode": "d", "key": "a", "exists": true, "value": "b"})"};
}

bool Fuzz(std::string_view input) {
  const auto file = tools::ParseStateFile(std::string(input), "");
  if (!file) {
    Require(!file.error().message.empty(), "a refusal has a cause");
    return false;
  }
  for (const tools::StateFileEntry& entry : file->entries) Require(!entry.key.empty(), "each entry has a key");
  return true;
}

}  // namespace grapevine::fuzz
