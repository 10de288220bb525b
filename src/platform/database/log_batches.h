// The write batches in a RocksDB database's log. The functions are pure, and accept any bytes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "database/log_format.h"

namespace grapevine::runtime {

// Batches and tables have these types of changes.
inline constexpr char kStoredDeletion = 0;
inline constexpr char kStoredValue = 1;

struct StoredChange {
  std::string key;
  std::uint64_t sequence = 0;          // A later change has a higher number.
  std::optional<std::string> value{};  // A deletion has none.
};

// Returns the sequence number of the batch's first change.
std::uint64_t FirstSequenceOfBatch(base::ByteView batch);
std::uint64_t SequenceAfterBatch(base::ByteView batch);
// Returns the changes of a batch, as far as it is well-formed.
std::vector<StoredChange> ChangesOfBatch(base::ByteView batch);
std::string MakeBatch(std::uint64_t sequence, base::ByteView key, base::ByteView value);

// Parses a log as ParseLog does, and also finds the batches that follow a damaged length. Such bytes could be part of a
// client's value. So they count only if their sequence numbers lead without a gap to a certain batch, or if they
// include `synced` (synced_sequence.h) and lead to the end of the file.
ParsedLog ParseBatchLog(base::ByteView log, std::uint64_t synced);

}  // namespace grapevine::runtime
