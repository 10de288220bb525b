// Texts and values that others wrote, for people at a terminal.
//
// Pure functions.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "base/bytes.h"

namespace grapevine::tools {

// UTF-8 without other control characters than tabs and line feeds.
bool IsText(base::ByteView bytes);
// One line of UTF-8 that changes nothing on a terminal: control characters, and those that turn the direction of
// writing, become \n, \t or \u001b.
std::string Printable(base::ByteView text);
// Does the same, but keeps line feeds and tabs.
std::string PrintableLines(base::ByteView text);
// An entry `name` if the bytes are text, else one `name`Base64.
void AddBytes(base::ByteView bytes, const std::string& name, nlohmann::json& description);
// A key of the world state as `grapevine state get` takes it: \0 for a zero byte, \\ for a backslash.
std::string TypedKey(base::ByteView key);
// Reverses TypedKey. kInvalid explains the form.
base::Result<std::string> ParseTypedKey(base::ByteView typed);
// JSON for --json, in ASCII: what does not belong on a terminal is escaped there, too. Here and below, bytes that are
// no UTF-8 become U+FFFD.
std::string PrintableJson(const nlohmann::json& value);
// Formats JSON on one line, for programs.
std::string CompactJson(const nlohmann::json& value);
// Returns a JSON text with a member in each line. Precondition: its texts are UTF-8, as in answers of a node.
std::string IndentedJson(const nlohmann::json& value);

}  // namespace grapevine::tools
