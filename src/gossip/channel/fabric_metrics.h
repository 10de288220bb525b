// Registers Fabric's private data metrics before `privatedata` and `committer` first measure them. Internal to the
// library.
#pragma once

#include <string>

#include "base/metrics.h"

namespace grapevine::channel {

// Shows the histograms of private data with no observations, so that dashboards made for Fabric find every name.
void RegisterPrivateDataMetrics(base::Metrics& metrics, const std::string& channel);

}  // namespace grapevine::channel
