#include "query/value.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <utility>

#include "query/unicode.h"
#include "state/json_object.h"

namespace grapevine::query {

using base::ByteView;

namespace {

// Numbers from this size on are written with an exponent, and are no longer integers.
constexpr double kExponentFrom = 1e21;
constexpr double kExponentBelow = 1e-6;

// ---- Reading

// Reads text that is known to be JSON.
class ValueReader {
 public:
  ValueReader(ByteView text, bool is_stored) : rest_(text), is_stored_(is_stored) {}

  std::optional<Value> Read() {
    Value value = ReadValue(0);
    if (is_too_deep_) return std::nullopt;
    return value;
  }

 private:
  Value ReadValue(std::size_t depth) {
    SkipSpace();
    switch (rest_.front()) {
      case '{':
        return ReadObject(depth + 1);
      case '[':
        return ReadArray(depth + 1);
      case '"':
        return {ReadString()};
      case 't':
        rest_.remove_prefix(4);
        return {true};
      case 'f':
        rest_.remove_prefix(5);
        return {false};
      case 'n':
        rest_.remove_prefix(4);
        return {nullptr};
      default:
        return {ReadNumber()};
    }
  }

  Value ReadArray(std::size_t depth) {
    Value::Array elements;
    if (!Begin(depth)) return {nullptr};
    while (!Take(']') && !is_too_deep_) {
      elements.push_back(ReadValue(depth));
      Take(',');
    }
    return {std::move(elements)};
  }

  Value ReadObject(std::size_t depth) {
    Value::Object members;
    if (!Begin(depth)) return {nullptr};
    while (!Take('}') && !is_too_deep_) {
      std::string name = ReadString();
      Take(':');
      members.push_back({std::move(name), ReadValue(depth)});
      Take(',');
    }
    Sort(members);
    return {std::move(members)};
  }

  bool Begin(std::size_t depth) {
    is_too_deep_ = is_too_deep_ || depth > kMaxDepth;
    rest_.remove_prefix(1);
    return !is_too_deep_;
  }

  // Ascending by name; of several with one name the last one stays.
  static void Sort(Value::Object& members) {
    const auto is_before = [](const Member& a, const Member& b) { return a.name < b.name; };
    const auto unordered = [&](const Member& a, const Member& b) { return !is_before(a, b); };
    if (std::ranges::adjacent_find(members, unordered) == members.end()) return;
    std::vector<std::size_t> order(members.size());
    for (std::size_t i = 0; i < order.size(); ++i) order[i] = i;
    std::ranges::sort(order, [&](std::size_t a, std::size_t b) {
      return members[a].name == members[b].name ? a < b : members[a].name < members[b].name;
    });
    Value::Object sorted;
    for (const std::size_t i : order) {
      if (!sorted.empty() && sorted.back().name == members[i].name) sorted.pop_back();
      sorted.push_back(std::move(members[i]));
    }
    members = std::move(sorted);
  }

  Number ReadNumber() {
    const std::size_t size = std::min(rest_.find_first_not_of("+-.0123456789eE"), rest_.size());
    const ByteView text = rest_.substr(0, size);
    rest_.remove_prefix(size);
    Number number;
    std::from_chars(text.data(), text.data() + text.size(), number.value);  // what is too small for a double is 0
    if (is_stored_) {
      number.is_integer = std::trunc(number.value) == number.value && std::abs(number.value) < kExponentFrom;
    } else {
      number.is_integer = text.find_first_of(".eE") == ByteView::npos;
    }
    return number;
  }

  std::string ReadString() {
    SkipSpace();
    rest_.remove_prefix(1);
    std::string text;
    while (rest_.front() != '"') {
      const auto byte = static_cast<unsigned char>(rest_.front());
      if (byte == '\\') {
        ReadEscape(text);
      } else if (byte < 0x80) {
        const std::size_t size = PlainSize();
        text += rest_.substr(0, size);
        rest_.remove_prefix(size);
      } else if (const std::size_t size = CharacterSize(rest_); size > 0) {
        text += rest_.substr(0, size);
        rest_.remove_prefix(size);
      } else {
        AppendCharacter(kReplacement, text);
        rest_.remove_prefix(1);
      }
    }
    rest_.remove_prefix(1);
    return text;
  }

  std::size_t PlainSize() const {
    std::size_t size = 1;
    while (rest_[size] != '"' && rest_[size] != '\\' && static_cast<unsigned char>(rest_[size]) < 0x80) ++size;
    return size;
  }

  void ReadEscape(std::string& text) {
    constexpr ByteView kEscapes = "\"\\/bfnrt";
    constexpr ByteView kMeanings = "\"\\/\b\f\n\r\t";
    if (const std::size_t at = kEscapes.find(rest_[1]); at != ByteView::npos) {
      text.push_back(kMeanings[at]);
      return rest_.remove_prefix(2);
    }
    const std::uint32_t unit = *UnitAt(rest_);
    rest_.remove_prefix(6);
    if (!IsSurrogate(unit)) return AppendCharacter(unit, text);
    const auto second = UnitAt(rest_);
    const auto pair = second ? JoinSurrogates(unit, *second) : std::nullopt;
    if (pair) rest_.remove_prefix(6);
    AppendCharacter(pair.value_or(kReplacement), text);
  }

  // The value of the \uXXXX with which `text` begins.
  static std::optional<std::uint32_t> UnitAt(ByteView text) {
    if (!text.starts_with("\\u")) return std::nullopt;
    std::uint32_t unit = 0;
    std::from_chars(text.data() + 2, text.data() + 6, unit, 16);
    return unit;
  }

  void SkipSpace() { rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\r\n"), rest_.size())); }
  bool Take(char c) {
    SkipSpace();
    if (!rest_.starts_with(c)) return false;
    rest_.remove_prefix(1);
    return true;
  }

  ByteView rest_;
  const bool is_stored_;
  bool is_too_deep_ = false;
};

std::optional<Value> Parse(ByteView text, bool is_stored) {
  if (!state::JsonObjectMembers(text)) return std::nullopt;
  return ValueReader(text, is_stored).Read();
}

// ---- Writing

void WriteNumber(double value, std::string& out) {
  if (value == 0) {
    out += '0';
    return;
  }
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

void WriteString(ByteView text, std::string& out) {
  constexpr ByteView kMeanings = "\"\\\b\f\n\r\t";
  constexpr ByteView kEscapes = "\"\\bfnrt";
  out += '"';
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (const std::size_t at = kMeanings.find(c); at != ByteView::npos) {
      out += '\\';
      out += kEscapes[at];
    } else if (static_cast<unsigned char>(c) < 0x20 || c == '<' || c == '>' || c == '&') {
      out += fmt::format("\\u{:04x}", static_cast<unsigned>(c));
    } else if (text.substr(i).starts_with("\u2028") || text.substr(i).starts_with("\u2029")) {
      out += text[i + 2] == '\xa8' ? "\\u2028" : "\\u2029";
      i += 2;
    } else {
      out += c;
    }
  }
  out += '"';
}

void WriteValue(const Value& value, std::string& out) {
  if (value.As<std::nullptr_t>() != nullptr) {
    out += "null";
  } else if (const auto* boolean = value.As<bool>()) {
    out += *boolean ? "true" : "false";
  } else if (const auto* number = value.As<Number>()) {
    WriteNumber(number->value, out);
  } else if (const auto* text = value.As<std::string>()) {
    WriteString(*text, out);
  } else if (const auto* elements = value.As<Value::Array>()) {
    out += '[';
    for (const Value& element : *elements) {
      if (&element != elements->data()) out += ',';
      WriteValue(element, out);
    }
    out += ']';
  } else {
    const auto& members = std::get<Value::Object>(value.content);
    out += '{';
    for (const Member& member : members) {
      if (&member != members.data()) out += ',';
      WriteString(member.name, out);
      out += ':';
      WriteValue(member.value, out);
    }
    out += '}';
  }
}

}  // namespace

const Value* Value::Find(ByteView name) const {
  const auto* members = As<Object>();
  if (members == nullptr) return nullptr;
  const auto found = std::ranges::lower_bound(*members, name, {}, [](const Member& m) { return ByteView(m.name); });
  return found == members->end() || found->name != name ? nullptr : &found->value;
}

bool IsSame(const Value& a, const Value& b) {
  if (a.content.index() != b.content.index()) return false;
  if (const auto* elements = a.As<Value::Array>()) return std::ranges::equal(*elements, *b.As<Value::Array>(), IsSame);
  if (const auto* members = a.As<Value::Object>()) {
    return std::ranges::equal(*members, *b.As<Value::Object>(), [](const Member& x, const Member& y) {
      return x.name == y.name && IsSame(x.value, y.value);
    });
  }
  if (const auto* boolean = a.As<bool>()) return *boolean == *b.As<bool>();
  if (const auto* number = a.As<Number>()) return *number == *b.As<Number>();
  if (const auto* text = a.As<std::string>()) return *text == *b.As<std::string>();
  return true;
}

std::optional<Value> ParseStored(ByteView text) { return Parse(text, true); }

std::optional<Value> ParseAsked(ByteView text) { return Parse(text, false); }

std::string Write(const Value& value) {
  std::string text;
  WriteValue(value, text);
  return text;
}

std::string Rewrite(ByteView value) {
  const auto parsed = ParseStored(value);
  return parsed ? Write(*parsed) : std::string(value);
}

}  // namespace grapevine::query
