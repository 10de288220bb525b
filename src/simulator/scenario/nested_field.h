// Reads single fields of protobuf messages by their numbers, which are below 8. The results borrow from the message.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <vector>

#include "wire/field_reader.h"
#include "wire/flat_message.h"

namespace grapevine::scenario {

// Follows `path` into nested messages. The result is empty if a field is absent or malformed.
inline base::ByteView NestedField(base::ByteView message, std::initializer_list<std::uint32_t> path) {
  for (const std::uint32_t number : path) message = wire::ReadFlat(message).value_or(wire::FlatMessage()).bytes[number];
  return message;
}

inline std::uint64_t IntegerField(base::ByteView message, std::uint32_t number) {
  return wire::ReadFlat(message).value_or(wire::FlatMessage()).integers[number];
}

inline std::vector<base::ByteView> RepeatedField(base::ByteView message, std::uint32_t number) {
  std::vector<base::ByteView> elements;
  for (wire::FieldReader reader(message); reader.Next();) {
    if (reader.field().IsBytes(number)) elements.push_back(reader.field().bytes);
  }
  return elements;
}

}  // namespace grapevine::scenario
