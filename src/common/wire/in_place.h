// Reads messages of Fabric's schemas without copying their fields, with the results and errors of DecodeInto.
//
// Pure functions, any thread.
#pragma once

#include "base/bytes.h"
#include "base/result.h"
#include "wire/decode.h"
#include "wire/flat_message.h"

namespace grapevine::wire {

// Checks that `bytes` is a message of this type, and returns its fields, which are parts of `bytes`. An unusual
// encoding, such as a nested message in several parts, is first replaced with protobuf's own.
base::Result<FlatMessage> ReadInPlace(const google::protobuf::Message& type, base::Bytes& bytes);

template <typename Message>
base::Result<FlatMessage> ReadInPlace(base::Bytes& bytes) {
  return ReadInPlace(Message::default_instance(), bytes);
}

// Does the same for a sender that is not authenticated. Replacing an unusual encoding takes memory for each field, so
// that fails with kExhausted beyond `max_unusual_fields` or 8 MiB. It also refuses whatever Go refuses.
base::Result<FlatMessage> ReadInPlace(const google::protobuf::Message& type, base::Bytes& bytes,
                                      std::size_t max_unusual_fields);

// Counts the fields of a message of this type, with those of nested messages, and allocates nothing. The count is only
// an upper bound if the message is malformed, or has more than `most` fields.
std::size_t CountFields(const google::protobuf::Message& type, base::ByteView bytes, std::size_t most);

// Returns the fields of a message that has been checked, such as one nested in a result of ReadInPlace.
inline FlatMessage ReadChecked(base::ByteView message) { return ReadFlat(message).value_or(FlatMessage()); }

// Tells an empty field of a FlatMessage from an absent one.
inline bool IsPresent(base::ByteView field) { return field.data() != nullptr; }

}  // namespace grapevine::wire
