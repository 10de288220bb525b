// Measures the orderer that delivers blocks, and looks for a faster one while the peer waits for it all the time
// (docs/protocol/ordering-service.md#slow-orderers).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "delivery/backlog_watch.h"
#include "delivery/orderer_trial.h"
#include "delivery/rate_meter.h"

namespace grapevine::delivery {

// Outlives a change of source, so that an orderer that is fast only in trials interrupts others less and less often.
struct TrialSchedule {
  std::size_t last_rival = 0;  // an index into the addresses
  std::uint64_t doublings = 0;
  base::SteadyTime not_before{};
};

// Watches one connection. One executor.
class SourceWatch {
 public:
  // The references are borrowed and must outlive the watch.
  struct Parts {
    const OrdererStreamContext& context;
    ledger::BlockSink& blocks;
    const BlockReceiver& receiver;
    const std::vector<OrdererAddress>& addresses;
    TrialSchedule& schedule;
    std::function<std::uint64_t()> known_height;  // what others claim to have
    // Another orderer has done better. Runs as an event of its own, and may destroy the watch.
    std::function<void(std::size_t rival, const std::string& reason)> outrun;
  };
  struct Options {
    std::size_t source = 0;                            // an index into the addresses
    std::optional<base::Duration> censorship_timeout;  // set if a HeaderWatch deals with a silent source
    bool watches_backlog = false;
  };

  SourceWatch(Parts parts, Options options);
  SourceWatch(const SourceWatch&) = delete;
  SourceWatch& operator=(const SourceWatch&) = delete;

  std::uint64_t bytes_per_second() const { return meter_.bytes_per_second(); }
  bool is_receiving() const { return bytes_per_second() >= base::kLowestRate; }
  // Whether the source is receiving, or has sent a part of a message within the censorship timeout. Streams that share
  // a thin line push each other below any fixed rate, so only a trial shows whether the source is at fault.
  bool is_sending() const { return is_receiving() || executor().Now() < sending_until_; }
  bool is_falling_behind() const { return backlog_ && backlog_->is_late(); }

 private:
  base::Executor& executor() const { return parts_.context.environment.executor; }
  void Sample();
  void Look();
  bool IsWaiting() const;
  void BeginTrial();
  void EndTrial();

  Parts parts_;
  Options options_;
  base::Duration period_;  // over which the rate is averaged
  base::Duration wait_before_trial_;
  RateMeter meter_;
  base::SteadyTime sending_until_{};
  std::uint64_t first_;      // the first block that the source was asked for
  base::Duration waited_{};  // rises while the peer waits for the source, and falls otherwise
  std::uint64_t rate_before_trial_ = 0;
  std::uint64_t bytes_before_trial_ = 0;
  std::optional<OrdererTrial> trial_;
  std::optional<BacklogWatch> backlog_;
  base::Handle next_look_;
};

}  // namespace grapevine::delivery
