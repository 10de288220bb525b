#include "query/number.h"

#include <fmt/format.h>

#include <charconv>
#include <cmath>
#include <cstddef>

namespace grapevine::query {

using base::ByteView;

namespace {

// Numbers from this size on are written with an exponent, and are no longer integers.
constexpr double kExponentFrom = 1e21;
constexpr double kExponentBelow = 1e-6;
// Doubles hold all whole numbers below this size.
constexpr double kRoundedFrom = 0x1p53;
constexpr double kIntegersBelow = 1e37;

double ToDouble(ByteView text) {
  double value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value);  // what is too small for a double is 0
  return value;
}

// Writes the shortest text that is read as the same double, as Go does.
void WriteDouble(double value, std::string& out) {
  char buffer[32];
  const auto end = std::to_chars(buffer, buffer + sizeof buffer, value, std::chars_format::scientific).ptr;
  ByteView text(buffer, end);
  if (text.starts_with('-')) {
    out += '-';
    text.remove_prefix(1);
  }
  const std::size_t e = text.find('e');
  int exponent = 0;
  std::from_chars(text.data() + e + (text[e + 1] == '+' ? 2 : 1), text.data() + text.size(), exponent);
  if (std::abs(value) < kExponentBelow || std::abs(value) >= kExponentFrom) {
    out += fmt::format("{}e{:+}", text.substr(0, e), exponent);
    return;
  }
  std::string digits(1, text[0]);
  if (e > 2) digits += text.substr(2, e - 2);
  if (exponent < 0) {
    out += "0." + std::string(static_cast<std::size_t>(-exponent - 1), '0') + digits;
    return;
  }
  const auto whole = static_cast<std::size_t>(exponent) + 1;  // digits before the point
  if (digits.size() <= whole) {
    out += digits + std::string(whole - digits.size(), '0');
  } else {
    out += digits.substr(0, whole) + '.' + digits.substr(whole);
  }
}

}  // namespace

Number ReadAskedNumber(ByteView text) {
  Number number{.value = ToDouble(text), .is_integer = text.find_first_of(".eE") == ByteView::npos};
  if (FitsInteger(number) && std::abs(number.value) >= kRoundedFrom) {
    Integer integer = 0;
    for (const char digit : text.substr(number.value < 0 ? 1 : 0)) integer = integer * 10 + (digit - '0');
    return FromInteger(number.value < 0 ? -integer : integer);
  }
  // CouchDB's parser multiplies the two parts of the smallest numbers if they have no point: 5e-324 becomes 0.0.
  if (std::fpclassify(number.value) == FP_SUBNORMAL && text.find('.') == ByteView::npos) {
    const std::size_t e = text.find_first_of("eE");
    number.value = ToDouble(text.substr(0, e)) * std::pow(10.0, ToDouble(text.substr(e + 1)));
  }
  return number;
}

Number ReadStoredNumber(ByteView text) {
  const double value = ToDouble(text);
  if (std::abs(value) < kRoundedFrom && std::fpclassify(value) != FP_SUBNORMAL) {
    return {.value = value, .is_integer = std::trunc(value) == value};
  }
  std::string sent;
  WriteDouble(value, sent);
  return ReadAskedNumber(sent);
}

void WriteNumber(const Number& number, std::string& out) {
  if (number.value == 0) {
    out += number.is_integer ? "0" : "0.0";
  } else {
    WriteDouble(number.value, out);
  }
}

bool FitsInteger(const Number& number) { return number.is_integer && std::abs(number.value) < kIntegersBelow; }

Integer ToInteger(const Number& number) {
  return static_cast<Integer>(number.value) + static_cast<Integer>(number.excess);
}

Number FromInteger(Integer integer) {
  const auto value = static_cast<double>(integer);
  return {.value = value, .is_integer = true, .excess = static_cast<double>(integer - static_cast<Integer>(value))};
}

bool LeavesRest(const Number& number, const Number& divisor, const Number& rest) {
  if (!FitsInteger(number) || !FitsInteger(divisor)) {
    return std::abs(divisor.value) > std::abs(number.value) ? number == rest
                                                            : std::fmod(number.value, divisor.value) == rest.value;
  }
  return FromInteger(ToInteger(number) % ToInteger(divisor)) == rest;
}

}  // namespace grapevine::query
