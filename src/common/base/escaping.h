// Escapes texts for URLs, HTTP headers and shells. Pure functions.
#pragma once

#include <string>
#include <string_view>

namespace grapevine::base {

// Writes every byte as %XX, except ASCII letters, digits and the characters in `kept`. The default suits a value in
// the query of a URL.
std::string PercentEncode(std::string_view text, std::string_view kept = "-._~");
// Replaces each %XX by its byte. A percent sign that begins no such escape stays.
std::string PercentDecode(std::string_view text);

// Returns a text in single quotes, as one word of a POSIX shell.
std::string QuoteForShell(std::string_view text);

}  // namespace grapevine::base
