// What stands deep inside serialised messages. Internal to the library.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>

#include "base/bytes.h"

namespace grapevine::services {

// A field on the way into nested messages. Repeated, a message is merged, which is to put the parts behind each other;
// of bytes the last ones count.
struct Step {
  std::uint32_t field;
  bool is_message = false;
};

// What stands at the end of the path, empty if that is absent. Nothing if a message on the way is malformed. Like
// peers, and unlike Google's C++ library, it takes lengths in any encoding.
std::optional<std::string> Follow(base::ByteView message, std::initializer_list<Step> path);

// The serialised protos.ChaincodeEvent of one protos.TransactionAction; empty if it has none, nothing if it is
// malformed.
std::optional<std::string> EventOfAction(base::ByteView action);

}  // namespace grapevine::services
