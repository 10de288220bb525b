// Says which line of grapevine-dev.yaml to change when an application asks for something that the network lacks.
// Pure functions. They return an empty text if the plan is not from a file, or if no line would help.
#pragma once

#include <string>
#include <string_view>

#include "dev/dev_plan.h"

namespace grapevine::tools {

// `error` is that of a call, or a peer's warning. An empty channel or chaincode is looked up in its text.
std::string CorrectCall(const DevPlan& plan, std::string_view error, std::string channel, std::string chaincode);

// The names are those of ca::Answer. Precondition: the organisation has a CA.
std::string CorrectAuthority(const DevOrganization& organization, const std::string& unknown_ca,
                             const std::string& unknown_affiliation);

}  // namespace grapevine::tools
