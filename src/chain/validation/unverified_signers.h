// Decides about signers whose ML-DSA signatures OpenSSL cannot verify (docs/protocol/identities.md#ml-dsa). Internal to
// the library. Any thread.
#pragma once

#include "base/result.h"
#include "msp/msp_manager.h"
#include "msp/policy.h"
#include "validation/signature_checker.h"

namespace grapevine::validation {

// Returns kInvalid, with the remedy, if the transaction's creator may or may not be a member that has signed it.
base::Result<void> CheckCreatorIsVerified(const TransactionSigners& signers);

// Returns kInvalid, with the remedy, if the policy's result depends on whether such signatures are good. Otherwise
// `signers.endorsers` give the result.
base::Result<void> CheckNeedsNoUnverified(const msp::Policy& policy, const msp::MspManager& manager,
                                          const TransactionSigners& signers);

}  // namespace grapevine::validation
