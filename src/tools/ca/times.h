// The times of a certificate authority's requests. Pure functions.
#pragma once

#include <chrono>
#include <optional>
#include <string_view>

namespace grapevine::ca {

// Certificates count whole seconds, and requests name years that base::WallTime cannot hold.
using Time = std::chrono::sys_seconds;

// Reads "2026-01-31T09:00:00Z", also with a fraction, which is dropped, and with an offset such as +01:00.
std::optional<Time> ParseRfc3339(std::string_view text);
// Reads a time of RFC 3339, a date, or a distance from `now` such as -30d or +2h.
std::optional<Time> ParseTimeFilter(std::string_view text, Time now);

}  // namespace grapevine::ca
