// Reads JSON objects as Go does, because validation codes depend on it: numbers must fit a double, and values nest up
// to 10,000 deep. A value in CouchDB must also be a strict object, as Go's encoding/json/v2 demands.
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

// Appends the text of a name or string to `out`, in UTF-8 and without escapes. Returns false if it has invalid UTF-8 or
// half a surrogate pair, each of which becomes U+FFFD.
bool AppendJsonText(base::ByteView token_text, std::string& out);

// Returns the names of its members, duplicates included, or nothing if `text` is no object.
std::optional<std::vector<std::string>> JsonObjectMembers(base::ByteView text);

// Returns whether `text` is an object in which all texts are Unicode, and no object has a name twice.
bool IsStrictJsonObject(base::ByteView text);

}  // namespace grapevine::state
