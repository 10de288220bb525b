// Checks what a world state is rebuilt from: the snapshot with which the ledger begins, and its blocks
// (docs/internals/removals.md).
//
// Everything here only reads, blocks on the disk, and may run on any thread. Errors name the file or block. Their code
// is kIo for a read error, which may pass, and kCancelled if `stop` asks for it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

#include "base/result.h"
#include "committer/snapshot_source.h"
#include "crypto/hash.h"
#include "ledger/block_store.h"

namespace grapevine::committer {

// Compares the files of a snapshot with their hashes, piece by piece. One thread at a time.
class SnapshotCheck {
 public:
  explicit SnapshotCheck(SnapshotSource snapshot) : snapshot_(std::move(snapshot)) {}

  // Reads up to `max_bytes`, and returns whether all files are checked; the next call then begins again. The call after
  // an error repeats the file that had it.
  base::Result<bool> Step(std::size_t max_bytes);

 private:
  base::Result<bool> HashFiles(std::size_t max_bytes);

  SnapshotSource snapshot_;
  std::size_t sound_files_ = 0;
  std::uint64_t offset_ = 0;  // The next file is hashed up to here.
  crypto::Hasher hasher_;
};

// Adds the remedy to an error about a ledger's snapshot, unless it is a read error.
base::Error WithSnapshotRemedy(base::Error error);

base::Result<void> CheckSnapshot(const SnapshotSource& snapshot, const std::stop_token& stop = {});

// Checks the snapshot, if there is one, and the blocks from `first` up to `end`. Damaged blocks go to the repair.
base::Result<void> CheckRebuild(const std::optional<SnapshotSource>& snapshot, const ledger::BlockReader& blocks,
                                std::uint64_t first, std::uint64_t end, const std::stop_token& stop = {});

// Checks that `index` could be rebuilt from the block files in `folder`. It may be damaged or outdated, but a block
// that lies where it says must have its checksum.
base::Result<void> CheckIndexRebuild(base::FileSystem& files, const std::string& folder,
                                     const ledger::BlockIndex& index);

}  // namespace grapevine::committer
