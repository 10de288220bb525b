// What the operating system tells of this process, under the names that Prometheus' clients for all languages have:
// process_*, and go_threads, the one of Go's that has a counterpart here. Also the usage of the databases, which all
// peers of a process share.
#pragma once

#include <string>
#include <vector>

#include "base/executor.h"
#include "base/metrics.h"

namespace grapevine::runtime {

struct ProcessMetric {
  const char* name;
  const char* type;  // counter or gauge
  const char* help;
  double value;
};

class ProcessMetrics {
 public:
  // `now`: by the wall clock.
  explicit ProcessMetrics(base::WallTime now);
  // Reads /proc; without it there is less to tell. What came and went over the network is in `metrics`.
  std::vector<ProcessMetric> Read(const base::Metrics& metrics) const;
  // Returns the result of Read in Prometheus' text format.
  std::string ToText(const base::Metrics& metrics) const;

 private:
  double start_seconds_ = 0;  // since 1970; 0: unknown
};

// Sets grapevine_version, and fabric_version, which gives `fabric_release` unless that is empty.
void ShowVersion(const std::string& version, base::Metrics& metrics, const std::string& fabric_release = {});

}  // namespace grapevine::runtime
