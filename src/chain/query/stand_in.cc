#include "query/stand_in.h"

#include <algorithm>
#include <utility>

#include "query/sort_key.h"

namespace grapevine::query {
namespace {

// Ranges are counted in rounds, so that a narrow one is found without reading much of a wide one.
constexpr std::size_t kCountingRounds[] = {100, 1000, kEntriesOfWideRange};

// Returns whether every document that matches has the field.
bool RequiresField(const Condition& condition, const FieldPath& field) {
  const auto requires_it = [&](const Condition& child) { return RequiresField(child, field); };
  switch (condition.op) {
    case Operator::kAnd:
      return std::ranges::any_of(condition.children, requires_it);
    case Operator::kOr:
      return !condition.children.empty() && std::ranges::all_of(condition.children, requires_it);
    case Operator::kNot:
      return false;
    case Operator::kExists:
      return condition.field == field && *condition.argument.As<bool>();
    default:
      return condition.field == field;
  }
}

}  // namespace

// The chosen index enforces its own bounds, up to its first column that varies.
FieldRanges Find::RangesOfRows() const {
  FieldRanges ranges = EnclosingRangesOf(selector_, collator_);
  if (!has_index_) return ranges;
  FieldRanges enforced = RangesOf(selector_, collator_);
  for (const FieldPath& field : order_) {
    ranges[field] = enforced[field];
    if (OnlyValueOf(ranges, field, collator_) == nullptr) break;
  }
  return ranges;
}

bool Find::PlanStandIn(const std::vector<std::string>& columns, StandIn& plan) const {
  const auto fields = FieldsOfStoredIndex(columns);
  const auto is_in_all_rows = [&](const FieldPath& field) {
    return field == FieldPath{std::string(kIdField)} || std::ranges::count(order_, field) > 0 ||
           RequiresField(selector_.root(), field) || (filter_ && RequiresField(filter_->root(), field));
  };
  if (!MayReadIndex() || !fields || !std::ranges::all_of(*fields, is_in_all_rows)) return false;
  FieldRanges ranges = RangesOfRows();
  plan = {.range = RangeOfIndex(columns, *fields, ranges)};

  // A field with one value in all rows has no effect on either order.
  const auto varies = [&](const FieldPath& field) { return OnlyValueOf(ranges, field, collator_) == nullptr; };
  auto next = is_by_key_ ? order_.end() : std::ranges::find_if(order_, varies);
  for (const FieldPath& field : *fields) {
    if (varies(field)) {
      if (next == order_.end() || *next != field) break;
      next = std::find_if(next + 1, order_.end(), varies);
      plan.order = StandIn::Order::kByGroups;
    }
    plan.group_fields.push_back(field);
  }
  if (next == order_.end() && plan.group_fields == *fields) plan.order = StandIn::Order::kSame;
  if (after_) BeginStandInAfter(*after_, ranges, plan);
  const FieldRange& leading = ranges[fields->front()];
  return plan.order != StandIn::Order::kOther || leading.first || leading.last;
}

void Find::BeginStandInAfter(const Place& place, const FieldRanges& ranges, StandIn& plan) const {
  if (index_range_ && index_range_->first >= index_range_->end) {  // The bookmark is behind all rows.
    plan.range.end = plan.range.first;
    return;
  }
  // The bookmark may be one of another index, so only those leading values count that a row can have.
  std::size_t known = 0;
  for (; known < std::min(order_.size(), place.values.size()); ++known) {
    const Value& value = place.values[known];
    const Value* const only = OnlyValueOf(ranges, order_[known], collator_);
    if (!IsSame(value, value) || (only != nullptr && collator_.Compare(value, *only) != 0)) break;
  }
  Value::Array values;
  for (const FieldPath& field : plan.group_fields) {
    const Value* const only = OnlyValueOf(ranges, field, collator_);
    const auto column = static_cast<std::size_t>(std::ranges::find(order_, field) - order_.begin());
    if (only == nullptr && column >= known) break;
    values.push_back(only != nullptr ? *only : place.values[column]);
  }
  const std::string key = SortKeyOf(values, collator_);
  const bool is_entry = plan.order == StandIn::Order::kSame &&
                        (is_by_key_ || (known == order_.size() && known == place.values.size() && !IsCut(key)));
  if (is_descending_) {
    plan.range.end = std::min(plan.range.end, is_entry ? key + place.id : AfterSortKey(key));
  } else {
    plan.range.first = std::max(plan.range.first, is_entry ? key + place.id + '\0' : key);
  }
}

base::Result<std::optional<StandIn>> ChooseStandIn(const Find& find, std::span<const std::vector<std::string>> stored,
                                                   std::size_t max_rows, const CountEntries& count) {
  std::vector<StandIn> plans;
  for (const std::vector<std::string>& columns : stored) {
    if (StandIn plan; find.PlanStandIn(columns, plan)) {
      const auto place = std::ranges::upper_bound(plans, plan.order, {}, &StandIn::order);
      plans.insert(place, std::move(plan));
    }
  }
  if (plans.empty()) return std::nullopt;
  const bool can_end_early = plans.front().order != StandIn::Order::kOther;
  if (can_end_early && plans.size() == 1) return plans.front();
  for (const std::size_t max : kCountingRounds) {
    for (const StandIn& plan : plans) {
      GRAPEVINE_ASSIGN(const auto& entries, count(plan.range, max));
      if (entries < max) return plan;
    }
  }
  // A wide range in another order is read whole before the first row, while a scan in the order of keys ends with the
  // page. A query for which no index is coming has no use for such a range either.
  const bool prefers_scan = !find.index_range() || (find.is_by_key() && max_rows < kEntriesOfWideRange);
  if (!can_end_early && prefers_scan) return std::nullopt;
  return plans.front();
}

}  // namespace grapevine::query
