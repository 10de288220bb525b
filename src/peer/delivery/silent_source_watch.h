// Replaces a source of blocks that has fallen silent (docs/protocol/ordering-service.md#silent-orderers).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "base/silence.h"
#include "delivery/source_watch.h"

namespace grapevine::delivery {

// Watches one dial or connection of a channel that has several orderers. While the source is silent, another orderer is
// asked for the same block. The source is left only if that one delivers. Use it on one executor.
class SilentSourceWatch {
 public:
  SilentSourceWatch(SourceWatch::Parts parts, SourceWatch::Options options);
  SilentSourceWatch(const SilentSourceWatch&) = delete;
  SilentSourceWatch& operator=(const SilentSourceWatch&) = delete;

  // Call this when the known height has grown.
  void LookSoon() { LookAfter({}); }

 private:
  base::SteadyTime Now() const { return parts_.context.environment.executor.Now(); }
  void LookAfter(base::Duration delay);
  void Look();
  void ProbeIfDue();
  bool IsSilent() const;
  void AddRival();
  bool NeedsAnotherRival() const;
  bool HasWon(const OrdererTrial& rival);
  void ContinueTrial();
  void EndLostTrial();

  SourceWatch::Parts parts_;
  SourceWatch::Options options_;
  base::Silence stream_;  // It owes a block that others have, or the rest of one.
  base::Silence server_;  // It owes the answer to a dial or a probe.
  std::uint64_t received_ = parts_.receiver.received_up_to();
  base::SteadyTime active_ = Now();  // when the stream last brought bytes, or was not read
  base::SteadyTime probed_ = Now();
  std::optional<base::Handle> probe_;
  std::map<std::size_t, OrdererTrial> rivals_;  // The keys are indices into the addresses. It is empty between trials.
  std::size_t last_rival_ = options_.source;
  base::SteadyTime rival_added_{};
  std::optional<base::SteadyTime> rival_delivered_;
  std::uint64_t lost_trials_ = 0;
  base::SteadyTime next_trial_ = Now();
  base::Handle next_look_;
};

}  // namespace grapevine::delivery
