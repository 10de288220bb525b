// Implicit policies that say in their errors which policies they ask. Internal to the library.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "msp/policy.h"

namespace grapevine::msp {

// Makes an implicit policy whose errors mention `name`, the name of the sub-policies. `sub_policies` has the
// policy of that name of each direct child group, and MakeRejectingPolicy() where a child lacks it.
PolicyPtr MakeImplicitMetaPolicy(ImplicitMetaRule rule, std::string name, std::vector<PolicyPtr> sub_policies,
                                 MspManagerPtr manager);

// Makes what an implicit policy with an unknown rule is in Fabric: it accepts if none of its sub-policies does.
PolicyPtr MakeNoneOfPolicy(std::string name, std::vector<PolicyPtr> sub_policies, MspManagerPtr manager);

}  // namespace grapevine::msp
