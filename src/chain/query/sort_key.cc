#include "query/sort_key.h"

#include <algorithm>
#include <utility>

namespace grapevine::query {

// The number must be raised with any change to how values are parsed, compared or turned into sort keys.
std::string SortKeyVersion(const Collator& collator) { return "2 " + collator.Version(); }

std::string SortKeyOf(std::span<const Value> values, const Collator& collator) {
  std::string key;
  for (const Value& value : values) collator.AppendSortKey(value, kMaxSortKeyBytes, key);
  key.resize(std::min(key.size(), kMaxSortKeyBytes));
  return key;
}

std::optional<std::string> SortKeyOf(const Document& document, std::span<const FieldPath> fields,
                                     const Collator& collator) {
  std::string key;
  for (const FieldPath& field : fields) {
    const Value* const value = FindField(document.content, field).value;
    if (value == nullptr) return std::nullopt;
    collator.AppendSortKey(*value, kMaxSortKeyBytes, key);
  }
  key.resize(std::min(key.size(), kMaxSortKeyBytes));
  return key;
}

std::string AfterSortKey(std::string sort_key) {
  while (sort_key.ends_with('\xff')) sort_key.pop_back();
  if (sort_key.empty()) return "\xff";  // No sort key begins with this byte.
  sort_key.back() = static_cast<char>(static_cast<unsigned char>(sort_key.back()) + 1);
  return sort_key;
}

std::optional<std::vector<FieldPath>> FieldsOfStoredIndex(std::span<const std::string> columns) {
  if (columns.empty()) return std::nullopt;
  std::vector<FieldPath> fields;
  for (const std::string& column : columns) {
    auto field = ParseField(column);
    if (!field || field->front() == kRevisionField || field->front() == kVersionField) return std::nullopt;
    fields.push_back(std::move(*field));
  }
  return fields;
}

}  // namespace grapevine::query
