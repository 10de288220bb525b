// Names of fields in queries: "owner.address.0" is the first element of what `owner` has as `address`; a point that
// belongs to a name has a backslash before it.
//
// Pure functions, any thread.
#pragma once

#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "query/value.h"

namespace grapevine::query {

using FieldPath = std::vector<std::string>;

// kInvalid if a part is empty.
base::Result<FieldPath> ParseField(base::ByteView name);

struct FoundField {
  const Value* value = nullptr;
  // Nothing there, in an object that could have it. If that is an array or no container at all, the field neither
  // exists nor is missing.
  bool is_missing = false;
};
// An empty path is `value` itself.
FoundField FindField(const Value& value, const FieldPath& path);

// Puts a copy of `field` into an object, with the objects around it. What is there and is no object stays.
void SetField(Value& object, const FieldPath& path, const Value& field);

}  // namespace grapevine::query
