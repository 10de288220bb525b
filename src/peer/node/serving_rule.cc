#include "node/serving_rule.h"

#include <fmt/format.h>

namespace grapevine::node {

ServingStatus ServingRule::Update(base::SteadyTime now, const ServingFacts& facts) {
  const ChannelProgress& progress = facts.progress;
  if (std::exchange(height_, progress.judged) != progress.judged || height_ >= facts.sibling_height) advanced_ = now;
  const bool was_listed = std::exchange(is_listed_, false);
  const base::SteadyTime since = std::exchange(current_since_, std::nullopt).value_or(now);
  const auto heights = [&] { return fmt::format("{} of {} blocks are validated", height_, progress.known); };

  if (facts.refusal) return {*facts.refusal, progress.trouble.empty() ? heights() : progress.trouble};
  if (!facts.peer_fault.empty()) return {ServingState::kPeerFault, facts.peer_fault};
  if (now - advanced_ >= config_.stuck_after) {
    return {ServingState::kStalled, heights() + ", and only other peers of the organisation advance"};
  }
  // A returning channel is compared only with its siblings, because under load no peer may reach its stored height.
  const std::uint64_t target = has_served_ ? facts.sibling_height : progress.known;
  if (!was_listed && target > height_ + config_.near_blocks) return {ServingState::kCatchingUp, heights()};

  current_since_ = since;
  const base::Duration settling = progress.is_compared ? config_.settling_compared : config_.settling;
  if (!was_listed && !has_served_ && now - since < settling) {
    return {ServingState::kCatchingUp, "it is not known yet whether others have more blocks"};
  }

  is_listed_ = true;
  if (!facts.knows_chaincodes) return {ServingState::kConnecting, "its chaincodes are not known yet"};
  if (!has_served_ && !facts.unknown_organizations.empty() && now - since < kOrganizationsWait) {
    return {ServingState::kConnecting, fmt::format("no peer of {} is known yet", facts.unknown_organizations)};
  }
  has_served_ = true;
  return {ServingState::kServing, {}};
}

}  // namespace grapevine::node
