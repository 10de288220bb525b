// Reads a file of `grapevine state load`. It gets entries with keys, or an error with a cause.
#include "dev/control/state_file.h"
#include "target.h"

namespace grapevine::fuzz {

std::vector<std::string> Seeds() {
  return {R"({"a": "text", "b": {"size": [1, 2.5, null]}})", R"({"keys": [{"key": "a", "value": "b"}]})"};
}

bool Fuzz(std::string_view input) {
  const auto entries = app::ParseStateFile(std::string(input), "");
  if (!entries) {
    Require(!entries.error().message.empty(), "a refusal has a cause");
    return false;
  }
  for (const app::StateFileEntry& entry : *entries) Require(!entry.key.empty(), "each entry has a key");
  return true;
}

}  // namespace grapevine::fuzz
