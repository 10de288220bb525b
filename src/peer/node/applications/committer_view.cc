#include "node/applications/committer_view.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "node/serving/serving_state.h"

namespace grapevine::node {

namespace {

bool IsRebuiltBelow(const committer::Committer& committer, std::uint64_t height) {
  return committer.shown().height < height;
}

std::optional<std::uint64_t> FindCurrentHeight(const committer::Committer& committer, std::uint64_t height) {
  const std::optional<ServingState> refusal = FindRefusingState(committer);
  // Calls wait for a recovery that has only a few blocks left, as after a restart.
  const bool ends_soon =
      refusal == ServingState::kRecovering && committer.work_state() == committer::CommitterState::kCurrent;
  if ((refusal && !ends_soon) || IsRebuiltBelow(committer, height)) return std::nullopt;
  if (committer.fell_behind_within(committer::ChannelView::kCommitWait)) return committer.known_height();
  return std::max(committer.shown_height(), committer.ordered_height());
}

bool AnswersWhileBehind(const committer::Committer& committer, std::uint64_t height) {
  return !FindRefusingState(committer) && !IsRebuiltBelow(committer, height) &&
         committer.shown().height >= committer.ordered_height();
}

bool IsStoredConfigShown(const committer::Committer& committer) {
  const msp::ChannelConfigPtr& validated = committer.shown().config;
  const msp::ChannelConfigPtr& stored = committer.stored_config();
  return validated != nullptr && (stored == nullptr || validated->sequence() >= stored->sequence());
}

}  // namespace

committer::ChannelView::Sources SourcesOf(const committer::Committer& committer,
                                          std::optional<privatestore::CommittedReader> private_data) {
  auto state = [&committer, sets = std::move(private_data)] {
    return std::make_unique<privatestore::HeldState>(
        committer.shown_blocks(), sets ? std::optional(sets->PinnedAt(committer.shown().height)) : std::nullopt);
  };
  return {.state = std::move(state),
          .current_height = [&committer](std::uint64_t height) { return FindCurrentHeight(committer, height); },
          .answers_while_behind = [&committer](std::uint64_t height) { return AnswersWhileBehind(committer, height); },
          .stored_config = [&committer] { return committer.stored_config(); },
          .is_config_validated = [&committer] { return IsStoredConfigShown(committer); },
          .is_rebuilding = [&committer] { return committer.is_rebuilding(); },
          .collections_height = [&committer](const std::string& name) { return committer.collections_height(name); },
          .first_disputed = [&committer] { return committer.first_disputed(); }};
}

bool MoveToShown(committer::ChannelView& view, const committer::Committer& committer) {
  if (IsRebuiltBelow(committer, view.height())) return false;
  const committer::ValidatedChain& shown = committer.shown();
  view.Advance({shown.height, committer.first_block(), shown.config, shown.config_number});
  return true;
}

}  // namespace grapevine::node
