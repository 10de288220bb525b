// What a follower has judged, as the simulation of transactions sees it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "endorsement/channel.h"
#include "follower/follower.h"
#include "ledger/ledger.h"
#include "privatedata/committed_store.h"

namespace grapevine::node {

// One executor.
class EndorsedChannel final : public endorsement::Channel {
 public:
  // A proposal waits so long for the blocks that were here when it came to be judged. A client that knows of one of
  // them sees what it has changed.
  static constexpr base::Duration kMaxWait = std::chrono::seconds(5);

  // Borrows all. `private_data`: what is held here; nothing: nothing is.
  EndorsedChannel(base::Executor& executor, follower::Follower& follower, const ledger::Ledger& ledger,
                  std::optional<privatedata::CommittedReader> private_data)
      : executor_(executor), follower_(follower), ledger_(ledger), private_data_(std::move(private_data)) {}

  msp::ChannelConfigPtr config() const override { return follower_.config(); }
  base::Handle OpenState(UseState use, base::Task done) override;

 private:
  // A pending request for the state.
  struct Question {
    std::uint64_t height = 0;  // the chain's height when it came
    UseState use;
    base::Task done;
    base::Handle growth{};
    base::Handle pending{};
  };

  void Read(Question& question);

  base::Executor& executor_;
  follower::Follower& follower_;
  const ledger::Ledger& ledger_;
  const std::optional<privatedata::CommittedReader> private_data_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::node
