// Decodes protocol buffers from borrowed bytes. Internal to the library.
#pragma once

#include <limits>

#include "base/bytes.h"

namespace grapevine::ordering {

// Go's library reports every malformed message in these words.
inline constexpr char kMalformed[] = "proto: cannot parse invalid wire-format data";

template <typename Proto>
bool Decode(base::ByteView bytes, Proto& message) {
  return bytes.size() <= std::numeric_limits<int>::max() &&
         message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

}  // namespace grapevine::ordering
