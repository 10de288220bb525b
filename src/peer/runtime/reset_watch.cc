#include "runtime/reset_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <limits>

#include "committer/committer.h"
#include "datafolder/data_folder.h"
#include "node/incarnation.h"
#include "runtime/real_peer.h"

namespace grapevine::runtime {

void ResetWatch::Begin(datafolder::DataFolder& data, base::Workers& workers) {
  data_ = &data;
  workers_ = &workers;
  const auto channels = data.Channels();
  if (!channels) return;
  for (const std::string& channel : *channels) {
    const auto height = data.ResetHeight(channel);
    const std::string mark = data.ResetMark(channel);
    // A folder that cannot be read at all stops its channel, which says so.
    std::error_code error;
    if (height ? *height == 0 : !std::filesystem::exists(mark, error)) continue;
    Reset& reset = resets_[channel];
    reset.height = height.value_or(std::numeric_limits<std::uint64_t>::max());
    reset.mark = mark;
    if (!height) reset.failure = height.error().message;
    log_.Warn("channel {}: {}", channel, Describe(channel));
  }
}

std::string ResetWatch::Describe(const std::string& channel) const {
  const auto found = resets_.find(channel);
  if (found == resets_.end()) return {};
  const Reset& reset = found->second;
  if (!reset.failure.empty()) {
    return fmt::format(
        "its ledger was rolled back from an unknown height, so the peer endorses nothing in any channel: {}; let the "
        "peer's user read that file, or remove it, and restart the peer",
        reset.failure);
  }
  return fmt::format(
      "its ledger was rolled back, so the peer endorses nothing in any channel until it has validated {} blocks again; "
      "if the network no longer has so many, remove '{}' and restart the peer",
      reset.height, reset.mark);
}

void ResetWatch::Follow(const std::string& channel) {
  const auto reset = resets_.find(channel);
  if (reset == resets_.end()) return;
  node::Channel* const joined = peer_.FindChannel(channel);
  if (joined == nullptr) return;
  committer::Committer* const committer = joined->committer();
  if (committer != nullptr) reset->second.next = committer->OnGrowth([this, channel] { Look(channel); });
  Look(channel);
}

// The mark goes before the channel counts as complete.
void ResetWatch::Look(const std::string& channel) {
  Reset& reset = resets_.at(channel);
  if (!IsComplete(channel, reset.height)) return;
  reset.next = workers_->Run(
      base::WorkKind::kDisk, [data = data_, channel] { return data->ForgetResetHeight(channel); },
      [this, channel](const base::Result<void>&) {
        resets_.erase(channel);
        log_.Info("channel {}: the ledger has its height from before the rollback again", channel);
      });
}

// Where nothing is validated nobody relies on it either.
bool ResetWatch::IsComplete(const std::string& channel, std::uint64_t height) const {
  const committer::Committer* const committer = peer_.FindChannel(channel)->committer();
  return committer == nullptr || committer->height() >= height ||
         committer->status().state == committer::CommitterState::kNotValidated;
}

bool ResetWatch::is_over() const {
  if (resets_.empty()) return true;
  auto channels = peer_.OpeningChannels();
  std::ranges::copy(peer_.Channels(), std::back_inserter(channels));
  return std::ranges::none_of(channels, [this](const std::string& channel) { return resets_.contains(channel); });
}

}  // namespace grapevine::runtime
