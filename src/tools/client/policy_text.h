// Signature policies as people write them: AND('Org1MSP.peer', OR('Org2MSP.member', 'Org3MSP.admin')). Pure functions.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/result.h"
#include "common/policies.pb.h"

namespace grapevine::tools {

// Gates may be nested this deep.
inline constexpr std::size_t kMaxPolicyDepth = 32;

// Reads AND(...), OR(...) and OutOf(N, ...) in any case, over principals 'MSPID.ROLE' in any quotes. As in the
// expressions of Fabric 3.1 there may be trailing commas, parentheses and comments; operators are refused.
// kInvalid says at which character the text stops making sense, and what is expected there.
base::Result<common::SignaturePolicyEnvelope> ParsePolicyText(std::string_view text);

inline constexpr char kUnknownPrincipal[] = "'?'";

// Writes a policy in the same language. An OU is described in words, and any other principal that is no role appears
// as kUnknownPrincipal.
std::string PolicyText(const common::SignaturePolicyEnvelope& policy);

}  // namespace grapevine::tools
