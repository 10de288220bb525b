// What a follower has judged, as private data needs it.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>

#include "follower/follower.h"
#include "privatedata/reading/committed_values.h"
#include "privatedata/sets/committed_chain.h"

namespace grapevine::node {

// privatedata::HeldState under another name, with the constructor that released programs call.
struct JudgedChain final : privatedata::HeldState {
  JudgedChain(follower::JudgedBlocks blocks, std::uint64_t first_block)
      : HeldState(std::move(blocks)), first_(first_block) {}
  std::uint64_t first_block() const override { return first_; }

 private:
  std::uint64_t first_;
};

// Borrows the follower, which knows its ledger.
inline follower::GetJudgedState ChainOf(const follower::Follower& follower, const ledger::Ledger& /*ledger*/) {
  return [&follower] {
    return follower.height() == 0 ? nullptr : std::make_unique<privatedata::HeldState>(follower.blocks());
  };
}

}  // namespace grapevine::node
