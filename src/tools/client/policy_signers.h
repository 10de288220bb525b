// Tells whether a set of organisations can satisfy a policy, if each of them signs as often, and in whichever role, the
// policy asks. Pure functions.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "common/configtx.pb.h"
#include "common/policies.pb.h"

namespace grapevine::tools {

std::string MspIdOfPrincipal(const common::MSPPrincipal& principal);
// Returns the MSP ids that the policy's principals name.
std::set<std::string> OrganizationsIn(const common::SignaturePolicyEnvelope& policy);

bool CanSatisfy(const std::set<std::string>& msp_ids, const common::SignaturePolicyEnvelope& policy);
// `path` is absolute, such as /Channel/Application/Endorsement. Nothing satisfies a policy that `channel` lacks.
bool CanSatisfy(const std::set<std::string>& msp_ids, const common::ConfigGroup& channel, const std::string& path);

// Tells whether there is a signer for a principal. It is called for every principal that the policy refers to.
using HasSigner = std::function<bool(const common::MSPPrincipal& principal)>;
// `has_signer` stands for any number of signers. Each of `individuals` is one more, who counts once in a signature
// rule.
bool CanSatisfyWith(const HasSigner& has_signer, const common::ConfigGroup& channel, const std::string& path,
                    const std::vector<HasSigner>& individuals = {});
// Tells whether one signature satisfies the policy, as that of a request or of a block of Raft must.
bool CanSatisfyAlone(const HasSigner& individual, const common::ConfigGroup& channel, const std::string& path);

}  // namespace grapevine::tools
