// The operations endpoint of a peer, as its configuration wants it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/io_loop.h"
#include "base/result.h"
#include "operations/log_output.h"
#include "operations/operations_server.h"
#include "runtime/real_peer.h"

namespace grapevine::runtime {

// What is wrong with the peer now: it does not run, a certificate has expired, a channel can get no blocks, its ledger
// takes none, they cannot be validated, private data was lost or cannot be kept, or the channel is stopped.
// The peer also endorses nothing after a rollback. /troubles answers with this list.
std::vector<FailedCheck> CheckHealth(RealPeer& peer);
// Lists only what a restart of the process cures, for /healthz: Kubernetes kills a peer that fails there.
std::vector<FailedCheck> CheckLiveness(const RealPeer& peer);
// Lists why the peer cannot serve applications, for /readyz.
std::vector<FailedCheck> CheckReadiness(RealPeer& peer);
// Sets the gauge grapevine_troubles to what CheckHealth finds now.
void ShowTroubles(RealPeer& peer);

struct ProgramVersion {
  std::string version;
  std::string commit;
  std::string fabric_release = {};  // as in OperationsSources
};

// What the endpoint shows of a peer. Loop, peer and log must outlive it.
OperationsSources ShowPeer(base::IoLoop& loop, RealPeer& peer, LogOutput& log, ProgramVersion program);

// Returns the options of the endpoint that `config` describes.
OperationsOptions OperationsOptionsOf(const config::OperationsConfig& config, const TlsMaterial& tls);

// Null if operations.listenAddress is empty. `tls` is PeerFiles::operations_tls; for renewed certificates destroy the
// server and listen again. Loop, peer and log must outlive it. Errors as OperationsServer::Listen.
base::Result<std::unique_ptr<OperationsServer>> ListenForOperations(base::IoLoop& loop, RealPeer& peer, LogOutput& log,
                                                                    const TlsMaterial& tls, ProgramVersion program);

}  // namespace grapevine::runtime
