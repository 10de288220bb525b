#include "config/value.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <cmath>
#include <limits>
#include <optional>
#include <utility>

#include "base/ascii.h"

namespace grapevine::config {
namespace {

using base::ErrorCode;
using base::Fail;
using base::Result;

constexpr std::uint64_t kMaxMagnitude = std::numeric_limits<std::int64_t>::max();

// Digits of a base with Go's underscores, which stand between digits (or behind the prefix) only.
std::optional<std::uint64_t> ParseDigits(std::string_view text, int number_base, bool has_prefix) {
  std::string digits;
  bool after_digit = has_prefix;
  for (const char c : text) {
    if (c == '_' && !after_digit) return std::nullopt;
    after_digit = c != '_';
    if (c != '_') digits += c;
  }
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), value, number_base);
  if (!after_digit || error != std::errc() || end != digits.data() + digits.size()) return std::nullopt;
  return value;
}

std::optional<std::int64_t> ParseWholeFloat(std::string_view text) {
  constexpr double kMostExact = 1LL << 53;
  double value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  const bool is_whole = error == std::errc() && end == text.data() + text.size() && std::trunc(value) == value;
  if (!is_whole || std::abs(value) > kMostExact) return std::nullopt;
  return static_cast<std::int64_t>(value);
}

bool IsHostCharacter(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '_'; }

// Labels of letters, digits, - and _ with single dots between them.
bool IsHostName(std::string_view host) {
  if (host.empty() || host.starts_with('.') || host.find("..") != std::string_view::npos) return false;
  return std::ranges::all_of(host, [](char c) { return IsHostCharacter(c) || c == '.'; });
}

bool IsBracketedAddress(std::string_view host) {
  if (host.size() < 4 || !host.starts_with('[') || !host.ends_with(']')) return false;
  const std::string_view address = host.substr(1, host.size() - 2);
  const std::string_view digits = address.substr(0, address.find('%'));  // a zone may follow
  return std::ranges::count(digits, ':') >= 2 && std::ranges::all_of(digits, [](char c) {
           return std::isxdigit(static_cast<unsigned char>(c)) != 0 || c == ':' || c == '.';
         });
}

}  // namespace

Result<std::int64_t> ParseInteger(std::string_view text) {
  std::string_view rest = text;
  const bool negative = base::TakeSign(rest);
  int number_base = 10;
  if (rest.size() > 1 && rest[0] == '0') {
    const char letter = static_cast<char>(std::tolower(static_cast<unsigned char>(rest[1])));
    number_base = letter == 'x' ? 16 : letter == 'b' ? 2 : 8;
    rest.remove_prefix(letter == 'x' || letter == 'b' || letter == 'o' ? 2 : 1);
  }
  const auto value = ParseDigits(rest, number_base, number_base != 10);
  if (const auto whole = ParseWholeFloat(text); !value && whole) return *whole;
  if (!value || *value > kMaxMagnitude) return Fail(ErrorCode::kInvalid, "is not an integer such as 20");
  return negative ? -static_cast<std::int64_t>(*value) : static_cast<std::int64_t>(*value);
}

Result<bool> ParseBoolean(std::string_view text) {
  static constexpr std::array<std::string_view, 6> kTrue = {"1", "t", "T", "true", "True", "TRUE"};
  static constexpr std::array<std::string_view, 6> kFalse = {"0", "f", "F", "false", "False", "FALSE"};
  if (std::ranges::find(kTrue, text) != kTrue.end()) return true;
  if (std::ranges::find(kFalse, text) != kFalse.end()) return false;
  return Fail(ErrorCode::kInvalid, "is neither true nor false");
}

std::vector<std::string> SplitList(std::string_view text) {
  static constexpr std::string_view kSeparators = ", \t\r\n";
  std::vector<std::string> elements;
  std::string element;
  const auto end_element = [&] {
    if (!element.empty()) elements.push_back(std::exchange(element, {}));
  };
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\' && i + 1 < text.size()) {
      element += text[++i];
    } else if (kSeparators.contains(text[i])) {
      end_element();
    } else {
      element += text[i];
    }
  }
  end_element();
  return elements;
}

std::string_view Trim(std::string_view text) { return base::Trim(text); }

std::string CleanVariable(std::string_view text) {
  text = Trim(text);
  const bool is_quoted = text.size() >= 2 && (text.front() == '"' || text.front() == '\'') &&
                         text.find(text.front(), 1) == text.size() - 1;
  return std::string(is_quoted ? Trim(text.substr(1, text.size() - 2)) : text);
}

Result<void> CheckEndpoint(std::string_view endpoint) {
  if (const std::size_t scheme = endpoint.find("://"); scheme != std::string_view::npos) {
    return Fail(ErrorCode::kInvalid, "has a scheme; it must be host:port, without {}", endpoint.substr(0, scheme + 3));
  }
  const std::size_t colon = endpoint.rfind(':');
  if (colon == std::string_view::npos) return Fail(ErrorCode::kInvalid, "has no port; it must be host:port");
  const std::string_view host = endpoint.substr(0, colon);
  const std::string_view port = endpoint.substr(colon + 1);
  if (host.find(':') != std::string_view::npos && !IsBracketedAddress(host)) {
    return Fail(ErrorCode::kInvalid, "has several colons; an IPv6 address must be in brackets, as [::1]:7051");
  }
  if (!IsHostName(host) && !IsBracketedAddress(host)) {
    return Fail(ErrorCode::kInvalid, "has no valid host; it must be host:port");
  }
  if (base::ParseNumber<std::uint16_t>(port).value_or(0) == 0) {
    return Fail(ErrorCode::kInvalid, "has no valid port; it must be 1 to 65535");
  }
  return {};
}

bool IsUnspecified(std::string_view endpoint) {
  return endpoint.starts_with("0.0.0.0:") || endpoint.starts_with("[::]:");
}

}  // namespace grapevine::config
