#include "state/json_object.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <set>
#include <utility>

#include "base/characters.h"

namespace grapevine::state {
namespace {

using base::ByteView;
using TokenKind = JsonToken::Kind;

constexpr std::size_t kMaxDepth = 10'000;
constexpr char32_t kReplacementCharacter = 0xfffd;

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

// Takes an escape such as \n or \u00e4 off the front of `text`, and returns the UTF-16 unit that it stands for. Returns
// nothing, and takes nothing, if there is no valid escape.
std::optional<std::uint32_t> TakeJsonEscape(ByteView& text) {
  constexpr ByteView kEscapes = "\"\\/bfnrt";
  constexpr ByteView kMeanings = "\"\\/\b\f\n\r\t";
  if (text.size() < 2 || text[0] != '\\') return std::nullopt;
  if (const std::size_t at = kEscapes.find(text[1]); at != ByteView::npos) {
    text.remove_prefix(2);
    return kMeanings[at];
  }
  if (text[1] != 'u' || text.size() < 6) return std::nullopt;
  std::uint32_t unit = 0;
  if (std::from_chars(text.data() + 2, text.data() + 6, unit, 16).ptr != text.data() + 6) return std::nullopt;
  text.remove_prefix(6);
  return unit;
}

// Takes the first character off the text of a token. Returns nothing after taking a byte that is not UTF-8, or half a
// surrogate pair.
std::optional<char32_t> TakeJsonCharacter(ByteView& text) {
  const auto first = TakeJsonEscape(text);
  if (!first) return base::TakeCharacter(text);
  if (*first < 0xd800 || *first >= 0xe000) return *first;
  ByteView behind = text;
  const std::uint32_t second = TakeJsonEscape(behind).value_or(0);
  if (*first >= 0xdc00 || second < 0xdc00 || second >= 0xe000) return std::nullopt;
  text = behind;
  return 0x10000 + ((*first - 0xd800) << 10) + (second - 0xdc00);
}

void AppendAsUtf8(char32_t character, std::string& text) {
  constexpr std::array<char32_t, 4> kFirstBits = {0x00, 0xc0, 0xe0, 0xf0};
  std::size_t following = character < 0x80 ? 0 : character < 0x800 ? 1 : character < 0x10000 ? 2 : 3;
  text += static_cast<char>(kFirstBits[following] | character >> (6 * following));
  while (following-- > 0) text += static_cast<char>(0x80U | (character >> (6 * following) & 0x3fU));
}

class JsonReader {
 public:
  JsonReader(ByteView text, const std::function<bool(const JsonToken&)>& take) : rest_(text), take_(take) {}

  bool ReadObject() {
    SkipSpace();
    if (!rest_.starts_with('{')) return false;
    do {
      if (!ReadValue()) return false;
    } while (!open_.empty());
    SkipSpace();
    return rest_.empty();
  }

 private:
  // Reads a value, or the beginning of one that has parts, and what closes values behind it.
  bool ReadValue() {
    SkipSpace();
    const bool is_object = Take('{');
    if (!is_object && !Take('[')) return ReadScalar() && CloseValues();
    if (open_.size() == kMaxDepth || !Emit(is_object ? TokenKind::kObject : TokenKind::kArray)) return false;
    open_.push_back(is_object ? '}' : ']');
    SkipSpace();
    return rest_.starts_with(open_.back()) ? CloseValues() : !is_object || ReadName();
  }

  // Reads what follows a value: the brackets that close its containers, then the comma before the next one.
  bool CloseValues() {
    while (!open_.empty()) {
      SkipSpace();
      if (Take(',')) return open_.back() == ']' || ReadName();
      if (!Take(open_.back())) return false;
      open_.pop_back();
      if (!Emit(TokenKind::kEnd)) return false;
    }
    return true;
  }

  bool ReadName() {
    SkipSpace();
    if (!Take('"') || !ReadString(TokenKind::kName)) return false;
    SkipSpace();
    return Take(':');
  }

  bool ReadScalar() {
    if (Take('"')) return ReadString(TokenKind::kString);
    if (TakeWord("true")) return Emit(TokenKind::kTrue);
    if (TakeWord("false")) return Emit(TokenKind::kFalse);
    return TakeWord("null") ? Emit(TokenKind::kNull) : ReadNumber();
  }

  bool ReadNumber() {
    const char* const start = rest_.data();
    Take('-');
    if (!Take('0') && !TakeDigits()) return false;
    if (Take('.') && !TakeDigits()) return false;
    if (Take('e') || Take('E')) {
      if (!Take('+')) Take('-');
      if (!TakeDigits()) return false;
    }
    const ByteView text(start, static_cast<std::size_t>(rest_.begin() - start));
    double value = 0;
    const bool is_beyond = std::from_chars(start, rest_.data(), value).ec == std::errc::result_out_of_range;
    return (is_beyond ? !IsLarge(text) : std::isfinite(value)) && Emit(TokenKind::kNumber, text, value);
  }

  // Reads what follows an opening quote.
  bool ReadString(TokenKind kind) {
    const char* const start = rest_.data();
    while (!rest_.empty() && static_cast<unsigned char>(rest_[0]) >= 0x20) {
      if (Take('"')) return Emit(kind, {start, rest_.data() - 1});
      if (rest_[0] != '\\') {
        rest_.remove_prefix(1);
      } else if (!TakeJsonEscape(rest_)) {
        return false;
      }
    }
    return false;
  }

  bool Emit(TokenKind kind, ByteView text = {}, double number = 0) { return take_({kind, open_.size(), text, number}); }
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
  const std::function<bool(const JsonToken&)>& take_;
  std::string open_;  // the brackets that will close the values around the next one
};

}  // namespace

bool ReadJsonObject(ByteView text, const std::function<bool(const JsonToken&)>& take) {
  return JsonReader(text, take).ReadObject();
}

bool AppendJsonText(ByteView token_text, std::string& out) {
  const auto is_special = [](char c) { return c == '\\' || static_cast<unsigned char>(c) >= 0x80; };
  bool is_unicode = true;
  for (ByteView rest = token_text;;) {
    const auto plain = static_cast<std::size_t>(std::ranges::find_if(rest, is_special) - rest.begin());
    out += rest.substr(0, plain);
    rest.remove_prefix(plain);
    if (rest.empty()) return is_unicode;
    const auto character = TakeJsonCharacter(rest);
    is_unicode = is_unicode && character.has_value();
    AppendAsUtf8(character.value_or(kReplacementCharacter), out);
  }
}

std::optional<std::vector<std::string>> JsonObjectMembers(ByteView text) {
  std::vector<std::string> members;
  const bool is_object = ReadJsonObject(text, [&](const JsonToken& token) {
    if (token.kind == TokenKind::kName && token.depth == 1) AppendJsonText(token.text, members.emplace_back());
    return true;
  });
  return is_object ? std::optional(std::move(members)) : std::nullopt;
}

bool IsStrictJsonObject(ByteView text) {
  std::vector<std::set<std::string>> names;  // Each object or array around the next token has one set.
  return ReadJsonObject(text, [&](const JsonToken& token) {
    if (token.kind == TokenKind::kObject || token.kind == TokenKind::kArray) names.emplace_back();
    if (token.kind == TokenKind::kEnd) names.pop_back();
    if (token.kind != TokenKind::kName && token.kind != TokenKind::kString) return true;
    std::string decoded;
    return AppendJsonText(token.text, decoded) &&
           (token.kind == TokenKind::kString || names.back().insert(std::move(decoded)).second);
  });
}

}  // namespace grapevine::state
