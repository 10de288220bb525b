// The transactions of a channel as lines of JSON, for programs that store them elsewhere (docs/develop/off-chain.md).
#pragma once

#include <cstddef>
#include <string>

#include "base/result.h"
#include "client/decoding/feed_position.h"
#include "committer/validated_blocks.h"
#include "ledger/block.h"

namespace grapevine::tools {

struct FeedQuestion {
  std::string channel;
  std::string chaincode;  // only transactions that call it, or touch its data; empty: all
  FeedPosition from;
};

// The limits of one answer. A line that is longer comes alone.
struct FeedBounds {
  std::size_t answer_bytes = 1UL << 20;
  std::size_t read_bytes = 16UL << 20;  // bounds the blocks read where few transactions match
};

struct FeedLines {
  std::string text;   // ASCII; each line ends with a line feed
  FeedPosition next;  // behind them
};

// What is validated, as far as the bounds allow. Nothing that others wrote can break a line, nor has it zero
// characters, which databases refuse. Blocks on the disk.
base::Result<FeedLines> ReadTransactionLines(const committer::ValidatedBlocks& blocks, const FeedQuestion& question,
                                             const FeedBounds& bounds = {});
// Returns the lines of a block with validation codes, which is that of `question.from`. It does not block.
base::Result<FeedLines> TransactionLinesOf(const ledger::BlockView& block, const FeedQuestion& question);

}  // namespace grapevine::tools
