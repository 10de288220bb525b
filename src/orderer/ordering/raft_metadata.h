// The checks that Fabric's orderer makes of Raft's metadata (docs/protocol/ordering.md#checks-of-a-configuration).
//
// This orderer runs no Raft. It makes them so that an update that passes here also passes there. Stored configurations
// are not checked. The functions examine certificates, so they run on workers; other consensus types always pass.
#pragma once

#include "base/executor.h"
#include "base/result.h"
#include "ordering/channel_rules.h"

namespace grapevine::ordering {

// Fails with kInvalid unless the options are usable and the TLS CAs of the orderer organisations have issued the
// consenters' certificates. As in Fabric, a certificate that is not valid at `now` passes.
base::Result<void> CheckRaftMetadata(const ChannelRules& rules, base::WallTime now);

// Fails with kInvalid if a consenter that `current` does not have brings a certificate that is not valid at `now`.
// Precondition: `next` has passed CheckRaftMetadata.
base::Result<void> CheckAddedConsenters(const ChannelRules& current, const ChannelRules& next, base::WallTime now);

}  // namespace grapevine::ordering
