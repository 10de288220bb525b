// Text files as editors and shells save them. Pure functions.
#pragma once

#include <string>
#include <string_view>

namespace grapevine::base {

// UTF-8 without a byte-order mark. A text in UTF-16, as PowerShell writes it, is known by its mark; any other is taken
// as it is. Lines that only carriage returns end, as of old Macs, end with line feeds.
std::string DecodeText(std::string text);

// What an editor does not show, or copying has added, and YAML does not take, up to and with `line` (from 1 on): ";
// line 3 is indented with a tab, ..."; empty if there is nothing.
std::string FindInvisibleCause(std::string_view text, int line);

}  // namespace grapevine::base
