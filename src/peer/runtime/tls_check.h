// What others will make of a peer's TLS certificates, whenever they are valid: said before they refuse them.
#pragma once

#include "config/configuration.h"
#include "config/finding.h"
#include "runtime/peer_files.h"

namespace grapevine::runtime {

// Warnings: the peer starts, and takes renewed certificates up when they come.
config::ConfigFindings CheckTlsCertificates(const config::Configuration& configuration, const PeerFiles& files);

}  // namespace grapevine::runtime
