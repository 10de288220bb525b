// Compares a leader's height with its orderer's, to find out whether blocks reach it late
// (docs/protocol/election.md#a-slow-leader).
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>

#include "delivery/block_receiver.h"

namespace grapevine::delivery {

// A block is late if it takes longer than this from the orderer to the leader, or from the leader to a follower.
inline constexpr base::Duration kLateAfter = std::chrono::seconds(15);

// Watches one connection. Its owner calls Look every few seconds. One executor.
class BacklogWatch final : public OrdererStreamUser {
 public:
  // All are borrowed and must outlive it.
  BacklogWatch(const OrdererStreamContext& context, const OrdererAddress& address, const BlockReceiver& receiver)
      : context_(context), address_(address), receiver_(receiver), busy_(Now()) {}

  void Look();
  // Whether a late block has just arrived. One that is still under way does not count, because a change of leader would
  // begin its transfer again.
  bool is_late() const { return Now() < late_until_; }

 private:
  // The blocks below `height` are due since `since`.
  struct Due {
    std::uint64_t height = 0;
    base::SteadyTime since{};
  };

  base::SteadyTime Now() const { return context_.environment.executor.Now(); }
  // Notes that the orderer has at least this many blocks that have not arrived.
  void SeeBacklog(std::uint64_t backlog);
  void OnOpened() override {}
  void OnBlock(std::uint64_t number, msp::Block block) override;
  void OnStreamFailed(DeliverFailure /*failure*/) override { stream_.reset(); }

  const OrdererStreamContext& context_;
  const OrdererAddress& address_;
  const BlockReceiver& receiver_;
  std::uint64_t next_ = 0;   // the block that was awaited at the last look
  std::uint64_t bytes_ = 0;  // what had been received then
  base::SteadyTime busy_;    // when bytes last came, or were waited for
  // A peer that catches up is not late, so only blocks beyond the smallest backlog so far are due.
  std::optional<std::uint64_t> smallest_backlog_;
  std::deque<Due> due_;  // by rising height
  base::SteadyTime late_until_{};
  std::optional<base::SteadyTime> asked_;  // for the newest header
  bool was_behind_ = false;                // by the last answer
  std::optional<OrdererStream> stream_;
};

}  // namespace grapevine::delivery
