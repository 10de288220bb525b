// Outcomes of a channel's blocks, each read and parsed once for all who want it. Internal to the library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/environment.h"
#include "committer/channel_view.h"
#include "services/done.h"
#include "services/gateway/block_outcome.h"

namespace grapevine::services {

// What became of a transaction.
struct Commit {
  std::uint64_t block = 0;
  std::uint8_t code = 0;  // protos.TxValidationCode
};

// One executor; one job reads and parses a run of blocks. The last few outcomes are kept for callers that come a little
// later.
class OutcomeReader {
 public:
  // `channel` is borrowed and must outlive it.
  OutcomeReader(const base::Environment& environment, committer::ChannelView& channel)
      : environment_(environment), channel_(channel) {}

  // Reads the outcome of block `number`, which is below the channel's height. `done` runs as an event of its own;
  // destroying the handle suppresses it.
  base::Handle Read(std::uint64_t number, Done<BlockOutcomePtr> done);
  // Reads likewise the outcomes of a run that begins with block `first`. It has at least that one, and goes beyond
  // `last` only if another caller has asked for more.
  using Run = std::vector<BlockOutcomePtr>;
  base::Handle ReadRun(std::uint64_t first, std::uint64_t last, Done<Run> done);
  // Finds the outcome of the first validated block that has the transaction; kNotFound if none does.
  base::Handle Find(const std::string& transaction, Done<BlockOutcomePtr> done);
  // Finds only what became of that transaction, which takes no reading of its block.
  base::Handle FindCommit(const std::string& transaction, Done<Commit> done);
  // Holds a stored block, if there is room, until Read uses it instead of the block files.
  void Hold(std::uint64_t number, const base::Bytes& block);
  void DropHeld() { held_.clear(); }

 private:
  static constexpr std::size_t kKept = 8;
  // Validation mostly holds the same buffers.
  static constexpr std::size_t kMaxHeldBlocks = 8;
  static constexpr std::size_t kMaxHeldBytes = std::size_t{8} << 20;

  struct Pending {
    base::Handle work;
    std::uint64_t next_id = 0;
    std::map<std::uint64_t, Done<Run>> waiting;
  };

  BlockOutcomePtr FindKept(const std::string& transaction) const;
  base::Handle Begin(std::uint64_t first, std::uint64_t last);
  void Complete(std::uint64_t first, const base::Result<Run>& run);

  base::Environment environment_;
  committer::ChannelView& channel_;
  std::map<std::uint64_t, std::shared_ptr<Pending>> pending_;
  std::deque<BlockOutcomePtr> kept_;  // oldest first
  std::map<std::uint64_t, base::Bytes> held_;
};

}  // namespace grapevine::services
