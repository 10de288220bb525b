// Snapshots of channels on the disk, and the requests for those to come (docs/operate/snapshots.md).
#pragma once

#include <cstdint>
#include <set>
#include <stop_token>
#include <string>

#include "base/files.h"
#include "base/result.h"
#include "committer/snapshot_info.h"
#include "committer/validated_blocks.h"
#include "config/configuration.h"
#include "node/blocks/snapshot_folder.h"
#include "state/block_step.h"

namespace grapevine::datafolder {

struct SnapshotOrder {
  std::string channel;
  state::StateDatabase database = state::StateDatabase::kLevelDb;
  std::string folder;  // the one to make, an absolute path; empty: named by channel and block below `root`, as Fabric's
  std::string root;
  std::string draft{};  // begins the name below `root` until it is complete: two that share it are not made at a time
};

struct MadeSnapshot {
  std::string folder;
  committer::SnapshotInfo info;
};

// The folder appears when it is complete. Takes long; any thread. kInvalid if the folder is there already, kCancelled
// if `stop` asks for it.
base::Result<MadeSnapshot> MakeSnapshot(const committer::ValidatedBlocks& blocks, const SnapshotOrder& order,
                                        const std::stop_token& stop);

// Where a peer's configuration says; requests are in its data folder: a file for each channel, a block a line.
class SnapshotStore final : public node::SnapshotFolder {
 public:
  // `files` must outlive it.
  SnapshotStore(base::FileSystem& files, const config::Configuration& configuration);

  base::Result<std::set<std::uint64_t>> ReadRequests(const std::string& channel) override;
  base::Result<void> WriteRequests(const std::string& channel, const std::set<std::uint64_t>& blocks) override;
  bool Has(const std::string& channel, std::uint64_t block) override;
  base::Result<void> Make(const std::string& channel, const committer::ValidatedBlocks& blocks) override;
  // Nothing more is made: the peer ends.
  void Stop() { stop_.request_stop(); }

 private:
  // Removes the drafts that a crash has left, which may be large.
  void RemoveDrafts(const std::string& channel);

  base::FileSystem& files_;
  const std::string root_;
  const std::string requests_;
  const state::StateDatabase database_;
  std::stop_source stop_;
};

}  // namespace grapevine::datafolder
