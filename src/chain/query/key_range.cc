#include "query/key_range.h"

#include <utility>

namespace grapevine::query {
namespace {

// Sorts behind all texts with the same beginning.
constexpr base::ByteView kLastCharacter = "\uffff";

// Keeps the narrower of two bounds. `inward` is 1 for first bounds and -1 for last ones.
void Narrow(std::optional<FieldRange::Bound>& bound, FieldRange::Bound other, int inward, const Collator& collator) {
  const int order = bound ? collator.Compare(other.value, bound->value) * inward : 1;
  if (order > 0 || (order == 0 && !other.is_included)) bound = std::move(other);
}

void AddRanges(const Condition& condition, const Collator& collator, FieldRanges& ranges) {
  if (condition.is_inverted) return;
  const auto raise = [&](const Value& value, bool is_included) {
    Narrow(ranges[condition.field].first, {.value = value, .is_included = is_included}, 1, collator);
  };
  const auto lower = [&](const Value& value, bool is_included) {
    Narrow(ranges[condition.field].last, {.value = value, .is_included = is_included}, -1, collator);
  };
  switch (condition.op) {
    case Operator::kAnd:
      for (const Condition& child : condition.children) AddRanges(child, collator, ranges);
      return;
    case Operator::kEqual:
      raise(condition.argument, true);
      return lower(condition.argument, true);
    case Operator::kAtLeast:
    case Operator::kGreater:
      return raise(condition.argument, condition.op == Operator::kAtLeast);
    case Operator::kAtMost:
    case Operator::kLess:
      return lower(condition.argument, condition.op == Operator::kAtMost);
    case Operator::kPrefix:
      raise(condition.argument, true);
      return lower(Value{*condition.argument.As<std::string>() + std::string(kLastCharacter)}, true);
    case Operator::kExists:
      ranges.try_emplace(condition.field);
      return;
    default:
      return;
  }
}

}  // namespace

FieldRanges RangesOf(const Selector& selector, const Collator& collator) {
  FieldRanges ranges;
  AddRanges(selector.root(), collator, ranges);
  for (auto& [field, range] : ranges) {
    if (!range.first || !range.last) continue;
    const int order = collator.Compare(range.first->value, range.last->value);
    range.is_empty = order > 0 || (order == 0 && !(range.first->is_included && range.last->is_included));
    if (range.is_empty) return {{field, range}};
  }
  return ranges;
}

KeyRange KeysOf(const Selector& selector, const Collator& collator) {
  const FieldRange range = RangesOf(selector, collator)[{"_id"}];
  KeyRange keys;
  keys.is_empty = range.is_empty || selector.is_void();
  // All other types come before texts in the order of keys, and no key is empty.
  const auto text_of = [](const Value& value) { return value.As<std::string>() ? *value.As<std::string>() : ""; };
  if (range.first) keys.first = text_of(range.first->value);
  if (range.last) keys.last = text_of(range.last->value);
  return keys;
}

}  // namespace grapevine::query
