// Checks access to the resources of a channel, with the error texts of Fabric's peers. Pure functions over immutable
// configurations: run them on workers.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "base/executor.h"
#include "base/result.h"
#include "msp/channel_config.h"

namespace grapevine::endorsement {

// Returns the path of the policy that the channel's ACLs name for a resource, such as "peer/Propose", or else that of
// its default. A resource that base::kAclResources lacks has no default, and admits no caller.
std::string PolicyOf(const msp::ChannelConfig& config, const std::string& resource);

// Checks signers that msp::AcceptedSigners has found in this configuration against the policy of a resource.
base::Result<void> CheckAccess(const msp::ChannelConfig& config, const std::string& resource,
                               std::span<const msp::IdentityPtr> signers);
// These verify a request, against the policy of a resource or the one at a path, and return when the identity of its
// signer expires. kDenied or kNotFound with the reason if it does not satisfy the policy.
base::Result<base::WallTime> CheckAccess(const msp::ChannelConfig& config, const std::string& resource,
                                         const msp::SignedData& request);
base::Result<base::WallTime> CheckPolicy(const msp::ChannelConfig& config, const std::string& policy,
                                         const msp::SignedData& request);
// Verifies a request like CheckAccess, and returns its signer. A signer that an earlier call has returned for the same
// configuration and identity may be given as `known`: reading a certificate costs as much as several signatures.
base::Result<msp::IdentityPtr> FindPermitted(const msp::ChannelConfig& config, const std::string& resource,
                                             const msp::SignedData& request, const msp::IdentityPtr& known);

// Reads a serialised identity that names this organisation. The caller checks whether it is valid.
base::Result<msp::IdentityPtr> FindMember(const msp::Msp& organization, base::ByteView identity);

// What an administrator has signed, for the words of a refusal.
enum class SignedPart : std::uint8_t { kProposal, kData };

// Checks that this serialised identity is an administrator of the peer's organisation.
base::Result<void> CheckAdmin(const msp::Msp& organization, base::ByteView identity,
                              SignedPart part = SignedPart::kProposal);

}  // namespace grapevine::endorsement
