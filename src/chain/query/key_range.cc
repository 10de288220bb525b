#include "query/key_range.h"

#include <utility>

#include "query/sort_key.h"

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

void AddEnclosingRanges(const Condition& condition, const Collator& collator, FieldRanges& ranges) {
  if (condition.op == Operator::kAnd) {
    for (const Condition& child : condition.children) AddEnclosingRanges(child, collator, ranges);
    return;
  }
  if (condition.is_inverted || condition.field == FieldPath{"_id"}) return;  // A selector compares keys by bytes.
  if (condition.op != Operator::kPrefix) return AddRanges(condition, collator, ranges);
  // A character beyond ASCII may sort elsewhere together with the one that follows it.
  const std::string& prefix = *condition.argument.As<std::string>();
  if (!prefix.empty() && static_cast<unsigned char>(prefix.back()) > 0x7f) return;
  // The sort key of this bound is cut, so its range also has the texts that go on behind kLastCharacter.
  std::string last = prefix;
  for (std::size_t i = 0; i < kMaxSortKeyBytes; ++i) last += kLastCharacter;
  Narrow(ranges[condition.field].first, {.value = condition.argument}, 1, collator);
  Narrow(ranges[condition.field].last, {.value = Value{std::move(last)}}, -1, collator);
}

}  // namespace

FieldRanges EnclosingRangesOf(const Selector& selector, const Collator& collator) {
  FieldRanges ranges;
  AddEnclosingRanges(selector.root(), collator, ranges);
  return ranges;
}

const Value* OnlyValueOf(const FieldRanges& ranges, const FieldPath& field, const Collator& collator) {
  const auto found = ranges.find(field);
  if (found == ranges.end()) return nullptr;
  const FieldRange& range = found->second;
  const bool is_one = range.first && range.last && collator.Compare(range.first->value, range.last->value) == 0;
  return is_one ? &range.first->value : nullptr;
}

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
