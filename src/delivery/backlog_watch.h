// Tells a peer that catches up from one whose link is too slow for the channel. Both receive all the time, so it asks
// the orderer for its newest header now and then (docs/protocol/ordering-service.md#slow-orderers).
#pragma once

#include <cstdint>
#include <limits>
#include <optional>

#include "delivery/block_receiver.h"

namespace grapevine::delivery {

// Asks from construction to destruction. One executor.
class BacklogWatch final : public OrdererStreamUser {
 public:
  // All are borrowed and must outlive it.
  BacklogWatch(const OrdererStreamContext& context, const OrdererAddress& address, const BlockReceiver& receiver);

  // Whether blocks are ordered faster than they arrive.
  bool is_growing() const;

 private:
  void Ask();
  void OnOpened() override {}
  void OnBlock(std::uint64_t number, msp::Block block) override;
  void OnStreamFailed(DeliverFailure /*failure*/) override { stream_.reset(); }

  const OrdererStreamContext& context_;
  const OrdererAddress& address_;
  const BlockReceiver& receiver_;
  std::uint64_t first_;                                                // the block that was awaited at construction
  std::uint64_t backlog_ = std::numeric_limits<std::uint64_t>::max();  // in blocks
  int rises_ = 0;                                                      // since the backlog last fell
  std::optional<OrdererStream> stream_;
  base::Handle next_;
};

}  // namespace grapevine::delivery
