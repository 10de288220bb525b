// Decodes the messages of a channel configuration as Go's protobuf library does
// (docs/protocol/validation.md#decoding). The C++ library refuses some encodings that orderers admit.
#pragma once

#include "base/bytes.h"

namespace google::protobuf {
class Message;
}

namespace grapevine::msp {

// An update carries the unknown fields of its elements into the next configuration. Unknown groups are never kept.
enum class UnknownFields : bool { kDropped, kKept };

// Returns false if `encoded` is malformed. Any thread.
bool DecodeConfigMessage(base::ByteView encoded, google::protobuf::Message& message,
                         UnknownFields unknown = UnknownFields::kDropped);

}  // namespace grapevine::msp
