// The files that a peer's configuration names:
// its MSP, its TLS certificates and keys, authorities.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "config/configuration.h"
#include "config/finding.h"
#include "delivery/orderer_sources.h"
#include "msp/msp_folder.h"
#include "runtime/peer_tls.h"

namespace grapevine::runtime {

// The rules for a peer's own MSP: the newest. Each channel validates its identity by its own.
inline constexpr msp::MspVersion kLocalMspVersion = msp::MspVersion::kV3_0;

struct PeerFiles {
  msp::MspFolder msp;          // with the keys of key_store_folder, if that is set, as "keystore"
  TlsMaterial tls;             // TLS off: empty
  TlsMaterial operations_tls;  // used as a server only; empty if TLS is off
  std::vector<delivery::OrdererOverride> overrides;
  // What is to be said though it works: entries that are skipped, TLS that is off.
  config::ConfigFindings warnings;
  msp::KeyFinder find_key{};  // finds the MSP's key in the token; empty if keys are files
  std::vector<crypto::PrivateKey> tls_keys_in_token{};
};

// Reads them all; blocks on the disk, and on a token for TLS keys that are not in use yet. Call it at start, and again
// when FileWatch reports a change. The error is the first of ReadPeerFiles and names the key and the path.
base::Result<PeerFiles> ReadValidPeerFiles(const config::Configuration& configuration);

// The files as far as they could be read, with all findings, errors included.
struct PeerFilesReading {
  PeerFiles files;
  config::ConfigFindings findings;
};
PeerFilesReading ReadPeerFiles(const config::Configuration& configuration);

// Loads the MSP in peer.mspConfigPath with its private key, which is in a file or in a token, as peer.BCCSP says.
// Blocks on the disk and on the token. The token stays open as long as a copy of the key exists.
base::Result<msp::LocalMsp> LoadLocalMsp(const config::Configuration& configuration, base::WallTime now);

// Loads the TLS identity of peer.tls.clientCert.file and peer.tls.clientKey.file. If peer.BCCSP names a token and there
// is no file with the key, the token has it. Blocks like LoadLocalMsp.
base::Result<std::shared_ptr<const rpc::TlsIdentity>> LoadClientTlsIdentity(const config::Configuration& configuration);

// Files and folders whose change makes other PeerFiles: what FileWatch is to watch.
std::vector<std::string> WatchedPaths(const config::Configuration& configuration);

}  // namespace grapevine::runtime
