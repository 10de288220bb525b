// Finds with two reads that a chaincode runs as it did at another height. Internal to the library.
#pragma once

#include <string>

#include "chaincode/definition.h"
#include "endorsement/known_chaincodes.h"
#include "endorsement/stored_values.h"
#include "validation/chaincode_definitions.h"
#include "validation/prepared_block.h"

namespace grapevine::endorsement {

// A committed definition changes only with its sequence, and a new approval of that sequence changes only the package.
// It records the same read as FindInvocable, and returns false after an error. Call it on a worker.
inline bool IsDefinitionUnchanged(const KnownChaincode& known, Simulation& simulation, const msp::ChannelConfig& config,
                                  const std::string& organization) {
  const auto read = [&](const std::string& key) {
    return ValueOf(simulation.Get(validation::kLifecycleNamespace, key));
  };
  const InvocableChaincode& invocable = known.invocable;
  return validation::RulesOf(config) >= validation::Rules::kV2_0 &&
         chaincode::ReadSequence(read, known.name) == invocable.sequence &&
         FindApprovedPackage(simulation.state(), organization, *known.packages, known.name, invocable.sequence) ==
             invocable.package_id;
}

}  // namespace grapevine::endorsement
