// Ways to satisfy endorsement policies with the peers that there are.
#pragma once

#include <cstddef>
#include <vector>

#include "base/random.h"
#include "msp/policy.h"
#include "services/discovery/endorser_groups.h"

namespace grapevine::services {

// One way: a group for each endorsement that is needed, in ascending order.
using Layout = std::vector<EndorserGroups::Group>;

struct LayoutLimits {
  // The most layouts in one answer; at least 1. Where a policy has more, some of its rules are left out, others each
  // time: with a majority of organisations that is so from sixteen on.
  std::size_t max_layouts = 10'000;
  std::size_t max_rules = 10'000;  // per policy; one with more cannot be satisfied
};

// Ways to satisfy all `policies` at once, the smallest first; none contains another. An endorsement counts for each
// policy, and one by a member of a group counts for every wider group. Empty if there is no way.
std::vector<Layout> FindLayouts(const std::vector<msp::PolicyPtr>& policies, EndorserGroups& groups,
                                const LayoutLimits& limits, base::Random random);

}  // namespace grapevine::services
