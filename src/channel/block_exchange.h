// Blocks of one channel between peers of one organisation: window, push, pull, repair
// (docs/protocol/dissemination.md#blocks).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "channel/block_candidates.h"
#include "channel/block_repair.h"
#include "channel/block_window.h"
#include "channel/config.h"
#include "channel/state_info_exchange.h"
#include "channel/verified_blocks.h"
#include "gossip/pull_engine.h"
#include "gossip/transfer_watch.h"
#include "ledger/block_sink.h"

namespace grapevine::channel {

class BlockAnnouncer;
class SiteRelay;

// Keeps the newest blocks that were verified, passes each on once, and makes up for what push missed. One executor.
class BlockExchange final : public gossip::PullItems {
 public:
  // Gives a program that keeps the chain itself each verified block at most ChannelConfig::max_uncommitted_blocks above
  // the ledger's height, once per number while it is in the window; before it is durable. In order of acceptance, which
  // need not be the order of numbers. `epoch`: the configuration epoch under which it was verified.
  using OnBlock = std::function<void(std::uint64_t number, const base::Bytes& block, std::uint64_t epoch)>;

  // `sink` verifies the blocks and keeps the chain; it is borrowed until Leave. Without one `on_block` hears of them.
  BlockExchange(base::Environment environment, ChannelParts parts, const StateInfoExchange& state_infos,
                const std::string& channel, ChannelConfig config, OnBlock on_block, ledger::BlockSink* sink = nullptr);
  BlockExchange(const BlockExchange&) = delete;
  BlockExchange& operator=(const BlockExchange&) = delete;

  // A data message, pushed or pulled, whose block is valid and new here: for local subscribers.
  void SetOnAccepted(std::function<void(const comm::ReceivedMessagePtr&)> on_accepted) {
    on_accepted_ = std::move(on_accepted);
  }

  void Start();
  // Block pull ends in both directions; push goes on being accepted by nobody here.
  void Leave();

  // A block that this node has verified and gives to gossip: stored, pushed unless everybody in the
  // organisation has it, not delivered locally.
  void Publish(std::uint64_t number, const msp::Block& block);
  // Like Publish, but the block is pushed only when another peer's copy or announcement of it arrives.
  void Keep(std::uint64_t number, const msp::Block& block);

  // A block that was delivered is not valid under the configuration in force when its turn came: another one of its
  // number is accepted again.
  void Discard(std::uint64_t number);

  // A pushed data message whose common checks passed.
  void HandleBlock(const comm::ReceivedMessagePtr& message, const gossip::Ticket& ticket);
  // A pull message of type block from an eligible peer of the own organisation.
  void HandlePull(const comm::ReceivedMessagePtr& message, const gossip::Ticket& ticket);

  // Blocks in the ledger: smaller numbers are neither wanted nor accepted.
  void SetLedgerHeight(std::uint64_t height);
  // Sets the epoch of the configuration in force, which OnBlock reports.
  void SetEpoch(std::uint64_t epoch) { verified_.SetEpoch(epoch); }
  // A peer advertises `height` blocks: if this node lacks one of them, repair starts after a jitter. Blocks that
  // the peer has are removed from its send queue.
  void PeerHeight(const wire::PkiId& peer, std::uint64_t height);

  std::size_t stored() const { return window_.size(); }
  // Returns the lowest number above `number` that gossip has brought; UINT64_MAX if there is none.
  std::uint64_t NextHeld(std::uint64_t number) const { return window_.NextHeld(number); }
  // Returns the watch over the channel's arriving blocks, which all that request blocks share. It may outlive this
  // object, but not the communication layer.
  const std::shared_ptr<gossip::TransferWatch>& transfers() const { return transfers_; }

  // gossip::PullItems.
  std::vector<const gossip::Peer*> Partners(base::Random& random, std::size_t count) const override;
  bool Wants(const base::Bytes& id) const override;
  bool MayLack() override { return std::exchange(news_, false) || repair_.IsBehind(); }
  void Receive(const comm::ReceivedMessagePtr& update, const std::vector<wire::Envelope>& items,
               const gossip::Ticket& ticket) override;
  std::vector<base::Bytes> Digest(const comm::ConnectionInfo& requester) const override;
  std::vector<wire::Envelope> Find(const comm::ConnectionInfo& requester,
                                   const std::vector<base::Bytes>& ids) const override;
  void Requested(const wire::PkiId& peer) override { transfers_->Requested(peer, comm::Cargo::kPullUpdate); }

 private:
  // What refusals are counted under: as the message types are named.
  static constexpr const char* kPushed = "data_msg";
  static constexpr const char* kPulled = "data_update";

  void Refuse(const char* type, const char* reason);
  void Add(const char* type, BlockCandidate candidate);
  void Finish(const BlockCandidate& candidate, const base::Result<void>& verdict);
  void Accept(const BlockCandidate& candidate);
  void PassOn(std::uint64_t number, const wire::PkiId& sender);
  void HandleAnnouncement(const wire::PullDigest& digest, const wire::PkiId& sender);
  void OfferAgain(std::uint64_t number);
  void Hold(std::uint64_t number, const HeldBlock& block);
  HeldBlock Pack(std::uint64_t number, const msp::Block& block) const;
  bool DoesSomebodyLack(std::uint64_t number) const;
  bool IsAwaited(const comm::Arrival& arrival) const;
  void Emit(std::uint64_t number, const HeldBlock& block, std::optional<wire::PkiId> received_from);
  void ArmExpiry();

  base::Environment environment_;
  ChannelParts parts_;
  const StateInfoExchange& state_infos_;
  std::string channel_;
  ChannelConfig config_;
  std::function<void(const comm::ReceivedMessagePtr&)> on_accepted_;
  base::Counter& duplicates_;
  base::LogLimit log_limit_;
  bool left_ = false;
  BlockWindow window_;
  bool news_ = false;        // since the last round
  VerifiedBlocks verified_;  // used where nobody else takes blocks
  ledger::BlockSink* sink_;  // null once the channel is left
  BlockCandidates candidates_;
  base::Lifetime watched_;  // ends the filter of transfers_
  std::shared_ptr<gossip::TransferWatch> transfers_;
  gossip::PullEngine pull_;
  BlockRepair repair_;
  std::shared_ptr<BlockAnnouncer> announcer_;  // null once the channel is left
  std::shared_ptr<SiteRelay> relay_;           // likewise
  // Held, but further above the ledger than the sink takes: offered again when its height comes near.
  std::set<std::uint64_t> beyond_;
  std::map<std::uint64_t, base::Handle> offered_again_;
  base::Handle expiry_;
  bool expiry_armed_ = false;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::channel
