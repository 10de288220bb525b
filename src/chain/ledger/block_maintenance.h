// Scrubs, repairs and seals the files of an open block store (docs/protocol/ledger.md#checks-and-repair).
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "ledger/block_store.h"

namespace grapevine::ledger {

// Serialised blocks by number.
using BlockCopies = std::map<std::uint64_t, base::Bytes>;

// The state of one block file, which has the blocks from `first` up to `end`.
struct FileDamage {
  std::uint64_t file = 0;
  std::uint64_t first = 0;
  std::uint64_t end = 0;
  std::set<std::uint64_t> missing{};  // the damaged blocks that must be fetched
  BlockCopies copies{};               // the replacements of the other damaged blocks
};

struct CheckedCopy {
  base::Bytes block;  // It has this peer's validation codes, never those of its source.
  // This is set if the metadata is what was stored. Otherwise the caller must verify the orderers' signatures.
  bool is_original = false;
};

// Borrows the store for one worker job (see Ledger::Maintain). Blocks may be appended and read meanwhile. All calls
// block on the disk, and can be repeated after an error.
class BlockMaintenance {
 public:
  // The scrub counts each block as so much larger, for finding it and unpacking a frame.
  static constexpr std::uint64_t kScrubOverheadBytes = 32UL << 10;

  explicit BlockMaintenance(BlockStore& store) : store_(store), reader_(store.reader()) {}

  struct Scrubbed {
    std::uint64_t next = 0;
    std::uint64_t bytes = 0;
  };
  // Checks the blocks from `first` up to `end`, until `max_bytes` are reached. Damage goes to StoreSharing::damaged.
  // Sound blocks of earlier releases get their checksums.
  base::Result<Scrubbed> Scrub(std::uint64_t first, std::uint64_t end, std::uint64_t max_bytes);

  // Reports the blocks at the edges of missing files to StoreSharing::damaged. Call it before the store is shared.
  base::Result<void> FindLostFiles();
  // Writes a lost or damaged record of the ChainStart again, if the index confirms the first block's header.
  base::Result<void> RestoreChainStart();

  // Checks all blocks in the file of this block.
  base::Result<FileDamage> Inspect(std::uint64_t number);
  // Fails with kInvalid unless header and transactions are those of this chain's block `number`. While the stored
  // metadata cannot be read, it fails with kIo unless the copy has the same.
  base::Result<CheckedCopy> CheckCopy(std::uint64_t number, const base::Bytes& copy) const;
  // Writes the file of these checked copies anew. It changes nothing if the file has another damaged block.
  base::Result<void> Replace(const BlockCopies& copies);
  // Completes or discards a Replace that was interrupted. The caller holds StoreSharing::rewriting.
  base::Result<void> FinishReplacement();

  // Seals one full file. Returns false if there is none left.
  base::Result<bool> SealNext();

 private:
  base::Result<FileDamage> FindFileOf(std::uint64_t number, std::uint64_t height) const;
  base::Result<std::uint64_t> WriteDraft(const FileDamage& range, const BlockCopies& copies, base::IndexBatch& batch);
  base::Result<void> MoveDraft(std::uint64_t file);
  std::string draft_path() const { return store_.config_.folder + "/grapevine_repairing"; }

  BlockStore& store_;
  const BlockReader reader_;
};

}  // namespace grapevine::ledger
