// A channel as applications and endorsements see it: the validated blocks, and the state that comes of them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "base/environment.h"
#include "base/observers.h"
#include "committer/channel_directory.h"
#include "committer/state_view.h"
#include "msp/channel_config.h"

namespace grapevine::committer {

// A ledger that has never served answers no reads until it has the chain's first end: the one that it has learnt after
// its start. Clients may have seen later blocks at this peer, before it lost or replaced its ledger.
struct FirstCatchUp {
  std::uint64_t end = 0;  // It is 0 while the peer is still asking for the chain's height.
};

// node::Channel owns one while the channel serves applications, and moves it forward. All services share it, and find
// it in ChannelViews. Use it on one executor. Each `done` runs in a later event, unless its handle is destroyed.
class ChannelView {
 public:
  // A request waits so long for a height without which it fails.
  static constexpr base::Duration kMaxWait = std::chrono::seconds(5);
  // A request waits so long for blocks that are being committed, which its client may have heard of from another peer.
  static constexpr base::Duration kCommitWait = std::chrono::seconds(1);
  // Further requests are refused at once during the first catch-up, because other channels need their places.
  static constexpr std::size_t kMaxCatchUpWaits = 100;

  struct Tip {
    std::uint64_t height = 0;
    std::uint64_t first_block = 0;
    msp::ChannelConfigPtr config;
    std::uint64_t config_number = 0;
  };
  // These return what can change without a new block. The functions of the view with the same names describe them, and
  // pass their height().
  struct Sources {
    GetStateView state;  // Its results are not null.
    std::function<std::optional<std::uint64_t>(std::uint64_t height)> current_height;
    std::function<bool(std::uint64_t height)> answers_while_behind = [](std::uint64_t) { return false; };
    // Returns the configuration of the newest stored block, or null if that is not known.
    std::function<msp::ChannelConfigPtr()> stored_config = [] { return nullptr; };
    std::function<bool()> is_config_validated = [] { return true; };
    std::function<bool()> is_rebuilding = [] { return false; };
    std::function<std::uint64_t(const std::string&)> collections_height = [](const std::string&) { return 0; };
    std::function<std::uint64_t()> first_disputed = [] { return UINT64_MAX; };
  };

  ChannelView(const base::Environment& environment, Sources sources)
      : executor_(&environment.executor), workers_(&environment.workers), sources_(std::move(sources)) {}
  ChannelView(const ChannelView&) = delete;
  ChannelView& operator=(const ChannelView&) = delete;

  // Tells the observers of growth within this call, unless the height stays the same. It must not fall.
  void Advance(Tip tip);
  // Runs `grown` after each growth, which may be of several blocks, until the handle is destroyed.
  base::Handle OnGrowth(std::function<void()> grown) { return observers_.Add(std::move(grown)); }
  // Reports a block that is stored and not validated yet, so that an observer need not read it back later.
  void BlockStored(std::uint64_t number, const base::Bytes& block) { stored_.Tell(number, block); }
  base::Handle OnBlockStored(std::function<void(std::uint64_t, const base::Bytes&)> stored) {
    return stored_.Add(std::move(stored));
  }
  ServiceStates& states() { return states_; }
  // Sets what the two functions below return. Waits that end with the first catch-up end within this call.
  void SetStanding(std::optional<FirstCatchUp> first_catch_up, bool is_serving);

  // While this is set, every wait for a height also waits for its end.
  const std::optional<FirstCatchUp>& first_catch_up() const { return first_catch_up_; }
  // Returns whether the peer keeps up with the channel well enough to be listed by discovery.
  bool is_serving() const { return is_serving_; }

  // Blocks below this height are shown. It is at least 1 in an open view, and never falls.
  std::uint64_t height() const { return tip_.height; }
  // Returns the first block behind the snapshot with which the chain begins, or 0. It equals the height until a block
  // comes.
  std::uint64_t first_block() const { return tip_.first_block; }
  // Returns the configuration that clients are checked against. It is the newest stored one, so that a client that it
  // revokes is refused while validation is behind.
  msp::ChannelConfigPtr config() const;
  // Returns the number of the newest validated configuration block.
  std::uint64_t config_number() const { return tip_.config_number; }
  // Returns false while config() is newer than the configuration in the world state.
  bool is_config_validated() const { return sources_.is_config_validated(); }
  // Returns whether the world state may be older than one that this peer has answered from before.
  bool is_rebuilding() const { return sources_.is_rebuilding(); }
  // Returns whether requests may be answered at height() even if current_height() is greater.
  bool answers_while_behind() const { return !first_catch_up_ && sources_.answers_while_behind(height()); }
  // Returns the height below which the members of the chaincode's collections may be outdated. An empty name stands
  // for all chaincodes.
  std::uint64_t collections_height(const std::string& chaincode) const {
    return sources_.collections_height(chaincode);
  }
  // Returns the first block for which other peers have another outcome; the greatest number if there is none.
  std::uint64_t first_disputed() const { return sources_.first_disputed(); }
  bool is_disputed() const { return first_disputed() != UINT64_MAX; }
  // Fails with kUnavailable if applications must not be told the outcome of this block.
  base::Result<void> CheckUndisputed(std::uint64_t block) const;

  // Reads like StateView::ReadByTransactionId.
  base::Handle ReadBlockByTransactionId(std::string id,
                                        std::move_only_function<void(base::Result<base::Bytes>)> done) const;

  // Runs `job` on a worker with what is validated now; `done` gets what it returns. A job that returns
  // base::Result<base::Bytes> does not run while the state is not open: `done` gets kUnavailable.
  template <typename Job, typename Done>
  base::Handle ReadState(Job job, Done done) const {
    using Value = std::invoke_result_t<Job&, const StateView&>;
    auto value = std::make_shared<std::optional<Value>>();
    return RunJob(
        [value, job = std::move(job)](const StateView& state) mutable {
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
  using UseState = std::move_only_function<void(base::Result<std::shared_ptr<const StateView>>)>;
  base::Handle OpenState(UseState use, base::Task done);

  // Returns the height that a request should wait for now, or nothing if the channel refuses requests.
  std::optional<std::uint64_t> current_height() const {
    if (is_disputed()) return std::nullopt;
    return sources_.current_height(height());
  }
  // Returns the error with which a request fails if there is no such height, or if it is not reached in time.
  base::Error NotCurrent() const;
  // Waits until the blocks below `wanted` are validated. Returns nothing if they are already, and `done` does not run
  // then. Otherwise it runs once, in a later event, with kUnavailable if they are not validated within kMaxWait.
  // Destroying the handle suppresses it; the handle may outlive this object.
  // A wait for collections_height also ends when that no longer applies, although height() may stay lower.
  using Reached = std::move_only_function<void(base::Result<void>)>;
  std::optional<base::Handle> RequireHeight(std::uint64_t wanted, Reached done);
  // Waits likewise for a result of current_height, but succeeds after kCommitWait if answers_while_behind().
  std::optional<base::Handle> AwaitHeight(std::optional<std::uint64_t> wanted, Reached done);

 private:
  // Runs `job` with the state on a worker, then `done` on the executor.
  using StateTask = std::move_only_function<void(const StateView&)>;
  base::Handle RunJob(StateTask job, base::Task done) const;
  static base::Result<base::Bytes> StateIsNotOpen();
  bool HasReached(std::optional<std::uint64_t> wanted) const {
    return wanted && tip_.height >= *wanted && !first_catch_up_;
  }
  std::optional<base::Handle> WaitFor(std::optional<std::uint64_t> wanted, bool is_required, Reached done);
  base::Handle Freeze(UseState use, base::Task done) const;

  base::Executor* executor_;
  base::Workers* workers_;
  Sources sources_;
  Tip tip_;
  std::optional<FirstCatchUp> first_catch_up_;
  bool is_serving_ = true;
  std::size_t catch_up_waits_ = 0;
  base::Observers<> caught_up_;
  base::Observers<> observers_;
  base::Observers<std::uint64_t, const base::Bytes&> stored_;
  ServiceStates states_;
  base::Lifetime lifetime_;
};

using ChannelViews = ChannelDirectory<ChannelView>;

}  // namespace grapevine::committer
