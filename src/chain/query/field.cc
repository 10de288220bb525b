#include "query/field.h"

#include <algorithm>
#include <cstddef>
#include <span>

#include "base/ascii.h"
#include "query/refusal.h"

namespace grapevine::query {

using base::ByteView;
using base::Result;

namespace {

// The element that a part of a path names.
const Value* ElementAt(const Value::Array& elements, ByteView name) {
  if (name.starts_with('+')) name.remove_prefix(1);
  const auto index = base::ParseNumber<std::size_t>(name);
  return index && *index < elements.size() ? &elements[*index] : nullptr;
}

void SetPart(Value& object, std::span<const std::string> path, const Value& field) {
  auto* members = std::get_if<Value::Object>(&object.content);
  if (members == nullptr) return;
  auto place = std::ranges::lower_bound(*members, path[0], {}, &Member::name);
  if (place == members->end() || place->name != path[0]) {
    place = members->insert(place, Member{path[0], Value{Value::Object()}});
  }
  if (path.size() == 1) {
    place->value = field;
  } else {
    SetPart(place->value, path.subspan(1), field);
  }
}

}  // namespace

Result<FieldPath> ParseField(ByteView name) {
  FieldPath path(1);
  std::vector<std::size_t> sizes(1);  // with backslashes
  for (std::size_t i = 0; i < name.size(); ++i) {
    if (name[i] == '.' && (i == 0 || name[i - 1] != '\\')) {
      path.emplace_back();
      sizes.push_back(0);
      continue;
    }
    ++sizes.back();
    if (name[i] != '\\') path.back() += name[i];
  }
  if (std::ranges::find(sizes, 0U) != sizes.end()) return Refuse("invalid_field_name", "Invalid field name: {}", name);
  return path;
}

FoundField FindField(const Value& value, const FieldPath& path) {
  const Value* at = &value;
  for (const std::string& name : path) {
    if (at->As<Value::Object>() != nullptr) {
      at = at->Find(name);
      if (at == nullptr) return {.value = nullptr, .is_missing = true};
    } else {
      const auto* elements = at->As<Value::Array>();
      at = elements == nullptr ? nullptr : ElementAt(*elements, name);
      if (at == nullptr) return {};
    }
  }
  return {.value = at, .is_missing = false};
}

void SetField(Value& object, const FieldPath& path, const Value& field) { SetPart(object, path, field); }

}  // namespace grapevine::query
