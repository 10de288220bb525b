// Selectors become conditions: names of fields and negations go down to the operators that they are about.
#include <array>
#include <cmath>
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
    case Operator::kPattern:
    case Operator::kPrefix:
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

class SelectorParser {
 public:
  // Conditions on elements keep their negations where they are.
  explicit SelectorParser(bool is_for_elements) : is_for_elements_(is_for_elements) {}

  Result<Condition> Parse(const Value& text, const FieldPath& field, bool is_negated) const {
    const auto* members = text.As<Value::Object>();
    if (members == nullptr || members->empty()) return ParseOperator("$eq", text, field, is_negated);
    if (members->size() == 1) return ParseMember((*members)[0], field, is_negated);
    Condition all{.op = is_negated ? Operator::kOr : Operator::kAnd};
    for (const Member& member : *members) {
      auto child = ParseMember(member, field, is_negated);
      if (!child) return child;
      all.children.push_back(std::move(*child));
    }
    return all;
  }

 private:
  Result<Condition> ParseMember(const Member& member, const FieldPath& field, bool is_negated) const {
    const auto& [name, value] = member;
    if (name == "$and") return ParseList(member, field, is_negated ? Operator::kOr : Operator::kAnd, is_negated);
    if (name == "$or") return ParseList(member, field, is_negated ? Operator::kAnd : Operator::kOr, is_negated);
    if (name == "$nor") {
      // CouchDB cannot evaluate it there.
      if (is_for_elements_) return ParseList(member, field, Operator::kNever, is_negated);
      return ParseList(member, field, is_negated ? Operator::kOr : Operator::kAnd, !is_negated);
    }
    if (name == "$not") return ParseNot(value, field, is_negated);
    if (name.starts_with('$')) return ParseOperator(name, value, field, is_negated);
    auto inner = ParseField(name);
    if (!inner) return std::unexpected(inner.error());
    inner->insert(inner->begin(), field.begin(), field.end());
    return Parse(value, *inner, is_negated);
  }

  Result<Condition> ParseNot(const Value& text, const FieldPath& field, bool is_negated) const {
    if (text.As<Value::Object>() == nullptr) return RefuseArgument("$not", text);
    if (!is_for_elements_) return Parse(text, field, !is_negated);
    auto child = Parse(text, field, false);
    if (!child) return child;
    Condition opposite{.op = Operator::kNot};
    opposite.children.push_back(std::move(*child));
    return opposite;
  }

  Result<Condition> ParseList(const Member& member, const FieldPath& field, Operator op, bool is_negated) const {
    const auto* elements = member.value.As<Value::Array>();
    if (elements == nullptr) return RefuseArgument(member.name, member.value);
    Condition list{.op = op};
    for (const Value& element : *elements) {
      auto child = Parse(element, field, is_negated);
      if (!child) return child;
      list.children.push_back(std::move(*child));
    }
    return list;
  }

  static Result<Condition> ParseOperator(ByteView name, const Value& argument, const FieldPath& field,
                                         bool is_negated) {
    for (const FieldOperator& known : kFieldOperators) {
      if (known.name != name) continue;
      if (!Takes(known.op, argument)) return RefuseArgument(name, argument);
      Condition condition{.op = is_negated ? known.opposite : known.op, .field = field, .argument = argument};
      condition.is_inverted = is_negated && known.op == known.opposite;
      return Complete(std::move(condition));
    }
    constexpr std::array<ByteView, 6> kUnsupported = {"$where", "$geoWithin",  "$geoIntersects",
                                                      "$near",  "$nearSphere", "$text"};
    for (const ByteView unsupported : kUnsupported) {
      if (unsupported == name) return Refuse("not_supported", "Unsupported operator: {}", name);
    }
    return Refuse("invalid_operator", "Invalid operator: {}", name);
  }

  // What some operators need besides their argument.
  static Result<Condition> Complete(Condition condition) {
    switch (condition.op) {
      case Operator::kExists:
        if (condition.is_inverted) condition.argument = Value{!*condition.argument.As<bool>()};
        condition.is_inverted = false;
        return condition;
      case Operator::kPattern: {
        auto pattern = Pattern::Compile(*condition.argument.As<std::string>());
        if (!pattern) {
          return Refuse("bad_arg", "Bad argument for operator $regex: {}: {}", Write(condition.argument),
                        pattern.error().message);
        }
        condition.pattern = std::move(*pattern);
        return condition;
      }
      case Operator::kAnyElement:
      case Operator::kAllElements:
      case Operator::kAnyName: {
        auto child = SelectorParser(true).Parse(condition.argument, {}, false);
        if (!child) return child;
        condition.children.push_back(std::move(*child));
        return condition;
      }
      default:
        return condition;
    }
  }

  const bool is_for_elements_;
};

bool IsOfConditions(Operator op) { return op <= Operator::kNever; }

}  // namespace

Result<Selector> Selector::Parse(const Value& text) {
  const auto* members = text.As<Value::Object>();
  if (members == nullptr) {
    return Refuse("invalid_selector_json", "Selector must be a JSON object, not: {}", Write(text));
  }
  Selector selector;
  if (members->empty()) return selector;
  auto root = SelectorParser(false).Parse(text, {}, false);
  if (!root) return std::unexpected(root.error());
  selector.root_ = std::move(*root);
  if (IsOfConditions(selector.root_.op)) {
    selector.is_void_ = selector.root_.children.empty();
  } else if (selector.root_.field.empty()) {
    return Refuse("invalid_selector", "One or more conditions is missing a field name.");
  }
  return selector;
}

}  // namespace grapevine::query
