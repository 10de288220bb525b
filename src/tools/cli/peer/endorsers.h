// The peers that a command of `peer` sends its proposals to.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "cli/peer/peer_session.h"

namespace grapevine::tools {

// Returns `flags` and those that choose peers.
std::vector<PeerFlag> WithEndorserFlags(std::vector<PeerFlag> flags);

struct Endorsed {
  std::string transaction_id;
  protos::SignedProposal proposal;
  std::vector<protos::ProposalResponse> responses;  // one for each peer, in their order
};

// Calls block. The session must outlive it.
class Endorsers {
 public:
  enum class Count { kOne, kSeveral };

  // Connects to the peers that the flags choose, or else to the one of core.yaml. With transient data and a connection
  // profile it fails unless the profile names them all.
  static base::Result<Endorsers> Connect(PeerSession& session, Count count, bool has_transient_data = false);

  // Asks all peers at the same time. Fails if one does not answer; the status of an answer is not looked at.
  base::Result<Endorsed> Propose(const ChaincodeRequest& request) const;
  // Asks the first peer, and returns its answer if the status is 200. Else the error is `refusal`, formatted with the
  // status and the message.
  base::Result<protos::Response> Ask(const ChaincodeRequest& request, std::string_view refusal) const;

  const std::vector<std::unique_ptr<ClientConnection>>& peers() const { return peers_; }

 private:
  explicit Endorsers(PeerSession& session) : session_(&session) {}
  base::Result<Endorsed> ProposeTo(std::size_t count, const ChaincodeRequest& request) const;

  PeerSession* session_;
  std::vector<std::unique_ptr<ClientConnection>> peers_;
};

// Connects to one peer and asks it, as Endorsers::Ask does.
base::Result<protos::Response> AskOnePeer(PeerSession& session, const ChaincodeRequest& request,
                                          std::string_view refusal);

}  // namespace grapevine::tools
