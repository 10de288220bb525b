#include "project/shell/values.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "base/ascii.h"
#include "project/names.h"
#include "project/project_files.h"
#include "project/shell/syntax.h"

namespace grapevine::tools::project {
namespace {

constexpr char kFieldBreak[] = "\x1f";
constexpr char kFieldKeeper[] = "\x1e";        // It keeps a field that is empty.
constexpr std::size_t kMaxShellPattern = 512;  // It bounds a text that is matched or calculated.

std::size_t NameLength(std::string_view text) {
  return static_cast<std::size_t>(std::ranges::find_if_not(text, IsWordLetter) - text.begin());
}

std::string JoinFields(const Words& fields) {
  std::string text;
  for (const std::string& field : fields) text += (text.empty() ? "" : kFieldBreak) + field + kFieldKeeper;
  return text;
}

Words SplitFields(const std::string& text) {
  Words fields = SplitAt(text, kFieldBreak);
  for (std::string& field : fields) std::erase(field, kFieldKeeper[0]);
  return fields;
}

std::string WithoutAffix(const std::string& value, const std::string& pattern, bool is_prefix, bool is_longest) {
  for (std::size_t i = 0; i <= value.size(); ++i) {
    const std::size_t cut = is_prefix == is_longest ? value.size() - i : i;
    if (MatchesGlob(pattern, is_prefix ? value.substr(0, cut) : value.substr(cut)))
      return is_prefix ? value.substr(cut) : value.substr(0, cut);
  }
  return value;
}

std::optional<std::int64_t> ApplyOperator(std::string_view sign, std::int64_t a, std::int64_t b) {
  if (!std::in_range<std::int32_t>(a) || !std::in_range<std::int32_t>(b)) return std::nullopt;
  if (sign == "+") return a + b;
  if (sign == "-") return a - b;
  if (sign == "*") return a * b;
  if (sign == "!=") return a != b;
  return (sign.contains('<') && a < b) || (sign.contains('>') && a > b) || (sign.contains('=') && a == b);
}

}  // namespace

std::string WithoutDoubt(std::string value) {
  std::erase(value, kDoubtMark);
  return value;
}

std::string ShownWord(std::string value) {
  std::ranges::replace(value, kUnknownMark, '$');
  return WithoutDoubt(std::move(value));
}

std::optional<std::string> ShellValues::Find(const std::string& name) const {
  const auto found = variables_.find(name);
  if (found == variables_.end()) return std::nullopt;
  work_ += found->second.size();
  return found->second;
}

std::string ShellValues::Get(const std::string& name) const {
  const std::size_t number = base::ParseNumber<std::size_t>(name).value_or(0);
  if (number == 0 && name != "#") return Find(name == "*" ? "@" : name).value_or(UnknownValue(name));
  const auto arguments = Arguments();
  if (!arguments) return UnknownValue(name);
  if (name == "#") return std::to_string(arguments->size());
  return number <= arguments->size() ? (*arguments)[number - 1] : "";
}

void ShellValues::Set(const std::string& name, std::optional<std::string> value) {
  journal_.emplace_back(name, Find(name));
  work_ += name.size();
  if (value && value->size() <= kMaxShellValue) {
    variables_[name] = std::move(*value);
  } else {
    variables_.erase(name);
  }
}

void ShellValues::SetArguments(const Words& arguments) {
  const bool is_unknown = arguments.size() == 1 && arguments[0] == UnknownValue("@");
  Set("@", is_unknown ? std::nullopt : std::optional(JoinFields(arguments)));
}

std::optional<Words> ShellValues::Arguments() const {
  const auto text = Find("@");
  return text ? std::optional(SplitFields(*text)) : std::nullopt;
}

// An array is the variable "NAME[]" with its keys, and a variable "NAME[KEY]" for each element.
Words ShellValues::KeysOf(const std::string& array) const {
  return SplitFields(WithoutDoubt(Find(array + "[]").value_or("")));
}

void ShellValues::SetElement(const std::string& array, const std::string& key, const std::string& value) {
  Words keys = KeysOf(array);
  if (keys.size() > kMaxShellRounds) return;
  const std::string index = key.empty() ? std::to_string(keys.size()) : key;
  if (std::ranges::count(keys, index) == 0) keys.push_back(index);
  Set(array + "[" + index + "]", keys.size() > kMaxShellRounds ? UnknownValue(array) : value);
  Set(array + "[]", JoinFields(keys));
}

void ShellValues::SetArray(const std::string& name, const Words& values) {
  Set(name + "[]", "");
  for (const std::string& value : values) SetElement(name, "", value);
}

bool ShellValues::Assign(std::string_view word) {
  const std::string name(word.substr(0, NameLength(word)));
  word.remove_prefix(name.size());
  if (name.empty()) return false;
  if (const std::size_t end = word.starts_with('[') ? word.find("]=") : word.npos; end != word.npos) {
    SetElement(name, Text(word.substr(1, end - 1)), Text(word.substr(end + 2)));
    return true;
  }
  const bool appends = word.starts_with("+=");
  if (!appends && !word.starts_with('=')) return false;
  word.remove_prefix(appends ? 2 : 1);
  if (!word.starts_with('(')) {
    Set(name, (appends ? Find(name).value_or("") : "") + Text(word));
    return true;
  }
  Words fields;
  const ShellNode lines = ParseShell(word.substr(1));
  for (const ShellNode& line : lines.children) {
    for (const std::string& element : line.words) AddFields(element, fields);
  }
  if (!appends) SetArray(name, {});
  for (const std::string& field : fields) {
    const std::size_t end = field.starts_with('[') ? field.find("]=") : field.npos;
    end == field.npos ? SetElement(name, "", field) : SetElement(name, field.substr(1, end - 1), field.substr(end + 2));
  }
  return true;
}

ShellValues::Changes ShellValues::Undo(std::size_t mark) {
  Changes changes;
  for (; journal_.size() > mark; journal_.pop_back()) {
    auto& [name, old] = journal_.back();
    if (!changes.contains(name)) changes[name] = Find(name);
    old ? void(variables_[name] = std::move(*old)) : void(variables_.erase(name));
  }
  return changes;
}

void ShellValues::Merge(const std::vector<Changes>& branches) {
  std::set<std::string> names;
  for (const Changes& branch : branches) {
    for (const auto& entry : branch) names.insert(entry.first);
  }
  for (const std::string& name : names) {
    std::optional<std::string> chosen;
    std::set<std::string> known;
    const auto worth = [](const std::string& value) { return value.empty() ? 0 : IsKnown(value) ? 2 : 1; };
    for (const Changes& branch : branches) {
      const auto value = branch.contains(name) ? branch.at(name) : Find(name);
      if (value && IsKnown(*value)) known.insert(*value);
      if (value && (!chosen || worth(*value) > worth(*chosen))) chosen = value;
    }
    if (known.size() > 1 && name != "PWD" && name != "@" && IsCertain(*chosen)) *chosen += kDoubtMark;
    Set(name, std::move(chosen));
  }
}

std::string ShellValues::Modify(const std::string& name, std::string value, std::string_view operation) {
  if (operation.empty()) return value;
  const bool has_colon = operation.size() > 1 && operation[0] == ':' && std::string_view("-=+?").contains(operation[1]);
  if (has_colon) operation.remove_prefix(1);
  const char sign = operation[0];
  // A value that would come from outside of the project is taken as not given.
  const bool is_given = !value.empty() && !(value.starts_with(kUnknownMark) && value.find('}') == value.size() - 1);
  if (sign == '+') return is_given ? Text(operation.substr(1)) : "";
  if (sign == '-' || sign == '=' || sign == '?') {
    if (is_given || sign == '?') return value;
    // Single quotes in a default are mostly those of a policy, inside of double quotes.
    value = operation.contains("('") && !operation.contains('"') ? Expand(operation.substr(1), true, false)
                                                                 : Text(operation.substr(1));
    if (value.empty() && !Arguments() && base::ParseNumber<int>(name)) return UnknownValue(name);
    if (sign == '=') Set(name, value);
    return value;
  }
  if (!IsKnown(value) || value.size() > kMaxShellPattern || operation.size() > kMaxShellPattern)
    return UnknownValue(name);
  const bool is_double = operation.size() > 1 && operation[1] == sign;
  const std::string operand = Text(operation.substr(is_double && sign != ':' ? 2 : 1));
  work_ += value.size() * operand.size();
  if (sign == '#' || sign == '%') return WithoutAffix(value, operand, sign == '#', is_double);
  if (sign == '^' || sign == ',') {
    const std::string head = value.substr(0, is_double ? value.size() : 1);
    return (sign == '^' ? UpperCase(head) : base::ToLower(head)) + value.substr(head.size());
  }
  const auto [first, second] = CutAt(operand, sign);
  if (sign == '/' && !first.empty() && first.find_first_of("*?[#%") == first.npos) {
    if (is_double || !value.contains(first)) return ReplaceAll(value, first, second);
    return value.replace(value.find(first), first.size(), second);
  }
  const auto start = base::ParseNumber<std::size_t>(first);
  const auto length = second.empty() ? value.size() : base::ParseNumber<std::size_t>(second);
  if (sign != ':' || !start || !length) return UnknownValue(name);
  if (name != "@") return value.substr(std::min(*start, value.size()), *length);
  return JoinFields(WordsFrom(SplitFields(value), *start - 1));
}

std::string ShellValues::Parameter(std::string_view form) {
  const char prefix = form.size() > 1 && (form[0] == '!' || form[0] == '#') ? form[0] : '\0';
  if (prefix != 0) form.remove_prefix(1);
  std::string name(form.substr(0, std::max<std::size_t>(NameLength(form), 1)));
  form.remove_prefix(name.size());
  if (form.starts_with('[') && form.contains(']')) {
    const std::string key = Text(form.substr(1, form.find(']') - 1));
    form.remove_prefix(form.find(']') + 1);
    if (key == "@" || key == "*") {
      if (!variables_.contains(name + "[]")) return Get(name);
      Words items = KeysOf(name);
      if (prefix == '#') return std::to_string(items.size());
      for (std::string& item : items) item = prefix == '!' ? item : Get(name + "[" + item + "]");
      if (form.empty() || form.starts_with('+') || IsOneOf(form.substr(0, 2), {":-", ":+"})) return JoinFields(items);
      const auto first = form.starts_with(':') ? base::ParseNumber<std::size_t>(form.substr(1)) : std::nullopt;
      return first ? JoinFields(WordsFrom(items, *first)) : UnknownValue(name);
    }
    const auto index = variables_.contains(name + "[" + key + "]") ? std::nullopt : Calculate(key);
    if (index != 0 || variables_.contains(name + "[]")) name += "[" + (index ? std::to_string(*index) : key) + "]";
  }
  if (prefix == '#') return UnknownValue(name);
  return Modify(name, prefix == '!' ? Get(WithoutDoubt(Get(name))) : Get(name), form);
}

// Expands what follows a dollar sign, and removes it from `rest`.
std::string ShellValues::Dollar(std::string_view& rest) {
  if (rest.empty()) return "$";
  const char first = rest[0];
  const bool is_group = first == '{' || first == '(' || first == '`';
  const std::string_view form =
      rest.substr(0, is_group                                               ? SkipShellGroup(rest, 0)
                     : std::string_view("0123456789@*#?!$").contains(first) ? 1
                                                                            : NameLength(rest));
  rest.remove_prefix(form.size());
  if (!is_group) return form.empty() ? "$" : Get(std::string(form));
  const std::string_view inner = form.substr(1, form.size() - 2);
  if (first == '{') return Parameter(inner);
  if (!form.starts_with("((")) return substitute_(inner);
  const auto number = Calculate(Text(inner));
  return number ? std::to_string(*number) : UnknownValue("number");
}

std::string ShellValues::Expand(std::string_view word, bool is_quoted, bool splits) {
  if (depth_ == kMaxShellNesting) return UnknownValue("...");
  ++depth_;
  work_ += word.size();
  std::string text;
  while (!word.empty() && text.size() <= kMaxShellValue) {
    const char c = word[0];
    if (c == '$' || c == '`') {
      if (c == '$') word.remove_prefix(1);
      std::string value = Dollar(word);
      if (splits)
        std::ranges::replace_if(
            value, [](char one) { return one == ' ' || one == '\n' || one == '\t'; }, kFieldBreak[0]);
      text += value;
    } else if (!is_quoted && (c == '"' || c == '\'')) {
      const std::size_t end = SkipShellGroup(word, 0);
      const std::string_view inner = word.substr(1, end - 2);
      text += c == '"' ? Expand(inner, true, false) : std::string(inner);
      if (!inner.contains('@')) text += kFieldKeeper;
      word.remove_prefix(end);
    } else {
      const bool is_escape =
          c == '\\' && word.size() > 1 && (!is_quoted || std::string_view("$`\"\\\n").contains(word[1]));
      if (!is_escape || word[1] != '\n') text += word[is_escape ? 1 : 0];
      word.remove_prefix(is_escape ? 2 : 1);
    }
  }
  --depth_;
  return text.size() > kMaxShellValue ? UnknownValue("...") : text;
}

std::string ShellValues::Text(std::string_view word) {
  std::string text = Expand(word, false, false);
  std::erase(text, kFieldKeeper[0]);
  std::ranges::replace(text, kFieldBreak[0], ' ');
  return text;
}

void ShellValues::AddFields(std::string_view word, Words& fields) {
  if (fields.size() > kMaxShellPattern) return;
  // Braces are expanded in words without quotes and variables: org{1..3} or {a,b}.
  const std::size_t open = word.find('{');
  const std::size_t close = word.find('}', open);
  if (close != word.npos && word.size() <= kMaxShellPattern && word.find_first_of("$\"'`\\") == word.npos) {
    const std::string_view inner = word.substr(open + 1, close - open - 1);
    const bool is_list = inner.contains(',');
    if (is_list || inner.contains("..")) {
      const std::string items = is_list ? std::string(inner) + "," : substitute_("seq " + ReplaceAll(inner, "..", " "));
      for (const std::string_view item : FieldsOf(items, is_list ? ',' : '\n')) {
        // A second group could multiply the fields, so it stays unknown.
        const std::string rest(word.substr(close + 1));
        fields.push_back(
            fmt::format("{}{}{}", word.substr(0, open), item, rest.contains('{') ? UnknownValue("...") : rest));
      }
      return;
    }
  }
  for (std::string& field : SplitFields(Expand(word, false, true))) fields.push_back(std::move(field));
}

std::optional<std::int64_t> ShellValues::Calculate(std::string_view expression, int depth) {
  expression = base::Trim(expression);
  work_ += expression.size();
  if (expression.empty() || expression.size() > kMaxShellPattern || depth > kMaxShellNesting) return std::nullopt;
  if (expression.starts_with("++")) return Calculate(std::string(expression.substr(2)) + "++", depth + 1);
  const std::string name(expression.substr(0, NameLength(expression)));
  const std::string_view rest = base::Trim(expression.substr(name.size()));
  if (rest.empty()) return base::ParseNumber<std::int64_t>(name[0] <= '9' ? name : Get(name));
  if (rest == "++" || rest.starts_with("+=") || (rest.starts_with('=') && !rest.starts_with("=="))) {
    const auto value = Calculate(
        rest[0] == '=' ? std::string(rest.substr(1)) : fmt::format("{}+{}", name, rest == "++" ? "1" : rest.substr(2)),
        depth + 1);
    Set(name, value ? std::optional(std::to_string(*value)) : std::nullopt);
    return value;
  }
  for (const std::string_view sign : {"==", "!=", "<=", ">=", "<", ">", "+", "-", "*"}) {
    int open = 0;
    for (std::size_t at = expression.size() - 1; at > 0; --at) {
      open += (expression[at] == ')') - (expression[at] == '(');
      if (open != 0 || !expression.substr(at).starts_with(sign)) continue;
      const auto left = Calculate(expression.substr(0, at), depth + 1);
      const auto right = Calculate(expression.substr(at + sign.size()), depth + 1);
      return left && right ? ApplyOperator(sign, *left, *right) : std::nullopt;
    }
  }
  return expression.starts_with('(') && expression.ends_with(')')
             ? Calculate(expression.substr(1, expression.size() - 2), depth + 1)
             : std::nullopt;
}

}  // namespace grapevine::tools::project
