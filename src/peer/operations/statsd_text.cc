#include "operations/statsd_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <string_view>
#include <utility>

namespace grapevine::runtime {

namespace {

// The groups whose names have a second dot. In other names only the first underscore becomes a dot.
constexpr std::string_view kGroups[] = {
    "gossip.comm.",           "gossip.leader_election.", "gossip.membership.", "gossip.privdata.",
    "gossip.payload_buffer.", "gossip.state.",           "grpc.comm.",         "grpc.server."};

std::string WithDots(std::string name) {
  if (name == "fabric_version") return name;
  if (name == "go_threads") return "go.threads_created";
  const auto is_like = [](char in_name, char in_group) { return in_name == (in_group == '.' ? '_' : in_group); };
  for (const std::string_view group : kGroups) {
    if (std::ranges::equal(name.substr(0, group.size()), group, is_like)) return name.replace(0, group.size(), group);
  }
  const std::size_t first = name.find('_');
  return first == std::string::npos ? name : name.replace(first, 1, ".");
}

// What has a meaning in a line of statsd.
bool IsReserved(char c) { return std::string_view(".|: \t\n\v\f\r").contains(c); }

void AppendObserved(std::string& text, const std::string& name, base::Histogram& histogram) {
  if (histogram.sample() == nullptr) return;
  const base::Sample::Taken taken = histogram.sample()->Take();
  const bool is_whole = taken.values.size() == taken.observed;
  const std::string share =
      is_whole
          ? ""
          : fmt::format("|@{:.6f}", static_cast<double>(taken.values.size()) / static_cast<double>(taken.observed));
  for (const std::uint64_t value : taken.values) {
    text += fmt::format("{}:{:.6f}|ms{}\n", name,
                        static_cast<double>(value) / static_cast<double>(histogram.per_unit()), share);
  }
}

}  // namespace

std::string StatsdName(const std::string& name, const base::Labels& labels) {
  std::string full = WithDots(name);
  for (const auto& [label, value] : labels) {
    full += '.';
    std::ranges::replace_copy_if(value, std::back_inserter(full), IsReserved, '_');
  }
  return full;
}

StatsdText::StatsdText(std::string prefix) : prefix_(std::move(prefix)) {
  if (!prefix_.empty() && !prefix_.ends_with('.')) prefix_ += '.';
}

std::string StatsdText::Write(const base::Metrics& metrics, const std::vector<ProcessMetric>& process) {
  std::map<std::string, double> totals;
  std::map<std::string, double> gauges;
  for (const auto& [name, family] : metrics.counters()) {
    for (const auto& [labels, counter] : family.members) {
      totals[StatsdName(name, labels)] += static_cast<double>(counter->value());
    }
  }
  for (const auto& [name, family] : metrics.gauges()) {
    for (const auto& [labels, gauge] : family.members) {
      gauges[StatsdName(name, labels)] = static_cast<double>(gauge->value());
    }
  }
  for (const ProcessMetric& metric : process) {
    (std::string_view(metric.type) == "counter" ? totals : gauges)[StatsdName(metric.name, {})] = metric.value;
  }
  // Fabric's peers send it always, so that monitoring may take a peer without it for dead.
  gauges["go.mem.gc_completed_count"] = 0;

  std::string text;
  for (const auto& [name, total] : totals) {
    if (const double grown = total - counted_[name]; grown > 0)
      text += fmt::format("{}{}:{:.6f}|c\n", prefix_, name, grown);
  }
  counted_ = std::move(totals);
  for (const auto& [name, value] : gauges) text += fmt::format("{}{}:{:.6f}|g\n", prefix_, name, value);
  for (const auto& [name, family] : metrics.histograms()) {
    for (const auto& [labels, histogram] : family.members) {
      AppendObserved(text, prefix_ + StatsdName(name, labels), *histogram);
    }
  }
  return text;
}

}  // namespace grapevine::runtime
