// Code of the peer that answers under the name of a chaincode, without a simulation: qscc, cscc, lscc and _state.
#pragma once

#include <cstddef>
#include <functional>
#include <limits>
#include <memory>
#include <string>

#include "base/handle.h"
#include "endorsement/proposal.h"
#include "peer/transaction.pb.h"
#include "validation/system_chaincodes.h"

namespace grapevine::endorsement {

// The memory that a call holds for its answer, whose size is known only while it is built. One job uses it at a time.
struct AnswerRoom {
  std::size_t bytes = std::numeric_limits<std::size_t>::max();
  // If this is set, the answer was larger and has been dropped. The call must get so much, and ask again.
  std::size_t needed_bytes = 0;
};

// One executor.
class SystemChaincode {
 public:
  // A response with one of these statuses reaches the client as gRPC's UNIMPLEMENTED or UNAVAILABLE, after which
  // libraries turn to another peer.
  static constexpr int kUnimplemented = 501;
  static constexpr int kUnavailable = 503;

  virtual ~SystemChaincode() = default;

  // Checks whether the creator may ask. `done` runs once, as an event of its own; destroying the handle suppresses it.
  virtual base::Handle Invoke(const Proposal& proposal, std::shared_ptr<AnswerRoom> room,
                              std::move_only_function<void(protos::Response)> done) = 0;
};

// Returns whether the peer itself answers under this name.
inline bool IsSystemChaincode(base::ByteView name) {
  return validation::FindSystemName(name).answered_by != validation::AnsweredBy::kNoPeer;
}

protos::Response ErrorResponse(std::string message, int status = 500);
protos::Response SuccessResponse(std::string payload);
// Returns what qscc or cscc answers within a proposal that invokes another chaincode, the `original` one.
protos::Response RejectIndirectCall(const std::string& chaincode, const std::string& original);

}  // namespace grapevine::endorsement
