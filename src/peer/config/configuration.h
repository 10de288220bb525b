// The configuration of a peer: one typed value for each key of Fabric's core.yaml that Grapevine uses.
//
// Get it from ReadConfiguration (reader.h) or fill it in code, then call Check (check.h) to find invalid values. It is
// a plain value that may be copied to any thread. The initialisers here and in its sections are the defaults of every
// peer, however it is configured. docs/reference/configuration.md explains each key.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/executor.h"
#include "base/settings.h"
#include "base/transport.h"
#include "chaincode/config.h"
#include "delivery/config.h"
#include "election/config.h"
#include "privatestore/config.h"
#include "statetransfer/config.h"

namespace grapevine::config {

using namespace std::chrono_literals;  // NOLINT: 5s in the defaults below

// These sections are declared by the libraries that read them, or by `base` if several do.
using base::GossipKeys;
using base::KeepaliveConfig;
using base::ServiceLimits;
using chaincode::ChaincodeConfig;
using chaincode::ExternalBuilder;
using chaincode::kDevelopmentMode;
using chaincode::SystemChaincodeKeys;
using delivery::AddressOverride;
using delivery::DeliverClientConfig;
using delivery::DelivererPolicy;
using election::ElectionConfig;
using privatestore::PrivateDataConfig;
using statetransfer::StateTransferConfig;

// Whether and how transactions are validated.
struct ValidationConfig {
  bool enabled = true;
  std::string state_database = "goleveldb";  // or CouchDB: what all peers of the channels have

  friend bool operator==(const ValidationConfig&, const ValidationConfig&) = default;
};

// vm.docker.hostConfig.*: the limits and the network of a chaincode's container, as Docker's HostConfig has them. Zero
// or empty leaves the choice to Docker.
struct DockerHostConfig {
  std::string network_mode = "host";
  std::vector<std::string> dns;
  std::vector<std::string> dns_search;
  std::vector<std::string> extra_hosts;
  std::vector<std::string> cap_add;
  std::vector<std::string> cap_drop;
  std::vector<std::string> security_options;
  std::string ipc_mode;
  std::string pid_mode;
  std::string uts_mode;
  bool readonly_rootfs = false;
  std::string log_driver;
  std::map<std::string, std::string> log_options;
  std::string cgroup_parent;
  std::int64_t memory_bytes = 0;
  std::int64_t memory_swap_bytes = 0;
  std::int64_t memory_swappiness = 0;
  bool oom_kill_disable = false;
  std::int64_t cpu_shares = 0;
  std::int64_t cpu_period = 0;
  std::int64_t cpu_quota = 0;
  std::string cpuset_cpus;
  std::string cpuset_mems;
  std::int64_t blkio_weight = 0;

  friend bool operator==(const DockerHostConfig&, const DockerHostConfig&) = default;
};

// How Docker builds and runs the chaincodes that no external builder takes. Images and log settings default to those of
// Fabric's sample file.
struct DockerConfig {
  std::string endpoint;    // empty: Docker is not used
  std::string network_id;  // peer.networkId, with which the names of images and containers begin
  bool tls_enabled = false;
  std::string tls_ca_file;
  std::string tls_cert_file;
  std::string tls_key_file;
  bool attach_stdout = false;
  DockerHostConfig host;
  std::string builder_image = "$(DOCKER_NS)/fabric-ccenv:$(TWO_DIGIT_VERSION)";
  std::string golang_image = "$(DOCKER_NS)/fabric-baseos:$(TWO_DIGIT_VERSION)";
  std::string java_image = "$(DOCKER_NS)/fabric-javaenv:2.5";
  std::string node_image = "$(DOCKER_NS)/fabric-nodeenv:2.5";
  std::string fabric_version;  // fills the names of images; empty: a release whose images Docker has
  bool pull = false;
  bool dynamic_link = false;
  base::Duration build_timeout = 5min;
  std::vector<std::string> go_variables;  // GOPROXY and GOSUMDB of the peer's environment, as NAME=VALUE
  std::string log_level = "info";
  std::string shim_log_level = "warning";
  std::string log_format;

  friend bool operator==(const DockerConfig&, const DockerConfig&) = default;
};

// Certificates and keys of one listening address; paths are those of the file system, PEM.
struct TlsConfig {
  bool enabled = false;
  bool client_auth_required = false;
  std::string cert_file;
  std::string key_file;
  std::string root_cert_file;
  std::vector<std::string> client_root_ca_files;
  std::string client_cert_file;  // peer.tls only: as client; empty: cert_file
  std::string client_key_file;

  friend bool operator==(const TlsConfig&, const TlsConfig&) = default;
};

// metrics.statsd.*: defaults are those of Fabric's sample file.
struct StatsdConfig {
  std::string network = "udp";  // or tcp
  base::Endpoint address = "127.0.0.1:8125";
  base::Duration write_interval = 10s;
  std::string prefix;

  friend bool operator==(const StatsdConfig&, const StatsdConfig&) = default;
};

// operations.*, metrics.*
struct OperationsConfig {
  base::Endpoint listen_address;  // empty: no operations endpoint
  TlsConfig tls;
  std::string metrics_provider = "disabled";  // prometheus, statsd, or disabled
  StatsdConfig statsd;
  bool trust_all_hosts = false;  // without TLS, other machines may use /logspec and the page, too

  friend bool operator==(const OperationsConfig&, const OperationsConfig&) = default;
};

// The keys peer.discovery.*, which say what applications may ask about other peers. The defaults are those of Fabric's
// sample file.
struct DiscoveryKeys {
  bool enabled = true;
  bool org_members_allowed = false;

  friend bool operator==(const DiscoveryKeys&, const DiscoveryKeys&) = default;
};

// The variables HTTPS_PROXY and NO_PROXY (docs/reference/configuration.md#proxies). If they are empty, no proxy is
// used.
struct ProxyVariables {
  std::string https_proxy;
  std::string no_proxy;

  friend bool operator==(const ProxyVariables&, const ProxyVariables&) = default;
};

// The keys peer.BCCSP.PKCS11.*, which name the token (HSM) that holds the private keys (docs/operate/hsm.md).
struct Pkcs11Keys {
  std::string library;
  std::string label;
  std::string pin;  // must never be shown
  std::string alt_id;
  std::map<std::string, std::string> key_ids;  // SKI in lower-case hex -> CKA_ID
  base::Duration timeout = 5s;                 // grapevine.token.timeout
  base::Duration connect_timeout = 60s;        // grapevine.token.connectTimeout

  friend bool operator==(const Pkcs11Keys&, const Pkcs11Keys&) = default;
};

// An entry of grapevine.channels. It has one source: a block, a snapshot or orderers.
struct DeclaredChannel {
  std::string name;
  std::string block{};                     // a file
  std::string snapshot{};                  // a folder
  std::vector<base::Endpoint> orderers{};  // These are asked for the genesis block.
  std::string ca_certs_file{};             // their TLS CAs; if this is empty, the system's are trusted

  friend bool operator==(const DeclaredChannel&, const DeclaredChannel&) = default;
};

// An entry of grapevine.chaincodes: a package's file, or a service from which the peer derives a package.
struct DeclaredChaincode {
  std::string package{};
  std::string label{};
  base::Endpoint address{};

  friend bool operator==(const DeclaredChaincode&, const DeclaredChaincode&) = default;
};

// grapevine.blocks
struct BlockFilesConfig {
  bool compress = false;
  std::uint64_t file_kilobytes = 0;     // 0: the ledger's own limit
  base::Duration scrub_interval = 24h;  // 0: no scrub

  friend bool operator==(const BlockFilesConfig&, const BlockFilesConfig&) = default;
};

struct Configuration {
  // These say who the peer is.
  std::string id;                   // peer.id, for logs
  std::string organization;         // peer.localMspId
  std::string msp_folder;           // peer.mspConfigPath
  std::string key_provider = "SW";  // peer.BCCSP.Default
  std::string key_store_folder;     // If this is empty, it is `keystore` below msp_folder.
  Pkcs11Keys pkcs11;

  // These say where and how it stores its data.
  std::string data_folder;          // peer.fileSystemPath: the ledgers and all other persistent data
  bool shares_data_folder = false;  // grapevine.sharedDataFolder
  std::string shared_folder;        // peer.fileSystemPath, if data_folder has become a subfolder of it
  std::string snapshots_folder;     // ledger.snapshots.rootDir; SnapshotsFolder has the default
  BlockFilesConfig blocks;
  ValidationConfig validation;
  bool history_enabled = true;  // ledger.history.enableHistoryDatabase
  std::vector<DeclaredChannel> declared_channels;

  // These size it for its machine.
  std::uint64_t processors = 0;              // grapevine.processors; 0: as many as the process can use
  std::uint64_t io_threads = 0;              // grapevine.ioThreads; 0: TLS and HTTP/2 run on the event loop
  std::uint64_t memory_megabytes = 0;        // grapevine.memoryMegabytes; 0: see node::MemoryBudget
  std::uint64_t container_memory_bytes = 0;  // no key: `node start` sets it to the control groups' limit
  std::uint64_t storage_megabytes = 64;      // grapevine.storage.memoryMegabytes

  // These concern its connections.
  base::Endpoint listen_address;  // peer.listenAddress
  base::Endpoint address;         // peer.address
  bool address_auto_detect = false;
  base::Duration connection_timeout = base::kDefaultConnectionTimeout;  // bounds the handshake with a client
  base::Duration max_connection_age = 0s;                               // grapevine.maxConnectionAge; 0: unlimited
  std::uint64_t max_receive_bytes = base::kDefaultMessageBytes;         // the largest message
  std::uint64_t max_send_bytes = base::kDefaultMessageBytes;
  std::int64_t max_concurrent_streams = base::kDefaultConcurrentStreams;  // see StreamsPerConnection
  TlsConfig tls;
  KeepaliveConfig keepalive;
  ProxyVariables proxy;

  // These say how it gets blocks and private data. DeriveLeaderDefaults has the rule for the two flags.
  GossipKeys gossip;
  ElectionConfig election{.org_leader = base::DerivedFlag::Unset(true)};
  DeliverClientConfig deliver{.block_gossip_enabled = base::DerivedFlag::Unset(false)};
  StateTransferConfig state;
  PrivateDataConfig private_data;

  // These concern its services for applications and other peers.
  base::Duration authentication_time_window = base::kDefaultTimeWindow;
  bool checks_proposal_times = true;  // no key: a development network lets its tests choose any time
  bool has_expiration_check = true;   // false if peer.handlers.authFilters names other filters only
  bool ignores_plugins = false;       // grapevine.ignorePlugins
  ServiceLimits limits;
  DiscoveryKeys discovery;
  bool always_listed = false;   // grapevine.discovery.alwaysListed
  bool gateway_enabled = true;  // see ServesGateway
  base::Duration gateway_endorsement_timeout = base::kDefaultEndorsementTimeout;
  base::Duration gateway_broadcast_timeout = base::kDefaultBroadcastTimeout;
  base::Duration gateway_dial_timeout = base::kDefaultGatewayDialTimeout;
  bool relay_enabled = false;  // grapevine.relay.enabled

  // These concern its chaincodes.
  ChaincodeConfig chaincode;
  std::uint64_t chaincode_keepalive_seconds = 0;  // 0: no keepalive messages
  SystemChaincodeKeys system_chaincodes;
  DockerConfig docker;
  std::vector<DeclaredChaincode> declared_chaincodes;

  // These concern its operator.
  OperationsConfig operations;
  std::string admin_socket;           // grapevine.admin.socket
  base::Duration drain_delay = 0s;    // grapevine.drain.delay
  base::Duration drain_timeout = 5s;  // grapevine.drain.timeout
  bool allows_core_dumps = false;     // grapevine.coreDumps

  friend bool operator==(const Configuration&, const Configuration&) = default;
};

// Returns whether private keys are in a PKCS #11 token.
inline bool UsesToken(const Configuration& configuration) { return configuration.key_provider == "PKCS11"; }

// Returns whether discovery may ever list the peer. Unless it is forced to, it does not list a peer without validation,
// which never knows which transactions are valid.
inline bool MayBeListed(const Configuration& configuration) {
  return configuration.always_listed || configuration.validation.enabled;
}

// Returns whether the peer serves the gateway. As in Fabric, the gateway requires discovery.
inline bool ServesGateway(const Configuration& configuration) {
  return configuration.gateway_enabled && configuration.discovery.enabled;
}

// Gives orgLeader and blockGossipEnabled their defaults, unless they are set. Reading, checking and opening a peer do
// this by themselves. A peer without elections pulls its own blocks. It pushes them only if its settings make it a
// leader, as Fabric's peer does, because then followers may depend on it.
inline void DeriveLeaderDefaults(Configuration& configuration) {
  ElectionConfig& election = configuration.election;
  election.org_leader.Derive(!election.use_leader_election);
  configuration.deliver.block_gossip_enabled.Derive(election.use_leader_election ||
                                                    (election.org_leader.is_set() && election.org_leader));
}

// Returns how far a proposal's timestamp may be from this peer's clock. Zero means that there is no limit.
inline base::Duration ProposalTimeWindow(const Configuration& configuration) {
  return configuration.checks_proposal_times ? configuration.authentication_time_window : base::Duration::zero();
}

// Returns how many streams a client may have open on one connection. As in Fabric, 0 stands for 2500.
inline std::uint32_t StreamsPerConnection(const Configuration& configuration) {
  constexpr std::uint32_t kStreamsOfFabric = 2500;
  const std::int64_t streams = configuration.max_concurrent_streams;
  return streams == 0 ? kStreamsOfFabric : static_cast<std::uint32_t>(streams);
}

// Returns the size of gossip's answers, which fit the limits of another peer with the same configuration.
inline std::uint64_t GossipAnswerBytes(const Configuration& configuration) {
  return base::AnswerBytes(std::min(configuration.max_receive_bytes, configuration.max_send_bytes));
}

// Returns the folder into which channel snapshots are written.
inline std::string SnapshotsFolder(const Configuration& configuration) {
  const std::string& folder = configuration.snapshots_folder;
  return folder.empty() ? configuration.data_folder + "/snapshots" : folder;
}

}  // namespace grapevine::config
