// Tells JSON objects from other values exactly as Go's encoding/json does, because validation codes depend on it: text
// need not be UTF-8 and escapes may name half a character, but numbers must fit a double and values nest up to 10,000
// deep.
//
// Pure functions, any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"

namespace grapevine::state {

// One piece of a JSON text.
struct JsonToken {
  enum class Kind : std::uint8_t { kObject, kArray, kEnd, kName, kString, kNumber, kTrue, kFalse, kNull };

  Kind kind = Kind::kNull;
  std::size_t depth = 0;  // the objects and arrays around it
  base::ByteView text{};  // a number, or what stands between the quotes of a name or string, escapes included
  double number = 0;      // a number's value; 0 if it is too small for a double
};

// Passes the tokens of `text` to `take`, in order. Returns false as soon as `take` does, or `text` proves no object.
bool ReadJsonObject(base::ByteView text, const std::function<bool(const JsonToken&)>& take);

// Takes an escape such as \n or \u00e4 off the front of `text`, and returns the UTF-16 unit that it stands for. Returns
// nothing, and takes nothing, if there is no valid escape.
std::optional<std::uint32_t> TakeJsonEscape(base::ByteView& text);

// The names of its members, duplicates included; nothing if `text` is no object. In the names each byte beyond ASCII,
// and each escape of such a character, stands as 0xff.
std::optional<std::vector<std::string>> JsonObjectMembers(base::ByteView text);

}  // namespace grapevine::state
