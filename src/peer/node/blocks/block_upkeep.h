// The background work on a channel's block files: the scrub, which slowly reads all that a rebuild needs, so that
// damage is found while there is still a copy, the sealing of full files, and the rest of an incomplete check of the
// stored configuration updates.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/environment.h"
#include "committer/rebuild_check.h"
#include "config/configuration.h"
#include "ledger/block_maintenance.h"
#include "ledger/ledger.h"
#include "node/channel.h"

namespace grapevine::node {

// Runs from construction to destruction. Errors are logged and retried. Channel owns it. One executor.
class BlockUpkeep {
 public:
  // All channels together take one step in this time. A step seals one file, or scrubs kScrubStepBytes.
  static constexpr base::Duration kStep = std::chrono::seconds(1);
  static constexpr std::uint64_t kScrubStepBytes = 4UL << 20;
  // The scrub begins so long after the start, and work is retried so long after an error.
  static constexpr base::Duration kDelay = std::chrono::minutes(1);
  // A long pass records its position after so many steps, so that a restart continues it.
  static constexpr std::uint64_t kStepsPerNote = 300;

  // `ledger` and `pace` are borrowed. If `pace` is null, the channel has a pace of its own. `state` names
  // the snapshot, and may be null.
  BlockUpkeep(base::Environment environment, ledger::Ledger& ledger, std::string channel,
              config::BlockFilesConfig config, UpkeepPace* pace, const committer::StateFolder* state);
  BlockUpkeep(const BlockUpkeep&) = delete;
  BlockUpkeep& operator=(const BlockUpkeep&) = delete;

  // These start the sealing if there is a new full file. A repaired file is plain.
  void BlockStored();
  void FileRepaired();

  // Repeats ChannelSetup::check_configs until it has read every step. `refused` may destroy this object.
  using ConfigCheck = decltype(ChannelSetup::check_configs);
  void CheckConfigs(ConfigCheck check, ChannelSetup::OnStopped refused);

  // Says what the scrub or that check cannot read, or what is wrong with the snapshot. It is empty if all is well.
  const std::string& trouble() const;

 private:
  using Step = void (BlockUpkeep::*)();

  void TakeTurn(base::Handle& pending, Step step);
  void Delay(base::Duration delay, base::Handle& pending, Step step);
  void RepeatConfigCheck();
  void Seal();
  void ScrubSnapshot();
  void Scrub();
  void Scrubbed(const base::Result<ledger::BlockMaintenance::Scrubbed>& scrubbed);

  const base::Environment environment_;
  ledger::Ledger& ledger_;
  const std::string channel_;
  const config::BlockFilesConfig config_;
  const base::Duration scrub_delay_ = std::min(kDelay, config_.scrub_interval);
  UpkeepPace own_pace_;
  UpkeepPace& pace_;
  base::Gauge& scrub_height_;
  base::Counter& scrub_passes_;

  bool is_sealing_ = false;
  std::uint64_t sealed_below_ = 0;           // the number of a file
  std::optional<std::uint64_t> scrub_next_;  // empty until the note is read
  std::uint64_t scrub_end_ = 0;              // the height at which this pass began; 0 between passes
  std::uint64_t scrub_steps_ = 0;
  std::string scrub_trouble_;
  std::shared_ptr<committer::SnapshotCheck> snapshot_;  // Only jobs use it.
  std::string snapshot_trouble_;
  ConfigCheck config_check_;
  ChannelSetup::OnStopped config_refused_;
  std::string config_trouble_;  // It is empty once the check has succeeded.
  base::Handle checking_configs_;
  base::Handle turn_;  // clears UpkeepPace::is_busy
  base::Handle sealing_;
  base::Handle scrubbing_;
  base::Handle scrubbing_snapshot_;
};

}  // namespace grapevine::node
