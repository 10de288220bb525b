// Checks a channel's block files from the first byte to the last, without trusting an index and without changing
// anything.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/files.h"
#include "base/result.h"
#include "ledger/block_files.h"
#include "msp/channel_config.h"

namespace grapevine::ledger {

struct ChainVerifierConfig {
  // False: only what `info` shows, no hashes and no signatures.
  bool verify = true;
  // The report ends after so many problems.
  std::size_t max_problems = 100;
  BlockFilesLimits limits;
  // This is the configuration of the snapshot that precedes the first block, if there is one.
  msp::ChannelConfigPtr first_config{};
  // A Fabric peer has checked the configuration updates below this height, under the rules of its release.
  std::uint64_t trusted_height = 0;
};

struct ChainProblem {
  std::string file;
  std::uint64_t offset = 0;  // the record's offset
  std::string message;

  friend bool operator==(const ChainProblem&, const ChainProblem&) = default;
};

struct ChainReport {
  std::string channel;  // taken from the first block's transaction; empty without blocks
  std::uint64_t files = 0;
  std::uint64_t bytes = 0;
  std::uint64_t blocks = 0;
  std::uint64_t transactions = 0;
  std::uint64_t first_block = 0;
  std::uint64_t height = 0;  // number of the last block + 1
  std::string current_hash;  // raw
  std::vector<std::uint64_t> config_blocks;
  // Blocks whose orderer signatures were verified: all but block 0, the trust anchor. Fewer if no configuration is
  // here for them, as after a Fabric peer's snapshot.
  std::uint64_t verified_signatures = 0;
  // A record that was being written or was interrupted; not damage: the next start of the node cuts it off.
  std::uint64_t incomplete_bytes = 0;
  bool unvalidated = false;  // stored by a node that does not validate transactions
  std::vector<ChainProblem> problems;
  // The first problem is no damage: the orderers have signed a configuration whose update is invalid.
  bool has_refused_update = false;
};

// Checks framing, numbers, previous hashes, data hashes, the configuration block that each block names, and the
// orderers' signatures and each update under the configuration in force; block 0 is the trust anchor. An error means
// that the folder or a file cannot be read; damage is in the report. Blocks on the disk; call it off the executor.
base::Result<ChainReport> VerifyChain(base::FileSystem& files, const std::string& folder,
                                      const ChainVerifierConfig& config = {});

}  // namespace grapevine::ledger
