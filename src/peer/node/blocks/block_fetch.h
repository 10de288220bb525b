// Fetches a few stored blocks again, from one peer or one orderer. It does not verify them.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <variant>

#include "channel/gossip_service.h"
#include "delivery/orderer_stream.h"
#include "ledger/block_maintenance.h"

namespace grapevine::node {

using RepairSource = std::variant<spreading::Peer, delivery::OrdererAddress>;

// Begins at construction, and stops when it is destroyed. One executor.
class BlockFetch final : private delivery::OrdererStreamUser {
 public:
  // Fabric's peers answer requests for so many blocks by default.
  static constexpr std::uint64_t kMaxPeerBlocks = 10;

  // Gets the blocks that have arrived, which may be none. It runs once, and may destroy this object.
  using Done = std::function<void(ledger::BlockCopies blocks)>;

  // Asks for the blocks from `first` up to `end`. `context` and `gossip` are borrowed.
  BlockFetch(const delivery::OrdererStreamContext& context, channel::GossipService& gossip, RepairSource source,
             std::uint64_t first, std::uint64_t end, Done done);

 private:
  void Ask(const spreading::Peer& peer);
  void Wait();
  bool IsArriving();
  void Finish();

  void OnOpened() override {}
  using OrdererStreamUser::OnBlock;
  void OnBlock(std::uint64_t number, msp::Block block) override;
  void OnStreamFailed(delivery::DeliverFailure /*failure*/) override { Finish(); }

  const delivery::OrdererStreamContext& context_;
  channel::GossipService& gossip_;
  const RepairSource source_;
  const std::uint64_t first_;
  const std::uint64_t end_;
  const base::SteadyTime began_;
  Done done_;
  ledger::BlockCopies blocks_;
  std::size_t held_bytes_ = 0;
  std::uint64_t received_bytes_ = 0;  // what the stream had at the last timeout
  std::optional<delivery::OrdererStream> stream_;
  base::Handle answers_;
  base::Handle timer_;
};

}  // namespace grapevine::node
