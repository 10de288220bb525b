#include "msp/config_troubles.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>

#include "common/configtx.pb.h"
#include "common/policies.pb.h"
#include "msp/policy.h"

namespace grapevine::msp {
namespace {

// The newest release of Fabric loads no configuration with more groups, values and policies than this.
constexpr std::size_t kMaxConfigElements = 100'000;

std::size_t CountElements(const ::common::ConfigGroup& group) {
  std::size_t count = 1 + group.values().size() + group.policies().size();
  for (const auto& [name, child] : group.groups()) count += CountElements(child);
  return count;
}

void AddNegativeThresholds(const std::string& path, const ::common::ConfigGroup& group,
                           std::vector<std::string>& troubles) {
  for (const auto& [name, config] : group.policies()) {
    if (config.policy().type() != ::common::Policy::SIGNATURE || !HasNegativeThreshold(config.policy().value())) {
      continue;
    }
    troubles.push_back(
        fmt::format("policy {}/{} has a negative threshold, which needs no signature. Fabric 3.1.6 and later do not "
                    "load this configuration, so correct the policy before you upgrade to them",
                    path, name));
  }
  for (const auto& [name, child] : group.groups()) AddNegativeThresholds(path + "/" + name, child, troubles);
}

}  // namespace

std::vector<std::string> FindConfigTroubles(const ::common::ConfigGroup& channel, const MspManager& members) {
  std::vector<std::string> troubles;
  AddNegativeThresholds("/Channel", channel, troubles);
  std::ranges::sort(troubles);  // The maps of a configuration have no order.
  if (const std::size_t count = CountElements(channel); count > kMaxConfigElements) {
    troubles.push_back(
        fmt::format("the configuration has {} groups, values and policies. Fabric 3.1.6 and later load at most {}, so "
                    "remove some before you upgrade to them",
                    count, kMaxConfigElements));
  }
  for (const auto& [id, msp] : members.msps()) {
    for (const std::string& trouble : msp->troubles()) troubles.push_back(fmt::format("MSP '{}': {}", id, trouble));
  }
  return troubles;
}

}  // namespace grapevine::msp
