// Identifies the clients that share a limit.
#pragma once

#include <string>

#include "base/transport.h"

namespace grapevine::delivery {

// Returns the name under which a client's calls and streams are counted: its certificate with mutual TLS, otherwise its
// host, because anybody can make a certificate.
inline std::string ClientOf(const base::PeerInfo& peer, bool mutual_tls) {
  if (mutual_tls) return peer.certificate.ToString();
  return peer.address.substr(0, peer.address.rfind(':'));
}

}  // namespace grapevine::delivery
