// A channel as those see it who ask a peer what became of transactions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "services/channel_blocks.h"

namespace grapevine::services {

// What a snapshot tells of its last block, which is not here: hashes of headers, raw.
struct SnapshotBlock {
  std::string hash;
  std::string previous_hash;
};

// The blocks whose transactions are judged and applied to the state, with true codes in slot 2 of their metadata, one
// for each transaction, and the commit hash in slot 4; blocks above are stored perhaps, but not seen here. The node
// implements it; tests have a given one.
class JudgedChannel : public ChannelBlocks {
 public:
  // These read like ReadBlock, by the header hash (raw), or by the id of a transaction: the first judged block that has
  // it. kNotFound if no judged block fits.
  virtual base::Handle ReadBlockByHash(std::string header_hash, Done<base::Bytes> done) = 0;
  virtual base::Handle ReadBlockByTransactionId(std::string id, Done<base::Bytes> done) = 0;
  // Number of the block that brought the configuration.
  virtual std::uint64_t config_number() const = 0;
  // Block first_block() - 1; nothing if the chain does not begin with a snapshot.
  virtual std::optional<SnapshotBlock> snapshot_block() const { return std::nullopt; }
};

}  // namespace grapevine::services
