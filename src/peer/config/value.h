// Values of configuration keys, as Go and viper read and print them. Pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/duration.h"
#include "base/result.h"

namespace grapevine::config {

// Errors are kInvalid and read on from the value: "is not a duration such as 10ms, 4s or 1h30m".

using base::FormatDuration;
using base::LacksUnit;
using base::ParseDuration;

// Go's strconv.ParseInt with any base: "20", "-1", "0x14", "0b1_0100", "024" (octal). Whole numbers in YAML's other
// form, too: Helm writes large ones as "1.048576e+08".
base::Result<std::int64_t> ParseInteger(std::string_view text);
// Go's strconv.ParseBool: true, True, TRUE, t, T, 1 and their opposites; nothing else.
base::Result<bool> ParseBoolean(std::string_view text);
// Elements separated by commas or white space; those after a backslash separate nothing.
std::vector<std::string> SplitList(std::string_view text);

// Removes blanks and line ends around a text.
std::string_view Trim(std::string_view text);
// The text of an environment variable without what files with variables leave around it: blanks, carriage returns, and
// quotes around the whole.
std::string CleanVariable(std::string_view text);

// host:port as others dial it: a name, an IPv4 address or an IPv6 address in brackets; port 1 to 65535.
base::Result<void> CheckEndpoint(std::string_view endpoint);
// Whether a well-formed endpoint is an address to listen on, which nobody can dial: 0.0.0.0 or [::].
bool IsUnspecified(std::string_view endpoint);

}  // namespace grapevine::config
