// The policies that Fabric uses where a configuration or a collection has none. Pure functions.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace grapevine::msp {

// Every configuration's policy tree has this policy of /Channel, which stands in for a missing LifecycleEndorsement. It
// needs members of more than half of the application's groups, even if several groups have one MSP. Its name is not
// UTF-8, so no reference and no implicit policy can name it.
inline constexpr char kDefaultLifecyclePolicy[] = "\xffLifecycleEndorsement";

// Returns the serialised common.SignaturePolicyEnvelope that members of `count` of these organisations satisfy.
std::string EncodeMembersPolicy(std::size_t count, const std::vector<std::string>& msp_ids);

}  // namespace grapevine::msp
