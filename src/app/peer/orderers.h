// The orderers that a command of `peer` sends its transaction to.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "app/peer/endorsers.h"

namespace grapevine::app {

// Calls block. The session must outlive it.
class Orderers {
 public:
  // Connects to all that --orderer names.
  static base::Result<Orderers> Connect(PeerSession& session);
  // Without --orderer, the first peer tells one from the channel's configuration, which `logger` logs.
  static base::Result<Orderers> Connect(PeerSession& session, const Endorsers& endorsers, std::string_view logger);

  // Sends a serialised common.Envelope to all, and succeeds if one accepts it.
  base::Result<void> Broadcast(const std::string& envelope) const;

 private:
  static base::Result<Orderers> ConnectTo(PeerSession& session, const std::string& addresses);

  std::vector<std::unique_ptr<ClientConnection>> orderers_;
};

}  // namespace grapevine::app
