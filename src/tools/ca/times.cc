#include "ca/times.h"

#include <google/protobuf/util/time_util.h>

#include <cstdint>
#include <string>

#include "base/ascii.h"
#include "base/duration.h"

namespace grapevine::ca {

std::optional<Time> ParseRfc3339(std::string_view text) {
  const auto year = base::ParseNumber<int>(text.substr(0, 4));
  if (!year || text.contains('\0')) return std::nullopt;
  // Protobuf ends the program if an offset moves the time out of the years 1 to 9999.
  if ((*year <= 1 || *year == 9999) && !text.ends_with('Z')) return std::nullopt;
  google::protobuf::Timestamp time;
  if (!google::protobuf::util::TimeUtil::FromString(std::string(text), &time)) return std::nullopt;
  return Time(std::chrono::seconds(time.seconds()));
}

std::optional<Time> ParseTimeFilter(std::string_view text, Time now) {
  if (!text.starts_with('+') && !text.starts_with('-')) {
    return ParseRfc3339(std::string(text) + (text.contains('T') ? "" : "T00:00:00Z"));
  }
  const int sign = base::TakeSign(text) ? -1 : 1;
  if (text.ends_with('d')) {
    const auto days = base::ParseNumber<std::uint32_t>(text.substr(0, text.size() - 1));
    if (!days) return std::nullopt;
    return now + sign * std::chrono::hours(24) * std::int64_t{*days};
  }
  const auto distance = base::ParseDuration(text);
  if (!distance || base::LacksUnit(text)) return std::nullopt;
  return now + sign * std::chrono::duration_cast<std::chrono::seconds>(*distance);
}

}  // namespace grapevine::ca
