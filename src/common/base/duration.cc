#include "base/duration.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <limits>
#include <optional>

#include "base/ascii.h"

namespace grapevine::base {
namespace {

constexpr std::uint64_t kMaxMagnitude = std::numeric_limits<std::int64_t>::max();

struct Unit {
  std::string_view name;
  std::uint64_t nanoseconds;
};
// A unit whose name is a prefix of another one's comes after it.
constexpr std::array kUnits = {
    Unit{"ns", 1},         Unit{"us", 1'000},        Unit{"\u00b5s", 1'000},    Unit{"\u03bcs", 1'000},
    Unit{"ms", 1'000'000}, Unit{"s", 1'000'000'000}, Unit{"m", 60'000'000'000}, Unit{"h", 3'600'000'000'000},
};

bool IsDigit(char c) { return c >= '0' && c <= '9'; }

// Cuts the digits in front off `text`.
std::string_view TakeDigits(std::string_view& text) {
  const auto end = static_cast<std::size_t>(std::ranges::find_if_not(text, IsDigit) - text.begin());
  const std::string_view digits = text.substr(0, end);
  text.remove_prefix(end);
  return digits;
}

// whole.fraction times `unit`; what is less than a nanosecond is cut off. Nothing: beyond 292 years.
std::optional<std::uint64_t> Scale(std::string_view whole, std::string_view fraction, std::uint64_t unit) {
  std::uint64_t result = 0;
  if (!whole.empty()) {
    const auto [end, error] = std::from_chars(whole.data(), whole.data() + whole.size(), result);
    if (error != std::errc() || result > kMaxMagnitude / unit) return std::nullopt;
  }
  result *= unit;
  for (const char digit : fraction) {
    unit /= 10;
    result += static_cast<std::uint64_t>(digit - '0') * unit;
  }
  return result;
}

// Cuts one number with its unit, as "1.5s", off `text`, in nanoseconds.
std::optional<std::uint64_t> TakeTerm(std::string_view& text) {
  const std::string_view whole = TakeDigits(text);
  std::string_view fraction;
  if (text.starts_with('.')) {
    text.remove_prefix(1);
    fraction = TakeDigits(text);
  }
  if (whole.empty() && fraction.empty()) return std::nullopt;
  const auto end = static_cast<std::size_t>(std::ranges::find_if(text, [](char c) { return c == '.' || IsDigit(c); }) -
                                            text.begin());
  const std::string_view name = text.substr(0, end);
  const auto* const unit = std::ranges::find(kUnits, name, &Unit::name);
  if (unit == kUnits.end()) return std::nullopt;
  text.remove_prefix(end);
  return Scale(whole, fraction, unit->nanoseconds);
}

}  // namespace

Result<Duration> ParseDuration(std::string_view text) {
  const auto no_duration = [] { return Fail(ErrorCode::kInvalid, "is not a duration such as 10ms, 4s or 1h30m"); };
  std::string with_unit(text);
  if (LacksUnit(text)) with_unit += "ns";
  std::string_view rest = with_unit;
  const bool negative = TakeSign(rest);
  if (rest.empty()) return no_duration();
  std::uint64_t total = 0;
  while (!rest.empty()) {
    const auto term = TakeTerm(rest);
    if (!term || *term > kMaxMagnitude - total) return no_duration();
    total += *term;
  }
  const auto magnitude = static_cast<std::int64_t>(total);
  return Duration(negative ? -magnitude : magnitude);
}

bool LacksUnit(std::string_view duration) {
  TakeSign(duration);
  return !duration.empty() && std::ranges::all_of(duration, [](char c) { return IsDigit(c) || c == '.'; });
}

std::string FormatDuration(Duration duration) {
  const bool negative = duration.count() < 0;
  std::uint64_t left = static_cast<std::uint64_t>(duration.count());
  if (negative) left = 0 - left;
  if (left == 0) return "0s";
  std::string text = negative ? "-" : "";
  for (const Unit unit : {Unit{"h", 3'600'000'000'000}, Unit{"m", 60'000'000'000}}) {
    if (left >= unit.nanoseconds) text += fmt::format("{}{}", left / unit.nanoseconds, unit.name);
    left %= unit.nanoseconds;
  }
  for (const Unit unit : {Unit{"s", 1'000'000'000}, Unit{"ms", 1'000'000}, Unit{"us", 1'000}, Unit{"ns", 1}}) {
    if (left < unit.nanoseconds) continue;
    text += fmt::format("{}", left / unit.nanoseconds);
    if (std::uint64_t part = left % unit.nanoseconds; part != 0) {
      // The fraction has as many digits as the unit has zeros; trailing zeros are dropped.
      std::string digits = fmt::format("{}", unit.nanoseconds + part).substr(1);
      digits.erase(digits.find_last_not_of('0') + 1);
      text += "." + digits;
    }
    return text + std::string(unit.name);
  }
  return text;
}

}  // namespace grapevine::base
