// What Fabric's peers count of proposals, as far as it happens here. Internal.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "base/executor.h"
#include "base/metrics.h"
#include "endorsement/system_chaincode.h"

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

  // The chaincode exists. Clients can invent any number of other names, of which only the first few become labels.
  void Found(const std::string& channel, const std::string& chaincode) const { labels_.insert({channel, chaincode}); }

  void Received() const { received_.Add(); }
  void Invalid() const { invalid_.Add(); }
  void Duplicate(const std::string& channel, const std::string& chaincode) const {
    metrics_
        .GetCounter("endorser_duplicate_transaction_failures", "Proposals whose transaction id is taken",
                    {{"channel", channel}, {"chaincode", Label(channel, chaincode)}})
        .Add();
  }
  // Counts a proposal whose signer may not invoke the chaincode.
  void Denied(const std::string& channel, const std::string& chaincode) const {
    metrics_
        .GetCounter("endorser_proposal_acl_failures", "Proposals by clients that may not write to the channel",
                    {{"channel", channel}, {"chaincode", Label(channel, chaincode)}})
        .Add();
  }
  // The chaincode could not be run, or has not ended with a response.
  void NotSimulated(const std::string& channel, const std::string& chaincode) const {
    metrics_
        .GetCounter("endorser_proposal_simulation_failures", "Proposals whose chaincode did not come to a response",
                    {{"channel", channel}, {"chaincode", Label(channel, chaincode)}})
        .Add();
  }
  // `by_chaincode`: it has answered with a status of 400 or more.
  void NotEndorsed(const std::string& channel, const std::string& chaincode, bool by_chaincode = true) const {
    metrics_
        .GetCounter("endorser_endorsement_failures", "Proposals that were not endorsed",
                    {{"channel", channel},
                     {"chaincode", Label(channel, chaincode)},
                     {"chaincodeerror", by_chaincode ? "true" : "false"}})
        .Add();
  }
  // A valid one.
  void Answered(const std::string& channel, const std::string& chaincode, bool success, base::Duration duration) const {
    if (success) successful_.Add();
    const std::string label = Label(channel, chaincode);
    base::Histogram*& durations = durations_[{channel, label, success}];
    if (durations == nullptr) {
      durations = &metrics_.GetTimeHistogram(
          "endorser_proposal_duration", "Seconds to answer a proposal",
          {{"channel", channel}, {"chaincode", label}, {"success", success ? "true" : "false"}});
    }
    durations->Observe(duration);
  }

 private:
  static constexpr std::size_t kMaxUnknownNames = 5;
  static constexpr std::size_t kMaxUnknownNameBytes = 100;

  std::string Label(const std::string& channel, const std::string& chaincode) const {
    if (IsSystemChaincode(chaincode)) return chaincode;
    if (labels_.contains({channel, chaincode})) return chaincode;
    if (unknown_names_ >= kMaxUnknownNames || chaincode.size() > kMaxUnknownNameBytes) return "unknown";
    ++unknown_names_;
    labels_.emplace(channel, chaincode);
    return chaincode;
  }

  base::Metrics& metrics_;
  base::Counter& received_;
  base::Counter& successful_;
  base::Counter& invalid_;
  mutable std::set<std::pair<std::string, std::string>> labels_;                              // channel and chaincode
  mutable std::map<std::tuple<std::string, std::string, bool>, base::Histogram*> durations_;  // by their labels
  mutable std::size_t unknown_names_ = 0;                                                     // among `labels_`
};

}  // namespace grapevine::endorsement
