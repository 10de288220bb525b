// Finds the mistakes that one recorded execution shows, although all peers would agree on it. Each function returns the
// first mistake of its kind. Pure functions.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "dev/calls/effects.h"
#include "dev/check/findings.h"

namespace grapevine::tools::check {

// `effects` are those in one channel.
std::optional<Finding> FindReadAfterWrite(const Effects& effects);
std::optional<Finding> FindWriteOfQuery(const Effects& effects);
// `exists` tells whether the world state has a key. It is asked only about keys that get a policy but no value.
std::optional<Finding> FindDroppedPolicy(const Effects& effects,
                                         const std::function<bool(const LedgerAccess&)>& exists);
// `channel` is that of the transaction.
std::optional<Finding> FindWriteInOtherChannel(const std::string& channel, const endorsement::Execution& execution);
std::optional<Finding> FindEventOfCalledChaincode(const endorsement::Execution& execution);
std::optional<Finding> FindIgnoredLimit(const endorsement::Execution& execution);
// These three only look at what the peer has noted, so they cost nothing.
std::optional<Finding> FindSortWithoutIndex(const endorsement::Execution& execution);
std::optional<Finding> FindQueryWithoutIndex(const endorsement::Execution& execution);
std::optional<Finding> FindCutQuery(const endorsement::Execution& execution);

Finding DescribeReplacedEvent(const std::string& name);

}  // namespace grapevine::tools::check
