// Runs the core of a peer (node::PeerCore) on a simulated host, with its ledgers on a virtual disk.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/server_control.h"
#include "config/configuration.h"
#include "ledger/ledger.h"
#include "node/incarnation.h"
#include "simulation/authority.h"
#include "simulation/host.h"
#include "simulation/orderer_dialer.h"
#include "simulation/simulated_crypto.h"
#include "simulation/simulated_disk.h"
#include "simulation/simulated_state_folder.h"
#include "simulation/world.h"

namespace grapevine::node {
class PeerCore;
}  // namespace grapevine::node

namespace grapevine::simulation {

class ModelFabricChannel;

// What a simulated peer needs to serve applications.
struct ApplicationOptions {
  config::Configuration configuration{};  // The organisation and the external endpoint are filled in.
  msp::MspPtr msp;                        // the local MSP
  base::Bytes identity;                   // the serialised X.509 identity with which the peer endorses
  msp::Signer sign;
  // Makes the launcher of chaincodes, once for each process.
  std::function<std::unique_ptr<chaincode::Launcher>(Host& host)> make_launcher;
  std::map<std::string, std::string> packages{};         // the labels of the installed packages, by package id
  std::function<void(node::ServiceSettings&)> adjust{};  // This optional hook changes the services' settings.
  // Gateways and discovery recognise only peers that use `identity` in gossip. Its signatures there stay simulated.
  bool gossips_with_identity = false;
};

struct NodePeerOptions {
  std::string name;          // the host's name
  std::string organization;  // MSP id
  bool has_external_endpoint = true;
  std::vector<base::Endpoint> bootstrap{};
  channel::GossipConfig gossip{};  // endpoints and bootstrap are filled in
  node::ChannelSettings channel{};
  ledger::LedgerConfig ledger{};
  HostOptions host{};
  bool is_relay = false;  // gives blocks to other peers in the place of an orderer, where the configuration is there
  // What the blocks of a ledger mean; empty: nobody here knows.
  std::function<std::unique_ptr<committer::StateView>(const ledger::Ledger& ledger)> view_state{};
  // If this is set, the peer serves applications, and is ready and listed only when it can.
  std::optional<ApplicationOptions> applications{};
  bool is_fabric = false;         // The peer pushes, pulls, elects and transfers state as Fabric's does.
  bool lets_others_lead = false;  // After its first start, the peer waits up to a minute for another one to be elected.
  // If this is 2 or 3, a peer with `is_fabric` also pulls and commits blocks as that major version of Fabric does.
  std::uint64_t fabric_version = 0;
};

// Owns the host's process and disk: Stop, Crash and Restart are the ways of a process to end and begin. Calls come from
// outside of events or from events of the world. Must be destroyed before the world.
class NodePeer {
 public:
  struct JoinedChannel {
    std::string name;
    base::Bytes genesis;
    node::AppliedConfiguration configuration;
    // What a configuration block means; empty: the configuration stays, with the next sequence.
    std::function<base::Result<node::AppliedConfiguration>(const base::Bytes& block)> apply{};
    bool validates = false;  // its blocks have real transactions, and the node validates them
  };
  // A block is durable at this peer. May stop, crash or restart it.
  using OnCommitted = std::function<void(NodePeer& peer, const std::string& channel, std::uint64_t number)>;

  NodePeer(World& world, Authority& authority, NodePeerOptions options);
  ~NodePeer();
  NodePeer(const NodePeer&) = delete;
  NodePeer& operator=(const NodePeer&) = delete;

  // Starts the process: opens the ledger of every channel joined so far and takes part in it. After an error from
  // a ledger the peer runs without that channel, and tries again if it was a disk error.
  base::Result<void> Start();
  // Stops the node as a user would: everything is destroyed in order, and streams are closed.
  void Stop();
  // Drains and stops the peer, as SIGTERM does, and ends its process. Then `done` runs, unless Stop or Crash has come
  // first. Call it once for each process.
  void Drain(base::Task done);
  // The process dies, or the machine with what was not synced.
  void Crash(CrashKind kind);
  // A new process after Stop or Crash. `fate`: of what was not synced when the machine died. Errors: a ledger that
  // cannot be opened.
  base::Result<void> Restart(Unsynced fate = Unsynced::kLost);
  // Kills the process and empties the disk. From then on the peer declares its channels, and so gets their genesis
  // blocks from their orderers.
  void LoseVolume();
  bool running() const;
  // Returns what /readyz would say.
  bool is_ready();

  // Joins now if it runs, and again at each start. The genesis block is committed first if the ledger is empty;
  // if that fails, it is logged and repeated.
  base::Result<void> Join(JoinedChannel channel);
  void Leave(const std::string& channel);
  void OnBlock(OnCommitted observer) { committed_ = std::move(observer); }

  node::Incarnation& node();
  channel::GossipService& gossip() { return node().gossip(); }
  // Null if it is not joined, or its genesis block not durable yet.
  node::Channel* Find(const std::string& channel);
  // Returns null unless the peer is a model of Fabric's, and takes part in the channel.
  ModelFabricChannel* FindModel(const std::string& channel);
  // Returns whether the peer is a static or elected leader in the channel.
  bool Leads(const std::string& channel);
  // Durable blocks as the ledger says; 0 while it is down.
  std::uint64_t height(const std::string& channel) const;
  // Call this only while the height is above 0.
  const ledger::Ledger& ledger(const std::string& channel) const;

  Host& host() { return host_; }
  SimulatedDisk& disk() { return disk_; }
  // The index of private data, valid while the peer runs.
  base::KeyValueIndex& private_data() { return *private_data_; }
  const base::Endpoint& endpoint() const { return host_.endpoint(); }
  const std::string& name() const { return options_.name; }
  const std::string& organization() const { return options_.organization; }
  const base::Bytes& identity() const { return identity_; }
  wire::PkiId pki_id() const { return *Authority::PkiIdOf(identity_); }

 private:
  class Storage;

  base::Result<void> OpenStores();
  void DeclareChannels();
  void AddApplications(const ApplicationOptions& applications, node::NodeSetup& setup);
  void JoinIfMissing(const std::string& name);
  void AddModel(const JoinedChannel& channel);
  void Destroy();

  World& world_;
  const Authority& authority_;
  NodePeerOptions options_;
  Host& host_;
  SimulatedDisk disk_;
  base::Bytes identity_;
  std::map<std::string, JoinedChannel> channels_;
  config::Configuration configuration_;
  bool declares_channels_ = false;
  std::uint64_t last_incarnation_ = 0;
  std::string stored_members_;
  std::string stored_channels_;
  CrashKind crash_ = CrashKind::kProcess;  // the last one
  OnCommitted committed_;
  std::unique_ptr<SimulatedCrypto> crypto_;
  std::unique_ptr<SimulatedCrypto> service_crypto_;
  std::unique_ptr<OrdererDialer> dialer_;
  std::unique_ptr<base::KeyValueIndex> index_;
  std::unique_ptr<base::KeyValueIndex> private_data_;
  std::vector<std::unique_ptr<base::KeyValueIndex>> left_;  // what a stopped node used, until its process has ended
  std::map<std::string, std::shared_ptr<ledger::Ledger>> closed_ledgers_;  // A stopped channel stays readable.
  std::map<std::string, SimulatedStateFolder> states_;
  std::map<std::string, base::Handle> join_retries_;
  std::unique_ptr<chaincode::Launcher> launcher_;
  std::unique_ptr<chaincode::InstalledPackages> packages_;
  std::unique_ptr<base::ServerControl> control_;
  std::unique_ptr<node::PeerCore> core_;
  base::Handle serving_;
  std::optional<base::Lifetime> process_;
  base::Duration election_delay_{};
  std::map<std::string, std::unique_ptr<ModelFabricChannel>> fabric_channels_;
};

}  // namespace grapevine::simulation
