// Spreads the blocks of one channel among the peers of one organisation (docs/protocol/dissemination.md#blocks).
//
// The newest verified blocks are kept in memory, in a window, for peers that ask for them. A block travels in three
// ways. Push forwards each new block once. Pull asks a few peers periodically for blocks that push has missed. Repair
// asks for such a block as soon as it is known to be missing, without waiting for the next pull round.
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
#include "ledger/block_sink.h"
#include "spreading/pull_engine.h"
#include "spreading/transfer_watch.h"

namespace grapevine::channel {

class BlockAnnouncer;
class MixedPush;
class SiteRelay;

// Channel owns it, calls Start, and passes it the received messages through HandleBlock and HandlePull. Blocks from the
// ordering service enter through Publish. Call SetLedgerHeight after each commit, and Leave at the end. Invalid blocks
// and messages are dropped and counted in gossip_channel_refused. Use it on one executor.
class BlockExchange final : public spreading::PullItems {
 public:
  // Passes verified blocks to a program that stores the chain itself. It gets each block that is at most
  // ChannelConfig::max_uncommitted_blocks above the ledger's height, once while the block is in the window. Blocks come
  // in the order in which they were accepted, which need not be the order of their numbers. `epoch` is the sequence
  // number of the channel configuration under which the block was verified.
  using OnBlock = std::function<void(std::uint64_t number, const base::Bytes& block, std::uint64_t epoch)>;

  // `sink` verifies and stores the blocks, and is borrowed until Leave. If it is null, this class verifies them and
  // passes them to `on_block`. `state_infos` and everything in `parts` must outlive this object.
  BlockExchange(base::Environment environment, ChannelParts parts, const StateInfoExchange& state_infos,
                const std::string& channel, ChannelConfig config, OnBlock on_block, ledger::BlockSink* sink = nullptr);
  BlockExchange(const BlockExchange&) = delete;
  BlockExchange& operator=(const BlockExchange&) = delete;

  // Sets the callback for each pushed or pulled data message whose block is valid and new to this peer.
  void SetOnAccepted(std::function<void(const comm::ReceivedMessagePtr&)> on_accepted) {
    on_accepted_ = std::move(on_accepted);
  }

  void Start();
  // Stops pulling blocks and answering pulls. Pushed blocks are refused from now on.
  void Leave();

  // Adds a block that this peer has already verified to the window, and pushes it unless all peers of the organisation
  // have it. The block is not passed to the sink or the callbacks.
  void Publish(std::uint64_t number, const msp::Block& block);
  // Like Publish, but the block is pushed only when another peer's copy or announcement of it arrives.
  void Keep(std::uint64_t number, const msp::Block& block);

  // Forgets an accepted block that turned out to be invalid under the configuration that applies to it, so that another
  // block with this number can be accepted.
  void Discard(std::uint64_t number);

  // Handles a pushed data message that has passed the channel's checks.
  void HandleBlock(const comm::ReceivedMessagePtr& message, const spreading::Ticket& ticket);
  // Handles a pull message for blocks. The caller has checked that the sender is a channel member of this organisation.
  void HandlePull(const comm::ReceivedMessagePtr& message, const spreading::Ticket& ticket);

  // Sets the ledger's height. Blocks below it are no longer requested or accepted.
  void SetLedgerHeight(std::uint64_t height);
  // Sets the sequence number of the current channel configuration, which OnBlock reports.
  void SetEpoch(std::uint64_t epoch) { verified_.SetEpoch(epoch); }
  // Notes the ledger height that a peer has announced. If this peer lacks one of those blocks, repair starts after a
  // random delay. Blocks that the other peer has are removed from the send queue to it.
  void PeerHeight(const wire::PkiId& peer, std::uint64_t height);

  std::size_t stored() const { return window_.size(); }
  // Returns the number after the newest block in the window, or 0 if that is empty.
  std::uint64_t window_end() const { return window_.end(); }
  // Returns whether this peer looks after the peers that follow no trees. See ChannelConfig::announces_blocks.
  bool is_sponsor() const { return mixed_ != nullptr; }
  // Returns the lowest block number above `number` in the window, or UINT64_MAX if there is none.
  std::uint64_t NextHeld(std::uint64_t number) const { return window_.NextHeld(number); }
  // Returns the monitor of this channel's incoming block transfers. All components that request blocks share it, so
  // that they do not ask for a block that is already arriving. It may outlive this object, but not comm::Comm.
  const std::shared_ptr<spreading::TransferWatch>& transfers() const { return transfers_; }

  // These implement spreading::PullItems.
  std::vector<const spreading::Peer*> Partners(base::Random& random, std::size_t count) const override;
  bool Wants(const base::Bytes& id) const override;
  bool MayLack() override { return std::exchange(has_new_blocks_, false) || repair_.IsBehind(); }
  void Receive(const comm::ReceivedMessagePtr& update, const std::vector<wire::Envelope>& items,
               const spreading::Ticket& ticket) override;
  std::vector<base::Bytes> Digest(const comm::ConnectionInfo& requester) const override;
  std::vector<wire::Envelope> Find(const comm::ConnectionInfo& requester,
                                   const std::vector<base::Bytes>& ids) const override;
  void Requested(const wire::PkiId& peer) override { transfers_->Requested(peer, comm::Cargo::kPullUpdate); }

 private:
  // Refusals are counted under these labels, which are the names of the message types.
  static constexpr const char* kPushed = "data_msg";
  static constexpr const char* kPulled = "data_update";

  void Refuse(const char* type, const char* reason);
  void Add(const char* type, BlockCandidate candidate);
  void Finish(const BlockCandidate& candidate, const base::Result<void>& result);
  void Accept(const BlockCandidate& candidate);
  void PassOn(std::uint64_t number, const wire::PkiId& sender);
  void HandleAnnouncement(const wire::PullDigest& digest, const wire::PkiId& sender);
  void OfferAgain(std::uint64_t number);
  void Hold(std::uint64_t number, const HeldBlock& block);
  HeldBlock Pack(std::uint64_t number, const msp::Block& block) const;
  bool DoesAnyPeerLack(std::uint64_t number) const;
  bool AreWindowsTooLarge() const;
  void DropUnneededBlocks();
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
  bool has_new_blocks_ = false;  // A block was added since the last pull round.
  VerifiedBlocks verified_;      // serves as the sink if the constructor got none
  ledger::BlockSink* sink_;      // null once the channel is left
  BlockCandidates candidates_;
  base::Lifetime watched_;  // disables the filter of transfers_, which may outlive this object
  std::shared_ptr<spreading::TransferWatch> transfers_;
  spreading::PullEngine pull_;
  BlockRepair repair_;
  std::shared_ptr<BlockAnnouncer> announcer_;  // null once the channel is left
  std::shared_ptr<SiteRelay> relay_;           // null once the channel is left
  std::shared_ptr<MixedPush> mixed_;           // null once the channel is left, or if this peer is no sponsor
  // These blocks are in the window, but too far above the ledger's height for the sink. They are offered again when the
  // height has come close enough.
  std::set<std::uint64_t> beyond_sink_limit_;
  std::map<std::uint64_t, base::Handle> offered_again_;
  base::Handle full_windows_;
  base::Handle expiry_;
  bool expiry_armed_ = false;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::channel
