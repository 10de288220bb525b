#include "query/find.h"

#include <algorithm>
#include <array>
#include <utility>

#include "query/refusal.h"

namespace grapevine::query {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr ByteView kId = "_id";
constexpr ByteView kAttachments = "_attachments";

// What CouchDB takes besides. Fabric's peers replace the limit; the others change how CouchDB works, not what it finds.
constexpr std::array<ByteView, 13> kKnownKeys = {
    "selector", "sort",  "skip",   "fields", "bookmark",        "limit",         "use_index",
    "r",        "stale", "update", "stable", "execution_stats", "allow_fallback"};

Result<std::pair<std::string, bool>> ReadSortField(const Value& field) {
  if (const auto* name = field.As<std::string>(); name != nullptr && !name->empty()) return std::pair(*name, false);
  const auto* members = field.As<Value::Object>();
  if (members == nullptr || members->size() != 1) {
    return Refuse("invalid_sort_field", "Invalid sort field: {}", Write(field));
  }
  const auto* direction = (*members)[0].value.As<std::string>();
  if (direction == nullptr || (*direction != "asc" && *direction != "desc")) {
    return Refuse("invalid_sort_dir", "Invalid sort direction: {}", Write((*members)[0].value));
  }
  return std::pair((*members)[0].name, *direction == "desc");
}

// "design", "_design/design", "design/name", or an array of one or both.
Result<std::vector<std::string>> ReadIndexName(const Value& use) {
  std::vector<std::string> names;
  if (use.As<std::nullptr_t>() != nullptr) return names;
  if (const auto* text = use.As<std::string>()) {
    ByteView rest = *text;
    if (rest.starts_with("_design/")) rest.remove_prefix(8);
    const std::size_t end = std::min(rest.find('/'), rest.size());
    names.emplace_back(rest.substr(0, end));
    if (end < rest.size()) names.emplace_back(rest.substr(end + 1));
  } else if (const auto* parts = use.As<Value::Array>()) {
    for (const Value& part : *parts) {
      if (const auto* name = part.As<std::string>()) names.push_back(*name);
    }
    if (names.size() != parts->size() || names.size() > 2) names.clear();
    if (names.empty() && !parts->empty()) return Refuse("invalid_index_name", "Invalid index name: {}", Write(use));
    if (!names.empty() && names[0].starts_with("_design/")) names[0].erase(0, 8);
  } else {
    return Refuse("invalid_index_name", "Invalid index name: {}", Write(use));
  }
  return names;
}

}  // namespace

// ---- Documents

Document::Document(ByteView key, ByteView value) {
  auto parsed = ParseStored(value);
  is_json = parsed.has_value();
  if (is_json) {
    content = std::move(*parsed);
  } else {
    content = Value{Value::Object()};
    SetField(content, {std::string(kAttachments), "valueBytes", "length"},
             Value{Number{.value = static_cast<double>(value.size()), .is_integer = true}});
  }
  SetField(content, {std::string(kId)}, Value{std::string(key)});
}

// ---- Reading

Result<Find> Find::Parse(ByteView query, ByteView bookmark, std::span<const Index> indexes) {
  const auto parsed = ParseAsked(query);
  if (!parsed) return Fail(ErrorCode::kInvalid, "the query is no JSON object: {}", query.substr(0, 100));
  Find find;
  // A Fabric peer looks at it first.
  if (const Value* fields = parsed->Find("fields")) {
    if (auto read = find.ReadFields(*fields); !read) return std::unexpected(read.error());
  }
  for (const Member& member : *parsed->As<Value::Object>()) {
    if (std::ranges::find(kKnownKeys, ByteView(member.name)) == kKnownKeys.end()) {
      return Refuse("invalid_key", "Invalid key {} for this request.", member.name);
    }
  }
  const Value* selector = parsed->Find("selector");
  if (selector == nullptr) return Refuse("missing_required_key", "Missing required key: selector");
  auto read = Selector::Parse(*selector);
  if (!read) return std::unexpected(read.error());
  find.selector_ = std::move(*read);
  if (auto skip = find.ReadSkip(*parsed); !skip) return std::unexpected(skip.error());
  IndexWish wish;
  if (const Value* sort = parsed->Find("sort")) {
    if (auto sorted = find.ReadSort(*sort, wish); !sorted) return std::unexpected(sorted.error());
  }
  if (const Value* use = parsed->Find("use_index")) {
    auto names = ReadIndexName(*use);
    if (!names) return std::unexpected(names.error());
    wish.use = std::move(*names);
  }
  find.Order(wish, indexes);
  find.bookmark_ = bookmark;
  if (bookmark.empty()) {
    if (auto begun = find.ReadBookmarkOf(*parsed); !begun) return std::unexpected(begun.error());
  }
  if (!find.bookmark_.empty()) {
    auto place = ReadBookmark(find.bookmark_);
    if (!place) return std::unexpected(place.error());
    find.after_ = std::move(*place);
  }
  return find;
}

void Find::Order(const IndexWish& wish, std::span<const Index> indexes) {
  const Index* index = ChooseIndex(indexes, selector_, wish);
  const std::vector<std::string>& order = index == nullptr ? wish.sort : index->columns;
  if (order != std::vector{std::string(kId)}) {
    for (const std::string& name : order) order_.push_back(ParseField(name).value_or(FieldPath()));
  }
  keys_ = KeysOf(selector_, collator_);
  // CouchDB does not use the order of keys when it has an index, so a key range might leave out matching documents.
  if (index != nullptr && !keys_.is_empty && keys_.last != keys_.first) keys_ = {};
}

bool Find::is_by_key() const {
  return !is_descending_ &&
         std::ranges::all_of(order_, [&](const FieldPath& field) { return IsConstant(selector_.root(), field); });
}

Result<void> Find::ReadSkip(const Value& query) {
  constexpr double kMost = 1e15;
  const Value* skip = query.Find("skip");
  if (skip == nullptr) return {};
  const auto* number = skip->As<Number>();
  if (number == nullptr || !number->is_integer || number->value < 0 || number->value > kMost) {
    return Refuse("invalid_non_neg_integer", "{} is not an integer greater than or equal to zero", Write(*skip));
  }
  skip_ = static_cast<std::uint64_t>(number->value);
  return {};
}

Result<void> Find::ReadBookmarkOf(const Value& query) {
  const Value* bookmark = query.Find("bookmark");
  if (bookmark == nullptr || bookmark->As<std::nullptr_t>() != nullptr) return {};
  const auto* text = bookmark->As<std::string>();
  if (text == nullptr) return Refuse("invalid_bookmark", "Invalid bookmark value: {}", Write(*bookmark));
  bookmark_ = *text;
  return {};
}

Result<void> Find::ReadSort(const Value& sort, IndexWish& wish) {
  const auto* fields = sort.As<Value::Array>();
  if (fields == nullptr) {
    return Refuse("invalid_sort_json", "Sort must be an array of sort specs, not: {}", Write(sort));
  }
  for (const Value& one : *fields) {
    const auto field = ReadSortField(one);
    if (!field) return std::unexpected(field.error());
    if (&one != fields->data() && field->second != is_descending_) {
      return Refuse("unsupported_mixed_sort", "Sorts currently only support a single direction for all fields.");
    }
    is_descending_ = field->second;
    auto path = ParseField(field->first);
    if (!path) return std::unexpected(path.error());
    wish.sort.push_back(field->first);
  }
  return {};
}

Result<void> Find::ReadFields(const Value& fields) {
  const auto* names = fields.As<Value::Array>();
  if (names == nullptr) return Fail(ErrorCode::kInvalid, "fields definition must be an array");
  fields_.emplace();
  for (const Value& one : *names) {
    const auto* name = one.As<std::string>();
    if (name == nullptr) return Refuse("invalid_field", "Invalid JSON for field spec: {}", Write(one));
    auto path = ParseField(*name);
    if (!path) return std::unexpected(path.error());
    fields_->push_back(std::move(*path));
  }
  return {};
}

// ---- Order

std::optional<Place> Find::PlaceOf(ByteView key, const Document& document) const {
  Place place{.id = std::string(key)};
  for (const FieldPath& field : order_) {
    const FoundField found = FindField(document.content, field);
    if (found.value == nullptr) return std::nullopt;
    place.values.push_back(*found.value);
  }
  return place;
}

bool Find::IsBefore(const Place& a, const Place& b) const {
  const int order = collator_.Compare(Value{a.values}, Value{b.values});
  if (order != 0) return (order < 0) != is_descending_;
  return is_descending_ ? b.id < a.id : a.id < b.id;
}

// ---- Results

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
    if (result.Find(kAttachments) != nullptr) return std::string(value);
  }
  std::erase_if(std::get<Value::Object>(result.content), [](const Member& member) { return member.name == kId; });
  return Write(result);
}

}  // namespace grapevine::query
