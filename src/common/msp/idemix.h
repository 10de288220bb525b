// Tells whether an outcome depends on an Idemix signature, which cannot be verified here
// (docs/protocol/validation.md#idemix). Any thread.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "msp/channel_config.h"
#include "msp/identity.h"
#include "msp/policy.h"

namespace grapevine::msp {

// A policy that has not been decided after so many evaluations counts as depending on its Idemix signers.
inline constexpr std::size_t kMaxIdemixEvaluations = 1024;

// Returns the MSP id if `serialized` has the form of an identity of one of the channel's Idemix organisations.
std::optional<std::string> IdemixMspOf(const ChannelConfig& config, base::ByteView serialized);

// Evaluates a policy for verified `signers` and one unverified signer for each of `idemix_msps`. Returns nothing if the
// result differs with what the unverified ones may turn out to satisfy.
std::optional<bool> EvaluateDespiteIdemix(const Policy& policy, std::span<const IdentityPtr> signers,
                                          std::span<const std::string> idemix_msps);

// MspManager calls this for an identity without a certificate, which only EvaluateDespiteIdemix makes.
base::Result<void> GuessPrincipal(const Identity& unverified, const ::common::MSPPrincipal& principal);
// Returns false if no Idemix identity of this MSP can satisfy the principal.
bool MayIdemixSatisfy(const std::string& msp_id, const ::common::MSPPrincipal& principal);

}  // namespace grapevine::msp
