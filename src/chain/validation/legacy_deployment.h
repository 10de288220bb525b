// Deployments and upgrades of chaincodes by `lscc`, the system chaincode for that below application capability V2_0
// (docs/protocol/validation.md#deployments).
#pragma once

#include <string>

#include "base/result.h"
#include "state/state_reader.h"
#include "validation/policy_resolver.h"
#include "validation/signature_checker.h"
#include "validation/transaction.h"

namespace grapevine::validation {

struct LegacyDeployment {
  bool allowed = false;
  // The chaincode, if this is an upgrade with which nothing else of its block may collide.
  std::string upgraded;
};

struct DeploymentRules {
  Rules rules = Rules::kV1_0;
  bool has_private_data = false;
};

// `state` is that before the block. Errors are those of reading; kInvalid: the protocol does not define the outcome.
base::Result<LegacyDeployment> ValidateDeployment(const Transaction& transaction, const TransactionSigners& signers,
                                                  DeploymentRules rules, const state::StateReader& state,
                                                  PolicyResolver& policies);

}  // namespace grapevine::validation
