// Decodes messages of Fabric's schemas, and says in the words of Go's protobuf library why one does not decode: these
// words reach clients and chaincodes, which may put them into what endorsers sign.
//
// Pure functions, any thread.
#pragma once

#include <string>

#include "base/bytes.h"
#include "base/result.h"

namespace google::protobuf {
class Descriptor;
class Message;
}  // namespace google::protobuf

namespace grapevine::wire {

// kInvalid with those words.
base::Result<void> DecodeInto(base::ByteView bytes, google::protobuf::Message& message);

template <typename Message>
base::Result<Message> Decode(base::ByteView bytes) {
  base::Result<Message> message;
  GRAPEVINE_TRY(DecodeInto(bytes, *message));
  return message;
}

}  // namespace grapevine::wire
