// Checks the configuration updates of a stored chain, which releases up to 0.7 stored unchecked.
//
// Any thread; the functions block on the disk.
#pragma once

#include <optional>
#include <string>

#include "base/files.h"
#include "base/result.h"
#include "committer/snapshot_source.h"
#include "ledger/block_store.h"
#include "ledger/chain_verifier.h"

namespace grapevine::committer {

// This file beside the blocks has the header hash of a configuration block up to which all updates are checked.
inline constexpr const char* kCheckedConfigNote = "grapevine_checked_config";

// Checks each configuration block from `newest` back to the chain's beginning, to the blocks that a Fabric peer has
// checked, or to the block of the note, which it then renews. An invalid update fails with the cause kRefusedUpdate,
// naming the earliest refused block and the remedy. Any other error means that a step cannot be read and is unchecked.
base::Result<void> CheckStoredConfigs(const ledger::BlockStore& store, const base::Bytes& newest,
                                      const std::optional<SnapshotSource>& snapshot);

// Calls ledger::VerifyChain with what the folder records about the chain's beginning: the snapshot in
// `snapshot_folder`, which need not exist, and the blocks that a Fabric peer has checked. A damaged snapshot is a
// problem of the report.
base::Result<ledger::ChainReport> VerifyStoredChain(base::FileSystem& files, const std::string& folder,
                                                    const std::string& snapshot_folder);

}  // namespace grapevine::committer
