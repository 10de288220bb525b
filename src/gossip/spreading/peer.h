// Describes a peer as gossip knows it. It is a plain value that may be copied to any thread.
#pragma once

#include <string>

#include "base/transport.h"
#include "comm/remote_peer.h"
#include "wire/pki_id.h"

namespace grapevine::spreading {

struct Peer {
  wire::PkiId pki_id;
  base::Endpoint endpoint;        // where it is dialled: the internal endpoint if known, else the external one
  std::string external_endpoint;  // empty: hidden from other organisations
  std::string organization;       // MSP id; empty: unknown, which every filter treats as "no"

  bool has_external_endpoint() const { return !external_endpoint.empty(); }
  comm::RemotePeer remote() const { return {endpoint, pki_id}; }
};

}  // namespace grapevine::spreading
