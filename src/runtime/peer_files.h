// The files that a peer's configuration names:
// its MSP, its TLS certificates and keys, authorities.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "config/configuration.h"
#include "config/finding.h"
#include "delivery/orderer_sources.h"
#include "msp/msp_folder.h"
#include "runtime/peer_tls.h"

namespace grapevine::runtime {

// The rules for a peer's own MSP: the newest. Each channel judges its identity by its own.
inline constexpr msp::MspVersion kLocalMspVersion = msp::MspVersion::kV3_0;

struct PeerFiles {
  msp::MspFolder msp;          // with the keys of key_store_folder, if that is set, as "keystore"
  TlsMaterial tls;             // TLS off: empty
  TlsMaterial operations_tls;  // used as a server only; empty if TLS is off
  std::vector<delivery::OrdererOverride> overrides;
  // What is to be said though it works: entries that are skipped, TLS that is off.
  config::ConfigFindings warnings;
};

// Reads them all; blocks on the disk. Call it at start, and again when FileWatch reports a change. The error is the
// first of ReadPeerFiles and names the key and the path.
base::Result<PeerFiles> LoadPeerFiles(const config::Configuration& configuration);

// The files as far as they could be read, with all findings, errors included.
struct PeerFilesReading {
  PeerFiles files;
  config::ConfigFindings findings;
};
PeerFilesReading ReadPeerFiles(const config::Configuration& configuration);

// Files and folders whose change makes other PeerFiles: what FileWatch is to watch.
std::vector<std::string> WatchedPaths(const config::Configuration& configuration);

}  // namespace grapevine::runtime
