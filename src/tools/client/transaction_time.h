// The time that a client states in a transaction. Pure functions.
#pragma once

#include <chrono>
#include <string_view>

#include "base/result.h"

namespace grapevine::tools {

// A transaction's timestamp reaches years that base::WallTime cannot hold.
using TransactionTime = std::chrono::sys_time<std::chrono::microseconds>;

// Reads a time of RFC 3339, a date, which means its midnight in UTC, or a distance from `now` such as +30d or -2h.
// kInvalid for any other text, and outside the years 1 to 9999.
base::Result<TransactionTime> ParseTransactionTime(std::string_view text, std::chrono::sys_seconds now);

}  // namespace grapevine::tools
