// A channel as applications and endorsements see it: the blocks that are judged, and the state that comes of them.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/environment.h"
#include "base/observers.h"
#include "follower/channel_blocks.h"
#include "follower/judged_state.h"

namespace grapevine::follower {

// What a snapshot tells of its last block, which is not here: hashes of headers, raw.
struct SnapshotBlock {
  std::string hash;
  std::string previous_hash;
};

// Its owner moves it forward; node::FollowedChannel does so behind a follower. One executor.
class JudgedChannel : public ChannelBlocks {
 public:
  // OpenState waits so long for the blocks that are stored to be judged.
  static constexpr base::Duration kMaxWait = std::chrono::seconds(5);

  struct Tip {
    std::uint64_t height = 0;
    std::uint64_t first_block = 0;
    msp::ChannelConfigPtr config;
    std::uint64_t config_number = 0;
  };
  // Returns the height at which the state is up to date; nothing if it will not get there in time.
  using GetCurrentHeight = std::function<std::optional<std::uint64_t>()>;

  // The results of `state` are not null.
  JudgedChannel(const base::Environment& environment, GetJudgedState state, GetCurrentHeight current_height)
      : executor_(environment.executor),
        workers_(environment.workers),
        state_(std::move(state)),
        current_height_(std::move(current_height)) {}
  JudgedChannel(const JudgedChannel&) = delete;
  JudgedChannel& operator=(const JudgedChannel&) = delete;

  // Tells the observers of growth within this call, unless the height stays the same. It must not fall.
  void Advance(Tip tip);

  std::uint64_t height() const override { return tip_.height; }
  std::uint64_t first_block() const override { return tip_.first_block; }
  msp::ChannelConfigPtr config() const override { return tip_.config; }
  // Returns the number of the block that brought the configuration.
  std::uint64_t config_number() const { return tip_.config_number; }
  // Returns block first_block() - 1; nothing if the chain does not begin with a snapshot, or the state is not open.
  std::optional<SnapshotBlock> snapshot_block() const;
  base::Handle OnGrowth(std::function<void()> grown) override { return observers_.Add(std::move(grown)); }

  // JudgedState says what these read.
  base::Handle ReadBlock(std::uint64_t number, BlockDone done) override;
  base::Handle ReadBlockByHash(std::string header_hash, BlockDone done) const;
  base::Handle ReadBlockByTransactionId(std::string id, BlockDone done) const;
  // Runs `job` on a worker with what is judged now; `done` gets what it returns.
  template <typename Job, typename Done>
  base::Handle ReadState(Job job, Done done) const {
    return workers_.Run(
        base::WorkKind::kDisk, [state = state_(), job = std::move(job)]() mutable { return job(*state); },
        std::move(done));
  }

  // Gives `use` a frozen state, on a worker, once the blocks that are stored now are judged: a client that knows of one
  // of them sees its changes. Otherwise `use` gets kUnavailable on the executor, since other endorsers would read other
  // versions. Then `done` runs.
  using UseState = std::move_only_function<void(base::Result<std::shared_ptr<const JudgedState>>)>;
  base::Handle OpenState(UseState use, base::Task done);

 private:
  base::Handle Freeze(UseState use, base::Task done) const;

  base::Executor& executor_;
  base::Workers& workers_;
  GetJudgedState state_;
  GetCurrentHeight current_height_;
  Tip tip_;
  base::Observers<> observers_;
};

}  // namespace grapevine::follower
