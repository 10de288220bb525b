// Explains ENDORSEMENT_POLICY_FAILURE on demand (docs/develop/ledger.md#failed-policies). It runs the peer's own
// validation again, with the configuration, the definitions and the keys' policies as they were before the block.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

#include "client/decoding/earlier_state.h"
#include "validation/policy_failure.h"
#include "validation/prepared_block.h"

namespace grapevine::tools {

inline bool IsPolicyFailure(std::uint8_t code) {
  return code == static_cast<std::uint8_t>(validation::Code::kEndorsementPolicyFailure);
}

// Serves one job, whose explanations share their bounds. Calls block on the disk or the network. `blocks` must outlive
// it.
class PolicyExplainer {
 public:
  explicit PolicyExplainer(const committer::StateView& blocks, SearchBounds bounds = {})
      : blocks_(blocks), state_(blocks, bounds) {}

  // Returns {"text": all in one sentence, "failed": the policy's name, "kind": "chaincode", "collection", "key" or
  // "changedKey", "chaincode", "endorsedBy"}, and if they apply "collection", "key" or "keyHash", "policy",
  // "couldEndorse", "ignored" (endorsements that do not count) and "note". If the policy cannot be found, it has only
  // "text" and "note". All texts are printable.
  nlohmann::json Explain(state::Version place);

 private:
  base::Result<void> Prepare(std::uint64_t number);
  base::Result<validation::PolicyFailure> FindFailure(state::Version place);
  void AddPolicy(const validation::PolicyFailure& failure, nlohmann::json& explanation);

  const committer::StateView& blocks_;
  EarlierState state_;
  validation::SignatureChecker checker_;
  std::string envelope_;  // the serialised common.ConfigEnvelope of `config_`
  msp::ChannelConfigPtr config_;
  std::optional<validation::PreparedBlock> block_;  // the one that was last asked for
};

}  // namespace grapevine::tools
