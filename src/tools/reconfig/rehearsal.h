// Applies an update to a copy of the configuration, with the checks of Fabric's orderers. The function is pure, and
// verifies signatures.
#pragma once

#include <vector>

#include "msp/config_update.h"
#include "ordering/channel_rules.h"
#include "reconfig/update.h"

namespace grapevine::tools::reconfig {

struct Rehearsal {
  ordering::ChannelRulesPtr next;
  std::vector<msp::MissingSignatures> missing;
};

// Fails with kInvalid if orderers would refuse the update whichever signatures it gets, if it has a private key, or if
// it puts a renewed CA beside the old one.
base::Result<Rehearsal> Rehearse(const ordering::ChannelRules& current, const SignedUpdate& update, base::WallTime now);

}  // namespace grapevine::tools::reconfig
