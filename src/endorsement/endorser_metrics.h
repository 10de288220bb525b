// What Fabric's peers count of proposals, as far as it happens here. Internal.
#pragma once

#include <string>

#include "base/executor.h"
#include "base/metrics.h"

namespace grapevine::endorsement {

// One executor. `metrics` is borrowed and must outlive it.
class EndorserMetrics {
 public:
  explicit EndorserMetrics(base::Metrics& metrics)
      : metrics_(metrics),
        received_(metrics.GetCounter("endorser_proposals_received", "Proposals received")),
        successful_(metrics.GetCounter("endorser_successful_proposals", "Proposals answered with success")),
        invalid_(metrics.GetCounter("endorser_proposal_validation_failures",
                                    "Proposals that are malformed or not signed by a member")) {}

  void Received() const { received_.Add(); }
  void Invalid() const { invalid_.Add(); }
  void Duplicate(const std::string& channel, const std::string& chaincode) const {
    metrics_
        .GetCounter("endorser_duplicate_transaction_failures", "Proposals whose transaction id is taken",
                    {{"channel", channel}, {"chaincode", chaincode}})
        .Add();
  }
  // Counts a proposal whose signer may not invoke the chaincode.
  void Denied(const std::string& channel, const std::string& chaincode) const {
    metrics_
        .GetCounter("endorser_proposal_acl_failures", "Proposals by clients that may not write to the channel",
                    {{"channel", channel}, {"chaincode", chaincode}})
        .Add();
  }
  // The chaincode could not be run, or has not ended with a response.
  void NotSimulated(const std::string& channel, const std::string& chaincode) const {
    metrics_
        .GetCounter("endorser_proposal_simulation_failures", "Proposals whose chaincode did not come to a response",
                    {{"channel", channel}, {"chaincode", chaincode}})
        .Add();
  }
  // `by_chaincode`: it has answered with a status of 400 or more.
  void NotEndorsed(const std::string& channel, const std::string& chaincode, bool by_chaincode = true) const {
    metrics_
        .GetCounter(
            "endorser_endorsement_failures", "Proposals that were not endorsed",
            {{"channel", channel}, {"chaincode", chaincode}, {"chaincodeerror", by_chaincode ? "true" : "false"}})
        .Add();
  }
  // A valid one.
  void Answered(const std::string& channel, const std::string& chaincode, bool success, base::Duration duration) const {
    if (success) successful_.Add();
    metrics_
        .GetTimeHistogram("endorser_proposal_duration", "Seconds to answer a proposal",
                          {{"channel", channel}, {"chaincode", chaincode}, {"success", success ? "true" : "false"}})
        .Observe(duration);
  }

 private:
  base::Metrics& metrics_;
  base::Counter& received_;
  base::Counter& successful_;
  base::Counter& invalid_;
};

}  // namespace grapevine::endorsement
