// Derives a channel's next configuration from an update (docs/protocol/ordering.md#configuration-updates).
//
// Fabric's peers derive it again and stop if their result differs, so these rules are exactly theirs.
#pragma once

#include "base/result.h"
#include "common/configtx.pb.h"
#include "ordering/channel_rules.h"

namespace grapevine::ordering {

// Checks the read set, the versions and the signatures, and returns the new tree, which may still be illegal in itself.
// `update` is what `envelope` holds. It verifies signatures, so it runs on a worker. The error is kInvalid or kDenied.
base::Result<::common::Config> ApplyUpdate(const ChannelRules& current, const ::common::ConfigUpdateEnvelope& envelope,
                                           const ::common::ConfigUpdate& update);

}  // namespace grapevine::ordering
