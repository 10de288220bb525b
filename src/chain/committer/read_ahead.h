// The blocks that are validated next: read, taken apart and with their signatures checked before it is their turn.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "base/environment.h"
#include "committer/config.h"
#include "ledger/block_store.h"
#include "msp/channel_config.h"
#include "validation/prepared_block.h"
#include "validation/signature_checkers.h"

namespace grapevine::committer {

// Parses a block and checks its first signatures, on a worker. The result is null if the block does not parse.
using PrepareBlock = std::function<std::shared_ptr<validation::PreparedBlock>()>;

// A block whose turn has come.
struct NextBlock {
  std::uint64_t number = 0;
  base::Bytes bytes;
  // Null: nothing was done ahead, as with a configuration block, which has one signature.
  std::shared_ptr<const validation::PreparedBlock> prepared;
  PrepareBlock prepare{};  // If this is set, the job that validates the block gets `prepared` from it.
};

// Several blocks at a time, and several parts of a large one, on the workers. What is behind a configuration block
// waits until that is validated. One executor; destroying it forgets everything.
class ReadAhead {
 public:
  // These callbacks run as events of their own. `failed`: a block cannot be read, and nothing more comes.
  struct Observers {
    std::function<void()> ready;  // Take gives something; once for each block
    std::function<void(const base::Error& error)> failed;
  };

  // Reads from block `next` on. `configuration` is the one in force at that block; null before block 0. The
  // signatures of blocks below `trusted_height` are not checked.
  ReadAhead(base::Environment environment, ledger::BlockReader blocks, const CommitterConfig& config,
            std::uint64_t next, msp::ChannelConfigPtr configuration, Observers observers,
            std::uint64_t trusted_height = 0);

  // The ledger has the blocks below `end`.
  void SetEnd(std::uint64_t end);
  // Spares reading a block that the ledger has just stored, if it is the next one and there is room. SetEnd must
  // follow.
  void Offer(std::uint64_t number, const base::Bytes& block);
  // Saves a job if the only block was just offered and has one part: Take gives it at once, with NextBlock::prepare.
  // Call it between Offer and SetEnd, if no block is being validated.
  void LeaveToValidation();
  // The next blocks below `end` that are ready, as many as are validated together. Behind a configuration block nothing
  // is given before SetConfiguration.
  std::vector<NextBlock> Take(std::uint64_t end = UINT64_MAX);
  // Sets the configuration that is in force for the following blocks.
  void SetConfiguration(msp::ChannelConfigPtr configuration);

 private:
  struct Item {
    msp::Block block;
    bool begun = false;
    std::shared_ptr<validation::PreparedBlock> prepared;  // once it is parsed
    std::size_t next_part = 0;                            // the first transaction that no job has
    std::size_t checked = 0;                              // transactions
    bool ready = false;
    PrepareBlock prepare{};  // It is set by LeaveToValidation.
  };

  static base::Result<std::vector<Item>> Read(const ledger::BlockReader& blocks, std::uint64_t first, std::uint64_t end,
                                              std::size_t max_bytes);
  void Work();
  bool WantsMore() const;
  void ReadMore();
  void WasRead(base::Result<std::vector<Item>> items);
  base::WorkKind kind() const;
  PrepareBlock PreparationOf(std::uint64_t number, const msp::Block& block) const;
  void Parse(std::uint64_t number, Item& item);
  void CheckPart(std::uint64_t number, Item& item);
  void Checked(std::uint64_t job, std::uint64_t number, std::size_t transactions);
  Item& At(std::uint64_t number) { return items_[number - first_]; }

  base::Environment environment_;
  ledger::BlockReader blocks_;
  CommitterConfig config_;
  Observers observers_;
  msp::ChannelConfigPtr configuration_;  // null: not known yet
  std::uint64_t first_;                  // number of items_.front()
  std::uint64_t trusted_height_;
  std::uint64_t end_ = 0;
  std::deque<Item> items_;
  std::size_t bytes_ = 0;  // their total size
  bool failed_ = false;
  bool read_pending_ = false;
  base::Handle read_;
  std::uint64_t next_job_ = 0;
  std::map<std::uint64_t, base::Handle> jobs_;
  // The checkers of the current configuration, shared with the jobs under way.
  std::shared_ptr<validation::SignatureCheckers> checkers_ = std::make_shared<validation::SignatureCheckers>();
};

}  // namespace grapevine::committer
