#include "comm/received_message.h"

#include <utility>

namespace grapevine::comm {

std::expected<void, wire::DecodeError> ReceivedMessage::Decode(base::Bytes encoded) {
  if (!envelope_.Read(std::move(encoded))) return std::unexpected(wire::DecodeError::kMalformedEnvelope);
  return wire::DecodeInto(message_, envelope_.payload());
}

void ReceivedMessage::Ack(const std::string& error) const {
  Respond(wire::UnsignedEnvelope(wire::NewMessage(wire::Acknowledgement{error}, {}, message_.nonce)));
}

}  // namespace grapevine::comm
