// Times as text in UTC. (fmt formats a time point in the local time zone.) Pure functions.
#pragma once

#include <cstdint>
#include <string>

#include "base/executor.h"

namespace grapevine::base {

// These format as "2026-01-31T09:00:00Z". Seconds since 1970 give an empty text outside the years 1 to 9999.
std::string FormatRfc3339(std::int64_t seconds);
std::string FormatRfc3339(WallTime time);
// Formats as "2026-01-31T09:00:00.250Z".
std::string FormatRfc3339Milliseconds(WallTime time);
// Formats as "2026-01-31 09:00 UTC", for messages.
std::string FormatUtcMinute(WallTime time);

}  // namespace grapevine::base
