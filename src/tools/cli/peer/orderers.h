// The orderers that a command of `peer` sends its transaction to.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "cli/peer/endorsers.h"

namespace grapevine::tools {

// Calls block. The session must outlive it.
class Orderers {
 public:
  // Connects to all that --orderer names.
  static base::Result<Orderers> Connect(PeerSession& session);
  // Asks the first peer for an orderer of the channel if --orderer is empty, and tells `logger` which one it is.
  static base::Result<Orderers> Connect(PeerSession& session, const Endorsers& endorsers, std::string_view logger);

  // Sends a serialised common.Envelope to all, and succeeds if one accepts it. Until then, those that are full get it
  // again. The error ends with `if_unknown` unless all have certainly dropped it.
  base::Result<void> Broadcast(const std::string& envelope, std::string_view if_unknown) const;

 private:
  static base::Result<Orderers> ConnectTo(PeerSession& session, const std::string& addresses);

  std::vector<std::unique_ptr<ClientConnection>> orderers_;
};

}  // namespace grapevine::tools
