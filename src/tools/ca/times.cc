#include "ca/times.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "base/ascii.h"
#include "base/duration.h"

namespace grapevine::ca {
namespace {

// A 0 in the pattern stands for any digit.
bool HasShape(std::string_view text, std::string_view pattern) {
  return std::ranges::equal(text, pattern,
                            [](char c, char wanted) { return wanted == '0' ? c >= '0' && c <= '9' : c == wanted; });
}

unsigned DigitsAt(std::string_view text, std::size_t position, std::size_t count = 2) {
  return base::ParseNumber<unsigned>(text.substr(position, count)).value_or(0);
}

std::optional<std::chrono::minutes> ParseHourAndMinute(std::string_view text) {
  if (!HasShape(text, "00:00") || DigitsAt(text, 0) > 23 || DigitsAt(text, 3) > 59) return std::nullopt;
  return std::chrono::hours(DigitsAt(text, 0)) + std::chrono::minutes(DigitsAt(text, 3));
}

}  // namespace

std::optional<Time> ParseRfc3339(std::string_view text) {
  constexpr std::string_view kShape = "0000-00-00T00:00:00";
  if (!HasShape(text.substr(0, kShape.size()), kShape)) return std::nullopt;
  const std::chrono::year_month_day date(std::chrono::year(static_cast<int>(DigitsAt(text, 0, 4))),
                                         std::chrono::month(DigitsAt(text, 5)), std::chrono::day(DigitsAt(text, 8)));
  const auto minutes = ParseHourAndMinute(text.substr(11, 5));
  if (!date.ok() || !minutes || DigitsAt(text, 17) > 59) return std::nullopt;
  const Time local = std::chrono::sys_days(date) + *minutes + std::chrono::seconds(DigitsAt(text, 17));
  std::string_view zone = text.substr(kShape.size());
  if (zone.starts_with('.')) {
    const std::size_t end = zone.find_first_not_of("0123456789", 1);
    if (end == 1 || end == std::string_view::npos) return std::nullopt;
    zone.remove_prefix(end);
  }
  if (zone == "Z") return local;
  if (!zone.starts_with('+') && !zone.starts_with('-')) return std::nullopt;
  const auto offset = ParseHourAndMinute(zone.substr(1));
  if (!offset) return std::nullopt;
  return zone.starts_with('+') ? local - *offset : local + *offset;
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
