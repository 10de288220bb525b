// One node of the demo: a peer of the real world with its own identity, port and ledger folder, and a cable that can be
// pulled out.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "admin/hosted_peer.h"
#include "base/metrics.h"
#include "cli/demo/cable.h"
#include "cli/network_folder.h"
#include "committer/committer.h"
#include "dev/dev_ports.h"
#include "ledger/ledger.h"
#include "membership/discovery.h"
#include "msp/channel_config.h"

namespace grapevine::tools {

// What the nodes of the demo share.
struct DemoWorld {
  runtime::PeerHost host;
  runtime::LogOutput& log;  // the one of `host`
  base::Bytes genesis;      // serialised common.Block, the administrator's trust anchor
  msp::ChannelConfigPtr genesis_config;
  // Instead of those that the recorded configuration names. Set before the first peer is started.
  std::vector<membership::AnchorPeer> anchors;
  base::Endpoint orderer;
};

// One executor, the loop's; destroying it stops the node.
class DemoPeer {
 public:
  using OnCommitted = std::function<void(DemoPeer& peer, std::uint64_t number)>;

  // Loads the identity, opens the ledger in `folder` and listens. `bootstrap`: of its own organisation; empty: it is
  // the first. `page`: the address of its page; empty: it has none. Errors name the file or key that is wrong.
  static base::Result<std::unique_ptr<DemoPeer>> Create(const DemoWorld& world, const NodeFiles& files,
                                                        const std::string& folder, const base::Endpoint& bootstrap,
                                                        const base::Endpoint& page, std::uint64_t seed,
                                                        OnCommitted committed);
  DemoPeer(const DemoPeer&) = delete;
  DemoPeer& operator=(const DemoPeer&) = delete;

  const std::string& name() const { return name_; }
  const std::string& organization() const { return peer().configuration().organization; }
  // Where others dial it; the same port after a restart.
  const base::Endpoint& endpoint() const { return peer().endpoint(); }
  runtime::RealPeer& peer() const { return hosted_->peer(); }
  // Precondition: it has a page.
  const base::Endpoint& page() const { return hosted_->operations()->address(); }

  // Takes part from now on, again after Kill, with the ledger that it has.
  base::Result<void> Start();
  // Gone without a word; the ledger stays.
  void Kill();
  // Pulls its cable out, or puts it back.
  void SetCut(bool cut);
  bool running() const { return peer().running(); }
  bool cut() const { return cable_ != nullptr && cable_->cut(); }
  // Whether it leads its organisation: pulls blocks from the orderer.
  bool leads() const;
  // Returns why the peer cannot go on: a block was refused, or cannot be stored.
  std::optional<base::Error> trouble() const;

  std::uint64_t height() const;
  // What became of the transactions; null unless it runs and has joined.
  const committer::Committer* committer() const;
  std::string current_hash() const;  // raw
  // Running members that it sees alive; of its own organisation in the channel.
  std::size_t alive() const;
  std::size_t channel_members() const;

  // How long the block was under way.
  void ObserveLatency(base::Duration latency);
  // Returns the peer's line of the table, with its rate since the last call, which was `elapsed` ago. `absence` is the
  // state that it has unless it runs.
  std::string Row(base::Duration elapsed, const char* absence);
  static std::string Heading();

 private:
  DemoPeer(const DemoWorld& world, std::string name);
  runtime::RealPeerHooks MakeHooks(OnCommitted committed);
  // Null unless it runs and has joined.
  node::Channel* channel() const;

  const DemoWorld& world_;
  std::string name_;
  base::Histogram latency_;
  std::uint64_t last_height_ = 0;
  std::optional<base::Error> join_failure_;
  PortReservation port_;          // It keeps the port for the restart while the peer is down.
  std::unique_ptr<Cable> cable_;  // exists while the node runs
  std::unique_ptr<HostedPeer> hosted_;
};

}  // namespace grapevine::tools
