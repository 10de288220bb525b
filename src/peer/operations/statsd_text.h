// Metrics as a statsd server takes them, with the names and forms that Fabric's peers send: "ledger.blockchain_height"
// for ledger_blockchain_height, then the values of the labels, each behind a dot.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/metrics.h"
#include "operations/process_metrics.h"

namespace grapevine::runtime {

std::string StatsdName(const std::string& name, const base::Labels& labels);

// Called on the executor of the metrics.
class StatsdText {
 public:
  // `prefix` stands before each name, with a dot unless it has one.
  explicit StatsdText(std::string prefix);

  // A line for each counter that has grown since the last call, each gauge, and each time that was observed since; if
  // there were many, for some of them, with the share that they are. `metrics` must keep samples.
  std::string Write(const base::Metrics& metrics, const std::vector<ProcessMetric>& process);

 private:
  std::string prefix_;
  std::map<std::string, double> counted_;  // by name
};

}  // namespace grapevine::runtime
