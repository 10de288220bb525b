// A block with its transactions taken apart once, handed on to everybody who needs them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "msp/block.h"
#include "validation/transaction.h"

namespace grapevine::validation {

// Immutable after Parse; any thread.
struct ParsedBlock {
  base::Bytes bytes;    // the serialised common.Block, from which everything below borrows
  msp::BlockView view;  // its parts
  std::vector<Transaction> transactions;

  // kInvalid if it is no common.Block.
  static base::Result<ParsedBlock> Parse(const msp::Block& block, Rules rules = Rules::kV2_0);

  std::uint64_t number() const { return view.header.number; }
};

}  // namespace grapevine::validation
