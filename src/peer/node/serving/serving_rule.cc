#include "node/serving/serving_rule.h"

#include <fmt/format.h>

#include <algorithm>

namespace grapevine::node {

namespace {
// A sibling that has a block's private data normally gives it within this time.
constexpr base::Duration kSiblingDataWait = std::chrono::seconds(2);
}  // namespace

ServingStatus ServingRule::Update(base::SteadyTime now, const ServingFacts& facts) {
  const std::uint64_t near_height = facts.progress.validated + config_.near_blocks;
  const std::pair position(facts.stored, facts.progress.validated);
  if (position != position_ || facts.refusal || facts.awaits_private_data || facts.fetches_private_data)
    advanced_ = now;
  if (!facts.awaits_private_data || position.second != position_.second) held_since_ = now;
  position_ = position;
  if (!IsListed(state_) && (facts.refusal || near_height < std::max(facts.stored, heights_.end())))
    current_since_ = now;

  ServingStatus status = FindState(now, facts);
  if (facts.first_catch_up && facts.first_catch_up->end > 0 && !facts.refusal && !facts.is_restored)
    status.reason += fmt::format("; reads are refused until it has {} blocks", facts.first_catch_up->end);
  state_ = status.state;
  has_served_ |= state_ == ServingState::kServing;
  status.is_stuck = !has_served_ && IsStuck(now);
  // A peer stays hidden while it is far behind a serving sibling, because that sibling's clients may wait for its
  // events. That ends if the siblings do not give a block's private data, which other organisations may have.
  const bool hides = heights_.sibling() > near_height && now - held_since_ < kSiblingDataWait;
  status.needs_endpoint = IsListed(state_) || (state_ != ServingState::kStopped && facts.exclusion.empty() &&
                                               IsSettled(now, facts) && !hides);
  return status;
}

ServingStatus ServingRule::FindState(base::SteadyTime now, const ServingFacts& facts) const {
  const ChannelProgress& progress = facts.progress;
  if (facts.refusal) return {*facts.refusal, progress.trouble.empty() ? DescribeHeights(facts) : progress.trouble};
  if (facts.is_restored) {
    return {ServingState::kRecovering,
            fmt::format("it was restored from a backup, and answers at the chain's end (docs/operate/backup.md): {}",
                        heights_.end() > 0 ? DescribeHeights(facts) : DescribeUnknownEnd())};
  }
  if (!facts.peer_fault.empty()) return {ServingState::kPeerFault, facts.peer_fault};
  // A starting channel advances through old blocks, whose configuration may not have its organisation yet.
  const bool is_on_its_way = !has_served_ && !IsStuck(now);
  const ServingState behind = is_on_its_way ? ServingState::kCatchingUp : ServingState::kStalled;
  if (!facts.exclusion.empty()) return {behind, facts.exclusion};
  if (heights_.is_left_behind()) {
    return {behind, "every orderer refuses this peer, and another peer of its organisation has more blocks"};
  }
  // The stricter limit for a return keeps a peer with a steady delay from alternating between the states.
  if (heights_.behind_for() >= (state_ == ServingState::kStalled ? config_.stuck_after / 2 : config_.stuck_after)) {
    return {behind, DescribeHeights(facts) + ", and this peer does not keep up with others of its organisation"};
  }
  if (!IsListed(state_) && heights_.sibling() > progress.validated + config_.near_blocks) {
    return {ServingState::kCatchingUp, DescribeHeights(facts)};
  }
  if (!has_served_) {
    if (ServingStatus starting = FindStartingState(now, facts); !starting.reason.empty()) return starting;
  }
  if (!facts.knows_chaincodes) return {ServingState::kConnecting, "its chaincodes are not known yet"};
  return {ServingState::kServing, {}};
}

ServingStatus ServingRule::FindStartingState(base::SteadyTime now, const ServingFacts& facts) const {
  const std::uint64_t validated = facts.progress.validated;
  const bool is_untold = heights_.end() == 0 && !heights_.failure().empty();
  // A ledger that has served does not depend on the orderers: it would still serve if its peer had not restarted.
  const bool needs_end = facts.is_new_ledger || !(is_untold || IsStuck(now) || !heights_.is_gaining());
  const std::uint64_t end = needs_end ? heights_.end() : 0;
  const std::uint64_t target = facts.awaits_private_data || IsListed(state_) ? end : std::max(end, facts.stored);
  if (target > validated + config_.near_blocks) return {ServingState::kCatchingUp, DescribeHeights(facts)};
  if (!heights_.has_stored_end() && !IsListed(state_) && !IsSettled(now, facts)) {
    return {ServingState::kCatchingUp, "it is not known yet whether others have more blocks"};
  }
  // Discovery does not list a peer that refuses reads.
  const ServingState near = facts.first_catch_up ? ServingState::kCatchingUp : ServingState::kConnecting;
  if (validated < end) return {near, DescribeHeights(facts)};
  if ((needs_end && !heights_.has_stored_end()) || facts.first_catch_up) return {near, DescribeUnknownEnd()};
  if (!facts.unknown_organizations.empty() && now - current_since_ < kOrganizationsWait) {
    return {ServingState::kConnecting, fmt::format("no peer of {} is known yet", facts.unknown_organizations)};
  }
  if (facts.fetches_private_data) {
    return {ServingState::kConnecting, "missing private data is being fetched"};
  }
  return {ServingState::kServing, {}};
}

bool ServingRule::IsSettled(base::SteadyTime now, const ServingFacts& facts) const {
  return now - started_ >= (facts.progress.is_compared ? config_.settling_compared : config_.settling);
}

std::string ServingRule::DescribeUnknownEnd() const {
  return fmt::format("no orderer or serving peer has told the chain's height{}{}",
                     heights_.failure().empty() ? "" : "; ", heights_.failure());
}

std::string ServingRule::DescribeHeights(const ServingFacts& facts) const {
  return fmt::format("{} of {} blocks are validated{}", facts.progress.validated,
                     std::max({facts.stored, heights_.end(), heights_.sibling()}),
                     facts.awaits_private_data && !has_served_ ? " with their private data" : "");
}

}  // namespace grapevine::node
