// The nodes of a development network: one ordering node and all peers, on one event loop.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "admin/hosted_peer.h"
#include "dev/calls/peer_tap.h"
#include "dev/control/kept_streams.h"
#include "dev/dev_log.h"
#include "dev/dev_world.h"
#include "dev/plan_corrections.h"
#include "standalone/orderer.h"

namespace grapevine::tools {

class BuildGate;

struct DevNodesOptions {
  std::optional<base::Duration> block_time;  // nothing: a transaction is in a block at once
  bool is_debugging = false;                 // a chaincode may take as long as its developer does
  runtime::ProgramVersion program;
  bool shows_successes = true;  // else only calls that fail have a line in the terminal
  std::string control_socket;
  BuildGate& gate;  // It must outlive the nodes.
};

// Returns the names of the variables that chaincodes get: the developer's environment, without what is meant for
// clients and for chaincodes that are services.
std::vector<std::string> InheritedVariables();

// A peer is known by its index in the plan. Methods block while they run the waiter's loop. Destroying it stops the
// nodes and their chaincodes.
class DevNodes {
 public:
  // The folder has the files of WriteKeys and WriteNodeFiles.
  DevNodes(const DevWorld& world, DevNodesOptions options);
  ~DevNodes();
  DevNodes(const DevNodes&) = delete;
  DevNodes& operator=(const DevNodes&) = delete;

  // Starts all nodes with the ledgers that they have.
  base::Result<void> Start();
  // Lets the orderer and the peers join their channels. The orderer begins with the channel's entry of `blocks`; the
  // peers do, too, unless `snapshot` names a folder for the only channel.
  base::Result<void> Join(const std::map<std::string, std::string>& blocks, const std::string& snapshot);
  // Waits until, in each channel, each peer has committed all blocks and knows the other peers; with `has_chaincodes`
  // also that they have the plan's chaincodes. From then on a transaction succeeds at the first attempt.
  base::Result<void> AwaitReady(bool has_chaincodes);
  // Waits until the ready peers have asked each other for the private data that they lack. A peer that lacks very much
  // goes on in the background. Only an interruption is an error.
  base::Result<void> ExchangePrivateData(const std::string& channel);
  // The next three are called in this order. Clients stay connected, and chaincodes keep running.
  // Commits the transactions that wait for a block, and lets clients' calls and streams wait. Only an interruption
  // is an error.
  base::Result<void> HoldClients();
  // Closes all ledgers, calls `change`, and opens them again, also if that fails. After an error of opening the network
  // is broken, and the loop must not turn any more.
  base::Result<void> WhileClosed(const std::function<base::Result<void>()>& change, bool replaces_chains);
  // Waits until the nodes are ready. Also if that fails, it then calls `before` and lets the clients go on.
  base::Result<void> ReleaseClients(const std::function<void()>& before);
  // While blocks are held, transactions wait for CutBlocks.
  void HoldBlocks(bool holds) { holds_blocks_ = holds; }
  bool holds_blocks() const { return holds_blocks_; }
  // Neither the block time nor a hold counts while the handle lives.
  base::Handle Hurry();
  bool is_broken() const { return is_broken_; }

  CallLog& calls() { return calls_; }
  const CallLog& calls() const { return calls_; }
  // Returns null while the ledgers are closed.
  standalone::Orderer* orderer() const { return orderer_.get(); }
  runtime::RealPeer& peer(std::size_t index) const { return peers_[index]->hosted->peer(); }
  // Returns the plan's peers of a channel, without those that have left it or whose organisation was removed from it.
  std::vector<std::size_t> PeersIn(const std::string& channel) const;
  // Returns null while the peer is not in the channel.
  committer::Committer* FindCommitter(std::size_t index, const std::string& channel) const;
  std::uint64_t height(const std::string& channel) const { return orderer_ ? orderer_->height(channel) : 0; }
  // During maintenance the orderer gives peers no blocks, so nothing may wait for them to catch up.
  bool IsInMaintenance(const std::string& channel) const;

 private:
  struct DevPeer {
    std::string last_warning;
    std::unique_ptr<DevLog> log;
    std::optional<PeerTap> tap;
    std::unique_ptr<HostedPeer> hosted;
    KeptStreams* streams = nullptr;  // the peer owns them
  };
  // Says what a peer still lacks, and is empty if it lacks nothing.
  using FindObstacle = std::function<std::string(std::size_t index)>;

  base::Result<std::unique_ptr<DevLog>> OpenLog(const std::string& node, const std::string& shown, DevPeer* of);
  runtime::PeerHost HostOf(DevLog& log) const;
  base::Result<void> StartOrderer();
  base::Result<void> StartPeer(std::size_t index);
  void AddPage(std::size_t index, runtime::OperationsOptions& options, runtime::OperationsSources& sources);
  // Says why a peer of the plan takes no part in a channel, and is empty if it does.
  std::string FindAbsence(std::size_t index, const std::string& channel) const;
  std::string FindTrouble(std::size_t index, const std::string& channel) const;
  node::Channel* FindChannel(std::size_t index, const std::string& channel) const;
  std::string FindOwnObstacle(std::size_t index, const std::string& channel, bool has_chaincodes) const;
  std::string FindUnmetPeer(std::size_t index, const std::vector<std::size_t>& others) const;
  std::string FindUnknownPeer(std::size_t index, const std::vector<std::size_t>& others, const std::string& channel,
                              bool has_chaincodes) const;
  base::Result<void> AwaitEach(const std::string& channel, const FindObstacle& find_obstacle, base::Duration limit);
  base::Result<void> AwaitBlocks(const std::string& channel, bool has_chaincodes);

  const DevWorld world_;
  const DevNodesOptions options_;
  CallLog calls_{world_.waiter.loop(),
                 world_.terminal,
                 {.shows_successes = options_.shows_successes,
                  .shows_channels = world_.plan.channels.size() > 1,
                  .find_correction = [this](const LoggedCall& call, std::string_view error) {
                    return CorrectCall(world_.plan, error, call.channel, call.chaincode);
                  }}};
  std::map<std::string, std::vector<std::size_t>> planned_;  // the peers of each channel
  std::string page_token_;
  std::set<std::string> told_absences_;
  bool shows_warnings_ = false;  // nodes that come and go warn of each other for no reason
  bool is_broken_ = false;
  bool is_hurried_ = false;
  bool holds_blocks_ = false;
  std::unique_ptr<DevLog> orderer_log_;
  std::unique_ptr<standalone::Orderer> orderer_;
  std::vector<std::unique_ptr<DevPeer>> peers_;
};

}  // namespace grapevine::tools
