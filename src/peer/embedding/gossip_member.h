// Gossip without the peer: a member of one channel that has no ledger (docs/reference/embedding.md#gossip-alone).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/io_loop.h"
#include "base/log.h"
#include "base/result.h"
#include "base/workers.h"
#include "channel/channel_member.h"
#include "msp/block.h"
#include "spreading/peer.h"

namespace grapevine::embedding {

struct GossipMemberOptions {
  std::string msp_id;
  std::string peer_folder;                  // has msp, tls/server.crt and tls/server.key
  std::string config_block_file;            // It is trusted, and must list the organisation.
  base::Endpoint address;                   // The member listens here. Port 0 means any free port.
  std::vector<base::Endpoint> bootstrap{};  // peers of the same organisation
  // Shows the member to other organisations, and so to the applications that use service discovery.
  bool is_listed = false;
  // Lets the member be elected. While it leads, its organisation depends on the program to publish the blocks.
  bool may_lead = false;

  // Each callback is optional, and runs as an event of its own. It may call the member, but not destroy it.
  //
  // Gets the channel's other living members within a second of each change.
  std::function<void(const std::vector<spreading::Peer>& members)> on_members{};
  // Gets the organisation's elected leader whenever it has changed, or null if none is heard. Static leaders are
  // silent.
  std::function<void(const spreading::Peer* leader)> on_leader{};
  // Gets each verified block of gossip at most once. Blocks may come out of order, and old ones are not fetched.
  std::function<void(std::uint64_t number, const msp::Block& block)> on_block{};
  // Reports that the member has left the channel for good, because it cannot follow a new configuration.
  std::function<void(const base::Error& reason)> on_left{};

  base::LogSink* log = nullptr;  // It is borrowed. Without it, warnings go to standard error.
  // These replace `address` where other peers dial another one. The first is for the member's own organisation. The
  // second is for the others, and setting it lists the member.
  base::Endpoint endpoint{};
  base::Endpoint external_endpoint{};

  // Works like `on_members`, but adds each member's ledger height and chaincodes in `properties`, and is also called
  // when a member announces them again. They are the member's own signed claims, and a few seconds old.
  std::function<void(const std::vector<channel::ChannelMember>& members)> on_states{};
};

// Takes part in gossip from Open until its destruction. It follows the channel's configuration by itself: identities
// are revoked, and organisations, anchor peers and TLS authorities are replaced. Use it on the loop's executor.
class GossipMember {
 public:
  // Reads the files and starts to listen. `loop` and `workers` must outlive the member. An error names its cause.
  static base::Result<std::unique_ptr<GossipMember>> Open(base::IoLoop& loop, base::Workers& workers,
                                                          GossipMemberOptions options);
  virtual ~GossipMember() = default;

  // Verifies a block and pushes it to the organisation. It fails for bytes that are no block of this channel with its
  // orderers' signatures, and with kNotFound after the member has left. `on_block` does not get the block.
  virtual base::Result<void> Publish(const msp::Block& block) = 0;
  virtual const spreading::Peer& self() const = 0;
};

}  // namespace grapevine::embedding
