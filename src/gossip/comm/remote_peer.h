// The receivers of gossip messages, and what they have answered.
#pragma once

#include <optional>

#include "base/transport.h"
#include "wire/pki_id.h"

namespace grapevine::comm {

// Where to send: the endpoint to dial if no stream is open, and the peer expected there. Without a PKI-ID any peer is
// accepted, for bootstrap and anchor peers. An empty endpoint cannot be dialled: only open streams are used.
struct RemotePeer {
  base::Endpoint endpoint;
  std::optional<wire::PkiId> pki_id;
};

// What became of one peer of an acknowledged send. Errors: kDenied with the text of a negative acknowledgement,
// kTimeout, kUnavailable at once when no connection could be had, kExhausted when its queue stayed full.
struct AckResult {
  RemotePeer peer;
  base::Result<void> outcome;
};

}  // namespace grapevine::comm
