// The calls that the operator has disabled.
#pragma once

#include <string>

#include "base/result.h"
#include "endorsement/endorser.h"
#include "peer/proposal.pb.h"

namespace grapevine::endorsement {

// Fails with kDenied if the peer's configuration disables the system chaincode, or the function that `input` names.
base::Result<void> CheckEnabled(const EndorserConfig& config, const std::string& chaincode,
                                const protos::ChaincodeInput& input);
// Fails with kDenied and Fabric's message if the history of keys is disabled.
base::Result<void> CheckHistoryEnabled(bool answers_history);

}  // namespace grapevine::endorsement
