// What endorsers answer to proposals, as a gateway understands it. Internal to the library.
#pragma once

#include <optional>

#include "base/bytes.h"
#include "base/result.h"
#include "base/status.h"
#include "base/transport.h"
#include "peer/endorser.pb.h"
#include "services/gateway/error_details.h"

namespace grapevine::services {

struct EndorserAnswer {
  // OK: the chaincode has succeeded. kUnimplemented: this peer does not answer for it. Else what the client is told.
  base::Status status;
  bool is_final = false;       // a failure that other endorsers would repeat
  bool is_connecting = false;  // The endorser has not answered the dial yet, so it has not seen the proposal.
  bool is_rejected = false;    // Another peer's checks have rejected the proposal or its client.
  endorsement::QueryRefusal refusal = endorsement::QueryRefusal::kNone;

  // A chaincode's answer has the serialised protos.ProposalResponse, and its fields, which lie in it.
  base::Bytes message{};
  base::ByteView response{};
  base::ByteView payload{};
  std::optional<base::ByteView> endorsement{};
  base::ByteView interest{};
};

// `answer`: what /protos.Endorser/ProcessProposal gave, or why there is nothing. `is_own`: this peer gave it, whose
// checks of the proposal hold for all.
EndorserAnswer Understand(const base::Result<base::UnaryResult>& answer, bool is_own);

// The end of /gateway.Gateway/Evaluate: a gateway.EvaluateResponse, or the error with details that name `endorser`,
// whose status is ignored.
base::UnaryResult EvaluationResult(EndorserAnswer answer, PeerFailure endorser);

}  // namespace grapevine::services
