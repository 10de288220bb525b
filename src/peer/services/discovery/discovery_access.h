// Decides which clients discovery answers. Pure functions: run them on workers.
#pragma once

#include "base/result.h"
#include "msp/channel_config.h"
#include "msp/msp.h"
#include "msp/policy.h"

namespace grapevine::services {

// Checks that the signer may write to the channel, whatever its ACLs say. kDenied with the reason if not.
base::Result<void> CheckWriter(const msp::ChannelConfig& config, const msp::SignedData& request);

// An administrator of the organisation, or any member. kDenied with the reason if not.
base::Result<void> CheckOrganization(const msp::Msp& organization, const msp::SignedData& request, bool any_member);

}  // namespace grapevine::services
