// Selectors become conditions: names of fields and negations go down to the operators that they are about.
#include <array>
#include <cstddef>
#include <string_view>
#include <utility>

#include "query/refusal.h"
#include "query/selector.h"

namespace grapevine::query {

using base::ByteView;
using base::Result;

namespace {

struct FieldOperator {
  std::string_view name;
  Operator op;
  Operator opposite;  // equal to the operator if there is none
};

constexpr std::array kFieldOperators = {
    FieldOperator{"$lt", Operator::kLess, Operator::kAtLeast},
    FieldOperator{"$lte", Operator::kAtMost, Operator::kGreater},
    FieldOperator{"$eq", Operator::kEqual, Operator::kUnequal},
    FieldOperator{"$ne", Operator::kUnequal, Operator::kEqual},
    FieldOperator{"$gte", Operator::kAtLeast, Operator::kLess},
    FieldOperator{"$gt", Operator::kGreater, Operator::kAtMost},
    FieldOperator{"$in", Operator::kIn, Operator::kNotIn},
    FieldOperator{"$nin", Operator::kNotIn, Operator::kIn},
    FieldOperator{"$all", Operator::kAll, Operator::kAll},
    FieldOperator{"$exists", Operator::kExists, Operator::kExists},
    FieldOperator{"$type", Operator::kType, Operator::kType},
    FieldOperator{"$mod", Operator::kModulo, Operator::kModulo},
    FieldOperator{"$regex", Operator::kPattern, Operator::kPattern},
    FieldOperator{"$beginsWith", Operator::kPrefix, Operator::kPrefix},
    FieldOperator{"$size", Operator::kSize, Operator::kSize},
    FieldOperator{"$elemMatch", Operator::kAnyElement, Operator::kAnyElement},
    FieldOperator{"$allMatch", Operator::kAllElements, Operator::kAllElements},
    FieldOperator{"$keyMapMatch", Operator::kAnyName, Operator::kAnyName},
};

bool IsInteger(const Value& value) {
  const auto* number = value.As<Number>();
  return number != nullptr && number->is_integer;
}

bool IsPairOfIntegers(const Value& value) {
  const auto* pair = value.As<Value::Array>();
  return pair != nullptr && pair->size() == 2 && IsInteger((*pair)[0]) && IsInteger((*pair)[1]);
}

bool Takes(Operator op, const Value& argument) {
  switch (op) {
    case Operator::kIn:
    case Operator::kNotIn:
    case Operator::kAll:
      return argument.As<Value::Array>() != nullptr;
    case Operator::kExists:
      return argument.As<bool>() != nullptr;
    case Operator::kType:
      return argument.As<std::string>() != nullptr;
    case Operator::kModulo:
      return IsPairOfIntegers(argument);
    case Operator::kSize:
      return IsInteger(argument) && argument.As<Number>()->value >= 0;
    case Operator::kAnyElement:
    case Operator::kAllElements:
    case Operator::kAnyName:
      return argument.As<Value::Object>() != nullptr;
    default:
      return true;
  }
}

std::unexpected<base::Error> RefuseArgument(ByteView name, const Value& argument) {
  return Refuse("bad_arg", "Bad argument for operator {}: {}", name, Write(argument));
}

std::size_t MemoryOfPath(const FieldPath& field) {
  std::size_t bytes = 0;
  for (const std::string& part : field) bytes += sizeof(std::string) + part.size();
  return bytes;
}

bool IsForElements(Operator op) { return op >= Operator::kAnyElement && op <= Operator::kAnyName; }

class SelectorParser {
 public:
  // Conditions on elements keep their negations where they are. `memory` counts bytes.
  SelectorParser(bool is_for_elements, Effort& memory) : is_for_elements_(is_for_elements), memory_(memory) {}

  Result<Condition> Parse(const Value& text, const FieldPath& field, bool is_negated) const {
    const auto* members = text.As<Value::Object>();
    if (members == nullptr || members->empty()) return ParseOperator("$eq", text, field, is_negated);
    if (members->size() == 1) return ParseMember((*members)[0], field, is_negated);
    Condition all{.op = is_negated ? Operator::kOr : Operator::kAnd};
    for (const Member& member : *members) {
      GRAPEVINE_ASSIGN(auto&& child, ParseMember(member, field, is_negated));
      all.children.push_back(std::move(child));
    }
    return all;
  }

 private:
  Result<void> Keep(std::size_t bytes) const {
    if (memory_.Spend(bytes)) return {};
    return base::Fail(
        base::ErrorCode::kExhausted,
        "the selector would take more than {} MiB of memory: divide the query, or shorten the names of its fields",
        Selector::kMaxBytes >> 20);
  }

  Result<Condition> ParseMember(const Member& member, const FieldPath& field, bool is_negated) const {
    const auto& [name, value] = member;
    if (name == "$and") return ParseList(member, field, is_negated ? Operator::kOr : Operator::kAnd, is_negated);
    if (name == "$or") return ParseList(member, field, is_negated ? Operator::kAnd : Operator::kOr, is_negated);
    if (name == "$nor") {
      if (is_for_elements_) {
        return Refuse("not_supported", "Unsupported operator: $nor in a condition on elements: use $not with $or");
      }
      return ParseList(member, field, is_negated ? Operator::kOr : Operator::kAnd, !is_negated);
    }
    if (name == "$not") return ParseNot(value, field, is_negated);
    if (name.starts_with('$')) return ParseOperator(name, value, field, is_negated);
    if (name.empty() && field.empty() && !is_for_elements_) return Parse(value, field, is_negated);
    GRAPEVINE_ASSIGN(auto&& inner, ParseField(name));
    GRAPEVINE_TRY(Keep(MemoryOfPath(field) + MemoryOfPath(inner)));
    inner.insert(inner.begin(), field.begin(), field.end());
    return Parse(value, inner, is_negated);
  }

  Result<Condition> ParseNot(const Value& text, const FieldPath& field, bool is_negated) const {
    if (text.As<Value::Object>() == nullptr) return RefuseArgument("$not", text);
    if (!is_for_elements_) return Parse(text, field, !is_negated);
    GRAPEVINE_ASSIGN(auto&& child, Parse(text, field, false));
    Condition opposite{.op = Operator::kNot};
    opposite.children.push_back(std::move(child));
    return opposite;
  }

  Result<Condition> ParseList(const Member& member, const FieldPath& field, Operator op, bool is_negated) const {
    const auto* elements = member.value.As<Value::Array>();
    if (elements == nullptr) return RefuseArgument(member.name, member.value);
    GRAPEVINE_TRY(Keep(sizeof(Condition)));
    Condition list{.op = op};
    for (const Value& element : *elements) {
      GRAPEVINE_ASSIGN(auto&& child, Parse(element, field, is_negated));
      list.children.push_back(std::move(child));
    }
    return list;
  }

  Result<Condition> ParseOperator(ByteView name, const Value& argument, const FieldPath& field, bool is_negated) const {
    for (const FieldOperator& known : kFieldOperators) {
      if (known.name != name) continue;
      const bool takes_text = known.op == Operator::kPattern || known.op == Operator::kPrefix;
      if (takes_text && argument.As<std::string>() == nullptr) {
        return Refuse("invalid_operator", "Invalid operator: {}: it takes a text, not {}", name, Write(argument));
      }
      if (!Takes(known.op, argument)) return RefuseArgument(name, argument);
      const std::size_t bytes =
          sizeof(Condition) + MemoryOfPath(field) + (IsForElements(known.op) ? 0 : MemoryOf(argument));
      GRAPEVINE_TRY(Keep(bytes));
      Condition condition{.op = is_negated ? known.opposite : known.op, .field = field};
      condition.is_inverted = is_negated && known.op == known.opposite;
      return Complete(std::move(condition), argument);
    }
    constexpr std::array<ByteView, 6> kUnsupported = {"$text",          "$where", "$geoWithin",
                                                      "$geoIntersects", "$near",  "$nearSphere"};
    for (const ByteView unsupported : kUnsupported) {
      if (unsupported == name) return Refuse("not_supported", "Unsupported operator: {}", name);
    }
    return Refuse("invalid_operator", "Invalid operator: {}", name);
  }

  // Gives the condition its argument in the form that the operator needs.
  Result<Condition> Complete(Condition condition, const Value& argument) const {
    if (IsForElements(condition.op)) {
      GRAPEVINE_ASSIGN(auto&& child, SelectorParser(true, memory_).Parse(argument, {}, false));
      condition.children.push_back(std::move(child));
      return condition;
    }
    condition.argument = argument;
    if (condition.op == Operator::kExists && std::exchange(condition.is_inverted, false)) {
      condition.argument = Value{!*argument.As<bool>()};
    } else if (condition.op == Operator::kPattern) {
      auto pattern = Pattern::Compile(*argument.As<std::string>());
      if (!pattern) {
        return Refuse("bad_arg", "Bad argument for operator $regex: {}: {}", Write(argument), pattern.error().message);
      }
      GRAPEVINE_TRY(Keep(pattern->bytes()));
      condition.pattern = std::move(*pattern);
    }
    return condition;
  }

  const bool is_for_elements_;
  Effort& memory_;
};

bool IsOfConditions(Operator op) { return op <= Operator::kNot; }

}  // namespace

Result<Selector> Selector::Parse(const Value& text) {
  const auto* members = text.As<Value::Object>();
  if (members == nullptr) {
    return Refuse("invalid_selector_json", "Selector must be a JSON object, not: {}", Write(text));
  }
  Selector selector;
  if (members->empty()) return selector;
  Effort memory(kMaxBytes);
  GRAPEVINE_ASSIGN(selector.root_, SelectorParser(false, memory).Parse(text, {}, false));
  if (IsOfConditions(selector.root_.op)) {
    selector.is_void_ = selector.root_.children.empty();
  } else if (selector.root_.field.empty()) {
    return Refuse("invalid_selector", "One or more conditions is missing a field name.");
  }
  return selector;
}

}  // namespace grapevine::query
