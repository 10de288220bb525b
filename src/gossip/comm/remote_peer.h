// The receivers of gossip messages, what they have answered, and their connections.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "base/transport.h"
#include "wire/pki_id.h"

namespace grapevine::comm {

// Where to send: the endpoint to dial if no stream is open, and the peer expected there. Nothing is sent without a
// PKI-ID. An empty endpoint cannot be dialled: only open streams are used.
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

// Describes the connection to one peer, for choices among peers, status reports and tests.
struct PeerState {
  wire::PkiId pki_id;
  // This is the endpoint that was last given for the peer. It is empty if the peer has only connected to this one.
  base::Endpoint endpoint;
  bool dialling = false;
  bool outgoing = false;
  std::size_t incoming = 0;
  std::size_t queued = 0;
  std::string failure{};             // why it was last presumed dead
  std::uint64_t received_bytes = 0;  // on its open streams, including incomplete messages
  bool is_reset = false;             // Its last stream was reset, and it is being dialled.
  bool is_suspect = false;           // It does not answer, on a stream or to a dial, but is not presumed dead yet.
};

}  // namespace grapevine::comm
