// Standard base64.
#pragma once

#include <optional>
#include <string>

#include "base/bytes.h"

namespace grapevine::base {

// Encodes without padding, as gRPC sends binary metadata.
std::string EncodeBase64(ByteView bytes);
// Encodes with padding, as people and databases expect it.
std::string EncodePaddedBase64(ByteView bytes);
// Decodes text with or without padding. Returns nothing if it is not base64.
std::optional<std::string> DecodeBase64(ByteView text);

}  // namespace grapevine::base
