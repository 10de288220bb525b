// A block with everything that can be said about it before its turn: form and signatures of its transactions.
//
// Any thread, several blocks ahead: only a configuration block in between makes it void.
#pragma once

#include <cstddef>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "msp/channel_config.h"
#include "validation/parsed_block.h"
#include "validation/signature_checker.h"

namespace grapevine::validation {

// Returns the rules that follow from the capabilities of the application group.
Rules RulesOf(const msp::ChannelConfig& config);

struct PreparedBlock {
  ParsedBlock block;
  msp::ChannelConfigPtr config;             // under which its signatures were checked
  std::vector<TransactionSigners> signers;  // one entry for each transaction

  // Parses a serialised common.Block; its signatures are still to be checked.
  static base::Result<PreparedBlock> Parse(const msp::Block& block, msp::ChannelConfigPtr config);
  // Parses a block for ChainValidator::Replay, and checks nothing. The result has neither a configuration nor signers.
  static base::Result<PreparedBlock> ParseValidated(const msp::Block& block);

  // Checks the signatures of the transactions from `begin` up to `end`. Threads may share a block, each with a checker
  // of its own and transactions that no other one has.
  void CheckSignatures(SignatureChecker& checker, std::size_t begin, std::size_t end);
  void CheckSignatures(SignatureChecker& checker) { CheckSignatures(checker, 0, signers.size()); }
};

}  // namespace grapevine::validation
