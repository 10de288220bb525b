#include "validation/parsed_block.h"

namespace grapevine::validation {

base::Result<ParsedBlock> ParsedBlock::Parse(const msp::Block& block, Rules rules) {
  if (!block.view()) return std::unexpected(block.view().error());
  ParsedBlock parsed{block.bytes(), *block.view(), {}};
  parsed.transactions.reserve(parsed.view.transactions.size());
  for (const base::ByteView envelope : parsed.view.transactions) {
    parsed.transactions.push_back(ParseTransaction(envelope, rules));
  }
  return parsed;
}

}  // namespace grapevine::validation
