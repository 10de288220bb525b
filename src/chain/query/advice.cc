#include "query/advice.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace grapevine::query {

namespace {

constexpr std::size_t kMaxSuggestedConstants = 8;
// Each level of a selector is parsed once more for each level above it.
constexpr int kMaxLocatedDepth = 12;

// Reverses ParseField.
std::string ColumnOfPath(const FieldPath& path) {
  std::string column;
  for (const std::string& part : path) {
    if (!column.empty()) column += '.';
    for (const char c : part) column += c == '.' ? "\\." : std::string(1, c);
  }
  return column;
}

Value ObjectWith(Member member) { return {Value::Object{std::move(member)}}; }

std::string LocateBelow(const Value& value, const std::string& message, int depth) {
  const auto has_mistake = [&](const Value& part) {
    const auto parsed = Selector::Parse(ObjectWith({"field", part}));
    return !parsed && parsed.error().message == message;
  };
  if (depth == kMaxLocatedDepth) return {};
  if (const auto* const members = value.As<Value::Object>()) {
    const auto wrong = std::ranges::find_if(*members, has_mistake, ObjectWith);
    if (wrong != members->end()) return "." + wrong->name + LocateBelow(wrong->value, message, depth + 1);
  } else if (const auto* const elements = value.As<Value::Array>()) {
    const auto wrong = std::ranges::find_if(*elements, has_mistake);
    if (wrong == elements->end()) return {};
    return fmt::format("[{}]{}", wrong - elements->begin(), LocateBelow(*wrong, message, depth + 1));
  }
  return {};
}

}  // namespace

// The fields that are compared for equality come first. The sort fields follow, or else one field with a range.
std::string SuggestIndex(const Find& find) {
  Value::Array columns;
  std::vector<std::string> last = find.missing_index();
  for (const auto& [field, range] : RangesOf(find.selector(), find.collator())) {
    std::string column = ColumnOfPath(field);
    if (column.empty() || column == kIdField || std::ranges::count(last, column) > 0) continue;
    if (IsConstant(find.selector().root(), field)) {
      if (columns.size() < kMaxSuggestedConstants) columns.push_back({std::move(column)});
    } else if (last.empty() && (range.first || range.last)) {
      last.push_back(std::move(column));
    }
  }
  for (std::string& column : last) columns.push_back({std::move(column)});
  if (columns.empty()) return {};
  std::string name = "by";
  for (const Value& column : columns) name += "-" + *column.As<std::string>();
  return fmt::format(R"({{"index":{{"fields":{0}}},"ddoc":{1},"name":{1},"type":"json"}})", Write(Value{columns}),
                     Write(Value{name}));
}

std::string LocateMistake(base::ByteView query, const std::string& message) {
  const auto parsed = ParseAsked(query);
  const Value* const selector = parsed ? parsed->Find("selector") : nullptr;
  return selector == nullptr || Selector::Parse(*selector) ? "" : "selector" + LocateBelow(*selector, message, 0);
}

}  // namespace grapevine::query
