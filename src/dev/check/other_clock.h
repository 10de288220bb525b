// The clock under which `grapevine dev --check` executes a transaction again. clock.sh shifts it for each language.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/executor.h"
#include "dev/dev_layout.h"

namespace grapevine::app::check {

// After this time the year, the month, the day, the weekday and the time of day are other ones, in every time zone.
inline constexpr std::chrono::seconds kDateShift = std::chrono::days(403) + std::chrono::seconds(19'397);

// The script begins a line with this text if it cannot shift the date. The rest of the line says why.
inline constexpr std::string_view kSameDateMark = "grapevine-check: ";

struct TimeZone {
  std::string name;
  std::chrono::seconds offset;  // ahead of UTC
};

// Returns a zone in which `time` falls on another day than in a zone with the offset `own`.
TimeZone ZoneWithAnotherDate(base::WallTime time, std::chrono::seconds own);

struct Clock {
  bool is_date_shifted = false;
  bool is_zone_shifted = false;
};

// Returns the script's last arguments, for a transaction that was first executed at `time` on this machine.
std::vector<std::string> ClockArguments(Clock clock, base::WallTime time);

// Adds the script to the builder that WriteNodeFiles has written. It blocks on the disk; kIo names the file.
base::Result<void> WriteClockScript(const DevLayout& layout);

}  // namespace grapevine::app::check
