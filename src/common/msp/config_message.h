// Decodes the messages of a channel configuration as Go's protobuf library does
// (docs/protocol/validation.md#decoding). The C++ library refuses some encodings that orderers admit.
#pragma once

#include "base/bytes.h"

namespace google::protobuf {
class Message;
}

namespace grapevine::msp {

// Returns false if `encoded` is malformed. Unknown fields are dropped. Any thread.
bool DecodeConfigMessage(base::ByteView encoded, google::protobuf::Message& message);

}  // namespace grapevine::msp
