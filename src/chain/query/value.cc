#include "query/value.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "query/number.h"
#include "state/json_object.h"

namespace grapevine::query {

using base::ByteView;

namespace {

// ---- Reading

// Sorts by name. If several members have one name, the last one stays, and the result is false.
bool SortMembers(Value::Object& members) {
  const auto is_before = [](const Member& a, const Member& b) { return a.name < b.name; };
  const auto unordered = [&](const Member& a, const Member& b) { return !is_before(a, b); };
  if (std::ranges::adjacent_find(members, unordered) == members.end()) return true;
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
  return members.size() == order.size();
}

// A string is returned without its text.
Value ValueOfToken(const state::JsonToken& token, bool is_stored) {
  using enum state::JsonToken::Kind;
  if (token.kind == kObject) return {Value::Object()};
  if (token.kind == kArray) return {Value::Array()};
  if (token.kind == kString) return {std::string()};
  if (token.kind == kNull) return {nullptr};
  if (token.kind != kNumber) return {token.kind == kTrue};
  return {is_stored ? ReadStoredNumber(token.text) : ReadAskedNumber(token.text)};
}

std::optional<Value> Parse(ByteView text, bool is_stored) {
  using enum state::JsonToken::Kind;
  Value root;
  std::vector<Value*> open;  // the objects and arrays around the next token; only the last one grows
  const bool is_object = state::ReadJsonObject(text, [&](const state::JsonToken& token) {
    auto* const members = open.empty() ? nullptr : std::get_if<Value::Object>(&open.back()->content);
    bool is_strict = true;
    if (token.kind == kName) {
      is_strict = state::AppendJsonText(token.text, std::get<Value::Object>(open.back()->content).emplace_back().name);
    } else if (token.kind == kEnd) {
      is_strict = members == nullptr || SortMembers(*members);
      open.pop_back();
    } else {
      Value& value = open.empty()         ? root
                     : members != nullptr ? members->back().value
                                          : std::get<Value::Array>(open.back()->content).emplace_back();
      value = ValueOfToken(token, is_stored);
      if (token.kind == kString) is_strict = state::AppendJsonText(token.text, std::get<std::string>(value.content));
      if (token.kind == kObject || token.kind == kArray) open.push_back(&value);
    }
    return open.size() <= kMaxDepth && (is_strict || !is_stored);
  });
  return is_object ? std::optional(std::move(root)) : std::nullopt;
}

// ---- Writing

void WriteString(ByteView text, std::string& out) {
  constexpr ByteView kMeanings = "\"\\\b\f\n\r\t";
  constexpr ByteView kEscapes = "\"\\bfnrt";
  const auto may_need_escape = [](char c) {
    return static_cast<unsigned char>(c) < 0x20 || c == '"' || c == '\\' || c == '<' || c == '>' || c == '&';
  };
  out += '"';
  for (std::size_t i = 0; i < text.size(); ++i) {
    const std::size_t plain = i;
    while (i < text.size() && !may_need_escape(text[i])) ++i;
    out += text.substr(plain, i - plain);
    if (i == text.size()) break;
    const char c = text[i];
    if (const std::size_t at = kMeanings.find(c); at != ByteView::npos) {
      out += '\\';
      out += kEscapes[at];
    } else {
      out += fmt::format("\\u{:04x}", static_cast<unsigned>(c));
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
    WriteNumber(*number, out);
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

std::size_t MemoryOf(const Value& value) {
  std::size_t bytes = sizeof(Value);
  if (const auto* text = value.As<std::string>()) {
    bytes += text->size();
  } else if (const auto* elements = value.As<Value::Array>()) {
    for (const Value& element : *elements) bytes += MemoryOf(element);
  } else if (const auto* members = value.As<Value::Object>()) {
    for (const Member& member : *members) bytes += sizeof(std::string) + member.name.size() + MemoryOf(member.value);
  }
  return bytes;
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
