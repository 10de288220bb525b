// Erases purged and expired values from the stores that a Fabric peer has left in a shared folder, while the node runs
// (docs/internals/design.md#how-do-values-leave-fabrics-files).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/files.h"
#include "base/log.h"
#include "base/result.h"
#include "committer/state_view.h"
#include "privatestore/store/committed_store.h"

namespace grapevine::runtime {
class LevelDbIndex;
}

namespace grapevine::datafolder {

// What the node knows of a channel at one moment. It is made on the executor, for one worker job.
struct ErasureSource {
  std::string channel;
  std::string organization;
  base::KeyValueIndex& store;  // This is the node's private store, which is only read.
  std::unique_ptr<committer::StateView> chain;
  std::uint64_t height = 0;  // The store has processed the blocks below it.
  privatestore::CollectionUses uses;
  bool is_new = false;         // The channel was opened since the last step, so all records are examined.
  bool checks_expiry = false;  // Otherwise only purges begin a round.
};

// The Fabric peer's side of a channel.
struct ErasureTarget {
  std::uint64_t height = 0;       // the height of its blocks
  std::uint64_t end_of_sets = 0;  // It has no private data of this and later blocks.
  std::string obstacle{};         // It says why its values were not compared with the node's, if so.
};

struct ErasureOutcome {
  enum class State : std::uint8_t {
    kDone,     // The files have no value that was purged below the source's height.
    kWorking,  // The next step can follow at once.
    kWaiting   // The node must catch up first.
  };
  State state = State::kDone;
  std::uint64_t expires_with = UINT64_MAX;  // No value in the files expires with an earlier block.
  std::vector<std::string> troubles{};      // They say where removed values stay, each with the remedy.
};

// The Fabric peer must not run while it lives. One thread at a time; all calls block on the disk. `files` and the log's
// sink must outlive it.
class FabricEraser {
 public:
  // `folder` is the Fabric peer's data folder. `own_folder` is where the node notes what is left to do.
  FabricEraser(base::FileSystem& files, std::string folder, std::string own_folder, base::Logger log);
  ~FabricEraser();
  FabricEraser(const FabricEraser&) = delete;
  FabricEraser& operator=(const FabricEraser&) = delete;

  // Does a bounded part of the work on a channel. It fails with the errors of either peer's files, and the next call
  // then begins again. The stores of a channel without purges and expiry are not even opened.
  base::Result<ErasureOutcome> Step(ErasureSource& source, const ErasureTarget& target);
  // Closes the Fabric peer's stores, so that other code can open them. The next step continues the work.
  void Close();
  // Describes the first sets of the channel that have left the Fabric peer's store as a whole, or is empty.
  std::string DescribeWithdrawal(const std::string& channel) const {
    return withdrawals_.contains(channel) ? withdrawals_.at(channel) : "";
  }

 private:
  struct Channel;
  class Round;

  base::Result<void> Open();
  std::string Openings() const;

  base::FileSystem& files_;
  const std::string folder_;
  const std::string own_folder_;
  const base::Logger log_;
  std::unique_ptr<runtime::LevelDbIndex> sets_;   // It is null while the stores are closed.
  std::unique_ptr<runtime::LevelDbIndex> state_;  // It is also null if the Fabric peer has no world state in LevelDB.
  bool has_read_note_ = false;
  std::set<std::string> clean_;  // The files have no deleted values of these channels, but for listed garbage.
  std::map<std::string, std::unique_ptr<Channel>> channels_;
  std::map<std::string, std::string> withdrawals_;  // The keys are channels. Unlike channels_, it outlasts errors.
};

}  // namespace grapevine::datafolder
