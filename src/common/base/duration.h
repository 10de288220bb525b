// Durations as Go writes them in configurations. Pure functions.
#pragma once

#include <string>
#include <string_view>

#include "base/executor.h"
#include "base/result.h"

namespace grapevine::base {

// Go's time.ParseDuration: "1h2m3.5s", "1500us", "1500µs", "-1s"; a plain number is nanoseconds, as viper has it.
// kInvalid reads on from the value: "is not a duration such as 10ms, 4s or 1h30m".
Result<Duration> ParseDuration(std::string_view text);
// Whether a duration is a plain number.
bool LacksUnit(std::string_view duration);
// The shortest text that ParseDuration reads as the same: "1m30s", "1.5s", "10ms", "0s".
std::string FormatDuration(Duration duration);

}  // namespace grapevine::base
