// Announces large blocks instead of pushing second copies, with marks in fields that Fabric's peers ignore
// (docs/protocol/slow-links.md#large-blocks).
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "channel/block_window.h"
#include "channel/config.h"
#include "channel/marks.h"
#include "channel/state_info_exchange.h"

namespace grapevine::channel {

// A peer with a shorter round trip counts as being at the same site.
inline constexpr base::Duration kFarRoundTrip = std::chrono::milliseconds(20);

inline std::uint64_t StateInfoNonce(const ChannelConfig& config) {
  if (!config.announces_blocks) return 0;
  return config.has_state_transfer ? kStateTransferNonce : kAnnouncementNonce;
}

// A peer without state transfer can never fetch a block that has left the window. So it gets the second copy at that
// moment after all, unless its state info shows that it has the block. One executor; everything is borrowed.
class BlockAnnouncer {
 public:
  BlockAnnouncer(base::Executor& executor, const ChannelParts& parts, const StateInfoExchange& state_infos,
                 const BlockWindow& window, std::string channel, const ChannelConfig& config)
      : executor_(executor),
        parts_(parts),
        state_infos_(state_infos),
        window_(window),
        channel_(std::move(channel)),
        config_(config) {}

  // Returns whether a peer of this organisation in the channel follows no trees.
  bool IsMixed() const;
  // Whether second copies of this data message may be announced.
  bool MayAnnounce(const wire::Envelope& block) const;
  void Announce(std::uint64_t number, const wire::Envelope& block, const wire::PkiId& peer);
  // Notes that the peer was not sent its copy of the block.
  void Owe(std::uint64_t number, const wire::Envelope& block, const wire::PkiId& peer);
  // Call this after the window has moved, or has dropped blocks.
  void WindowChanged();

  // Notes that the peer has a faster source than this node's pushes. For a while, large blocks are only announced to
  // it.
  void PausePushes(const wire::PkiId& peer);
  void ResumePushes(const wire::PkiId& peer) { paused_.erase(peer); }
  // Announces the block and returns true if the peer has it already, or pushes to it are paused.
  bool ReplacePush(std::uint64_t number, const wire::Envelope& block, const wire::PkiId& peer);

  // Notes another peer's announcement. The block is forwarded even if it comes by pull, as its second copy would be.
  void Heard(std::uint64_t number);
  bool TakeHeard(std::uint64_t number) { return heard_.erase(number) > 0; }

  // Returns the nonce of the peer's state info; 0 if there is none.
  std::uint64_t NonceOf(const wire::PkiId& peer) const { return channel::NonceOf(state_infos_.Find(peer)); }
  // Sends the message if the peer is alive.
  void Send(const wire::Envelope& message, const wire::PkiId& peer);

 private:
  struct Owed {
    wire::Envelope block;
    std::set<wire::PkiId> peers;
  };

  base::Executor& executor_;
  ChannelParts parts_;
  const StateInfoExchange& state_infos_;
  const BlockWindow& window_;
  std::string channel_;
  const ChannelConfig& config_;
  std::map<std::uint64_t, Owed> owed_;  // by block number
  std::set<std::uint64_t> heard_;
  std::map<wire::PkiId, base::SteadyTime> paused_;  // until when
};

}  // namespace grapevine::channel
