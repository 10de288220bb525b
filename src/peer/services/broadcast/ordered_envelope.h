// Reads who has signed an envelope for the ordering service, and for which channel. Internal to the library.
#pragma once

#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "msp/policy.h"

namespace grapevine::services {

struct OrderedEnvelope {
  std::string channel;
  msp::SignedData request;
};

// Reads a serialised common.Envelope in place, because its sender is not authenticated yet. kExhausted: its headers are
// too large. kInvalid: it does not decode.
base::Result<OrderedEnvelope> ReadOrderedEnvelope(const base::Bytes& message);

}  // namespace grapevine::services
