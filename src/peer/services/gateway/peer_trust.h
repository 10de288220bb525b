// Whether a peer that calls are passed on to is one of an organisation. Internal to the library.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "base/transport.h"
#include "msp/certificate.h"

namespace grapevine::services {

// What is passed on may be private, and the transport trusts the TLS CAs of every organisation. kDenied unless one of
// `authorities` issued the peer's TLS certificate; everybody is good without TLS, and where there are no authorities.
base::Result<void> CheckIssuer(const base::PeerInfo& peer, const std::vector<msp::CertificatePtr>& authorities);

}  // namespace grapevine::services
