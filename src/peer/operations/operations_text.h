// Metrics in Prometheus' text format, version 0.0.4.
#pragma once

#include <functional>
#include <string>

#include "base/metrics.h"

namespace grapevine::runtime {

inline constexpr char kPrometheusContentType[] = "text/plain; version=0.0.4; charset=utf-8";

// All metrics, sorted by kind, name and labels. Called on the executor of `metrics`.
// If `has_channel` is set, the gauges of the channels that it denies are omitted.
std::string PrometheusText(const base::Metrics& metrics,
                           const std::function<bool(const std::string&)>& has_channel = {});

}  // namespace grapevine::runtime
