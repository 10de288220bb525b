// Brings block files and index into agreement after any crash (docs/protocol/ledger.md#recovery).
//
// What the index records as durable is never given up, with one exception: a last record whose content is wrong is
// dropped, it will be fetched again. What lies beyond the recorded position was never advertised: complete and correct
// records there count as committed, the first other byte and all behind it are cut off. Damage before the recorded
// position is an error that names file and offset, and nothing is changed. If later files show that the index is
// behind, what is cut off is kept in files of another name.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/files.h"
#include "base/result.h"
#include "ledger/block_files.h"
#include "ledger/block_index.h"
#include "ledger/chain_start.h"

namespace grapevine::ledger {

// What recovery found and did, for the log.
struct RecoveryReport {
  std::uint64_t indexed_blocks = 0;  // read from the files because the index did not know them
  std::uint64_t cut_bytes = 0;       // incomplete or wrong records at the end
  std::string cut_reason;            // empty if nothing was cut
  bool dropped_last = false;         // the last durable block was wrong and is gone: the height has fallen by one
};

struct RecoveredFiles {
  BlockFilesInfo info;
  std::uint64_t height = 0;
  std::string current_hash;  // the last block's hash, or the one that the first block must follow
  RecoveryReport report;
};

// Asked between blocks, on any thread: whether a recovery that takes long shall end with kCancelled. The next one
// continues a rebuild of the whole index, and otherwise begins where this one did.
using StopAsked = std::function<bool()>;

// Recovers a ledger, so that its files end with the last block and everything is durable and indexed. Errors: kCorrupt,
// kIo, kCancelled.
base::Result<RecoveredFiles> RecoverBlockFiles(base::FileSystem& files, BlockIndex& index, const std::string& folder,
                                               const ChainStart& start, const BlockFilesLimits& limits,
                                               const StopAsked& stop_asked = {});
// Recovers a ledger whose damaged blocks get repaired. All blocks that the index has recorded count, even if their
// files are damaged, short or missing.
base::Result<RecoveredFiles> RecoverRepairableBlockFiles(base::FileSystem& files, BlockIndex& index,
                                                         const std::string& folder, const ChainStart& start,
                                                         const BlockFilesLimits& limits,
                                                         const StopAsked& stop_asked = {});

}  // namespace grapevine::ledger
