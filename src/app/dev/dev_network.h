// The nodes of a development network: an ordering node and a peer for each organisation, on one event loop.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "app/admin_service.h"
#include "app/client/waiter.h"
#include "app/dev/dev_layout.h"
#include "app/dev/dev_log.h"
#include "runtime/operations/operations_peer.h"
#include "runtime/ordering/orderer.h"
#include "runtime/peer.h"
#include "runtime/platform/worker_pool.h"
#include "testnet/network.h"

namespace grapevine::app {

// What the parts of `grapevine dev` share; all of it must outlive them.
struct DevWorld {
  Waiter& waiter;
  runtime::WorkerPool& workers;
  base::FileSystem& files;
  std::ostream& terminal;
  const DevLayout& layout;
  const DevPlan& plan;
};

struct DevNetworkOptions {
  std::optional<base::Duration> block_time;  // nothing: a transaction is in a block at once
  bool is_debugging = false;                 // a chaincode may take as long as its developer does
  runtime::ProgramVersion program;
};

// Methods block while they run the waiter's loop. Destroying it stops the nodes and their chaincodes.
class DevNetwork {
 public:
  // The folder has the files of WriteNetworkFiles. `identities` must outlive it.
  DevNetwork(const DevWorld& world, const testnet::Network& identities, DevNetworkOptions options);
  ~DevNetwork();
  DevNetwork(const DevNetwork&) = delete;
  DevNetwork& operator=(const DevNetwork&) = delete;

  // Starts all nodes with the ledgers that they have.
  base::Result<void> Start();
  // Lets all nodes join the channel. The ordering node begins with `block`; the peers do, too, unless `snapshot` names
  // a folder.
  base::Result<void> Join(const std::string& block, const std::string& snapshot);
  // Waits until each peer has judged all blocks and knows the other peers, and that they have these chaincodes: from
  // then on a transaction succeeds at the first attempt.
  base::Result<void> AwaitReady(const std::vector<std::string>& chaincodes);
  // Closes all ledgers, calls `change`, and opens them again, also if that fails. Clients stay connected, and their
  // calls wait; chaincodes keep running. The caller lets the calls go with ReleaseCalls of each peer.
  // After an error of opening the network is broken, and the loop must not turn any more.
  base::Result<void> WhileClosed(const std::function<base::Result<void>()>& change);
  // The block time does not count while the handle lives.
  base::Handle Hurry();
  bool is_broken() const { return is_broken_; }

  runtime::Peer& peer(std::size_t organization) { return *peers_[organization]->peer; }
  // Returns null while the peer is not in the channel.
  follower::Follower* FindFollower(std::size_t organization);
  std::uint64_t height() const { return orderer_ ? orderer_->height(world_.plan.channel) : 0; }

 private:
  struct DevPeer {
    std::unique_ptr<DevLog> log;
    std::unique_ptr<runtime::Peer> peer;
    std::unique_ptr<AdminService> admin;
    std::unique_ptr<runtime::OperationsServer> operations;
  };

  base::Result<std::unique_ptr<DevLog>> OpenLog(const std::string& node, const std::string& shown);
  runtime::PeerHost HostOf(DevLog& log) const;
  base::Result<void> StartOrderer();
  base::Result<void> StartPeer(std::size_t organization);
  base::Result<void> Serve(std::size_t organization);
  // Both say what a peer still lacks, and are empty if it lacks nothing.
  std::string FindOwnObstacle(std::size_t organization, const std::vector<std::string>& chaincodes);
  std::string FindUnknownPeer(std::size_t organization, const std::vector<std::string>& chaincodes);
  base::Result<void> AwaitEach(const std::function<std::string(std::size_t)>& find_obstacle, base::Duration limit);

  const DevWorld world_;
  const testnet::Network& identities_;
  const DevNetworkOptions options_;
  bool shows_warnings_ = false;  // nodes that come and go warn of each other for no reason
  bool is_broken_ = false;
  bool is_hurried_ = false;
  std::unique_ptr<DevLog> orderer_log_;
  std::unique_ptr<runtime::Orderer> orderer_;
  std::vector<std::unique_ptr<DevPeer>> peers_;
};

}  // namespace grapevine::app
