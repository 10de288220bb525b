// What a follower has judged, as private data needs it.
#pragma once

#include "follower/follower.h"
#include "privatedata/committed_chain.h"
#include "privatedata/committed_values.h"

namespace grapevine::node {

// Borrows the follower, which knows its ledger.
inline follower::GetJudgedState ChainOf(const follower::Follower& follower, const ledger::Ledger& /*ledger*/) {
  return [&follower] {
    return follower.height() == 0 ? nullptr : std::make_unique<privatedata::HeldState>(follower.blocks());
  };
}

}  // namespace grapevine::node
