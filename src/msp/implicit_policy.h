// Implicit policies that say in their errors which policies they ask. Internal to the room.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "msp/policy.h"

namespace grapevine::msp {

// Makes an implicit policy whose errors mention `name`, the name of the sub-policies.
PolicyPtr MakeImplicitMetaPolicy(ImplicitMetaRule rule, std::string name, std::vector<PolicyPtr> sub_policies,
                                 MspManagerPtr manager);

}  // namespace grapevine::msp
