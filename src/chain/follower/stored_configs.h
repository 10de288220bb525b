// Checks the configuration updates of a stored chain, which releases up to 0.7 stored unchecked.
//
// Any thread; the functions block on the disk.
#pragma once

#include <optional>
#include <string>

#include "base/files.h"
#include "base/result.h"
#include "follower/snapshot_source.h"
#include "ledger/chain_verifier.h"
#include "ledger/ledger.h"

namespace grapevine::follower {

// This file beside the blocks has the header hash of a configuration block up to which all updates are checked.
inline constexpr const char* kCheckedConfigNote = "grapevine_checked_config";

// Checks each configuration block back to the chain's beginning, to the blocks that a Fabric peer has checked, or to
// the block of the note, which it then renews. Fails with kDenied, naming the earliest refused block and the remedy.
// A step whose blocks cannot be read is left to the next call, so that a damaged ledger opens and gets repaired.
base::Result<void> CheckStoredConfigs(const ledger::OpenedLedger& ledger,
                                      const std::optional<SnapshotSource>& snapshot);

// Calls ledger::VerifyChain with what the folder records about the chain's beginning: the snapshot in
// `snapshot_folder`, which need not exist, and the blocks that a Fabric peer has checked.
base::Result<ledger::ChainReport> VerifyStoredChain(base::FileSystem& files, const std::string& folder,
                                                    const std::string& snapshot_folder);

}  // namespace grapevine::follower
