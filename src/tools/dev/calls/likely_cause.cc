#include "dev/calls/likely_cause.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <climits>
#include <cmath>

namespace grapevine::tools {

using base::ByteView;

namespace {

constexpr std::size_t kMaxWordBytes = 100;  // on each side of the difference
constexpr std::size_t kMaxCounterDigits = 4;
constexpr std::size_t kMinRandomCharacters = 6;
// Deadlines and expiry dates are computed from the clock, too.
constexpr double kNearSeconds = 2 * 366 * 86'400.0;

bool IsDecimalDigit(char c) { return c >= '0' && c <= '9'; }

bool IsWordCharacter(char c) {
  return IsDecimalDigit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '.' || c == '-' || c == ':';
}

// Returns the longest run of accepted characters that includes or ends at `position`.
ByteView RunAt(ByteView text, std::size_t position, bool (*accepts)(char)) {
  std::size_t begin = position;
  std::size_t end = position;
  while (begin > 0 && position - begin < kMaxWordBytes && accepts(text[begin - 1])) --begin;
  while (end < text.size() && end - position < kMaxWordBytes && accepts(text[end])) ++end;
  return text.substr(begin, end - begin);
}

// A 9 in `form` stands for any digit.
bool HasForm(ByteView word, ByteView form) {
  const auto fits = [](char c, char wanted) { return wanted == '9' ? IsDecimalDigit(c) : c == wanted; };
  return !std::ranges::search(word, form, fits).empty();
}

// The number may count seconds, milliseconds, microseconds or nanoseconds since 1970.
bool IsNearNow(ByteView digits, base::WallTime now) {
  std::uint64_t number = 0;
  if (std::from_chars(digits.data(), digits.data() + digits.size(), number).ec != std::errc()) return false;
  const double seconds = std::chrono::duration<double>(now.time_since_epoch()).count();
  return std::ranges::any_of(std::array{1.0, 1e3, 1e6, 1e9}, [&](double unit) {
    return std::abs(static_cast<double>(number) / unit - seconds) < kNearSeconds;
  });
}

bool IsTimeAt(ByteView text, std::size_t position, base::WallTime now) {
  const ByteView word = RunAt(text, position, IsWordCharacter);
  if (HasForm(word, "9:99:99") || HasForm(word, "9999-99-99")) return true;
  const ByteView number = RunAt(text, position, [](char c) { return IsDecimalDigit(c) || c == '.'; });
  return IsNearNow(number.substr(std::min(number.find_first_not_of('.'), number.size())), now);
}

bool HaveSameBytes(ByteView first, ByteView second) {
  if (first.size() != second.size()) return false;
  std::array<std::int64_t, std::size_t{1} << CHAR_BIT> balance{};
  for (const char c : first) ++balance[static_cast<unsigned char>(c)];
  for (const char c : second) --balance[static_cast<unsigned char>(c)];
  return std::ranges::all_of(balance, [](std::int64_t count) { return count == 0; });
}

}  // namespace

Cause GuessCause(ByteView first, ByteView second, base::WallTime now) {
  if (first == second || first.empty() || second.empty()) return Cause::kUnknown;
  const auto position = static_cast<std::size_t>(std::ranges::mismatch(first, second).in1 - first.begin());
  const auto both = [&](const auto& holds) { return holds(first) && holds(second); };
  const auto word = [&](ByteView text) { return RunAt(text, position, IsWordCharacter); };
  if (both([&](ByteView text) { return IsTimeAt(text, position, now); })) return Cause::kClock;
  if (HaveSameBytes(first, second) && !HaveSameBytes(word(first), word(second))) return Cause::kOrder;
  if (both([&](ByteView text) { return word(text).ends_with("MSP"); })) return Cause::kPeer;
  const auto digits = [&](ByteView text) { return RunAt(text, position, IsDecimalDigit); };
  const auto is_counted = [&](ByteView text) {
    const bool ends_word = digits(text).end() == word(text).end();
    return !digits(text).empty() && digits(text).size() <= kMaxCounterDigits && ends_word;
  };
  if (both(is_counted)) return Cause::kCounter;
  const auto is_random = [&](ByteView text) {
    const auto differing = static_cast<std::size_t>(word(text).end() - text.begin()) - position;
    return differing >= kMinRandomCharacters / 2 && word(text).size() >= kMinRandomCharacters &&
           std::ranges::any_of(word(text), IsDecimalDigit);
  };
  if (both(is_random)) return Cause::kRandom;
  return HaveSameBytes(first, second) ? Cause::kOrder : Cause::kUnknown;
}

std::string_view DescribeCause(Cause cause) {
  switch (cause) {
    case Cause::kClock:
      return "the chaincode reads the clock; use the transaction's timestamp (getTxTimestamp)";
    case Cause::kRandom:
      return "random numbers; let the client pass them, or derive them from the transaction's id";
    case Cause::kOrder:
      return "the order of a map or of concurrent work; sort the keys first";
    case Cause::kCounter:
      return "a global variable, or a small random number; keep what lasts in the ledger";
    case Cause::kPeer:
      return "the MSP id of the peer; use that of the client (getClientIdentity)";
    case Cause::kUnknown:
      break;
  }
  return "time, random numbers or a global variable";
}

}  // namespace grapevine::tools
