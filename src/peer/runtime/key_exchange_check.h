// Whether TLS has the post-quantum key exchange of Fabric's peer (docs/operate/security.md#post-quantum-key-exchange).
#pragma once

#include "config/configuration.h"
#include "config/finding.h"

namespace grapevine::runtime {

// Returns a note if the peer uses TLS, and the OpenSSL of this process lacks X25519MLKEM768. Any thread.
config::ConfigFindings CheckKeyExchange(const config::Configuration& configuration);

}  // namespace grapevine::runtime
