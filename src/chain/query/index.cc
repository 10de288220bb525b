#include "query/index.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <tuple>
#include <utility>

#include "query/document.h"
#include "query/field.h"
#include "query/key_range.h"
#include "query/refusal.h"
#include "query/value.h"

namespace grapevine::query {

using base::ByteView;
using base::Result;

namespace {

using Fields = std::set<FieldPath>;

// The fields that a matching document may lack.
Fields WithoutRequired(const Condition& condition, Fields fields) {
  if (condition.op == Operator::kAnd) {
    for (const Condition& child : condition.children) fields = WithoutRequired(child, std::move(fields));
    return fields;
  }
  if (condition.op == Operator::kOr) {
    Fields left;
    for (const Condition& child : condition.children) left.merge(WithoutRequired(child, fields));
    return left;
  }
  const bool is_absence = condition.op == Operator::kExists && !*condition.argument.As<bool>();
  if (!is_absence) fields.erase(condition.field);
  return fields;
}

FieldPath PathOf(const std::string& column) { return ParseField(column).value_or(FieldPath()); }

bool CanSort(std::span<const std::string> columns, const std::vector<std::string>& sort, const Selector& selector) {
  while (!sort.empty()) {
    if (columns.empty()) return false;
    if (columns[0] == sort[0]) {
      return sort.size() <= columns.size() && std::ranges::equal(sort, columns.first(sort.size()));
    }
    if (!IsConstant(selector.root(), PathOf(columns[0]))) return false;
    columns = columns.subspan(1);
  }
  return true;
}

bool IsUsable(const Index& index, const Selector& selector, const IndexWish& wish) {
  Fields required;
  for (const std::string& column : index.columns) {
    if (column == kIdField || column == kRevisionField) continue;  // all documents have them
    if (std::ranges::find(wish.sort, column) == wish.sort.end()) required.insert(PathOf(column));
  }
  return WithoutRequired(selector.root(), std::move(required)).empty() && CanSort(index.columns, wish.sort, selector);
}

// Before CouchDB uses an index, it looks through the selector's arguments, and fails at those that it does not expect.
bool IsUnexpected(const Value& argument) {
  if (const auto* members = argument.As<Value::Object>()) {
    return members->size() > 1 || (!members->empty() && IsUnexpected(members->front().value));
  }
  const auto* elements = argument.As<Value::Array>();
  return elements != nullptr && std::ranges::any_of(*elements, [](const Value& element) {
           return element.As<std::nullptr_t>() != nullptr || element.As<Value::Array>() != nullptr ||
                  IsUnexpected(element);
         });
}

bool HasUnexpectedArgument(const Condition& condition) {
  return condition.children.empty() ? IsUnexpected(condition.argument)
                                    : std::ranges::any_of(condition.children, HasUnexpectedArgument);
}

}  // namespace

Result<void> CheckBesideIndexes(const Selector& selector) {
  if (!HasUnexpectedArgument(selector.root())) return {};
  return RefuseAsFault(
      "function_clause: with an index CouchDB cannot compare with an object of several members, nor with a list that "
      "holds null or an array: name the fields one by one, or use $or");
}

bool IsConstant(const Condition& condition, const FieldPath& field) {
  if (condition.op == Operator::kAnd) {
    return std::ranges::any_of(condition.children, [&](const Condition& child) { return IsConstant(child, field); });
  }
  return condition.op == Operator::kEqual && condition.field == field;
}

std::vector<const Index*> UsableIndexes(std::span<const Index> indexes, const Selector& selector,
                                        const IndexWish& wish) {
  std::vector<const Index*> usable;
  for (const Index& index : indexes) {
    if (wish.Admits(index) && IsUsable(index, selector, wish)) usable.push_back(&index);
  }
  return usable;
}

const Index* ChooseIndex(std::span<const Index> indexes, const Selector& selector, const IndexWish& wish) {
  std::vector<const Index*> usable = UsableIndexes(indexes, selector, wish);
  const auto is_wished = [&](const Index* index) { return wish.Names(*index); };
  if (std::ranges::any_of(usable, is_wished))
    std::erase_if(usable, [&](const Index* index) { return !is_wished(index); });
  if (usable.empty()) return nullptr;

  const FieldRanges ranges = RangesOf(selector, Collator());
  const auto rank = [&](const Index* index) {
    const auto end = std::ranges::find_if(index->columns,
                                          [&](const std::string& column) { return !ranges.contains(PathOf(column)); });
    const auto used = end - index->columns.begin();
    return std::tuple(-used, index->columns.size(), ByteView(index->design), ByteView(index->name));
  };
  return *std::ranges::min_element(usable, {}, rank);
}

}  // namespace grapevine::query
