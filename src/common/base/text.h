// Explains why a reader refuses a text that looks right in an editor. Pure functions.
#pragma once

#include <string>
#include <string_view>

namespace grapevine::base {

// Tells whether a text has several lines, which only carriage returns separate. A reader of lines must refuse such a
// text, because it would take all of it for one line, which may be a comment.
bool HasOnlyCarriageReturns(std::string_view text);
inline constexpr char kOnlyCarriageReturns[] = "its lines end with CR alone; save it with LF or CRLF";

// Returns what YAML does not take although it looks right, up to and with `line` (from 1 on), such as "; line 3 is
// indented with a tab, ...". The result is empty if there is nothing.
std::string FindInvisibleCause(std::string_view text, int line);

}  // namespace grapevine::base
