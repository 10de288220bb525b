// Queries that a peer answers itself, for services that would pass them on otherwise.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "base/bytes.h"
#include "base/handle.h"
#include "base/transport.h"

namespace grapevine::endorsement {
class AdmittedCall;
}  // namespace grapevine::endorsement

namespace grapevine::services {

// Answers what this peer knows itself. Implemented by ProposalService; tests have given ones.
class LocalQueries {
 public:
  virtual ~LocalQueries() = default;
  // `signed_proposal` is a serialised protos.SignedProposal. `done` gets what /protos.Endorser/ProcessProposal answers,
  // as an event of its own: UNIMPLEMENTED if another peer must be asked. Destroying the handle suppresses it.
  // An evaluation needs only the chaincode's response, and no endorsement. `call` is what the peer's admission control
  // knows of the call, and may be empty.
  virtual base::Handle Ask(base::Bytes signed_proposal, bool is_evaluation,
                           const std::weak_ptr<endorsement::AdmittedCall>& call,
                           std::move_only_function<void(base::UnaryResult)> done) = 0;
};

}  // namespace grapevine::services
