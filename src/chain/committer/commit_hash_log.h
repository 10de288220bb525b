// Records beside a ledger's blocks the commit hashes that this peer has computed. The record outlasts the world state
// and is part of a backup, so a rebuild or a restore notices if today's rules give an old block another result
// (docs/operate/disputes.md#a-restore-or-rebuild-that-stops).
//
// The file has one entry of a fixed size for each block from the first with a commit hash of this peer's own: the hash,
// and a CRC-32C of the block's number and the hash. An entry with a wrong checksum says nothing.
//
// All calls block on the disk. Make them from one thread at a time, while the world state is open. Failed writes are
// not reported: they are repeated from the state, and the ledger reports a folder that takes no writes.
#pragma once

#include <cstdint>
#include <optional>
#include <stop_token>
#include <string>

#include "base/bytes.h"
#include "base/files.h"
#include "base/result.h"
#include "committer/state_folder.h"
#include "ledger/block_store.h"
#include "state/state_store.h"

namespace grapevine::committer {

inline constexpr const char* kCommitHashesFile = "grapevine_commit_hashes";

class CommitHashLog {
 public:
  // `snapshot_block` is the last block of the snapshot with which the state begins, or 0. The store must outlive this.
  CommitHashLog(const ledger::BlockReader& blocks, const state::StateStore& store, std::uint64_t snapshot_block);

  // Makes the file agree with the state. Entries beyond the ledger's end stay, because their blocks will be fetched
  // again. Call it first. It fails if the file or the state cannot be examined.
  base::Result<void> Open(const std::stop_token& stop = {});
  // Fails with kInvalid if the block once had another hash, unless other peers have outvoted that result.
  base::Result<void> Check(const std::string& channel, std::uint64_t block, base::ByteView commit_hash);
  // Appends the entries that are missing below `height`, which the state has reached. It does not sync them.
  void Extend(std::uint64_t height, const std::stop_token& stop = {});

 private:
  base::Result<std::uint64_t> ReadEnd() const;
  base::Result<std::optional<std::string>> ReadHash(std::uint64_t block) const;
  void DropFrom(std::uint64_t block);
  void Sync() const;

  ledger::BlockReader blocks_;
  const state::StateStore& store_;
  const std::string path_;
  const std::uint64_t first_;
  std::uint64_t checked_end_ = 0;  // The blocks below this height had entries at the opening.
};

// Records the hashes of a state that is about to be removed, as far as it can be read. The peer that has built it may
// have been of a release without this record.
void RecordCommitHashes(StateFolder& folder, const ledger::BlockReader& blocks);

}  // namespace grapevine::committer
