// A network of complete peers and an ordering service in one simulated world, for programs that link
// Grapevine::simulation.
//
//   NodeNetwork network(seed, {.peers = {3, 2}});
//   network.StartAll();
//   network.Order(10);
//   const bool has_arrived = network.RunUntil([&] { return network.AllHave(network.chain_height()); }, 60s);
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "channel/gossip_service.h"
#include "election/config.h"
#include "simulation/world.h"
#include "statetransfer/config.h"

namespace grapevine::simulation {

class PeerNetwork;

struct NodeNetworkOptions {
  std::vector<std::size_t> peers = {3};  // per organisation: Org1MSP, Org2MSP, ...
  std::size_t orderers = 1;
  std::string consensus_type = "etcdraft";
  channel::GossipConfig gossip{};
  election::ElectionConfig election{.use_leader_election = true};
  statetransfer::StateTransferConfig state{.enabled = true};
  NetworkConfig network{};
  HostOptions host{};
};

// Peers and organisations are numbered from 0, and the peers of Org1MSP come first. The first peer of each organisation
// is its anchor peer and the others' bootstrap peer. All are in one channel. An index must name a peer, an orderer or
// an organisation that exists.
//
// It owns its world, peers and orderers. Use it on one thread. Time advances only in RunUntil and RunFor, and the same
// seed and calls give the same run.
class NodeNetwork {
 public:
  static constexpr char kChannel[] = "mychannel";

  NodeNetwork(std::uint64_t seed, const NodeNetworkOptions& options);
  ~NodeNetwork();
  NodeNetwork(const NodeNetwork&) = delete;
  NodeNetwork& operator=(const NodeNetwork&) = delete;

  World& world();
  // Returns the links between the hosts, which can be cut or slowed down.
  Network& network();
  std::size_t size() const;
  Host& host(std::size_t index);
  Host& orderer_host(std::size_t index);
  // Returns the gossip of a running peer. It is valid until the peer stops or crashes.
  channel::GossipService& gossip(std::size_t index);

  // Adds a peer to an organisation without starting it, and returns its index.
  std::size_t AddPeer(std::size_t organization);
  // These start peers for the first time, and join them to the channel.
  void StartAll();
  void Start(std::size_t index);
  // Stops a running peer in order, so that its streams are closed.
  void Stop(std::size_t index);
  // Ends a running peer's process, or its machine together with the data that was not synced.
  void Crash(std::size_t index, CrashKind kind);
  // Starts a peer again after Stop or Crash. It fails if the peer's ledger cannot be opened.
  base::Result<void> Restart(std::size_t index);

  // Makes the orderers add `blocks` blocks of about `bytes` each.
  void Order(std::size_t blocks = 1, std::size_t bytes = 200);
  std::uint64_t chain_height() const;

  // Runs until `reached` holds, which it checks every 50 ms of virtual time. Returns false if `limit` passes first.
  bool RunUntil(const std::function<bool()>& reached, base::Duration limit);
  void RunFor(base::Duration duration);

  // Returns the number of a peer's durable blocks, or 0 while it is down.
  std::uint64_t height(std::size_t index) const;
  // Returns whether every running peer has that many blocks.
  bool AllHave(std::uint64_t height) const;
  // Returns the indexes of an organisation's running leaders.
  std::vector<std::size_t> Leaders(std::size_t organization) const;
  // Returns whether each organisation with running peers has exactly one leader.
  bool OneLeaderEach() const;

 private:
  std::unique_ptr<PeerNetwork> peers_;
};

}  // namespace grapevine::simulation
