// Recognises and explains what an orderer refuses for lack of capacity, for the peer and for the tools
// (docs/protocol/services.md#full-orderers). Pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/executor.h"
#include "base/result.h"
#include "base/status.h"

namespace grapevine::delivery {

// An orderer's Deliver answers SERVICE_UNAVAILABLE for each of these causes, and does not say for which.
inline constexpr char kWhyDeliverIsUnavailable[] =
    "either it has reached a limit on streams (General.Limits.Concurrency.DeliverService, DeliverHeaderService or "
    "DeliverPreAuth in orderer.yaml), or it has no leader, or it is a relay that gets no blocks";

// These return kExhausted, with an explanation, if the orderer has refused an envelope for capacity. That orderer has
// certainly not taken it, so it may be sent again. The first takes the end of a Broadcast stream that had no answer,
// and the second the fields of an orderer.BroadcastResponse.
std::optional<base::Error> FindCapacityRefusal(const base::Status& end);
std::optional<base::Error> FindCapacityRefusal(std::int32_t status, std::string_view info);

// Returns the longest pause before an envelope is sent again that was already repeated so many times.
base::Duration PauseAtFullOrderer(std::uint64_t repeats);

}  // namespace grapevine::delivery
