#include "query/find.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "query/options.h"
#include "query/refusal.h"
#include "query/sort_key.h"

namespace grapevine::query {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// Copying this many bytes of a value counts as one step of an Effort.
constexpr std::size_t kCopiedInStep = 4;

// Returns the text up to the bracket that closes its first value: Fabric's peers read no further.
ByteView FirstValueOf(ByteView text) {
  std::size_t depth = 0;
  bool is_in_string = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '"') is_in_string = !is_in_string;
    if (is_in_string) {
      if (text[i] == '\\') ++i;
    } else if (text[i] == '{') {
      ++depth;
    } else if (text[i] == '}' && --depth == 0) {
      return text.substr(0, i + 1);
    }
  }
  return text;
}

bool IsVersionField(const FieldPath& field) {
  return !field.empty() && (field[0] == kRevisionField || field[0] == kVersionField);
}

bool TestsVersion(const Condition& condition) {
  return IsVersionField(condition.field) || std::ranges::any_of(condition.children, TestsVersion);
}

bool DividesByZero(const Condition& condition) {
  if (condition.op == Operator::kModulo) return condition.argument.As<Value::Array>()->front().As<Number>()->value == 0;
  return std::ranges::any_of(condition.children, DividesByZero);
}

// Checks a query that says "allow_fallback": false. CouchDB then requires the index that the query names. If it names
// none, there must be at least two usable indexes, of which the order of keys may be one.
Result<void> CheckNoFallback(const IndexWish& wish, const Index* chosen, std::size_t choices) {
  if (wish.use.empty()) {
    if (choices > 1) return {};
    return Refuse("invalid_index", "You must specify an index with the `use_index` parameter.");
  }
  if (chosen != nullptr && wish.Names(*chosen)) return {};
  return Refuse("invalid_index", "_design/{} specified by `use_index` could not be found or it is not suitable.",
                fmt::join(wish.use, ", "));
}

}  // namespace

// ---- Reading

Result<Find> Find::Parse(ByteView query, ByteView bookmark, std::span<const Index> indexes) {
  if (query.size() > kMaxQueryBytes) {
    return Fail(ErrorCode::kExhausted, "the query has {} bytes, and may have {}: divide it into several", query.size(),
                kMaxQueryBytes);
  }
  const auto parsed = ParseAsked(FirstValueOf(query));
  if (!parsed) return Fail(ErrorCode::kInvalid, "the query is not a JSON object: {}", query.substr(0, 100));
  Find find;
  find.bookmark_ = bookmark;
  IndexWish wish;
  GRAPEVINE_TRY(find.ReadMembers(*parsed, wish));
  const Value* fallback = parsed->Find("allow_fallback");
  GRAPEVINE_TRY(find.Plan(wish, indexes, fallback == nullptr || *fallback->As<bool>()));
  if (!find.bookmark_.empty() && !find.keys_.is_empty) {
    GRAPEVINE_ASSIGN(auto&& place, ReadBookmark(find.bookmark_));
    find.ContinueAfter(std::move(place));
  }
  return find;
}

// Reads the members in CouchDB's order, so that the first error is the same.
Result<void> Find::ReadMembers(const Value& query, IndexWish& wish) {
  if (const Value* fields = query.Find("fields"); fields != nullptr && fields->As<Value::Array>() == nullptr) {
    return Fail(ErrorCode::kInvalid, "fields definition must be an array");  // a Fabric peer's own check
  }
  const Value* text = query.Find("selector");
  if (text == nullptr) return Refuse("missing_required_key", "Missing required key: selector");
  GRAPEVINE_ASSIGN(selector_, Selector::Parse(*text));
  if (const Value* use = query.Find("use_index")) {
    GRAPEVINE_ASSIGN(wish.use, ReadIndexName(*use));
  }
  GRAPEVINE_TRY(ReadBookmarkOf(query));
  GRAPEVINE_TRY(ReadSkip(query));
  if (const Value* fields = query.Find("sort")) {
    GRAPEVINE_ASSIGN(auto&& sort, ReadSort(*fields));
    wish.sort = std::move(sort.fields);
    is_descending_ = sort.is_descending;
  }
  GRAPEVINE_TRY(ReadFields(query));
  return CheckOtherOptions(query);
}

Result<void> Find::ReadSkip(const Value& query) {
  constexpr double kMost = 1e15;
  const Value* skip = query.Find("skip");
  if (skip == nullptr) return {};
  const auto* number = skip->As<Number>();
  if (number == nullptr || !number->is_integer || number->value < 0) {
    return Refuse("invalid_non_neg_integer", "{} is not an integer greater than or equal to zero", Write(*skip));
  }
  skip_ = static_cast<std::uint64_t>(std::min(number->value, kMost));
  return {};
}

Result<void> Find::ReadBookmarkOf(const Value& query) {
  const Value* bookmark = query.Find("bookmark");
  if (!bookmark_.empty() || bookmark == nullptr || bookmark->As<std::nullptr_t>() != nullptr) return {};
  const auto* text = bookmark->As<std::string>();
  if (text == nullptr) return RefuseAsFault("a bookmark is a text, not {}", Write(*bookmark));
  bookmark_ = *text;
  return {};
}

Result<void> Find::ReadFields(const Value& query) {
  const Value* fields = query.Find("fields");
  if (fields == nullptr) return {};
  const auto& names = *fields->As<Value::Array>();
  GRAPEVINE_TRY(CheckFieldCount("fields", names.size()));
  fields_.emplace();
  for (const Value& one : names) {
    const auto* name = one.As<std::string>();
    if (name == nullptr && one.As<Value::Object>() != nullptr) return RefuseAsFault("{} is no field", Write(one));
    if (name == nullptr) return Refuse("invalid_field", "Invalid JSON for field spec: {}", Write(one));
    GRAPEVINE_ASSIGN(auto&& path, ParseField(*name));
    fields_->push_back(std::move(path));
  }
  return {};
}

// ---- Planning

Result<void> Find::Plan(const IndexWish& wish, std::span<const Index> indexes, bool allows_fallback) {
  if (std::ranges::any_of(indexes, [&](const Index& one) { return wish.Admits(one); })) {
    GRAPEVINE_TRY(CheckBesideIndexes(selector_));
  }
  const Index* index = ChooseIndex(indexes, selector_, wish);
  const FieldRanges ranges = RangesOf(selector_, collator_);
  const FieldPath id = {std::string(kIdField)};
  const bool sorts_by_id = wish.sort == id;
  const bool can_use_keys = wish.sort.empty() || (sorts_by_id && ranges.contains(id));
  if (index == nullptr && !can_use_keys) missing_index_ = wish.sort;
  if (!allows_fallback) {
    if (!missing_index_.empty())
      return Refuse("no_usable_index", "No index exists for this sort, try indexing by the sort fields.");
    const std::size_t choices = UsableIndexes(indexes, selector_, wish).size() + (can_use_keys ? 1 : 0);
    GRAPEVINE_TRY(CheckNoFallback(wish, index, choices));
  }
  keys_ = KeysOf(selector_, collator_);
  if (index != nullptr) {
    GRAPEVINE_TRY(UseIndex(*index, ranges));
  } else if (!sorts_by_id) {
    for (const std::string& name : wish.sort) order_.push_back(*ParseField(name));
  }
  is_by_key_ = !is_descending_ && std::ranges::all_of(order_, [&](const FieldPath& field) {
    return OnlyValueOf(ranges, field, collator_) != nullptr;
  });
  needs_version_ = TestsVersion(selector_.root()) || (filter_ && TestsVersion(filter_->root())) ||
                   std::ranges::any_of(order_, IsVersionField);
  if (index != nullptr) PlanIndexRange(*index, ranges, !wish.sort.empty());
  return {};
}

Result<void> Find::UseIndex(const Index& index, const FieldRanges& ranges) {
  has_index_ = true;
  index_name_ = index.name;
  if (index.filter) {
    GRAPEVINE_ASSIGN(filter_, Selector::Parse(*index.filter));
  }
  for (const std::string& name : index.columns) order_.push_back(ParseField(name).value_or(FieldPath()));
  // CouchDB does not use the order of keys when it has an index, so a key range might leave out matching documents.
  if (keys_.is_empty || keys_.last != keys_.first) keys_ = {};
  keys_.is_empty = selector_.is_void();
  for (std::size_t i = 0; i < order_.size() && ranges.contains(order_[i]); ++i) {
    const FieldRange& range = ranges.at(order_[i]);
    keys_.is_empty = keys_.is_empty || range.is_empty;
    if (range.first && first_values_.size() == i) first_values_.push_back(range.first->value);
    if (range.last && last_values_.size() == i) last_values_.push_back(range.last->value);
  }
  return {};
}

// Chooses the index range. It excludes only documents that PlaceOf or the selector would reject.
void Find::PlanIndexRange(const Index& index, const FieldRanges& ranges, bool sorts) {
  if (!MayReadIndex() || !FieldsOfStoredIndex(index.columns)) return;
  // A scan is quicker than looking up all keys, unless a sorted page lets the query end early.
  if (first_values_.empty() && last_values_.empty() && !sorts) return;
  index_range_ = RangeOfIndex(index.columns, order_, ranges);
}

// A query that divides by zero must fail on any document, even one outside the range.
bool Find::MayReadIndex() const {
  return !keys_.is_empty && keys_.first.empty() && !keys_.last && !DividesByZero(selector_.root());
}

IndexRange Find::RangeOfIndex(const std::vector<std::string>& columns, std::span<const FieldPath> fields,
                              const FieldRanges& ranges) const {
  const auto edge = [&](bool is_first) {
    Value::Array values;
    bool is_excluded = false;
    for (const FieldPath& field : fields) {
      if (is_excluded || !ranges.contains(field)) break;
      const auto& bound = is_first ? ranges.at(field).first : ranges.at(field).last;
      if (!bound) break;
      values.push_back(bound->value);
      // A selector compares _id by bytes, so it may accept a key that equals an excluded bound in the index's order.
      is_excluded = field[0] != kIdField && !bound->is_included;
    }
    std::string key = SortKeyOf(values, collator_);
    return is_first == (is_excluded && !IsCut(key)) ? AfterSortKey(std::move(key)) : key;
  };
  return {.columns = columns, .first = edge(true), .end = edge(false), .is_descending = is_descending_};
}

void Find::ContinueAfter(Place place) {
  if (index_range_) BeginIndexRangeAfter(place);
  after_ = std::move(place);
}

void Find::BeginIndexRangeAfter(const Place& place) {
  IndexRange& range = *index_range_;
  if (is_by_key_) {  // All rows have the same sort key, with which the range begins.
    range.first = SortKeyOf(first_values_, collator_) + place.id + '\0';
    return;
  }
  // A bookmark has no position in the index if it contains a NaN, which is not equal to itself.
  const auto values = std::span(place.values).first(std::min(place.values.size(), order_.size()));
  if (!std::ranges::all_of(values, [](const Value& value) { return IsSame(value, value); }))
    return index_range_.reset();
  std::string edge = SortKeyOf(values, collator_);
  // A bookmark from before an upgrade may have fewer or more values than the index. It then lies before or behind all
  // entries that begin alike.
  if (IsCut(edge) ? is_descending_ : place.values.size() > order_.size()) {
    edge = AfterSortKey(std::move(edge));
  } else if (!IsCut(edge) && place.values.size() == order_.size()) {
    edge += is_descending_ ? place.id : place.id + '\0';
  }
  if (is_descending_) {
    range.end = std::min(range.end, edge);
  } else {
    range.first = std::max(range.first, edge);
  }
}

// ---- Documents

Result<bool> Find::Matches(const Document& document, Effort& effort) const {
  if (filter_ && !filter_->Matches(document.content, collator_, &effort).value_or(false)) return false;
  return selector_.Matches(document.content, collator_, &effort);
}

void Find::SpendOnCopies(const Document& document, Effort& effort) const {
  const auto spend = [&](const FieldPath& field) {
    const Value* found = FindField(document.content, field).value;
    return effort.Spend(field.size() + (found == nullptr ? 0 : MemoryOf(*found) / kCopiedInStep));
  };
  if (std::ranges::all_of(order_, spend) && fields_) (void)std::ranges::all_of(*fields_, spend);
}

std::optional<Place> Find::PlaceOf(ByteView key, const Document& document) const {
  Place place{.id = std::string(key), .is_in_index = has_index_};
  for (const FieldPath& field : order_) {
    const FoundField found = FindField(document.content, field);
    if (found.value == nullptr) return std::nullopt;
    place.values.push_back(*found.value);
  }
  const auto compare_with = [&](const Value::Array& bound) {
    return collator_.CompareArrays(std::span(place.values).first(bound.size()), bound);
  };
  if (compare_with(first_values_) < 0 || compare_with(last_values_) > 0) return std::nullopt;
  return place;
}

bool Find::IsBefore(const Place& a, const Place& b, Effort* effort) const {
  const int order = collator_.CompareArrays(a.values, b.values, effort);
  if (order != 0) return (order < 0) != is_descending_;
  return is_descending_ ? b.id < a.id : a.id < b.id;
}

std::string Find::Extract(const Document& document, ByteView value) const {
  Value result = Value{Value::Object()};
  if (!fields_) {
    if (!document.is_json) return std::string(value);
    result = document.content;
  } else {
    for (const FieldPath& field : *fields_) {
      if (const FoundField found = FindField(document.content, field); found.value != nullptr) {
        SetField(result, field, *found.value);
      }
    }
    if (result.Find(kAttachmentsField) != nullptr) return std::string(value);
  }
  std::erase_if(std::get<Value::Object>(result.content), [](const Member& member) {
    return member.name == kIdField || member.name == kRevisionField || member.name == kVersionField;
  });
  return Write(result);
}

}  // namespace grapevine::query
