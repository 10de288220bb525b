// Finds private data that a transaction also puts into its block, which every member of the channel gets. Pure
// function.
#pragma once

#include <cstddef>
#include <optional>

#include "dev/calls/effects.h"
#include "dev/check/findings.h"
#include "endorsement/proposal.h"

namespace grapevine::tools::check {

// The search in one transaction ends when it has gone through so many bytes.
inline constexpr std::size_t kMaxLeakSearchBytes = std::size_t{1} << 30;

// Looks for each private value that was written or read, and for the fields of one that is JSON. Values that are common
// or public anyway do not count, and short ones only as amounts under their field's name. The finding does not contain
// the value.
std::optional<Finding> FindPrivateLeak(const endorsement::Proposal& proposal, const endorsement::Outcome& outcome,
                                       const Effects& effects);

}  // namespace grapevine::tools::check
