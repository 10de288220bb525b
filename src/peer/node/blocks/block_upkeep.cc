#include "node/blocks/block_upkeep.h"

#include <algorithm>
#include <utility>

#include "base/ascii.h"
#include "base/error_cause.h"
#include "committer/trusted_blocks.h"
#include "ledger/store_sharing.h"

namespace grapevine::node {

namespace {

constexpr const char* kScrubNote = "grapevine_scrubbed.txt";
constexpr const char* kUncheckedUpdates = "the stored configuration updates are not all checked yet";

// The note is only a hint, so its errors are ignored.
std::uint64_t ReadScrubNote(const ledger::BlockReader& blocks) {
  return base::ParseNumber<std::uint64_t>(blocks.ReadNote(kScrubNote).value_or("")).value_or(0);
}

void WriteScrubNote(const ledger::BlockReader& blocks, std::uint64_t next) {
  if (ReadScrubNote(blocks) != next) static_cast<void>(blocks.WriteNote(kScrubNote, std::to_string(next)));
}

}  // namespace

BlockUpkeep::BlockUpkeep(base::Environment environment, ledger::Ledger& ledger, std::string channel,
                         config::BlockFilesConfig config, UpkeepPace* pace, const committer::StateFolder* state)
    : environment_(std::move(environment)),
      ledger_(ledger),
      channel_(std::move(channel)),
      config_(config),
      pace_(pace != nullptr ? *pace : own_pace_),
      scrub_height_(environment_.metrics.GetGauge("grapevine_blocks_scrub_height",
                                                  "The current or last scrub has checked the blocks below this height",
                                                  {{"channel", channel_}})),
      scrub_passes_(environment_.metrics.GetCounter(
          "grapevine_blocks_scrub_passes", "Scrubs that have reached the end of the chain", {{"channel", channel_}})) {
  constexpr std::uint64_t kMaxFileKilobytes = ledger::BlockFilesLimits().max_file_bytes >> 10;
  if (config_.file_kilobytes > 0) {
    ledger_.reader().sharing().max_file_bytes = std::min(config_.file_kilobytes, kMaxFileKilobytes) << 10;
  }
  if (config_.scrub_interval > base::Duration()) {
    Delay(scrub_delay_, scrubbing_, &BlockUpkeep::Scrub);
    if (auto snapshot = state != nullptr && ledger_.first_block() > 0 ? state->snapshot() : std::nullopt) {
      snapshot_ = std::make_shared<committer::SnapshotCheck>(std::move(*snapshot));
      Delay(scrub_delay_, scrubbing_snapshot_, &BlockUpkeep::ScrubSnapshot);
    }
  }
  BlockStored();
}

void BlockUpkeep::TakeTurn(base::Handle& pending, Step step) {
  const base::SteadyTime now = environment_.executor.Now();
  const base::SteadyTime turn = std::max(now, pace_.next_turn);
  pace_.next_turn = turn + kStep;
  pending = environment_.executor.After(turn - now, [this, &pending, step] {
    if (pace_.is_busy) return TakeTurn(pending, step);
    pace_.is_busy = true;
    turn_ = base::Handle([this] { pace_.is_busy = false; });
    (this->*step)();
  });
}

void BlockUpkeep::Delay(base::Duration delay, base::Handle& pending, Step step) {
  pending = environment_.executor.After(delay, [this, &pending, step] { TakeTurn(pending, step); });
}

void BlockUpkeep::BlockStored() {
  if (!config_.compress || is_sealing_ || ledger_.reader().sharing().newest_file == sealed_below_) return;
  is_sealing_ = true;
  TakeTurn(sealing_, &BlockUpkeep::Seal);
}

void BlockUpkeep::FileRepaired() {
  sealed_below_ = 0;
  BlockStored();
  if (!config_trouble_.empty()) RepeatConfigCheck();
}

const std::string& BlockUpkeep::trouble() const {
  if (!config_trouble_.empty()) return config_trouble_;
  return snapshot_trouble_.empty() ? scrub_trouble_ : snapshot_trouble_;
}

void BlockUpkeep::CheckConfigs(ConfigCheck check, ChannelSetup::OnStopped refused) {
  config_check_ = std::move(check);
  config_refused_ = std::move(refused);
  config_trouble_ = kUncheckedUpdates;
  RepeatConfigCheck();
}

// The check reads few blocks, and may have to stop the channel, so it does not wait for a turn.
void BlockUpkeep::RepeatConfigCheck() {
  checking_configs_ = ledger_.Maintain<void>(config_check_, [this](const base::Result<void>& checked) {
    if (checked) return config_trouble_.clear();
    if (checked.error().cause == base::ErrorCause::kRefusedUpdate) {
      const auto refused = config_refused_;  // Call a copy, because the callback destroys this object.
      return refused(checked.error());
    }
    const std::string text = fmt::format("{}: {}; the check is repeated", kUncheckedUpdates, checked.error().message);
    if (std::exchange(config_trouble_, text) != text) environment_.log.Error("channel {}: {}", channel_, text);
    checking_configs_ = environment_.executor.After(kDelay, [this] { RepeatConfigCheck(); });
  });
}

void BlockUpkeep::Seal() {
  sealed_below_ = ledger_.reader().sharing().newest_file;
  sealing_ = ledger_.Maintain<bool>(
      [](ledger::BlockStore& store) { return ledger::BlockMaintenance(store).SealNext(); },
      [this](const base::Result<bool>& sealed) {
        turn_.Reset();
        if (!sealed) {
          environment_.log.Warn("channel {}: {}; it is tried again", channel_, sealed.error().message);
          return Delay(kDelay, sealing_, &BlockUpkeep::Seal);
        }
        if (*sealed) return TakeTurn(sealing_, &BlockUpkeep::Seal);
        is_sealing_ = false;
        BlockStored();
      });
}

void BlockUpkeep::ScrubSnapshot() {
  scrubbing_snapshot_ = ledger_.Maintain<bool>(
      [check = snapshot_](ledger::BlockStore&) { return check->Step(kScrubStepBytes); },
      [this](const base::Result<bool>& is_done) {
        turn_.Reset();
        if (!is_done) {
          const std::string text = "a rebuild of the world state would fail: " + is_done.error().message;
          if (std::exchange(snapshot_trouble_, text) != text) environment_.log.Error("channel {}: {}", channel_, text);
          return Delay(scrub_delay_, scrubbing_snapshot_, &BlockUpkeep::ScrubSnapshot);
        }
        if (!*is_done) return TakeTurn(scrubbing_snapshot_, &BlockUpkeep::ScrubSnapshot);
        snapshot_trouble_.clear();
        Delay(config_.scrub_interval, scrubbing_snapshot_, &BlockUpkeep::ScrubSnapshot);
      });
}

void BlockUpkeep::Scrub() {
  // A pass has a fixed end, because the chain may grow faster than it is scrubbed.
  if (scrub_end_ == 0) scrub_end_ = ledger_.height();
  scrubbing_ = ledger_.Maintain<ledger::BlockMaintenance::Scrubbed>(
      [next = scrub_next_, end = scrub_end_, notes = ++scrub_steps_ % kStepsPerNote == 0](ledger::BlockStore& store) {
        std::uint64_t first = next ? *next : ReadScrubNote(store.reader());
        if (first < store.first_block() || first >= end) first = store.first_block();
        auto scrubbed = ledger::BlockMaintenance(store).Scrub(first, end, kScrubStepBytes);
        if (scrubbed && scrubbed->next == end) {
          auto renewed = ledger::BlockMaintenance(store).RestoreChainStart();
          if (renewed) renewed = committer::RenewTrustedBlocks(store.reader());
          if (!renewed) scrubbed = std::unexpected(renewed.error());
        }
        if (scrubbed && (notes || scrubbed->next == end)) {
          WriteScrubNote(store.reader(), scrubbed->next == end ? 0 : scrubbed->next);
        }
        return scrubbed;
      },
      [this](const auto& scrubbed) { Scrubbed(scrubbed); });
}

void BlockUpkeep::Scrubbed(const base::Result<ledger::BlockMaintenance::Scrubbed>& scrubbed) {
  turn_.Reset();
  if (!scrubbed) {
    scrub_trouble_ = "the scrub of the blocks is paused: " + scrubbed.error().message;
    environment_.log.Warn("channel {}: {}", channel_, scrub_trouble_);
    return Delay(scrub_delay_, scrubbing_, &BlockUpkeep::Scrub);
  }
  scrub_trouble_.clear();
  // A large block takes more than one step's share.
  const auto excess = static_cast<std::int64_t>(scrubbed->bytes - std::min(scrubbed->bytes, kScrubStepBytes));
  pace_.next_turn += kStep * excess / static_cast<std::int64_t>(kScrubStepBytes);
  scrub_next_ = scrubbed->next;
  scrub_height_.Set(static_cast<std::int64_t>(scrubbed->next));
  if (scrubbed->next < scrub_end_) return TakeTurn(scrubbing_, &BlockUpkeep::Scrub);
  scrub_passes_.Add();
  scrub_next_ = 0;
  scrub_end_ = 0;
  Delay(config_.scrub_interval, scrubbing_, &BlockUpkeep::Scrub);
}

}  // namespace grapevine::node
