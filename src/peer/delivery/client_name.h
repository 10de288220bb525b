// Identifies the clients that share a limit.
#pragma once

#include <string>

#include "base/client_host.h"
#include "base/transport.h"

namespace grapevine::delivery {

// Returns the name under which a client's calls and streams are counted: its certificate with mutual TLS, otherwise its
// host, because anybody can make a certificate.
inline std::string ClientOf(const base::PeerInfo& peer, bool mutual_tls) {
  return mutual_tls ? peer.certificate.ToString() : base::ClientHost(peer.address);
}

}  // namespace grapevine::delivery
