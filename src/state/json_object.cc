#include "state/json_object.h"

#include <charconv>
#include <cmath>
#include <cstdint>

namespace grapevine::state {
namespace {

using base::ByteView;

constexpr std::size_t kMaxDepth = 10'000;
constexpr char kBeyondAscii = '\xff';

bool IsDigit(char c) { return c >= '0' && c <= '9'; }

// Whether a number that fits no double is too large rather than too small.
bool IsLarge(ByteView number) {
  std::int64_t magnitude = 0;  // digits before the point; negative: zeros behind it
  bool significant = false;
  bool fraction = false;
  std::size_t i = 0;
  for (; i < number.size() && number[i] != 'e' && number[i] != 'E'; ++i) {
    if (number[i] == '.') fraction = true;
    if (!IsDigit(number[i])) continue;
    significant = significant || number[i] != '0';
    if (significant && !fraction) ++magnitude;
    if (!significant && fraction) --magnitude;
  }
  if (i == number.size()) return magnitude > 0;
  number.remove_prefix(i + 1);
  if (number.starts_with('+')) number.remove_prefix(1);
  std::int64_t exponent = 0;
  const auto read = std::from_chars(number.data(), number.data() + number.size(), exponent);
  if (read.ec == std::errc::result_out_of_range) return !number.starts_with('-');
  return exponent > -magnitude;
}

bool FitsDouble(ByteView number) {
  double value = 0;
  const auto read = std::from_chars(number.data(), number.data() + number.size(), value);
  if (read.ec == std::errc::result_out_of_range) return !IsLarge(number);
  return std::isfinite(value);
}

class JsonReader {
 public:
  explicit JsonReader(ByteView text) : rest_(text) {}

  bool ReadObject(std::vector<std::string>& members) {
    SkipSpace();
    if (!rest_.starts_with('{')) return false;
    do {
      if (!ReadValue(members)) return false;
    } while (!open_.empty());
    SkipSpace();
    return rest_.empty();
  }

 private:
  // Reads a value, or the beginning of one that has parts, and what closes values behind it.
  bool ReadValue(std::vector<std::string>& members) {
    SkipSpace();
    if (rest_.empty()) return false;
    const char first = rest_[0];
    if (first == '{' || first == '[') {
      rest_.remove_prefix(1);
      if (open_.size() == kMaxDepth) return false;
      open_.push_back(first);
      SkipSpace();
      if (!rest_.starts_with(Closing())) return first == '[' || ReadName(members);
    } else if (!ReadScalar(first)) {
      return false;
    }
    return CloseValues(members);
  }

  char Closing() const { return open_.back() == '{' ? '}' : ']'; }

  // Reads what follows a value: the brackets that close its containers, then the comma before the next one.
  bool CloseValues(std::vector<std::string>& members) {
    while (!open_.empty()) {
      SkipSpace();
      if (Take(',')) return open_.back() == '[' || ReadName(members);
      if (!Take(Closing())) return false;
      open_.pop_back();
    }
    return true;
  }

  bool ReadName(std::vector<std::string>& members) {
    SkipSpace();
    std::string name;
    if (!ReadString(name)) return false;
    if (open_.size() == 1) members.push_back(std::move(name));
    SkipSpace();
    return Take(':');
  }

  bool ReadScalar(char first) {
    std::string ignored;
    switch (first) {
      case '"':
        return ReadString(ignored);
      case 't':
        return TakeWord("true");
      case 'f':
        return TakeWord("false");
      case 'n':
        return TakeWord("null");
      default:
        return ReadNumber();
    }
  }

  bool ReadNumber() {
    const ByteView start = rest_;
    Take('-');
    if (!Take('0') && !TakeDigits()) return false;
    if (Take('.') && !TakeDigits()) return false;
    if (Take('e') || Take('E')) {
      if (!Take('+')) Take('-');
      if (!TakeDigits()) return false;
    }
    return FitsDouble(start.substr(0, start.size() - rest_.size()));
  }

  bool ReadString(std::string& content) {
    if (!Take('"')) return false;
    while (!rest_.empty()) {
      const char c = rest_[0];
      rest_.remove_prefix(1);
      if (c == '"') return true;
      const auto byte = static_cast<unsigned char>(c);
      if (byte < 0x20) return false;
      if (c == '\\') {
        if (!ReadEscape(content)) return false;
      } else {
        content.push_back(byte < 0x80 ? c : kBeyondAscii);
      }
    }
    return false;
  }

  bool ReadEscape(std::string& content) {
    constexpr ByteView kEscapes = "\"\\/bfnrt";
    constexpr ByteView kMeanings = "\"\\/\b\f\n\r\t";
    if (rest_.empty()) return false;
    const char c = rest_[0];
    rest_.remove_prefix(1);
    if (const std::size_t at = kEscapes.find(c); at != ByteView::npos) {
      content.push_back(kMeanings[at]);
      return true;
    }
    if (c != 'u' || rest_.size() < 4) return false;
    unsigned value = 0;
    const auto read = std::from_chars(rest_.data(), rest_.data() + 4, value, 16);
    if (read.ec != std::errc() || read.ptr != rest_.data() + 4) return false;
    rest_.remove_prefix(4);
    content.push_back(value < 0x80 ? static_cast<char>(value) : kBeyondAscii);
    return true;
  }

  void SkipSpace() {
    while (!rest_.empty() && ByteView(" \t\r\n").find(rest_[0]) != ByteView::npos) rest_.remove_prefix(1);
  }
  bool Take(char c) { return TakeWord(ByteView(&c, 1)); }
  bool TakeWord(ByteView word) {
    if (!rest_.starts_with(word)) return false;
    rest_.remove_prefix(word.size());
    return true;
  }
  bool TakeDigits() {
    const std::size_t before = rest_.size();
    while (!rest_.empty() && IsDigit(rest_[0])) rest_.remove_prefix(1);
    return rest_.size() != before;
  }

  ByteView rest_;
  std::string open_;  // the brackets around the next value
};

}  // namespace

std::optional<std::vector<std::string>> JsonObjectMembers(ByteView text) {
  std::vector<std::string> members;
  if (!JsonReader(text).ReadObject(members)) return std::nullopt;
  return members;
}

}  // namespace grapevine::state
