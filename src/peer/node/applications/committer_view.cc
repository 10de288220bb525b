#include "node/applications/committer_view.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "node/serving/serving_state.h"

namespace grapevine::node {

namespace {

bool IsRebuiltBelow(const follower::Follower& follower, std::uint64_t height) {
  return follower.shown().height < height;
}

std::optional<std::uint64_t> FindCurrentHeight(const follower::Follower& follower, std::uint64_t height) {
  const std::optional<ServingState> refusal = FindRefusingState(follower);
  // Calls wait for a recovery that has only a few blocks left, as after a restart.
  const bool ends_soon =
      refusal == ServingState::kRecovering && follower.work_state() == follower::FollowerState::kCurrent;
  if ((refusal && !ends_soon) || IsRebuiltBelow(follower, height)) return std::nullopt;
  if (follower.fell_behind_within(follower::ChannelView::kCommitWait)) return follower.known_height();
  return std::max(follower.shown_height(), follower.ordered_height());
}

bool AnswersWhileBehind(const follower::Follower& follower, std::uint64_t height) {
  return !FindRefusingState(follower) && !IsRebuiltBelow(follower, height) &&
         follower.shown().height >= follower.ordered_height();
}

bool IsStoredConfigShown(const follower::Follower& follower) {
  const msp::ChannelConfigPtr& validated = follower.shown().config;
  const msp::ChannelConfigPtr& stored = follower.stored_config();
  return validated != nullptr && (stored == nullptr || validated->sequence() >= stored->sequence());
}

}  // namespace

follower::ChannelView::Sources SourcesOf(const follower::Follower& follower,
                                         std::optional<privatedata::CommittedReader> private_data) {
  auto state = [&follower, sets = std::move(private_data)] {
    return std::make_unique<privatedata::HeldState>(
        follower.shown_blocks(), sets ? std::optional(sets->PinnedAt(follower.shown().height)) : std::nullopt);
  };
  return {.state = std::move(state),
          .current_height = [&follower](std::uint64_t height) { return FindCurrentHeight(follower, height); },
          .answers_while_behind = [&follower](std::uint64_t height) { return AnswersWhileBehind(follower, height); },
          .stored_config = [&follower] { return follower.stored_config(); },
          .is_config_validated = [&follower] { return IsStoredConfigShown(follower); },
          .is_rebuilding = [&follower] { return follower.is_rebuilding(); },
          .collections_height = [&follower](const std::string& name) { return follower.collections_height(name); },
          .first_disputed = [&follower] { return follower.first_disputed(); }};
}

bool MoveToShown(follower::ChannelView& view, const follower::Follower& follower) {
  if (IsRebuiltBelow(follower, view.height())) return false;
  const follower::JudgedChain& shown = follower.shown();
  view.Advance({shown.height, follower.first_block(), shown.config, shown.config_number});
  return true;
}

}  // namespace grapevine::node
