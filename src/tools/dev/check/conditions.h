// The conditions under which `grapevine dev --check` executes a transaction again. clock.sh applies them to each
// language.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "base/executor.h"
#include "dev/dev_layout.h"

namespace grapevine::tools::check {

// After this time the year, the month, the day, the weekday and the time of day are other ones, in every time zone.
inline constexpr std::chrono::seconds kDateShift = std::chrono::days(403) + std::chrono::seconds(19'397);

// The script begins a line with this text if it cannot shift the date. The rest of the line says why.
inline constexpr std::string_view kSameDateMark = "grapevine-check: ";
// A process writes this text, the transaction's id and an event's name when a later event replaces that one.
inline constexpr std::string_view kReplacedEventMark = "grapevine-check-event: ";

inline constexpr char kOtherMspId[] = "AnotherMSP";

struct TimeZone {
  std::string name;
  std::chrono::seconds offset;  // ahead of UTC
};

// Returns a zone in which `time` falls on another day than in a zone with the offset `own`.
TimeZone ZoneWithAnotherDate(base::WallTime time, std::chrono::seconds own);

// The default values make a process differ from the peer's in every way.
struct Conditions {
  bool is_clock_stopped = false;  // at the time of the first execution; otherwise it runs kDateShift ahead
  bool has_other_zone = true;
  bool has_other_locale = true;
  bool has_other_host = true;
  bool has_only_fabric_variables = true;
  bool has_empty_folder = true;      // for temporary files
  bool has_other_peer = true;        // Its MSP id is kOtherMspId.
  std::string_view traced_access{};  // The process lists where it uses this "COLLECTION/KEY", or sets an "event".
};

// Returns the script's last arguments, for a transaction that was first executed at `time` on this machine.
std::vector<std::string> ConditionArguments(const Conditions& conditions, base::WallTime time,
                                            const std::string& empty_folder);

// Tells whether a process keeps this variable of the shell although it has only Fabric's.
bool IsKeptVariable(std::string_view name);

// Adds the scripts to the builder that WriteNodeFiles has written. It blocks on the disk; kIo names the file.
base::Result<void> WriteClockScript(const DevLayout& layout);

}  // namespace grapevine::tools::check
