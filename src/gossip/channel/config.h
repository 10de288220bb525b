// Settings of channels.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/executor.h"
#include "base/settings.h"
#include "membership/discovery.h"
#include "spreading/pull_engine.h"

namespace grapevine::channel {

struct ChannelConfig {
  base::Duration publish_state_info_interval = base::GossipKeys().publish_state_info_interval;
  base::Duration request_state_info_interval = base::GossipKeys().request_state_info_interval;
  // peer.gossip.pullPeerNum. One, if the round is quiet (spreading/rounds.h), the last one was answered, and no state
  // info has come since, or all answers were empty.
  std::size_t state_info_peers = base::GossipKeys().pull_peers;
  base::Duration tracker_interval = base::GossipKeys().membership_tracker_interval;
  std::uint64_t block_window = base::GossipKeys().max_blocks_stored;  // numbers n ... n + window are kept
  // The blocks that a ledger lacks are kept beyond the window while it is at most this far behind the newest block;
  // blocks further above its height are not delivered before it comes near.
  std::uint64_t max_uncommitted_blocks = 100;
  // While the windows of all channels hold more, each drops the blocks that no alive peer of the organisation lacks.
  std::size_t max_window_bytes = std::size_t{64} << 20;
  spreading::PullConfig pull;  // block pull; its interval x 100 is the time to live of stored blocks
  base::Duration leader_alive_threshold = base::kDefaultLeaderAliveThreshold;  // x 10 = leadership messages kept

  // Repair: a node that learns of a block that it lacks asks for it itself after a random part of this time, and
  // another peer each time nobody answers.
  base::Duration repair_jitter_min = std::chrono::milliseconds(50);
  base::Duration repair_jitter_max = std::chrono::milliseconds(250);
  base::Duration repair_wait = std::chrono::seconds(1);  // the first wait before another peer is asked; it grows
  std::size_t repair_attempts = 5;  // per block, then the next round's digest or state info starts anew

  std::size_t max_block_candidates = 3;                // different blocks of one number, until one is verified
  std::size_t max_verifying_blocks = 256;              // numbers whose candidates are being verified
  std::size_t max_verifying_blocks_per_peer = 128;     // candidates of one peer: nobody can take all places
  std::size_t max_repair_sources = 32;                 // peers remembered for having blocks that this node lacks
  std::size_t max_update_bytes = base::AnswerBytes();  // blocks in one answer; the rest is asked for again

  std::size_t max_members = 20000;                                // state infos kept
  std::size_t max_chaincodes = 10000;                             // in one state info
  std::size_t max_state_info_bytes = std::size_t{1} << 20;        // the largest state info
  std::size_t max_state_info_requests = 8;                        // answered per peer and request interval
  base::Duration foreign_snapshot_age = std::chrono::seconds(1);  // of a cached answer to a foreign or Fabric peer
  std::size_t snapshot_slice = 128;             // elements of a snapshot that are looked at in one event
  std::size_t max_snapshot_verifications = 64;  // at a time, per snapshot or configuration update
  std::size_t max_bad_signatures = 8;           // in one snapshot; then the rest of it is dropped

  // Whether second copies of large blocks may be replaced by announcements. GossipService turns it off unless the node
  // pushes along trees and repairs. With it, the node also pushes blocks directly to the peers that follow no trees
  // (docs/protocol/mixed.md#push).
  bool announces_blocks = true;
  bool has_state_transfer = false;  // peer.gossip.state.enabled: the node can fetch blocks that have left the window
  // Whether state infos are exchanged with foreign members in turn, and not sent to a foreign member that has them all.
  bool is_scheduled = true;
  // Makes a simulated peer handle a block only when it first arrives, as Fabric's does. It never forwards a pulled
  // block, and never commits one that came too early.
  bool handles_blocks_once = false;
};

// What a channel's configuration says of membership.
struct JoinMessage {
  std::uint64_t sequence = 0;              // config sequence
  std::vector<std::string> organizations;  // MSP ids of the application organisations
  std::vector<membership::AnchorPeer> anchor_peers;
};

}  // namespace grapevine::channel
