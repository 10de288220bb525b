// Finds the transactions that need not be ordered again (docs/protocol/services.md#repeated-transactions). Internal to
// the library.
#pragma once

#include <chrono>
#include <string>
#include <utility>

#include "base/executor.h"
#include "common/common.pb.h"
#include "msp/block.h"

namespace grapevine::services {

// A transaction whose id is not looked up within this time is ordered, so that a slow disk delays no submission longer.
inline constexpr base::Duration kMaxIdLookup = std::chrono::milliseconds(250);

// Returns the id of a serialised common.Envelope, or nothing unless it is an endorser transaction of this channel.
inline std::string RepeatableIdOf(base::ByteView envelope, const std::string& channel) {
  auto info = msp::InspectTransaction(envelope);
  if (!info || info->type != ::common::ENDORSER_TRANSACTION || info->channel_id != channel) return {};
  return std::move(info->id);
}

}  // namespace grapevine::services
