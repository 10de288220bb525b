// Sends one copy of a large block to each far site, where a peer passes it on (docs/protocol/slow-links.md#sites).
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/environment.h"
#include "channel/block_announcer.h"

namespace grapevine::channel {

// The nonce of a digest that tells the peers of a site which of them gets a block.
inline constexpr std::uint64_t kRelayNoticeNonce = 0x4758;

// Returns the bits of a state info's nonce that name this node's site; 0 unless it has both near and far peers.
std::uint64_t FindOwnSite(const ChannelParts& parts, const StateInfoExchange& state_infos);

// Plays all three roles: the sender, the forwarder at a site, and its neighbours. One executor; everything is borrowed.
class SiteRelay {
 public:
  SiteRelay(const base::Environment& environment, const ChannelParts& parts, const StateInfoExchange& state_infos,
            const BlockWindow& window, BlockAnnouncer& announcer, std::string channel);

  // Pushes a block that enters gossip here. Returns false, and does nothing, if that would not save a copy.
  bool Push(std::uint64_t number, const HeldBlock& block);
  // Returns false if the notice is malformed.
  bool HandleNotice(const wire::PullDigest& digest, const wire::PkiId& sender);
  // Call this after a block has entered the window.
  void Held(std::uint64_t number);
  // Whether the peer should not be asked for blocks, because it is sending the next one to a neighbour.
  bool IsBusy(const wire::PkiId& peer);

 private:
  using Sites = std::map<std::uint64_t, std::vector<wire::PkiId>>;  // 0 has the peers that name no site
  struct Notice {
    wire::PkiId sender;
    std::vector<wire::PkiId> peers;  // the forwarder, and those that it passes the block to
    std::uint64_t bytes = 0;         // of all copies that share the sender's line
    base::SteadyTime received{};
  };

  std::uint64_t SiteOf(const wire::PkiId& peer) const { return announcer_.NonceOf(peer) & ~kMarkBits; }
  bool IsMember(const spreading::Peer* peer) const;
  void SendBlock(const HeldBlock& block, const wire::PkiId& peer);
  void Forward(std::uint64_t number);

  base::Executor& executor_;
  base::Counter& pushes_;
  ChannelParts parts_;
  const StateInfoExchange& state_infos_;
  const BlockWindow& window_;
  BlockAnnouncer& announcer_;
  std::string channel_;
  std::map<std::uint64_t, Notice> notices_;  // by block number
  base::SteadyTime advanced_{};              // when the first missing block last came
  base::SteadyTime waits_from_{};            // no forwarder is waited for before this time
};

}  // namespace grapevine::channel
