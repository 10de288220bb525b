#include "endorsement/disabled_calls.h"

#include "validation/chaincode_definitions.h"
#include "validation/system_chaincodes.h"

namespace grapevine::endorsement {

base::Result<void> CheckEnabled(const EndorserConfig& config, const std::string& chaincode,
                                const protos::ChaincodeInput& input) {
  const chaincode::SystemChaincodeKeys& enabled = config.system_chaincodes;
  const bool is_state = chaincode == validation::kStateChaincode;
  if ((!enabled.lifecycle && chaincode == validation::kLifecycleNamespace) || (!enabled.cscc && chaincode == "cscc") ||
      (!enabled.lscc && chaincode == "lscc") || (!enabled.qscc && chaincode == "qscc") ||
      (!enabled.state && is_state)) {
    return base::Fail(base::ErrorCode::kDenied, "could not launch chaincode {}.syscc: {} disables it on this peer",
                      chaincode, is_state ? "grapevine.stateQueries.enabled" : "chaincode.system");
  }
  if (is_state && !input.args().empty() && input.args(0) == "GetHistory")
    return CheckHistoryEnabled(config.answers_history);
  return {};
}

base::Result<void> CheckHistoryEnabled(bool answers_history) {
  if (answers_history) return {};
  return base::Fail(base::ErrorCode::kDenied, "history database is not enabled");
}

}  // namespace grapevine::endorsement
