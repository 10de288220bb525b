#include "query/options.h"

#include <algorithm>
#include <utility>

#include "query/field.h"
#include "query/refusal.h"

namespace grapevine::query {

using base::ByteView;
using base::Result;

namespace {

// Returns the name of the field, and whether it is sorted in descending order.
Result<std::pair<std::string, bool>> ReadSortField(const Value& field) {
  if (const auto* name = field.As<std::string>(); name != nullptr && !name->empty()) return std::pair(*name, false);
  if (const auto* members = field.As<Value::Object>(); members != nullptr && members->size() == 1) {
    const auto* direction = members->front().value.As<std::string>();
    if (direction != nullptr && (*direction == "asc" || *direction == "desc")) {
      return std::pair(members->front().name, *direction == "desc");
    }
  }
  return Refuse("invalid_sort_field", "Invalid sort field: {}", Write(field));
}

Result<void> CheckPartition(const Value& query) {
  const Value* partition = query.Find("partition");
  if (partition == nullptr) return {};
  const auto* name = partition->As<std::string>();
  if (name == nullptr || name->starts_with('_') || name->find(':') != std::string::npos) {
    return Refuse("illegal_partition", "{} is not the name of a partition", Write(*partition));
  }
  if (name->empty()) return {};
  return Refuse("query_parse_error", "`partition` parameter is not supported on this db");
}

}  // namespace

Result<void> CheckFieldCount(ByteView option, std::size_t count) {
  if (count <= kMaxFieldNames) return {};
  return base::Fail(base::ErrorCode::kExhausted, "\"{}\" names {} fields, and may name {}", option, count,
                    kMaxFieldNames);
}

Result<Sort> ReadSort(const Value& sort) {
  const auto* fields = sort.As<Value::Array>();
  if (fields == nullptr) {
    return Refuse("invalid_sort_json", "Sort must be an array of sort specs, not: {}", Write(sort));
  }
  GRAPEVINE_TRY(CheckFieldCount("sort", fields->size()));
  Sort read;
  for (const Value& one : *fields) {
    GRAPEVINE_ASSIGN(auto&& field, ReadSortField(one));
    if (!read.fields.empty() && field.second != read.is_descending) {
      return Refuse("unsupported_mixed_sort", "Sorts currently only support a single direction for all fields.");
    }
    GRAPEVINE_TRY(ParseField(field.first));
    read.fields.push_back(std::move(field.first));
    read.is_descending = field.second;
  }
  return read;
}

// The forms are "design", "design/name", and an array of one or both; "_design/" may stand before each.
Result<std::vector<std::string>> ReadIndexName(const Value& use) {
  std::vector<std::string> names;
  bool is_valid = use.As<std::nullptr_t>() != nullptr;
  if (const auto* text = use.As<std::string>()) {
    ByteView rest = *text;
    if (rest.starts_with(kDesignPrefix)) rest.remove_prefix(kDesignPrefix.size());
    const std::size_t end = std::min(rest.find('/'), rest.size());
    names.emplace_back(rest.substr(0, end));
    if (end < rest.size()) names.emplace_back(rest.substr(end + 1));
    is_valid = names.back().find('/') == std::string::npos;
  } else if (const auto* parts = use.As<Value::Array>()) {
    for (const Value& part : *parts) {
      if (const auto* name = part.As<std::string>()) names.push_back(*name);
    }
    is_valid = names.size() == parts->size() && names.size() <= 2;
    if (!names.empty() && names[0].starts_with(kDesignPrefix)) names[0].erase(0, kDesignPrefix.size());
  }
  if (!is_valid) return Refuse("invalid_index_name", "Invalid index name: {}", Write(use));
  return names;
}

Result<void> CheckKeys(const Value& request, std::initializer_list<ByteView> known) {
  for (const Member& member : *request.As<Value::Object>()) {
    if (std::ranges::find(known, ByteView(member.name)) == known.end()) {
      return Refuse("invalid_key", "Invalid key {} for this request.", member.name);
    }
  }
  return {};
}

Result<void> CheckPositive(const Value& request, ByteView key) {
  const Value* value = request.Find(key);
  if (value == nullptr) return {};
  if (const auto* number = value->As<Number>(); number != nullptr && number->is_integer && number->value > 0) return {};
  return Refuse("invalid_pos_integer", "{} is not an integer greater than zero", Write(*value));
}

Result<void> CheckOtherOptions(const Value& query) {
  GRAPEVINE_TRY(CheckPartition(query));
  GRAPEVINE_TRY(CheckPositive(query, "r"));
  for (const ByteView key : {"conflicts", "update", "stable", "execution_stats", "allow_fallback"}) {
    const Value* value = query.Find(key);
    if (value != nullptr && value->As<bool>() == nullptr) {
      return Refuse("invalid_boolean", "Invalid boolean value: {}", Write(*value));
    }
  }
  if (const Value* stale = query.Find("stale")) {
    const std::string text = Write(*stale);
    if (text != "false" && text != "\"false\"" && text != "\"ok\"") {
      return RefuseAsFault("\"stale\" is \"ok\" or false, not {}", text);
    }
  }
  // Fabric's peers replace the limit, whatever it is.
  return CheckKeys(query, {"selector", "use_index", "bookmark", "limit", "skip", "sort", "fields", "partition", "r",
                           "conflicts", "stale", "update", "stable", "execution_stats", "allow_fallback"});
}

}  // namespace grapevine::query
