// Checks access to the resources of a channel, with the error texts of Fabric's peers. Pure functions over immutable
// configurations: run them on workers.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "base/result.h"
#include "msp/channel_config.h"

namespace grapevine::endorsement {

// `signers` as msp::AcceptedSigners has found them in this configuration. The channel's ACLs may name a policy for the
// resource, as "peer/Propose"; else `policy` of the application group counts.
base::Result<void> CheckAccess(const msp::ChannelConfig& config, const std::string& resource, const std::string& policy,
                               std::span<const msp::IdentityPtr> signers);

// What an administrator has signed, for the words of a refusal.
enum class SignedPart : std::uint8_t { kProposal, kData };

// Checks that this serialised identity is an administrator of the peer's organisation.
base::Result<void> CheckAdmin(const msp::Msp& organization, base::ByteView identity,
                              SignedPart part = SignedPart::kProposal);

}  // namespace grapevine::endorsement
