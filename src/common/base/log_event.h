// The events to which `grapevine dev` and the simulator react. A log line carries its event as a field, which the
// peer's log does not show: log.With(kEventField, kRefusalEvent).Warn(...).
#pragma once

#include <algorithm>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "base/log.h"

namespace grapevine::base {

inline constexpr char kEventField[] = "event";

inline constexpr char kCallEvent[] = "call";          // An ExecutionObserver or the call's outcome tells of it, too.
inline constexpr char kRefusalEvent[] = "refusal";    // A remote party was refused, and the line says why.
inline constexpr char kElectionEvent[] = "election";  // This peer was elected as a leader.

// Returns the event among a line's fields, from which it borrows; empty if there is none.
inline std::string_view EventOf(std::span<const LogField> fields) {
  const auto field = std::ranges::find(fields, kEventField, &LogField::key);
  return field == fields.end() ? std::string_view() : std::get<std::string>(field->value);
}

}  // namespace grapevine::base
