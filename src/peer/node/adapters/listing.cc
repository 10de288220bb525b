#include "node/serving/listing.h"

#include <fmt/format.h>

#include <utility>

namespace grapevine::node {

bool Listing::Look(base::SteadyTime now, const std::map<std::string, ChannelProgress>& channels) {
  std::erase_if(channels_, [&](const auto& entry) { return !channels.contains(entry.first); });
  if (channels.empty()) {
    if (!obstacle_.empty()) obstacle_ = kNoChannel;
    return obstacle_.empty();
  }
  obstacle_.clear();
  for (const auto& [name, progress] : channels) {
    ChannelRecord& channel = channels_.try_emplace(name, ChannelRecord{.moved = now, .behind = now}).first->second;
    Update(now, progress, channel);
    if (channel.is_current || !obstacle_.empty()) continue;
    obstacle_ = fmt::format("channel {}: {} of {} blocks are validated", name, progress.judged, progress.known);
    if (!progress.trouble.empty()) obstacle_ += ": " + progress.trouble;
    if (progress.trouble.empty() && progress.judged >= progress.known)
      obstacle_ += "; it stays hidden until it has kept up for some seconds";
  }
  return obstacle_.empty();
}

void Listing::Update(base::SteadyTime now, const ChannelProgress& progress, ChannelRecord& channel) const {
  const std::uint64_t before = std::exchange(channel.judged, progress.judged);
  const bool is_healthy = progress.trouble.empty();
  // Progress does not count while there is an error, such as a dispute about the state.
  if (is_healthy && (progress.judged > before || progress.judged >= progress.known)) channel.moved = now;
  const bool is_stuck = now - channel.moved >= config_.stuck_after;
  // The validated height falls only when the state is being rebuilt.
  const bool stays = channel.is_current && progress.judged >= before;
  const bool is_near = progress.judged > 0 && is_healthy && progress.known <= progress.judged + config_.near_blocks;
  if (is_stuck || !(stays || is_near)) {
    channel.behind = now;
    channel.is_current = false;
    return;
  }
  const base::Duration settling = progress.is_compared ? config_.settling_compared : config_.settling;
  if (now - channel.behind >= settling) channel.is_current = true;
}

}  // namespace grapevine::node
