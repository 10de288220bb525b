// The settings of a peer's parts besides gossip itself, with their defaults. They are plain values.
// docs/reference/configuration.md has the key of each member.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/executor.h"
#include "base/transport.h"
#include "delivery/config.h"
#include "election/config.h"
#include "statetransfer/config.h"

namespace grapevine::config {

using namespace std::chrono_literals;  // NOLINT: 5s in the defaults below

using delivery::AddressOverride;
using delivery::DeliverClientConfig;
using delivery::DelivererPolicy;
using election::ElectionConfig;
using statetransfer::StateTransferConfig;

// Private data settings under Fabric's names. The batch and the interval have no effect.
struct PrivateDataConfig {
  base::Duration pull_retry_threshold = 1min;
  std::uint64_t transient_store_blocks = 20000;
  base::Duration push_ack_timeout = 3s;
  std::uint64_t btl_pull_margin_blocks = 0;
  std::uint64_t reconcile_batch_blocks = 10;
  base::Duration reconcile_sleep_interval = 1min;
  bool reconciliation_enabled = true;
  bool skip_pulling_invalid_transactions = false;
  std::uint64_t implicit_required_peers = 0;
  std::uint64_t implicit_max_peers = 1;
  bool logs_purged_keys = false;              // ledger.pvtdataStore.purgedKeyAuditLogging
  base::Duration erase_expired_within = 1h;   // grapevine.privateData.eraseExpiredWithin
  std::string incomplete_queries = "refuse";  // grapevine.privateData.incompleteQueries

  friend bool operator==(const PrivateDataConfig&, const PrivateDataConfig&) = default;
};

// Whether and how transactions are judged.
struct ValidationConfig {
  bool enabled = true;
  std::string state_database = "goleveldb";  // or CouchDB: what all peers of the channels have

  friend bool operator==(const ValidationConfig&, const ValidationConfig&) = default;
};

// Programs of an administrator that build and start chaincodes: detect, build, release and run in `path`/bin.
struct ExternalBuilder {
  std::string name;
  std::string path;
  std::vector<std::string> variables;  // names of the peer's variables that they get

  friend bool operator==(const ExternalBuilder&, const ExternalBuilder&) = default;
};

// The value of chaincode.mode with which chaincodes are started by their developer.
inline constexpr char kDevelopmentMode[] = "dev";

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

// How chaincodes are built, started and used.
struct ChaincodeConfig {
  std::string mode = "net";  // or kDevelopmentMode
  base::Duration execute_timeout = 30s;
  base::Duration startup_timeout = 5min;
  std::uint64_t total_query_limit = 100'000;  // rows of a query
  bool accepts_short_histories = false;       // grapevine.acceptShortHistories
  // Fabric's peers have a cache of this size for CouchDB's values.
  std::uint64_t cache_megabytes = 64;
  bool use_write_batch = false;
  std::uint64_t max_write_batch = 1000;
  bool use_read_batch = false;
  std::uint64_t max_read_batch = 1000;
  // The variable CHAINCODE_AS_A_SERVICE_BUILDER_CONFIG: for places in connection.json, as {{.peername}}.
  std::string service_values{};
  std::vector<ExternalBuilder> builders{};  // asked in this order
  // The address at which the peer listens for chaincodes, and the one that chaincodes dial. Empty: derived from the
  // peer's own address.
  base::Endpoint listen_address{};
  base::Endpoint address{};

  friend bool operator==(const ChaincodeConfig&, const ChaincodeConfig&) = default;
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

// peer.limits.concurrency.*: calls and streams of applications that are served at a time. 0: any number.
struct ServiceLimits {
  std::uint64_t endorser = 2500;
  std::uint64_t deliver = 2500;
  std::uint64_t gateway = 500;
  // This limits chaincode event streams. The reader raises it to gatewayService, and makes it 0 if that is 0.
  std::uint64_t gateway_streams = 2500;

  friend bool operator==(const ServiceLimits&, const ServiceLimits&) = default;
};

// HTTP/2 pings: as client of other peers, as server, and as client of the ordering service.
struct KeepaliveConfig {
  base::Duration client_interval = 60s;
  base::Duration client_timeout = 20s;
  base::Duration server_interval = 7200s;
  base::Duration server_timeout = 20s;
  base::Duration server_min_interval = 60s;
  base::Duration deliver_interval = 60s;
  base::Duration deliver_timeout = 20s;

  friend bool operator==(const KeepaliveConfig&, const KeepaliveConfig&) = default;
};

}  // namespace grapevine::config
