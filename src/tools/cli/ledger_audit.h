// Validates a recorded chain again, from its genesis block on, and compares the outcome with what its peer has stored.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "base/bytes.h"
#include "base/files.h"
#include "base/result.h"
#include "state/block_step.h"

namespace grapevine::tools {

struct AuditOptions {
  base::Bytes genesis;  // what block 0 must be; empty: it is trusted as it is
  state::StateDatabase database = state::StateDatabase::kLevelDb;  // the database of the channel's peers
  // Called after some blocks with the part of the files that is done, 0 to 1. False ends the audit with kCancelled.
  std::function<bool(std::uint64_t height, double part)> progress;
};

// This is all that a ledger says about the creator of a transaction of an Idemix organisation.
struct AnonymousCreator {
  std::string msp_id;
  std::string unit;
  std::string role;

  friend auto operator<=>(const AnonymousCreator&, const AnonymousCreator&) = default;
};

struct AuditReport {
  std::string channel;
  std::uint64_t height = 0;  // blocks below it are validated and right
  std::uint64_t transactions = 0;
  std::uint64_t valid_transactions = 0;
  std::string commit_hash;  // the raw hash of the last validated block
  // Blocks for which the files say what became of their transactions, and those with a commit hash. Others were stored
  // by a node that does not validate.
  std::uint64_t blocks_with_codes = 0;
  std::uint64_t blocks_with_hash = 0;
  // What is wrong with the next block, in words; empty if everything is right.
  std::string difference;
  // The size of an incompletely written block at the end. A peer drops these bytes when it starts.
  std::uint64_t unfinished_bytes = 0;
  // The block of `difference` is intact, and its peer has stored other codes or another commit hash. Either may be
  // wrong.
  bool verdicts_differ = false;
  std::map<AnonymousCreator, std::uint64_t> anonymous_transactions{};  // Only verified creators count.
};

// Only reads `folder`, which has the block files of one channel; the world state grows in a temporary folder. Uses all
// processors. An error: the files or the temporary folder cannot be used. Damaged files are a difference.
base::Result<AuditReport> AuditLedger(base::FileSystem& files, const std::string& folder, const AuditOptions& options);

}  // namespace grapevine::tools
