// A channel as applications and endorsements see it: the blocks that are judged, and the state that comes of them.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "base/environment.h"
#include "base/observers.h"
#include "follower/channel_blocks.h"
#include "follower/judged_state.h"

namespace grapevine::follower {

// Its owner moves it forward; node::FollowedChannel does so behind a follower. One executor.
class ChannelView : public ChannelBlocks {
 public:
  // A request waits so long for a height without which it fails.
  static constexpr base::Duration kMaxWait = std::chrono::seconds(5);
  // A request waits so long for blocks that are being committed, which its client may have heard of from another peer.
  static constexpr base::Duration kCommitWait = std::chrono::seconds(1);

  struct Tip {
    std::uint64_t height = 0;
    std::uint64_t first_block = 0;
    msp::ChannelConfigPtr config;
    std::uint64_t config_number = 0;
  };
  // Returns the height at which the state is up to date; nothing if it will not get there in time.
  using GetCurrentHeight = std::function<std::optional<std::uint64_t>()>;

  // The results of `state` are not null.
  ChannelView(const base::Environment& environment, GetJudgedState state, GetCurrentHeight current_height)
      : executor_(&environment.executor),
        workers_(&environment.workers),
        state_(std::move(state)),
        current_height_(std::move(current_height)) {}
  ChannelView(const ChannelView&) = delete;
  ChannelView& operator=(const ChannelView&) = delete;

  // Tells the observers of growth within this call, unless the height stays the same. It must not fall.
  void Advance(Tip tip);

  std::uint64_t height() const override { return tip_.height; }
  std::uint64_t first_block() const override { return tip_.first_block; }
  msp::ChannelConfigPtr config() const override { return tip_.config; }
  // Returns the number of the newest validated configuration block.
  std::uint64_t config_number() const { return tip_.config_number; }
  // Returns false while config() is newer than the configuration in the world state.
  virtual bool is_config_validated() const { return true; }
  // Returns whether the world state may be older than one that this peer has answered from before.
  virtual bool is_rebuilding() const { return false; }
  // Returns whether requests may be answered at height() even if current_height() is greater.
  virtual bool answers_while_behind() const { return false; }
  // Returns the height below which the members of the chaincode's collections may be outdated. An empty name stands
  // for all chaincodes.
  virtual std::uint64_t collections_height(const std::string& /*chaincode*/) const { return 0; }
  // Returns the first block for which other peers have another outcome; the greatest number if there is none.
  virtual std::uint64_t first_disputed() const { return UINT64_MAX; }
  bool is_disputed() const { return first_disputed() != UINT64_MAX; }
  // Fails with kUnavailable if applications must not be told the outcome of this block.
  base::Result<void> CheckUndisputed(std::uint64_t block) const;
  base::Handle OnGrowth(std::function<void()> grown) override { return observers_.Add(std::move(grown)); }

  // JudgedState says what these read.
  base::Handle ReadBlock(std::uint64_t number, BlockDone done) override;
  base::Handle ReadBlockByTransactionId(std::string id, BlockDone done) const;

  // Runs `job` on a worker with what is judged now; `done` gets what it returns. A job that returns
  // base::Result<base::Bytes> does not run while the state is not open: `done` gets kUnavailable.
  template <typename Job, typename Done>
  base::Handle ReadState(Job job, Done done) const {
    using Value = std::invoke_result_t<Job&, const JudgedState&>;
    auto value = std::make_shared<std::optional<Value>>();
    return RunJob(
        [value, job = std::move(job)](const JudgedState& state) mutable {
          if constexpr (std::is_same_v<Value, base::Result<base::Bytes>>) {
            value->emplace(state.is_open() ? job(state) : StateIsNotOpen());
          } else {
            value->emplace(job(state));
          }
        },
        [value, done = std::move(done)]() mutable { done(std::move(**value)); });
  }

  // Awaits current_height(), and gives `use` a frozen state on a worker. If that wait fails, `use` gets its error on
  // the executor. Then `done` runs.
  using UseState = std::move_only_function<void(base::Result<std::shared_ptr<const JudgedState>>)>;
  virtual base::Handle OpenState(UseState use, base::Task done);

  // Returns the height that a request should wait for now, or nothing if the channel refuses requests.
  std::optional<std::uint64_t> current_height() const {
    if (is_disputed()) return std::nullopt;
    return current_height_();
  }
  // Returns the error with which a request fails if there is no such height.
  base::Error NotCurrent() const;
  // Waits until the blocks below `wanted` are validated. Returns nothing if they are already, and `done` does not run
  // then. Otherwise it runs once, in a later event, with kUnavailable if they are not validated within kMaxWait.
  // Destroying the handle suppresses it; the handle may outlive this object.
  // A wait for collections_height also ends when that no longer applies, although height() may stay lower.
  using Reached = std::move_only_function<void(base::Result<void>)>;
  std::optional<base::Handle> RequireHeight(std::uint64_t wanted, Reached done);
  // Waits likewise for a result of current_height, but succeeds after kCommitWait if answers_while_behind().
  std::optional<base::Handle> AwaitHeight(std::optional<std::uint64_t> wanted, Reached done);

 protected:
  // Runs `job` with the state on a worker, then `done` on the executor.
  using StateTask = std::move_only_function<void(const JudgedState&)>;
  virtual base::Handle RunJob(StateTask job, base::Task done) const;

 private:
  static base::Result<base::Bytes> StateIsNotOpen();
  base::Handle ReadOne(std::move_only_function<base::Result<base::Bytes>(const JudgedState&)> read,
                       BlockDone done) const;
  std::optional<base::Handle> WaitFor(std::optional<std::uint64_t> wanted, bool is_required, Reached done);
  base::Handle Freeze(UseState use, base::Task done) const;

  base::Executor* executor_;
  base::Workers* workers_;
  GetJudgedState state_;
  GetCurrentHeight current_height_;
  Tip tip_;
  base::Observers<> observers_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::follower
