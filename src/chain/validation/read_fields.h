// Messages that clients write, taken apart in place and exactly as Go's protobuf library does: another library that
// refuses one encoding more would validate a transaction differently.
#pragma once

#include "base/bytes.h"
#include "wire/field_reader.h"

namespace grapevine::validation {

// Calls `take` for each field; it returns false for content that is not allowed. False if the message is malformed.
// What `take` fills may hold an earlier part already: repeated occurrences of a singular message are merged.
template <typename Take>
bool ReadFields(base::ByteView message, Take take) {
  wire::FieldReader reader(message);
  while (reader.Next()) {
    if (!take(reader.field())) return false;
  }
  return !reader.malformed();
}

// The content of a string field.
inline bool ReadText(const wire::Field& field, base::ByteView& text) {
  text = field.bytes;
  return wire::IsUtf8(text);
}

}  // namespace grapevine::validation
