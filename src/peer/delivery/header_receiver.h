// Headers of blocks from one orderer: its testimony of how far the chain is (docs/protocol/ordering-service.md#bft).
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>

#include "delivery/config.h"
#include "delivery/orderer_stream.h"
#include "ledger/block_sink.h"

namespace grapevine::delivery {

// A header of a block that exists: the ordering service has signed it, or the chain here has the block.
struct SeenHeader {
  std::uint64_t number = 0;
  base::SteadyTime arrived;
};

// Pauses of the Byzantine deliverer.
struct ByzantinePauses {
  base::Duration first{};
  base::Duration longest{};
};

// Goes on after failures, with pauses that double with each within the time of the longest pause. Verifies one header
// at a time, the newest that has arrived, and none of a block that the chain has already. One executor.
class HeaderReceiver final : public OrdererStreamUser {
 public:
  // All but the values are borrowed and must outlive it. `end`: see ReadUpTo.
  HeaderReceiver(const OrdererStreamContext& context, const ledger::BlockSink& blocks, OrdererAddress address,
                 const DeliverLimits& limits, ByzantinePauses pauses, std::uint64_t end);

  // The newest one.
  const std::optional<SeenHeader>& newest() const { return newest_; }
  // Takes the headers of blocks below `end`, those to come included: max_header_lead above what the source is to give.
  void ReadUpTo(std::uint64_t end);

 private:
  struct Unverified {
    SeenHeader header;
    base::Bytes block;
  };

  void OnOpened() override {}
  void OnBlock(std::uint64_t number, msp::Block block) override;
  void OnStreamFailed(DeliverFailure failure) override;

  void Connect();
  void ReadMore();
  void Saw(const SeenHeader& header);
  void Verify();
  void Verified(SeenHeader header, const base::Result<void>& verdict);

  const OrdererStreamContext& context_;
  const ledger::BlockSink& blocks_;
  OrdererAddress address_;
  DeliverLimits limits_;
  ByzantinePauses pauses_;
  base::Counter& received_;
  std::optional<SeenHeader> newest_;
  std::optional<Unverified> unverified_;   // the newest, while another one is being verified
  std::deque<base::SteadyTime> failures_;  // within the last `longest`; pauses double, so there are few
  std::uint64_t next_ = 0;
  std::uint64_t end_;
  bool reading_ = false;
  base::Handle pause_;
  base::Handle verifying_;
  bool is_verifying_ = false;
  std::unique_ptr<OrdererStream> stream_;  // null: between attempts
};

}  // namespace grapevine::delivery
