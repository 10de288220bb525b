#include "query/key_range.h"

#include <algorithm>

namespace grapevine::query {
namespace {

// Sorts behind all texts with the same beginning.
constexpr base::ByteView kLastCharacter = "\uffff";

// The narrowest bounds of conditions that all hold.
class Bounds {
 public:
  explicit Bounds(const Collator& collator) : collator_(collator) {}

  void Add(const Condition& condition) {
    if (condition.op == Operator::kAnd) {
      for (const Condition& child : condition.children) Add(child);
    }
    if (condition.field != FieldPath{"_id"} || condition.is_inverted) return;
    switch (condition.op) {
      case Operator::kEqual:
        Raise(condition.argument);
        return Lower(condition.argument);
      case Operator::kAtLeast:
      case Operator::kGreater:
        return Raise(condition.argument);
      case Operator::kAtMost:
      case Operator::kLess:
        return Lower(condition.argument);
      case Operator::kPrefix:
        Raise(condition.argument);
        return Lower(Value{std::get<std::string>(condition.argument.content) + std::string(kLastCharacter)});
      default:
        return;
    }
  }

  KeyRange Range() const {
    KeyRange range;
    if (first_ && last_) range.is_empty = collator_.Compare(*first_, *last_) > 0;
    // All other types come before texts in the order of keys.
    if (first_ && first_->As<std::string>() != nullptr) range.first = *first_->As<std::string>();
    if (!last_) return range;
    if (const auto* last = last_->As<std::string>()) {
      range.last = *last;
    } else {
      range.is_empty = true;
    }
    return range;
  }

 private:
  void Raise(const Value& bound) {
    if (!first_ || collator_.Compare(bound, *first_) > 0) first_ = bound;
  }
  void Lower(const Value& bound) {
    if (!last_ || collator_.Compare(bound, *last_) < 0) last_ = bound;
  }

  const Collator& collator_;
  std::optional<Value> first_;
  std::optional<Value> last_;
};

}  // namespace

KeyRange KeysOf(const Selector& selector, const Collator& collator) {
  Bounds bounds(collator);
  bounds.Add(selector.root());
  KeyRange range = bounds.Range();
  range.is_empty = range.is_empty || selector.is_void();
  return range;
}

}  // namespace grapevine::query
