// Keys and values of any content and size, as one printable line of bounded length. Pure functions.
#pragma once

#include <cstddef>
#include <string>
#include <utility>

#include "base/bytes.h"

namespace grapevine::tools {

// Shows UTF-8 as text, with \0, \n or \u001b for control characters, and other bytes as 0x0a1b. A value of more than
// `max_bytes` is cut, and ends with its size.
std::string ShownValue(base::ByteView value, std::size_t max_bytes);
// Shows a key in the same way, but doubles backslashes, as `grapevine state get` takes them.
std::string ShownKey(base::ByteView key, std::size_t max_bytes);
// Shows two values in quotes. Long values are cut to the part where they begin to differ.
std::pair<std::string, std::string> ShownDifference(base::ByteView first, base::ByteView second);

}  // namespace grapevine::tools
