#include "node/readiness.h"

#include <fmt/format.h>

namespace grapevine::node {

std::vector<FailedCheck> ReadinessRule::Look(base::SteadyTime now,
                                             const std::map<std::string, ChannelReadiness>& channels) {
  std::erase_if(records_, [&](const auto& entry) { return !channels.contains(entry.first); });
  if (channels.empty()) return {{.component = "channel", .reason = "no channel is joined"}};
  std::vector<FailedCheck> reasons;
  bool is_waiting = false;
  for (const auto& [name, channel] : channels) {
    Record& record = records_.try_emplace(name, Record{.current_since = now}).first->second;
    if (!channel.broken.empty()) {
      record.current_since = now;
      reasons.push_back({.component = "channel", .reason = fmt::format("channel {}: {}", name, channel.broken)});
    } else if (const std::string wait = FindWait(now, channel, record); !wait.empty()) {
      is_waiting = true;
      reasons.push_back({.component = "catchup", .reason = fmt::format("channel {}: {}", name, wait)});
    }
  }
  const bool has_serving_channel = reasons.size() < channels.size();
  if (!has_serving_channel || (is_waiting && !was_ready_)) return reasons;
  was_ready_ = true;
  return {};
}

// Returns what a channel that is not broken waits for, or nothing if it serves.
std::string ReadinessRule::FindWait(base::SteadyTime now, const ChannelReadiness& channel, Record& record) {
  if (!channel.behind.empty() && !(record.has_served && channel.is_in_burst)) {
    record.current_since = now;
    return channel.behind;
  }
  if (record.has_served) return {};
  const base::Duration waited = now - record.current_since;
  if (!channel.is_compared && waited < kComparisonWait) return "it is not known yet whether others have more blocks";
  if (!channel.unconnected.empty() && waited < kOrganizationsWait) return channel.unconnected;
  record.has_served = true;
  return {};
}

}  // namespace grapevine::node
