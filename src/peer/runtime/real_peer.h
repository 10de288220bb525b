// A real peer: it gives the core (node::PeerCore, whose Incarnation is "the node" below) sockets, TLS, X.509
// identities and ledgers on disk. It implements runtime::Peer, and adds what the `grapevine` program and the tests
// need.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "base/files.h"
#include "base/io_loop.h"
#include "config/configuration.h"
#include "datafolder/data_folder.h"
#include "datafolder/snapshot_ledger.h"
#include "datafolder/snapshot_maker.h"
#include "datafolder/stored_channel.h"
#include "launching/chaincode_host.h"
#include "ledger/ledger.h"
#include "msp/channel_config.h"
#include "msp/msp_message_crypto.h"
#include "node/applications/call_gate.h"
#include "node/incarnation.h"
#include "node/serving/failed_check.h"
#include "os/tracked_workers.h"
#include "rpc/client.h"
#include "rpc/server.h"
#include "runtime/certificate_watch.h"
#include "runtime/client_joins.h"
#include "runtime/orderer_dialer.h"
#include "runtime/peer.h"
#include "runtime/peer_files.h"
#include "runtime/peer_tls.h"

namespace grapevine::node {
class Declarations;
class PeerCore;
class PeerReadiness;
struct HostCondition;
}  // namespace grapevine::node

namespace grapevine::datafolder {
struct ErasureOutcome;
struct ErasureSource;
}  // namespace grapevine::datafolder

namespace grapevine::runtime {

class FabricErasureWatch;
class PrivateStoreUpkeep;
class TokenWork;
using Declarations = node::Declarations;
using PeerReadiness = node::PeerReadiness;

// A channel's stores, as they are passed to RealPeerHooks. They stay valid until the peer closes its data folder.
struct ChannelStorage {
  std::string channel;
  base::KeyValueIndex& private_data;
  ledger::BlockReader blocks;
  std::stop_token stop;  // A stop is requested when the peer is destroyed.
};

// Optional callbacks for demos, tests, and data folders that are shared with a Fabric peer. They run on the executor
// unless their comment says otherwise.
struct RealPeerHooks : PeerHooks {
  // Changes the node's settings, for example to shorten timeouts that a test cannot wait for.
  std::function<void(node::NodeConfig&)> node_config = {};
  // Runs on a worker when a channel is joined, once its ledger has been created. An error fails the join.
  std::function<base::Result<void>(const ChannelStorage&)> joining = {};
  // Returns the index through which the channel accesses its private data. The index must live as long as this hook.
  std::function<base::KeyValueIndex*(const ChannelStorage&)> private_data = {};
  // These change how chaincodes are run and how applications are served, as a development network does to observe them.
  std::function<void(chaincode::ChaincodeSettings&)> chaincode_config = {};
  std::function<void(node::ServiceSettings&)> services_config = {};
  // Decides which programs may register at the port of chaincodes.
  chaincode::Registrations::Admit admit_chaincode = {};
  // Returns a server that wraps the peer's own, and on which the services for applications register. The peer owns it
  // while it listens, also while it replaces those services.
  std::function<std::unique_ptr<base::Server>(base::Server&)> application_server = {};
  // Gets the function to which the Fabric peer's stores report errors. It returns a job that tries a write to them.
  std::function<std::function<base::Result<void>()>(datafolder::ReportStoreError)> fabric_stores = {};
  // Runs on a worker, and does one step of erasing purged and expired values from the Fabric peer's stores.
  std::function<base::Result<datafolder::ErasureOutcome>(datafolder::ErasureSource&)> erase_fabric_values = {};
};

// These are the PeerOptions, with the files as a value, more hooks and one more option.
struct RealPeerOptions {
  config::Configuration configuration;
  PeerFiles files;
  RealPeerHooks hooks;
  std::string log_name = "gossip";
  std::optional<std::uint64_t> seed;
  // If this is set, Open waits neither for the ledgers nor for the private data store. Each channel is joined when its
  // ledger is open (see OpeningChannels).
  bool opens_in_background = false;
};

// runtime::Peer describes the order of the calls, the ownership, the executor and the methods that are overridden here.
class RealPeer final : public Peer {
 public:
  static base::Result<std::unique_ptr<RealPeer>> Open(PeerHost host, RealPeerOptions options);
  ~RealPeer() override;
  RealPeer(const RealPeer&) = delete;
  RealPeer& operator=(const RealPeer&) = delete;

  base::Result<void> Start() override;
  void BeginDrain(base::Task done) override;
  void Stop(base::Task done) override;
  void Renew(const std::shared_ptr<const PeerFiles>& files, Done done) override;
  void JoinChannel(base::Bytes block, Joined done) override;
  void JoinBySnapshot(std::string folder, Joined done) override;
  void LeaveChannel(const std::string& channel, Done done) override;
  std::vector<std::string> Channels() const override;
  const std::map<std::string, base::Error>& StoppedChannels() const override;
  std::optional<std::uint64_t> Height(const std::string& channel) override;
  // The block has its validation codes and commit hash if the node knows them.
  base::Handle ReadBlock(const std::string& channel, std::uint64_t number, BlockRead done) override;
  const base::Endpoint& endpoint() const override { return endpoint_; }
  base::Metrics& metrics() override { return metrics_; }

  // Stops the peer as if its process had died. It cancels the callback of BeginDrain. Start may follow.
  void Kill();

  // Leaves a channel at once, and blocks on the disk.
  base::Result<void> LeaveChannel(const std::string& channel);
  // Returns whether the peer has the channel in any state: running, opening, stopped, paused or left out.
  bool HasChannel(const std::string& channel) const;
  // Lists the joined channels whose ledgers are still being opened, in order of name. Each starts when its ledger is
  // open.
  std::vector<std::string> OpeningChannels() const;
  // Calls `done` once, in a later event, when OpeningChannels is empty.
  void WhenOpen(base::Task done);
  // Lists the channels that were left out when a Fabric peer's data was taken over, each with the reason and the
  // remedy. Joining a channel takes it off the list, and so does LeaveChannel.
  const std::map<std::string, std::string>& LeftOutChannels() const;
  // Lists the channels that `grapevine node pause` keeps closed, in order of name.
  const std::vector<std::string>& PausedChannels() const;
  // Says why a channel whose ledger was rolled back keeps the peer from endorsing. Empty if it does not.
  std::string DescribeRollback(const std::string& channel) const { return client_joins_.resets().Describe(channel); }
  // Says why other members of a channel refuse this peer's certificates under the channel's current configuration.
  std::vector<std::string> CertificateWarnings(const std::string& channel) const;
  // Says which folders should have been deleted at the start, and could not be.
  const std::vector<std::string>& leftovers() const { return data_->leftovers(); }
  // These return null unless the channel is joined. The ledger is valid until the channel is left.
  ledger::Ledger* FindLedger(const std::string& channel);
  msp::ChannelConfigPtr FindConfig(const std::string& channel) const;

  // Switches to renewed certificates and keys. A new TLS certificate is used for connections from now on. A new
  // enrolment certificate, or any other change in the MSP folder, means a new identity: the node is replaced, as if the
  // peer had restarted instantly. A new key without its certificate, or the reverse, changes nothing yet. After an
  // error everything stays as it was.
  base::Result<void> Reload(PeerFiles files);
  // Works like Reload, without disturbing applications. Before the node is replaced, proposals and gateway calls in
  // progress get time to finish. New ones wait for the new node, and chaincodes keep running. `done` runs once, in a
  // later event, unless Stop, Kill or another Renew is called before the files are in use.
  void Renew(PeerFiles files, Done done);
  // Does in advance the work for which Reload would block on the disk or on a PKCS #11 token. Inside `done`, neither
  // ReadValidPeerFiles nor Reload nor Renew waits for the token. `done` runs once, in a later event. Reload may be
  // called even after an error.
  void PrepareReload(Done done);
  // Returns when an enrolment certificate that is present but not yet valid becomes valid, if there is one. Reload
  // switches to it from then on.
  const std::optional<base::WallTime>& next_identity_from() const { return next_identity_from_; }

  // The next five methods let a caller copy or replace the data of a running peer, while its clients stay connected and
  // its chaincodes keep running. Call them in this order.
  //
  // Makes new proposals and gateway calls wait. `idle` runs once, in a later event, when those in progress have
  // finished or their grace period is over.
  void HoldCalls(base::Task idle);
  // Stops the node. The caller must then run the loop until all worker jobs have completed.
  void Suspend();
  // Closes the stores, and blocks on the disk. The loop must not run again until Resume has succeeded or the peer is
  // destroyed.
  void CloseDataFolder();
  base::Result<void> Resume();
  void ReleaseCalls();
  // Returns the chaincodes' streams; null unless the peer is started.
  chaincode::Chaincodes* running_chaincodes() { return chaincodes_.get(); }

  bool running() const;
  ChaincodeHost& chaincode_host() { return *chaincode_host_; }
  // Returns null unless the peer is running. Reload may replace the node.
  node::Incarnation* node();
  // These return the channels in which the node takes part, and nothing while the peer is not running. A result is
  // valid until its channel is left or the node is replaced.
  node::Channel* FindChannel(const std::string& channel) const;
  std::vector<node::Channel*> ActiveChannels() const;
  // Returns null unless the channel serves applications.
  const node::ChannelChaincodes* FindChaincodes(const std::string& channel) const;
  // Returns what this peer executes in the channel, or null if that is not known.
  const node::InvocableChaincodes* FindInvocable(const std::string& channel) const;
  // Returns the endpoint that is published to other organisations. It is empty if the peer is hidden from them or is
  // not running.
  base::Endpoint external_endpoint() const;
  const config::Configuration& configuration() const { return configuration_; }
  const msp::LocalMsp& identity() const { return *local_; }
  // Returns the TLS certificates and authorities in use. They are empty if TLS is off.
  const TlsMaterial& tls() const { return files_.tls; }
  // Returns the monitor of the certificates' expiry.
  const CertificateWatch& certificates() const { return certificates_; }
  // Says why keys in a token cannot sign at present; the text is empty if they can, or if there is no token.
  std::string token_trouble() const;
  // Lists the stores that cannot be written, and the damage that is not repaired yet.
  std::vector<node::FailedCheck> StoreTroubles() const;
  // Returns null unless the data folder is open and shared with a Fabric peer.
  const FabricErasureWatch* fabric_erasure() const { return fabric_erasure_.get(); }
  const wire::PkiId& pki_id() const { return pki_id_; }
  // Returns null while the peer does not listen. CheckReadiness in operations_peer.h uses it.
  PeerReadiness* readiness();
  // Returns null unless the peer is running. CheckHealth in operations_peer.h uses it.
  const Declarations* declarations() const;

 private:
  // The state of a Renew, from closing the two call gates until both are open again.
  struct Renewal {
    std::map<std::string, std::size_t> known;  // the result of FindKnown before the node was replaced
    base::Handle chaincodes;                   // keeps them running
    bool is_draining = false;                  // The new files are not in use yet.
    bool is_serving = false;                   // Only the gateway's Endorse calls still wait.
    base::Handle look{};
  };

  RealPeer(PeerHost host, RealPeerOptions options);
  // Runs a disk job on a worker, and then passes its result to `then`. It cannot be cancelled by the caller.
  template <typename Job, typename Then>
  void Run(Job job, Then then) {
    workers_.Run(base::WorkKind::kDisk, std::move(job), lifetime_.Guard(std::move(then))).Detach();
  }
  base::Environment MakeEnvironment();
  base::Result<void> Open();
  base::Result<void> OpenDataFolder();
  base::Result<void> OpenChannels();
  base::Result<std::optional<msp::LocalMsp>> FindNewIdentity(const PeerFiles& files);
  base::Result<void> TakeFiles(PeerFiles files, std::optional<msp::LocalMsp> identity);
  base::Result<void> TakeUp(PeerFiles files, std::optional<msp::LocalMsp> identity);
  // Counts the other peers of each channel whose chaincodes the node knows.
  std::map<std::string, std::size_t> FindKnown() const;
  void AwaitSuccessor(base::SteadyTime since);
  void EndRenewal();
  void SuperviseStores();
  void OpenPrivateData();
  base::Result<void> Listen();
  base::Result<void> StartNode();
  node::NodeSetup MakeNodeSetup();
  void AddFaults(node::HostCondition& condition) const;
  void StopNode();
  void PersistIncarnation();
  void UseStoredMembers(membership::MembershipConfig& config);
  void UseStoredChannels(channel::GossipConfig& config);
  void ReserveIncarnation(Done done);

  node::NodeConfig MakeNodeConfig(std::uint64_t last_incarnation) const;

  PeerHost host_;
  config::Configuration configuration_;
  PeerFiles files_;
  RealPeerHooks hooks_;
  base::Metrics metrics_;
  base::Random random_;
  base::Logger log_;
  const bool opens_in_background_;
  PeerTls tls_;
  std::optional<msp::LocalMsp> local_;
  std::optional<base::WallTime> next_identity_from_;
  wire::PkiId pki_id_;
  base::Endpoint listening_;  // with the real port; the same after a restart
  base::Endpoint endpoint_;
  base::Endpoint external_endpoint_;  // published while the peer is listed
  std::unique_ptr<datafolder::DataFolder> data_;
  datafolder::SnapshotStore snapshots_{host_.files, configuration_};
  TrackedWorkers workers_;  // its jobs use the data folder and the snapshots
  std::unique_ptr<PrivateStoreUpkeep> private_upkeep_;
  std::unique_ptr<FabricErasureWatch> fabric_erasure_;
  CertificateWatch certificates_{MakeEnvironment()};
  std::unique_ptr<TokenWork> token_work_;  // null unless keys are in a token
  std::unique_ptr<node::PeerCore> core_;
  base::Handle store_reports_;
  std::unique_ptr<ChaincodeHost> chaincode_host_;
  ClientJoins client_joins_{host_.loop, *this, log_};

  std::unique_ptr<chaincode::Chaincodes> chaincodes_;  // They outlive the replacement of the node.
  std::shared_ptr<rpc::WindowBudget> window_budget_;   // shared by all connections
  std::unique_ptr<rpc::GrpcServer> server_;
  std::unique_ptr<base::Server> logged_server_;  // All services get their calls through it.
  std::optional<Renewal> renewal_;
  base::Handle held_chaincodes_;  // keeps them running while calls are held
  std::unique_ptr<rpc::GrpcTransport> transport_;
  std::unique_ptr<OrdererDialer> orderers_;
  std::unique_ptr<msp::MspMessageCrypto> crypto_;
  base::Handle serving_;  // holds the parts of the core that use the server
  base::Handle membership_changes_;
  std::uint64_t durable_incarnation_ = 0;
  std::uint64_t reserved_incarnation_ = 0;            // stored in advance for the next node; 0 if there is none
  std::stop_source stop_;                             // cancels long jobs
  std::shared_ptr<const rpc::IoThreads> io_threads_;  // null: TLS and HTTP/2 run on the loop
  base::Lifetime lifetime_;
};

}  // namespace grapevine::runtime
