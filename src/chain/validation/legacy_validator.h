// The rules for chaincodes below application capability V2_0: system chaincodes, versions, deployment by `lscc`
// (docs/protocol/validation.md#older-channels).
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "state/state_reader.h"
#include "validation/chaincode_definitions.h"
#include "validation/endorsement_validator.h"
#include "validation/policy_resolver.h"
#include "validation/prepared_block.h"

namespace grapevine::validation {

// Validates one block. The block and the other arguments must outlive it. One thread.
class LegacyValidator {
 public:
  LegacyValidator(const PreparedBlock& block, const state::StateReader& state, ChaincodeDefinitions& definitions,
                  PolicyResolver& policies, EndorsementValidator& endorsements);

  // Validates a transaction whose form, creator and id are good. Call it in ascending order. Errors are those of
  // EndorsementValidator.
  base::Result<Code> Validate(std::size_t transaction);

  // Call this once all are validated: a block that upgrades a chaincode allows neither a second upgrade nor
  // invocations.
  void MarkUpgradeConflicts(std::vector<Code>& codes) const;

 private:
  bool WritesTo(const state::NamespaceSet& set) const;
  base::Result<Code> ValidateSystemChaincode(std::size_t transaction, base::ByteView chaincode);
  base::Result<Code> ValidateNamespace(std::size_t transaction, base::ByteView name_space);
  msp::PolicyPtr AnyMember();

  const PreparedBlock& block_;
  const Rules rules_;
  const bool has_private_data_;
  const state::StateReader& state_;
  ChaincodeDefinitions& definitions_;
  PolicyResolver& policies_;
  EndorsementValidator& endorsements_;
  std::map<std::string, std::vector<std::size_t>, std::less<>> upgrades_;  // by chaincode, ascending
};

}  // namespace grapevine::validation
