// Says which blocks of a ledger were copied from the operator's own Fabric peer. Only their validation codes are
// trusted: those of all other stored blocks are a remote peer's claim (docs/reference/take-over.md#what-is-trusted).
//
// Any thread; reads block on the disk.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"
#include "ledger/block.h"
#include "ledger/block_maintenance.h"
#include "ledger/block_store.h"

namespace grapevine::committer {

// The name of the file beside the blocks.
inline constexpr const char* kTrustedBlocksNote = "grapevine_trusted_blocks";
// This second record describes the same block by its header and its codes, which a repair keeps. It counts only while
// the first file exists.
inline constexpr const char* kTrustedCodesNote = "grapevine_trusted_codes";
// This file has the height that a later take-over reached. Its blocks are not trusted, but the Fabric peer has waited
// for their private data. It counts only while some blocks are trusted.
inline constexpr const char* kContinuedBlocksNote = "grapevine_continued_blocks";

// Returns the content of the first file for the blocks up to `last`: their height, and a hash of `last` with its
// metadata.
std::string DescribeTrustedBlocks(const ledger::BlockView& last);

// Returns the height below which the blocks are trusted. It is 0 without the first file, and if the ledger no longer
// has the block that either record describes. Fails with kIo, or with kCorrupt if the index is damaged.
base::Result<std::uint64_t> ReadTrustedHeight(const ledger::BlockReader& blocks);

// Returns the height that the first file at `path` states, without comparing it with the blocks. It is 0 without that
// file, and nothing if the file has no number.
base::Result<std::optional<std::uint64_t>> ReadNotedTrust(base::FileSystem& files, const std::string& path);

// Writes each record again that does not describe the last trusted block. Call it with the checked `copies` before they
// replace damaged blocks.
base::Result<void> RenewTrustedBlocks(const ledger::BlockReader& blocks, const ledger::BlockCopies& copies = {});

}  // namespace grapevine::committer
