#include "query/selector.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "query/number.h"
#include "query/refusal.h"
#include "query/unicode.h"

namespace grapevine::query {

using base::ByteView;
using base::Result;

namespace {

constexpr ByteView kTypes[] = {"null", "boolean", "number", "string", "array", "object"};  // in Value's order

// Comparing or copying so many bytes as they are counts as one step.
constexpr std::size_t kBytesOfStep = 64;

// Evaluates conditions. What CouchDB cannot evaluate fails all around it, up to the next condition on elements.
class Matcher {
 public:
  Matcher(const Collator& collator, Effort& effort) : effort_(effort), order_(&collator) {}

  bool has_failed() const { return has_failed_; }

  bool Matches(const Condition& condition, const Value& value) {
    if (!effort_.Spend(1 + condition.field.size())) return false;
    const auto matches = [&](const Condition& child) { return Matches(child, value); };
    switch (condition.op) {
      case Operator::kAnd:
        return std::ranges::all_of(condition.children, matches);
      case Operator::kOr:
        return condition.children.empty() || std::ranges::any_of(condition.children, matches);
      case Operator::kNot:
        return !Matches(condition.children[0], value);
      default:
        return MatchesField(condition, value);
    }
  }

 private:
  bool Fail() {
    has_failed_ = true;
    return false;
  }

  bool MatchesField(const Condition& condition, const Value& value) {
    const FoundField found = FindField(value, condition.field);
    if (condition.op == Operator::kExists) {
      return *condition.argument.As<bool>() ? found.value != nullptr : found.is_missing;
    }
    if (found.value == nullptr) return false;
    const bool is_id = condition.field.size() == 1 && condition.field[0] == "_id";
    const Collator* const around = std::exchange(order_, is_id ? &id_order_ : order_);
    const bool holds = Holds(condition, *found.value);
    order_ = around;
    return holds != condition.is_inverted;
  }

  bool Holds(const Condition& condition, const Value& value) {
    const Value& argument = condition.argument;
    switch (condition.op) {
      case Operator::kLess:
        return order_->Compare(value, argument, &effort_) < 0;
      case Operator::kAtMost:
        return order_->Compare(value, argument, &effort_) <= 0;
      case Operator::kEqual:
        return order_->Compare(value, argument, &effort_) == 0;
      case Operator::kUnequal:
        return order_->Compare(value, argument, &effort_) != 0;
      case Operator::kAtLeast:
        return order_->Compare(value, argument, &effort_) >= 0;
      case Operator::kGreater:
        return order_->Compare(value, argument, &effort_) > 0;
      case Operator::kIn:
        return IsIn(value, *argument.As<Value::Array>());
      case Operator::kNotIn:
        return !IsIn(value, *argument.As<Value::Array>());
      case Operator::kAll:
        return HasAll(value, *argument.As<Value::Array>());
      case Operator::kType:
        return kTypes[value.content.index()] == *argument.As<std::string>();
      case Operator::kModulo:
        return HasRest(value, *argument.As<Value::Array>());
      case Operator::kSize: {
        const auto* elements = value.As<Value::Array>();
        return elements != nullptr && static_cast<double>(elements->size()) == argument.As<Number>()->value;
      }
      case Operator::kPattern:
      case Operator::kPrefix: {
        const auto* text = value.As<std::string>();
        if (text == nullptr) return false;
        if (condition.pattern) return condition.pattern->Matches(*text, &effort_);
        effort_.Spend(MemoryOf(argument) / kBytesOfStep);
        return BeginsWith(*text, *argument.As<std::string>());
      }
      default:
        return HoldsForElements(condition, value);
    }
  }

  // Whether `value` is among `wanted`; an array is if one of its elements is.
  bool IsIn(const Value& value, const Value::Array& wanted) const {
    const auto is_wanted = [&](const Value& one) {
      return std::ranges::any_of(wanted, [&](const Value& other) {
        return effort_.is_exhausted() || order_->Compare(one, other, &effort_) == 0;
      });
    };
    const auto* elements = value.As<Value::Array>();
    return elements == nullptr ? is_wanted(value) : std::ranges::any_of(*elements, is_wanted);
  }

  bool HasAll(const Value& value, const Value::Array& wanted) {
    const auto* elements = value.As<Value::Array>();
    if (elements == nullptr || wanted.empty()) return false;
    if (wanted.size() == 1 && IsSame(wanted[0], value)) return true;
    return std::ranges::all_of(wanted, [&](const Value& one) {
      const std::size_t steps = 1 + MemoryOf(one) / kBytesOfStep;
      return std::ranges::any_of(*elements,
                                 [&](const Value& element) { return !effort_.Spend(steps) || IsSame(element, one); });
    });
  }

  bool HasRest(const Value& value, const Value::Array& argument) {
    const auto* number = value.As<Number>();
    if (number == nullptr || !number->is_integer) return false;
    const Number& divisor = *argument[0].As<Number>();
    if (divisor.value == 0) return Fail();
    return LeavesRest(*number, divisor, *argument[1].As<Number>());
  }

  static bool BeginsWith(ByteView text, ByteView prefix) {
    if (prefix.empty() || !text.starts_with(prefix)) return prefix.empty();
    return text.size() == prefix.size() || BeginsCharacter(text.substr(prefix.size()));
  }

  bool HoldsForElements(const Condition& condition, const Value& value) {
    const Condition& wanted = condition.children[0];
    if (condition.op == Operator::kAnyName) {
      Value::Array names;
      if (const auto* members = value.As<Value::Object>()) {
        for (const Member& member : *members) {
          effort_.Spend(1 + member.name.size() / kBytesOfStep);
          names.push_back({member.name});
        }
      }
      return HoldsForAny(wanted, names);
    }
    const auto* elements = value.As<Value::Array>();
    if (elements == nullptr) return false;
    if (condition.op == Operator::kAnyElement) return HoldsForAny(wanted, *elements);
    return !elements->empty() && std::ranges::all_of(*elements, [&](const Value& element) {
      return MatchesElement(wanted, element).value_or(false);
    });
  }

  bool HoldsForAny(const Condition& wanted, const Value::Array& elements) {
    for (const Value& element : elements) {
      const auto matches = MatchesElement(wanted, element);
      if (!matches) return false;  // nor is it looked at the others
      if (*matches) return true;
    }
    return false;
  }

  // Nothing: it has failed.
  std::optional<bool> MatchesElement(const Condition& wanted, const Value& element) {
    const bool matches = Matches(wanted, element);
    return std::exchange(has_failed_, false) ? std::nullopt : std::optional(matches);
  }

  Effort& effort_;
  const Collator id_order_ = Collator::ForIds();
  const Collator* order_;  // the order for the current field, and all in it
  bool has_failed_ = false;
};

}  // namespace

Result<bool> Selector::Matches(const Value& document, const Collator& collator, Effort* effort) const {
  Effort unlimited;
  Matcher matcher(collator, effort == nullptr ? unlimited : *effort);
  const bool matches = matcher.Matches(root_, document);
  if (matcher.has_failed()) return RefuseAsFault("badarith: the selector divides by 0 ($mod)");
  return matches;
}

}  // namespace grapevine::query
