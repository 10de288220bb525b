// Settings of a channel's committer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/executor.h"
#include "state/block_step.h"

namespace grapevine::committer {

// An index of rich queries over the public state of a chaincode.
struct IndexedFields {
  std::string chaincode;
  std::vector<std::string> columns;  // names of fields

  friend bool operator==(const IndexedFields&, const IndexedFields&) = default;
};

struct CommitterConfig {
  // What all peers of the channel have.
  state::StateDatabase database = state::StateDatabase::kLevelDb;

  // Blocks that are read and prepared before their turn: as many, and as many bytes, but one block.
  std::size_t max_ahead_blocks = 200;
  std::size_t max_ahead_bytes = 2UL << 20;
  // The most bytes that one job reads ahead.
  std::size_t max_read_bytes = 512UL << 10;
  // Jobs at a time that check signatures, and the transactions that each of them takes.
  std::size_t max_jobs = 4;
  std::size_t max_job_transactions = 64;
  // Blocks that are validated and written together, sharing the cost of making them durable.
  std::size_t max_group_blocks = 64;
  std::size_t max_group_bytes = 1UL << 20;

  // Pauses between attempts while the disk refuses: doubled from the first to the last.
  base::Duration first_retry = std::chrono::milliseconds(100);
  base::Duration last_retry = std::chrono::seconds(30);
  // A committer that is at most this many blocks behind the ledger counts as up to date.
  std::uint64_t near_blocks = 20;
  // Optional: returns the height of an ordering service in the same process. Endorsements then wait for all its blocks.
  std::function<std::uint64_t(const std::string& channel)> ordered_height = {};
};

}  // namespace grapevine::committer
