// A peer of the real world: sockets, TLS, X.509 identities and ledgers on disk around a node::Node.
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
#include "ledger/ledger.h"
#include "msp/channel_config.h"
#include "msp/msp_message_crypto.h"
#include "node/application_services.h"
#include "node/ledger_writer.h"
#include "node/node.h"
#include "node/orderer_services.h"
#include "rpc/client.h"
#include "rpc/server.h"
#include "runtime/call_gate.h"
#include "runtime/certificate_watch.h"
#include "runtime/client_joins.h"
#include "runtime/launching/chaincode_host.h"
#include "runtime/orderer_dialer.h"
#include "runtime/peer_files.h"
#include "runtime/peer_tls.h"
#include "runtime/platform/tracked_workers.h"
#include "runtime/storage/data_folder.h"
#include "runtime/storage/snapshot_ledger.h"
#include "runtime/storage/snapshot_maker.h"
#include "runtime/storage/stored_channel.h"

namespace grapevine::runtime {

class PeerChannels;
class TokenWork;

// What the peers of a process share; borrowed, and must outlive them.
struct PeerHost {
  base::IoLoop& loop;
  base::Workers& workers;
  base::FileSystem& files;
  base::LogSink& log;
};

// A channel's stores, as the hooks of a peer get them. They stay valid until the peer closes its data folder.
struct ChannelStorage {
  std::string channel;
  base::KeyValueIndex& private_data;
  ledger::BlockReader blocks;
  std::stop_token stop;  // It is requested when the peer is destroyed.
};

// Callbacks for demos, tests and shared folders. All optional; called on the executor unless they say otherwise.
struct PeerHooks {
  // Puts something between the node and the network. What is returned must live until the peer is stopped.
  std::function<node::NodeParts(node::NodeParts)> network;
  // Changes what a channel's configuration says: a recorded network runs at other addresses than it names.
  std::function<void(const std::string& channel, node::AppliedConfiguration&)> configuration;
  // The block is durable. May leave channels, but not stop or destroy the peer.
  std::function<void(const std::string& channel, std::uint64_t number)> committed;
  // Changes how the node works, as times that no test waits for.
  std::function<void(node::NodeConfig&)> node_config = {};
  // Runs on a worker when a channel is joined, once its ledger has begun. An error fails the join.
  std::function<base::Result<void>(const ChannelStorage&)> joining = {};
  // Returns the index through which the channel uses its private data. It must live as long as this hook.
  std::function<base::KeyValueIndex*(const ChannelStorage&)> private_data = {};
  // These change how chaincodes are run and how applications are served, as a development network does to observe them.
  std::function<void(chaincode::ChaincodeConfig&)> chaincode_config = {};
  std::function<void(node::MoreServices&)> services_config = {};
  // Returns a server that stands between the peer's and its services for applications. The peer owns it while it
  // listens, also while it replaces those services.
  std::function<std::unique_ptr<base::Server>(base::Server&)> application_server = {};
};

struct PeerOptions {
  // Has passed config::Check. Port 0 in listen_address: any; port 0 in the gossip endpoints: the one listened on.
  config::Configuration configuration;
  PeerFiles files;
  PeerHooks hooks;
  std::string log_name = "gossip";    // the root of its loggers (base::Logger::Renamed)
  std::optional<std::uint64_t> seed;  // seeds its randomness; nothing: the operating system's
  // Open waits neither for the ledgers, so that each channel is joined when its own is open (OpeningChannels), nor for
  // the store of private data.
  bool opens_in_background = false;
};

// One executor, the loop's. Several peers of a process share a loop and workers; each has its own data folder, port,
// metrics and randomness. Destroying it is a crash of the peer: nothing is said to anybody, and the ledgers are intact.
class Peer {
 public:
  using Joined = std::move_only_function<void(base::Result<std::string> channel)>;
  using Done = std::move_only_function<void(base::Result<void>)>;

  // Opens the data folder with the ledgers of all channels joined earlier, and the port; blocks on the disk. Errors
  // name the key, file or folder, and what would be right.
  static base::Result<std::unique_ptr<Peer>> Open(PeerHost host, PeerOptions options);
  ~Peer();
  Peer(const Peer&) = delete;
  Peer& operator=(const Peer&) = delete;

  // Takes part in gossip and in every channel; again after Stop or Kill, at the same address.
  base::Result<void> Start();
  // Ends streams and connections in good order, then calls `done`; the ledgers stay open.
  void Stop(base::Task done);
  // Stops the peer as if its process had died.
  void Kill();

  // Takes part in the channel that begins with `block`: a serialised configuration block, given by an administrator and
  // trusted. The genesis block, which need not know this peer's organisation, or a later one that does, before which
  // the ledger is empty. A channel that was left goes on with its ledger. `done` runs once, as an event
  // of its own, with the channel's name; kInvalid if the block is none of these or if the peer is in the channel
  // already.
  void JoinChannel(base::Bytes block, Joined done);
  // Joins a channel by the snapshot in a folder, made by a Fabric peer or this one. The ledger begins behind its last
  // block, and the folder is not needed afterwards. Takes long. kInvalid also if there is another ledger of the
  // channel.
  void JoinBySnapshot(std::string folder, Joined done);
  // Tells the others; the ledger stays on the disk, and a restart does not join again. kNotFound if not joined.
  base::Result<void> LeaveChannel(const std::string& channel);
  // Leaves a channel without blocking on the disk. `done` runs once, as an event of its own.
  void LeaveChannel(const std::string& channel, Done done);
  // Joined and running, in order of name.
  std::vector<std::string> Channels() const;
  // Joined too, but the peer takes no part in them and trusts nobody through them: why, and what would help. A restart
  // tries again, and so does JoinChannel. Leaving them is possible.
  const std::map<std::string, base::Error>& StoppedChannels() const;
  // Joined too, but their ledgers are not open yet: the peer takes part in each as soon as that is done. In order of
  // name.
  std::vector<std::string> OpeningChannels() const;
  // `done` runs once, as an event of its own, when there is none of them any more.
  void WhenOpen(base::Task done);
  // Lists the channels of the Fabric peer that the take-over has left out, each with the reason and the remedy. Joining
  // a channel takes it off the list, and so does LeaveChannel.
  const std::map<std::string, std::string>& LeftOutChannels() const;
  // Lists the channels that `grapevine node pause` keeps closed, in order of name.
  const std::vector<std::string>& PausedChannels() const;
  // Says why a channel whose ledger was rolled back keeps the peer from endorsing. Empty if it does not.
  std::string DescribeRollback(const std::string& channel) const { return client_joins_.resets().Describe(channel); }
  // Says why other members of a channel refuse the peer's certificates, by the channel's configuration in force.
  std::vector<std::string> CertificateWarnings(const std::string& channel) const;
  // Says which folders should have been deleted at the start, and could not be.
  const std::vector<std::string>& leftovers() const { return data_->leftovers(); }
  // Null unless joined. Valid until the channel is left.
  ledger::Ledger* FindLedger(const std::string& channel);
  msp::ChannelConfigPtr FindConfig(const std::string& channel) const;

  // Renewed certificates and keys. A TLS certificate serves the connections made from now on. A new enrolment
  // certificate, or another change in the MSP folder, is another identity: the node within is built anew, as by a
  // restart of the peer that takes no time. A key or a certificate that is there alone, without the other one, changes
  // nothing yet. On an error everything stays as it was.
  base::Result<void> Reload(PeerFiles files);
  // Reloads without disturbing applications: before the node is built anew, proposals and gateway calls in work get
  // time to end, new ones wait for the new node, and chaincodes keep running. `done` runs once, as an event of its own,
  // unless Stop, Kill or a later Renew comes before the files are taken up.
  void Renew(PeerFiles files, Done done);
  // Does beforehand what Reload would wait for on the disk and on a token: within `done`, neither LoadPeerFiles nor
  // Reload nor Renew waits for a token. `done` runs once, as an event of its own; after an error Reload can be called
  // all the same.
  void PrepareReload(Done done);
  // When a certificate that is there already begins to be valid, which Reload then takes up. Nothing if there is none.
  const std::optional<base::WallTime>& next_identity_from() const { return next_identity_from_; }

  // These let a caller copy or replace the data of a running peer, whose clients stay connected and whose chaincodes
  // keep running. The caller takes them in this order.
  // New proposals and gateway calls wait. `idle` runs once, as an event, when those in work have ended or had their
  // time.
  void HoldCalls(base::Task idle);
  // Stops the node within. The caller then lets the loop turn until the workers have reported all jobs.
  void Suspend();
  // Blocks on the disk. The loop must not turn until Resume has succeeded, or the peer is destroyed.
  void CloseDataFolder();
  base::Result<void> Resume();
  void ReleaseCalls();
  // Returns the chaincodes' streams; null unless the peer is started.
  chaincode::Chaincodes* running_chaincodes() { return chaincodes_.get(); }

  bool running() const { return node_ != nullptr; }
  ChaincodeHost& chaincode_host() { return *chaincode_host_; }
  // Null unless running; another one after Reload.
  node::Node* node() { return node_.get(); }
  // Where peers of the own organisation reach it, with the real port.
  const base::Endpoint& endpoint() const { return endpoint_; }
  // Where those of other organisations do, as it is published; empty: hidden from them, or not running.
  base::Endpoint external_endpoint() const;
  const config::Configuration& configuration() const { return configuration_; }
  const msp::LocalMsp& identity() const { return *local_; }
  // Certificates and authorities in use; TLS off: empty.
  const TlsMaterial& tls() const { return files_.tls; }
  // When they expire.
  const CertificateWatch& certificates() const { return certificates_; }
  // Says why keys in a token cannot sign at present; the text is empty if they can, or if there is no token.
  std::string token_trouble() const;
  const wire::PkiId& pki_id() const { return pki_id_; }
  // Null unless running, or if no chaincode is executed here.
  const node::ChaincodeSupport* chaincodes() const { return services_ ? services_->chaincodes() : nullptr; }
  base::Metrics& metrics() { return metrics_; }

 private:
  // Lasts from closing the gates to opening both.
  struct Renewal {
    std::map<std::string, std::size_t> known;  // FindKnown before the node was replaced
    base::Handle chaincodes;                   // keeps them running
    bool is_draining = false;                  // the files are not taken up yet
    bool is_serving = false;                   // only the gateway's Endorse still waits
    base::Handle look{};
  };

  Peer(PeerHost host, PeerOptions options);
  // Runs a job on the disk, then done(its result), even if the caller stops waiting.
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
  void OpenPrivateData();
  void CheckPrivateData(const base::Result<std::string>& opened);
  base::Result<void> Listen();
  base::Result<void> StartNode();
  std::unique_ptr<node::ApplicationServices> MakeServices();
  std::unique_ptr<node::OrdererServices> MakeRelay();
  void StopNode();
  void PersistIncarnation();
  void UseStoredMembers(membership::MembershipConfig& config);
  void ReserveIncarnation(Done done);

  node::NodeConfig MakeNodeConfig(std::uint64_t last_incarnation) const;

  PeerHost host_;
  config::Configuration configuration_;
  PeerFiles files_;
  PeerHooks hooks_;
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
  std::unique_ptr<DataFolder> data_;
  SnapshotStore snapshots_{host_.files, configuration_};
  TrackedWorkers workers_;  // its jobs use the data folder and the snapshots
  CertificateWatch certificates_{MakeEnvironment()};
  std::unique_ptr<TokenWork> token_work_;  // null unless keys are in a token
  std::unique_ptr<PeerChannels> channels_;
  std::unique_ptr<ChaincodeHost> chaincode_host_;
  ClientJoins client_joins_{host_.loop, *this, log_};

  std::unique_ptr<chaincode::Chaincodes> chaincodes_;  // outlive a node that is built anew
  std::shared_ptr<rpc::WindowBudget> window_budget_;   // shared by all connections
  std::unique_ptr<rpc::GrpcServer> server_;
  std::unique_ptr<base::Server> logged_server_;  // All services get their calls through it.
  // Both stand between the server and the services for applications. The gateway's Endorse waits at the outer one.
  std::unique_ptr<CallGate> endorse_gate_;
  std::unique_ptr<CallGate> gate_;
  std::unique_ptr<base::Server> application_server_;  // null without its hook
  std::optional<Renewal> renewal_;
  base::Handle held_chaincodes_;  // keeps them running while calls are held
  std::unique_ptr<rpc::GrpcTransport> transport_;
  std::unique_ptr<OrdererDialer> orderers_;
  std::unique_ptr<msp::MspMessageCrypto> crypto_;
  std::unique_ptr<node::ApplicationServices> services_;  // null: transactions are not judged
  std::unique_ptr<node::OrdererServices> relay_;
  std::unique_ptr<node::Node> node_;
  base::Handle membership_changes_;
  std::uint64_t durable_incarnation_ = 0;
  std::uint64_t reserved_incarnation_ = 0;  // the next node's: durable, and not used yet; 0: none
  std::stop_source stop_;                   // cancels long jobs
  base::Lifetime lifetime_;
};

}  // namespace grapevine::runtime
