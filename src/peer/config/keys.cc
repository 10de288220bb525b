#include "config/keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <type_traits>

#include "config/key_group.h"
#include "config/value.h"

namespace grapevine::config {
namespace {

using C = Configuration;
using G = GossipKeys;
using K = KeepaliveConfig;
using L = ServiceLimits;
using E = ElectionConfig;
using S = StateTransferConfig;
using P = PrivateDataConfig;
using V = ValidationConfig;
using H = ChaincodeConfig;
using X = DockerConfig;
using Y = DockerHostConfig;
using D = DeliverClientConfig;
using T = TlsConfig;
using O = OperationsConfig;
using N = StatsdConfig;
using Q = DiscoveryKeys;
using Z = SystemChaincodeKeys;
using enum ReadingRule;

// The member at the end of a path of pointers to members: At<&C::gossip, &G::pull_interval>(configuration).
template <auto... kPath>
auto& At(Configuration& configuration) {
  return (configuration.*....*kPath);
}

constexpr ConfigKey WithDefault(ConfigKey key, std::string_view text, void (*apply)(Configuration&)) {
  key.otherwise = {text, apply};
  return key;
}

constexpr ConfigKey WithNote(ConfigKey key, std::string_view note) {
  key.note = note;
  return key;
}

constexpr ConfigKey NegativeIsDefault(ConfigKey key) {
  key.negative_is_default = true;
  return key;
}

constexpr ConfigKey Path(ConfigKey key) {
  key.is_path = true;
  return key;
}

// Other values are errors, or else the default is used.
constexpr ConfigKey OneOf(ConfigKey key, Choices choices) {
  key.choices = choices;
  return key;
}

// Such a key has no member in Configuration, and decides how other keys are read.
constexpr ConfigKey Boolean(ConfigKey key) {
  return OneOf(key, {{"true", "false"}, "is neither true nor false", true});
}

// ReadSystemSwitches reads such a key.
constexpr ConfigKey Switch(ConfigKey key) {
  key.choices.values = {"enable", "disable"};
  key.otherwise.text = "enable";
  return key;
}

constexpr std::string_view kPinKey = "peer.BCCSP.PKCS11.Pin";
constexpr std::string_view kSlowsSenders =
    "a peer that sends faster than this one reads is slowed down by recvBuffSize, and not disconnected; since 3.1.6";

constexpr ConfigKey kKeys[] = {
    // The peer's identity, and the location of its files.
    {"peer.id", kRaw, "node", &At<&C::id>,
     "name of the peer in logs, and in the names of chaincodes' images and containers"},
    {"peer.networkId", kRaw, "Docker", &At<&C::docker, &X::network_id>,
     "prefix of peer.id in the names of chaincodes' images and containers"},
    Path({"peer.mspConfigPath", kRaw, "node", &At<&C::msp_folder>, "folder with the peer's certificate, key and CAs"}),
    {"peer.localMspId", kRaw, "node", &At<&C::organization>, "MSP id of the peer's organisation"},
    OneOf({"peer.localMspType", kIgnored, "node", {}, "type of the local MSP"},
          {{"bccsp"}, "is a kind of MSP that is not supported", true}),
    OneOf({"peer.BCCSP.Default", kWhenAbsent, "node", &At<&C::key_provider>,
           "where private keys are held: in files, or in a token"},
          {{"SW", "PKCS11"}, "is not a key provider", true}),
    {"peer.BCCSP.SW.Hash", kIgnored, "-", {}, "signatures use SHA-256 whatever it says, as in Fabric"},
    {"peer.BCCSP.SW.Security", kIgnored, "-", {}, "signatures use SHA-256 whatever it says, as in Fabric"},
    Path({"peer.BCCSP.SW.FileKeyStore.KeyStore", kRaw, "node", &At<&C::key_store_folder>,
          "folder with the private key; none: keystore in peer.mspConfigPath"}),
    {"peer.BCCSP.PKCS11.Library", kRaw, "node", &At<&C::pkcs11, &Pkcs11Keys::library>, "the token's PKCS #11 library"},
    {"peer.BCCSP.PKCS11.Label", kRaw, "node", &At<&C::pkcs11, &Pkcs11Keys::label>, "the token's label"},
    {kPinKey, kRaw, "node", &At<&C::pkcs11, &Pkcs11Keys::pin>, "the PIN of the token's user; it is never shown"},
    {"peer.BCCSP.PKCS11.AltID", kRaw, "node", &At<&C::pkcs11, &Pkcs11Keys::alt_id>,
     "the CKA_ID of keys, if that is not their SKI"},
    {"peer.BCCSP.PKCS11.KeyIds", kIgnored, "node", {}, "a list of SKI and ID, which gives single keys their CKA_ID"},
    {"peer.BCCSP.PKCS11.Hash", kIgnored, "-", {}, "signatures use SHA-256 whatever it says, as in Fabric"},
    {"peer.BCCSP.PKCS11.Security", kIgnored, "-", {}, "the certificate decides the curve"},
    {"peer.BCCSP.PKCS11.SoftwareVerify", kIgnored, "-", {}, "signatures are always verified in software"},
    {"peer.BCCSP.PKCS11.Immutable", kIgnored, "-", {}, "it concerns new keys, and the peer makes none in the token"},
    {"grapevine.token.connectTimeout", kUnlessPositive, "node", &At<&C::pkcs11, &Pkcs11Keys::connect_timeout>,
     "timeout for opening the token and finding a key"},
    {"grapevine.token.timeout", kUnlessPositive, "node", &At<&C::pkcs11, &Pkcs11Keys::timeout>,
     "timeout for a signature by the token"},
    Path({"peer.fileSystemPath", kRaw, "node", &At<&C::data_folder>, "folder of ledgers and other durable data"}),
    {"grapevine.sharedDataFolder", kRaw, "node", &At<&C::shares_data_folder>,
     "peer.fileSystemPath is shared with a Fabric peer: Grapevine takes over its data at start, and keeps the folder "
     "ready for that peer"},
    {"grapevine.processors", kUnlessPositive, "node", &At<&C::processors>,
     "processors that threads and jobs are sized for; 0: those that the affinity mask, cpuset and CPU quota allow"},
    {"grapevine.ioThreads", kUnlessPositive, "node", &At<&C::io_threads>,
     "threads that run TLS and HTTP/2 for the event loop; 0: the loop does that itself"},
    {"grapevine.storage.memoryMegabytes", kUnlessPositive, "node", &At<&C::storage_megabytes>,
     "memory for the caches and write buffers of all databases together"},
    {"grapevine.blocks.compress", kRaw, "node", &At<&C::blocks, &BlockFilesConfig::compress>,
     "compress full block files; Fabric's tools then need `grapevine ledger unpack`"},
    {"grapevine.blocks.fileKilobytes", kUnlessPositive, "node", &At<&C::blocks, &BlockFilesConfig::file_kilobytes>,
     "size at which a block file is full; 0: 65536, which is also the maximum"},
    {"grapevine.blocks.scrubInterval", kWhenAbsent, "node", &At<&C::blocks, &BlockFilesConfig::scrub_interval>,
     "pause between two background checks of all stored blocks; 0: no such checks"},
    {"grapevine.memoryMegabytes", kUnlessPositive, "node", &At<&C::memory_megabytes>,
     "memory budget for requests, calls, queues and caches; 0: 1024 or 8 of the largest messages, within the "
     "container's limit"},
    WithDefault(Path({"grapevine.admin.socket", kRaw, "node", &At<&C::admin_socket>,
                      "Unix socket on which the command line talks to the running peer"}),
                "peer.fileSystemPath/grapevine/admin.sock",
                [](C& c) {
                  if (!c.data_folder.empty()) c.admin_socket = c.data_folder + "/grapevine/admin.sock";
                }),
    {"grapevine.maxConnectionAge", kRaw, "node", &At<&C::max_connection_age>,
     "clients are asked to connect again after about this time, so that they spread over the peers; 0: never"},
    {"grapevine.channels", kRaw, "node", &At<&C::declared_channels>, "channels that the peer joins by itself"},
    {"grapevine.chaincodes", kRaw, "node", &At<&C::declared_chaincodes>,
     "chaincode packages that the peer installs by itself"},
    {"grapevine.drain.delay", kRaw, "node", &At<&C::drain_delay>,
     "how long a stopping peer is unready but accepts connections, so that load balancers notice"},
    {"grapevine.drain.timeout", kWhenAbsent, "node", &At<&C::drain_timeout>,
     "how long a stopping peer then waits for running calls"},
    Boolean({"grapevine.emptyVariablesClear",
             kIgnored,
             "node",
             {},
             "an empty environment variable removes the file's value, as in Fabric 3; otherwise it sets nothing, as in "
             "Fabric 2"}),
    Boolean({"grapevine.leaderVariables",
             kIgnored,
             "node",
             {},
             "a variable for a true useLeaderElection or a false orgLeader gives these keys and blockGossipEnabled the "
             "defaults true, false and true; so does a file with both keys true"}),
    // Addresses and transport.
    {"peer.address", kRaw, "node", &At<&C::address>,
     "where other peers of the organisation reach this one; for 0.0.0.0 the host is detected, as in Fabric"},
    {"peer.addressAutoDetect", kRaw, "node", &At<&C::address_auto_detect>,
     "the host of peer.address is the machine's first address that is not a loopback one"},
    WithDefault({"peer.listenAddress", kRaw, "transport", &At<&C::listen_address>, "where the peer listens"},
                "peer.address", [](C& c) { c.listen_address = c.address; }),
    {"peer.authentication.timewindow", kUnlessPositive, "transport", &At<&C::authentication_time_window>,
     "maximum difference between a client's clock and this peer's, whatever peer.handlers.authFilters says"},
    {"peer.connectiontimeout", kUnlessPositive, "transport", &At<&C::connection_timeout>,
     "timeout of the TLS handshake with a client; not in the sample file"},
    {"peer.maxRecvMsgSize", kUnlessPositive, "transport", &At<&C::max_receive_bytes>,
     "largest message received, in bytes"},
    {"peer.maxSendMsgSize", kUnlessPositive, "transport", &At<&C::max_send_bytes>, "largest message sent, in bytes"},
    {"peer.maxConcurrentStreams", kWhenAbsent, "transport", &At<&C::max_concurrent_streams>,
     "calls that a client may have open on one connection, up to 4294967295; its further calls wait; 0: 2500, as in "
     "Fabric; since 3.1.6"},
    {"peer.tls.enabled", kRaw, "transport", &At<&C::tls, &T::enabled>, "TLS on every connection"},
    {"peer.tls.clientAuthRequired", kRaw, "transport", &At<&C::tls, &T::client_auth_required>,
     "clients must present a certificate of a known CA; the peer presents one to orderers"},
    Path({"peer.tls.cert.file", kRaw, "transport", &At<&C::tls, &T::cert_file>, "own TLS certificate"}),
    Path({"peer.tls.key.file", kRaw, "transport", &At<&C::tls, &T::key_file>, "its private key"}),
    Path({"peer.tls.rootcert.file", kRaw, "transport", &At<&C::tls, &T::root_cert_file>,
          "CAs of other peers' TLS certificates, besides those of the channels"}),
    Path({"peer.tls.clientRootCAs.files", kRaw, "transport", &At<&C::tls, &T::client_root_ca_files>,
          "CAs of clients' TLS certificates, besides those of the channels"}),
    Path({"peer.tls.clientCert.file", kRaw, "transport", &At<&C::tls, &T::client_cert_file>,
          "TLS certificate as client; none: peer.tls.cert.file"}),
    Path({"peer.tls.clientKey.file", kRaw, "transport", &At<&C::tls, &T::client_key_file>,
          "its private key; none: peer.tls.key.file"}),
    {"peer.keepalive.client.interval", kUnlessPositive, "transport", &At<&C::keepalive, &K::client_interval>,
     "interval between pings on an idle connection to a peer"},
    {"peer.keepalive.client.timeout", kUnlessPositive, "transport", &At<&C::keepalive, &K::client_timeout>,
     "timeout of a ping, after which the connection is closed"},
    {"peer.keepalive.interval", kUnlessPositive, "transport", &At<&C::keepalive, &K::server_interval>,
     "interval between pings on an idle connection from a peer"},
    {"peer.keepalive.timeout", kUnlessPositive, "transport", &At<&C::keepalive, &K::server_timeout>,
     "timeout of a ping, after which the connection is closed"},
    {"peer.keepalive.minInterval", kUnlessPositive, "transport", &At<&C::keepalive, &K::server_min_interval>,
     "clients that ping more often are disconnected"},
    {"peer.keepalive.deliveryClient.interval", kUnlessPositive, "transport", &At<&C::keepalive, &K::deliver_interval>,
     "interval between pings on an idle connection to the ordering service"},
    {"peer.keepalive.deliveryClient.timeout", kUnlessPositive, "transport", &At<&C::keepalive, &K::deliver_timeout>,
     "timeout of a ping, after which the connection is closed"},
    // Applications.
    {"peer.limits.concurrency.endorserService", kWhenAbsent, "services", &At<&C::limits, &L::endorser>,
     "maximum of concurrent proposals; 0: no limit"},
    {"peer.limits.concurrency.deliverService", kWhenAbsent, "services", &At<&C::limits, &L::deliver>,
     "maximum of concurrent event streams; 0: no limit"},
    {"peer.limits.concurrency.gatewayService", kWhenAbsent, "services", &At<&C::limits, &L::gateway>,
     "maximum of concurrent evaluations and endorsements and, counted separately, of chaincode event streams (at least "
     "2500); submissions and waits for a commit have this or 20000, whichever is more; 0: no limit"},
    {"peer.gateway.enabled", kWhenAbsent, "services", &At<&C::gateway_enabled>,
     "serve the gateway; it needs peer.discovery.enabled too, as in Fabric"},
    {"peer.gateway.broadcastTimeout", kUnlessPositive, "services", &At<&C::gateway_broadcast_timeout>,
     "how long the gateway waits for an orderer's answer before it asks the next one"},
    {"peer.gateway.endorsementTimeout", kUnlessPositive, "services", &At<&C::gateway_endorsement_timeout>,
     "how long the gateway waits for another peer to endorse before it asks the next one"},
    {"peer.gateway.dialTimeout", kUnlessPositive, "services", &At<&C::gateway_dial_timeout>,
     "how long the gateway goes on connecting to a peer or orderer; calls try the next one after 3 s"},
    {"grapevine.relay.enabled", kRaw, "services", &At<&C::relay_enabled>,
     "other peers may use this one as an orderer: they get blocks, and their transactions are passed on"},
    {"grapevine.stateQueries.enabled", kWhenAbsent, "services", &At<&C::system_chaincodes, &Z::state>,
     "clients that may read blocks can read the world state through the system chaincode _state"},
    {"grapevine.ignorePlugins", kRaw, "services", &At<&C::ignores_plugins>,
     "start although peer.handlers names Go plugins or unknown handlers, and run without them"},
    // Identity, endpoints, bootstrap, connections.
    {"peer.gossip.bootstrap", kRaw, "discovery", &At<&C::gossip, &G::bootstrap>,
     "peers of the same organisation that are contacted at start and never forgotten"},
    WithDefault({"peer.gossip.endpoint", kRaw, "discovery", &At<&C::gossip, &G::endpoint>,
                 "internal endpoint, shown to the same organisation only"},
                "peer.address", [](C& c) { c.gossip.endpoint = c.address; }),
    {"peer.gossip.externalEndpoint", kRaw, "discovery", &At<&C::gossip, &G::external_endpoint>,
     "shown to other organisations while the peer has validated the blocks of its channels (grapevine node status); "
     "empty hides the peer from them"},
    {"grapevine.discovery.alwaysListed", kRaw, "discovery", &At<&C::always_listed>,
     "publish peer.gossip.externalEndpoint always, so that discovery lists this peer however far it has validated: "
     "only where no application waits for events of the peers that discovery lists, as fabric-network does"},
    {"peer.discovery.enabled", kWhenAbsent, "services", &At<&C::discovery, &Q::enabled>,
     "applications that know this peer find the others, orderers and endorsers through it; false also turns the "
     "gateway off"},
    {"peer.discovery.orgMembersAllowedAccess", kRaw, "services", &At<&C::discovery, &Q::org_members_allowed>,
     "the clients that may query peers without naming a channel: all members of the organisation, or administrators "
     "only"},
    {"peer.discovery.authCacheEnabled", kIgnored, "-", {}, "every request is checked"},
    {"peer.discovery.authCacheMaxSize", kIgnored, "-", {}, "every request is checked"},
    {"peer.discovery.authCachePurgeRetentionRatio", kIgnored, "-", {}, "every request is checked"},
    {"peer.gossip.dialTimeout", kUnlessPositive, "comm", &At<&C::gossip, &G::dial_timeout>,
     "timeout for connecting: transport, ping, handshake"},
    {"peer.gossip.connTimeout", kUnlessPositive, "comm", &At<&C::gossip, &G::conn_timeout>,
     "timeout of the ping when connecting, and of each step of the handshake"},
    {"peer.gossip.recvBuffSize", kUnlessPositive, "comm", &At<&C::gossip, &G::receive_buffer_messages>,
     "messages per connection, received and not yet dispatched"},
    {"peer.gossip.maxRecvBytesInFlight", kIgnored, "-", {}, kSlowsSenders},
    {"peer.gossip.maxRecvBytesTotal", kIgnored, "-", {}, kSlowsSenders},
    {"peer.gossip.sendBuffSize", kUnlessPositive, "comm", &At<&C::gossip, &G::send_buffer_messages>,
     "messages per connection that wait to be sent"},
    {"peer.gossip.publishCertPeriod", kUnlessPositive, "discovery", &At<&C::gossip, &G::publish_cert_period>,
     "how long after the start alive messages carry the identity"},
    WithNote({"peer.gossip.skipBlockVerification", kIgnored, "-", {}, "Fabric loads it and uses it nowhere"},
             "has no effect, as in Fabric: blocks are always verified"),
    // Push and stores.
    {"peer.gossip.propagateIterations", kUnlessPositive, "emitter", &At<&C::gossip, &G::propagate_iterations>,
     "emissions per message"},
    {"peer.gossip.propagatePeerNum", kUnlessPositive, "emitter", &At<&C::gossip, &G::propagate_peers>,
     "peers per emission"},
    {"peer.gossip.maxPropagationBurstSize", kUnlessPositive, "emitter", &At<&C::gossip, &G::max_burst_messages>,
     "number of waiting messages that triggers a push; unchanged alive messages go in batches of up to 16"},
    {"peer.gossip.maxPropagationBurstLatency", kUnlessPositive, "emitter", &At<&C::gossip, &G::max_burst_latency>,
     "longest delay before a push; unchanged alive messages that come from their author wait for others up to the "
     "lesser of 1s and aliveTimeInterval / 5"},
    {"peer.gossip.maxBlockCountToStore", kUnlessPositive, "channel", &At<&C::gossip, &G::max_blocks_stored>,
     "blocks kept in memory for pull, below the newest"},
    // Pull.
    {"peer.gossip.pullInterval", kUnlessPositive, "pull, discovery", &At<&C::gossip, &G::pull_interval>,
     "pause between rounds; must exceed digestWaitTime + responseWaitTime"},
    {"peer.gossip.pullPeerNum", kUnlessPositive, "pull, discovery, channel", &At<&C::gossip, &G::pull_peers>,
     "peers asked per round; one while nothing is likely to have been missed"},
    {"peer.gossip.digestWaitTime", kUnlessPositive, "pull", &At<&C::gossip, &G::digest_wait>, "collecting digests"},
    {"peer.gossip.requestWaitTime", kUnlessPositive, "pull", &At<&C::gossip, &G::request_wait>,
     "how long a responder remembers a hello; must exceed digestWaitTime"},
    {"peer.gossip.responseWaitTime", kUnlessPositive, "pull", &At<&C::gossip, &G::response_wait>,
     "how long a pull round waits for the requested items"},
    // Channel state and membership.
    {"peer.gossip.publishStateInfoInterval", kUnlessPositive, "channel",
     &At<&C::gossip, &G::publish_state_info_interval>, "interval for publishing the peer's state info, if it changed"},
    {"peer.gossip.requestStateInfoInterval", kUnlessPositive, "channel",
     &At<&C::gossip, &G::request_state_info_interval>, "interval for requesting the state infos of other members"},
    WithNote(
        {"peer.gossip.stateInfoRetentionInterval", kIgnored, "-", {}, "in the sample file; Fabric reads it nowhere"},
        "has no effect, as in Fabric: state infos expire after 100 x publishStateInfoInterval"),
    {"peer.gossip.membershipTrackerInterval", kUnlessPositive, "channel",
     &At<&C::gossip, &G::membership_tracker_interval>, "interval for updating the gauge and log of membership changes"},
    {"peer.gossip.aliveTimeInterval", kUnlessPositive, "discovery", &At<&C::gossip, &G::alive_interval>,
     "heartbeat interval; at most 5s is used, so that peers with the default timeout keep seeing this one"},
    WithDefault({"peer.gossip.aliveExpirationTimeout", kUnlessPositive, "discovery",
                 &At<&C::gossip, &G::alive_expiration>, "a member that is silent for this long counts as dead"},
                "5 x aliveTimeInterval", [](C& c) { c.gossip.alive_expiration = 5 * c.gossip.alive_interval; }),
    WithDefault({"peer.gossip.reconnectInterval", kUnlessPositive, "discovery", &At<&C::gossip, &G::reconnect_interval>,
                 "interval for contacting dead members again"},
                "aliveExpirationTimeout", [](C& c) { c.gossip.reconnect_interval = c.gossip.alive_expiration; }),
    WithNote({"peer.gossip.maxConnectionAttempts", kUnlessPositive, "-", &At<&C::gossip, &G::max_connection_attempts>,
              "attempts to reach a bootstrap or anchor peer, in Fabric"},
             "has no effect: bootstrap and anchor peers are tried until they answer, with growing pauses"),
    {"peer.gossip.msgExpirationFactor", kUnlessPositive, "discovery", &At<&C::gossip, &G::expiration_factor>,
     "a member silent for this many aliveExpirationTimeouts is forgotten"},
    // Election and leadership.
    {"grapevine.gossip.rescue", kRaw, "node", &At<&C::state, &S::rescue>,
     "a stalled peer gets blocks from its organisation, even without block gossip and state transfer: this peer "
     "fetches them, or pushes them to that peer"},
    {"peer.gossip.useLeaderElection", kRaw, "node", &At<&C::election, &E::use_leader_election>,
     "elect the peer that pulls blocks from the ordering service; excludes orgLeader"},
    WithDefault({"peer.gossip.orgLeader", kWhenAbsent, "node", &At<&C::election, &E::org_leader>,
                 "always pull blocks from the ordering service"},
                "true, unless useLeaderElection is", &DeriveLeaderDefaults),
    {"peer.gossip.election.startupGracePeriod", kUnlessPositive, "election",
     &At<&C::election, &E::startup_grace_period>, "longest wait for a stable view"},
    {"peer.gossip.election.membershipSampleInterval", kUnlessPositive, "election",
     &At<&C::election, &E::membership_sample_interval>, "interval for sampling the membership view"},
    {"peer.gossip.election.leaderAliveThreshold", kUnlessPositive, "election, channel",
     &At<&C::election, &E::leader_alive_threshold>,
     "a leader silent for this long is replaced; must be the same on all peers of an organisation"},
    {"peer.gossip.election.leaderElectionDuration", kUnlessPositive, "election",
     &At<&C::election, &E::leader_election_duration>, "collecting proposals"},
    // State transfer.
    {"peer.gossip.state.enabled", kWhenAbsent, "state transfer", &At<&C::state, &S::enabled>,
     "ask other members for blocks that are missing; they are served regardless"},
    {"peer.gossip.state.checkInterval", kWhenAbsent, "state transfer", &At<&C::state, &S::check_interval>,
     "interval for comparing the peer's height with the highest published one"},
    {"peer.gossip.state.responseTimeout", kWhenAbsent, "state transfer", &At<&C::state, &S::response_timeout>,
     "timeout for one response"},
    {"peer.gossip.state.batchSize", kWhenAbsent, "state transfer", &At<&C::state, &S::batch_blocks>,
     "blocks per request, less one"},
    {"peer.gossip.state.blockBufferSize", kWhenAbsent, "state transfer", &At<&C::state, &S::buffer_blocks>,
     "blocks up to twice this far above the height are buffered, and up to 200 in any case"},
    {"peer.gossip.state.maxRetries", kWhenAbsent, "state transfer", &At<&C::state, &S::max_retries>,
     "further attempts per range, then none until the next check"},
    {"peer.gossip.state.channelSize", kWhenAbsent, "state transfer", &At<&C::state, &S::queue_messages>,
     "requests that wait to be answered; not in the sample file"},
    {"peer.gossip.nonBlockingCommitMode", kRaw, "-", &At<&C::state, &S::non_blocking_commit>,
     "no effect: the deliver client waits for buffer space, blocks nothing else and drops nothing; not in the sample "
     "file"},
    // Private data.
    {"peer.gossip.pvtData.pullRetryThreshold", kWhenAbsent, "private data",
     &At<&C::private_data, &P::pull_retry_threshold>,
     "applications see a block without its private data after this time, or up to ten times it in a partition; 0: "
     "after one round of asking"},
    {"peer.gossip.pvtData.transientstoreMaxBlockRetention", kUnlessPositive, "private data",
     &At<&C::private_data, &P::transient_store_blocks>,
     "blocks after which transient data is purged; 1000 in Fabric 2.4 and 2.5"},
    {"peer.gossip.pvtData.pushAckTimeout", kUnlessPositive, "private data", &At<&C::private_data, &P::push_ack_timeout>,
     "how long an endorsement waits for other peers to acknowledge its private data"},
    NegativeIsDefault({"peer.gossip.pvtData.btlPullMargin", kWhenAbsent, "private data",
                       &At<&C::private_data, &P::btl_pull_margin_blocks>,
                       "a block waits only for one round of asking for data whose blockToLive is at most this"}),
    {"peer.gossip.pvtData.reconcileBatchSize", kUnlessPositive, "-", &At<&C::private_data, &P::reconcile_batch_blocks>,
     "no effect: all missing data is asked for"},
    {"peer.gossip.pvtData.reconcileSleepInterval", kUnlessPositive, "-",
     &At<&C::private_data, &P::reconcile_sleep_interval>, "no effect: the pauses grow from 1 s to 1 min"},
    {"peer.gossip.pvtData.reconciliationEnabled", kWhenAbsent, "private data",
     &At<&C::private_data, &P::reconciliation_enabled>,
     "missing private data is asked for until it is here; false: for pullRetryThreshold only, and not at all if that "
     "is 0"},
    {"peer.gossip.pvtData.skipPullingInvalidTransactionsDuringCommit", kRaw, "private data",
     &At<&C::private_data, &P::skip_pulling_invalid_transactions>,
     "listeners do not wait for an unreachable member that may have the data of an invalid transaction"},
    OneOf({"grapevine.privateData.incompleteQueries", kWhenAbsent, "private data",
           &At<&C::private_data, &P::incomplete_queries>,
           "whether queries and listeners are refused while private data is missing, or every loss counts as accepted"},
          {{"answer", "refuse"}, "names no rule for queries"}),
    {"grapevine.privateData.eraseExpiredWithin", kUnlessPositive, "private data",
     &At<&C::private_data, &P::erase_expired_within>,
     "expired values leave the disk within about this time, or a minute if that is longer"},
    {"peer.gossip.pvtData.implicitCollectionDisseminationPolicy.requiredPeerCount", kRaw, "private data",
     &At<&C::private_data, &P::implicit_required_peers>,
     "other peers of the organisation that must have what is endorsed for its implicit collections"},
    {"peer.gossip.pvtData.implicitCollectionDisseminationPolicy.maxPeerCount", kWhenAbsent, "private data",
     &At<&C::private_data, &P::implicit_max_peers>, "other peers of the organisation that get it at endorsement"},
    {"ledger.pvtdataStore.purgedKeyAuditLogging", kWhenAbsent, "private data",
     &At<&C::private_data, &P::logs_purged_keys>, "the log names each purged key, instead of its hash"},
    // Validation.
    {"grapevine.validation.enabled", kWhenAbsent, "validation", &At<&C::validation, &V::enabled>,
     "validate transactions and keep the world state; false: only store blocks and pass them on"},
    OneOf({"ledger.state.stateDatabase", kRaw, "validation", &At<&C::validation, &V::state_database>,
           "the state database of the channels' other peers, which in some cases decides which transactions are valid; "
           "the state is kept in LevelDB either way"},
          {{"goleveldb", "CouchDB"}, "is not a state database of Fabric", false}),
    Path({"ledger.snapshots.rootDir", kRaw, "validation", &At<&C::snapshots_folder>,
          "folder for snapshots of channels; none: snapshots in peer.fileSystemPath"}),
    // Chaincodes.
    OneOf({"chaincode.mode", kRaw, "chaincode", &At<&C::chaincode, &H::mode>,
           "dev: chaincodes that are not installed are started by their developer, and connect without TLS; as "
           "--peer-chaincodedev"},
          {{"net", "dev"}, "is not a mode of Fabric", false}),
    {"chaincode.executetimeout", kUnlessPositive, "chaincode", &At<&C::chaincode, &H::execute_timeout>,
     "timeout of one invocation, including its calls to other chaincodes"},
    {"chaincode.startuptimeout", kUnlessPositive, "chaincode", &At<&C::chaincode, &H::startup_timeout>,
     "timeout for a chaincode to register after it is started or reached"},
    NegativeIsDefault({"chaincode.keepalive", kRaw, "chaincode", &At<&C::chaincode_keepalive_seconds>,
                       "seconds between keepalive messages on a chaincode's stream, for proxies that end idle "
                       "streams; chaincodes in Node.js get none; 0: none"}),
    Switch({"chaincode.system._lifecycle", kWhenAbsent, "chaincode", &At<&C::system_chaincodes, &Z::lifecycle>,
            "clients can install packages, and approve, commit and query definitions"}),
    Switch({"chaincode.system.cscc", kWhenAbsent, "chaincode", &At<&C::system_chaincodes, &Z::cscc>,
            "clients can join and list channels, and read their configurations"}),
    Switch({"chaincode.system.lscc", kWhenAbsent, "chaincode", &At<&C::system_chaincodes, &Z::lscc>,
            "clients can call getchaincodes, the only function of lscc here"}),
    Switch({"chaincode.system.qscc", kWhenAbsent, "chaincode", &At<&C::system_chaincodes, &Z::qscc>,
            "clients can read blocks and transactions by proposals"}),
    {"ledger.history.enableHistoryDatabase", kWhenAbsent, "chaincode", &At<&C::history_enabled>,
     "chaincodes and _state can read the history of a key; false saves no disk space, and the admin socket still "
     "shows the history"},
    {"chaincode.externalBuilders", kRaw, "chaincode", &At<&C::chaincode, &H::builders>,
     "programs that build and start chaincodes: name, path, propagateEnvironment; packages of type ccaas need none"},
    WithDefault({"peer.chaincodeListenAddress", kRaw, "chaincode", &At<&C::chaincode, &H::listen_address>,
                 "listen address for chaincodes started by external builders, Docker or developers; opened only if "
                 "needed for them"},
                "port 7052 beside peer.listenAddress, in development mode on 127.0.0.1", nullptr),
    WithDefault({"peer.chaincodeAddress", kRaw, "chaincode", &At<&C::chaincode, &H::address>,
                 "where these chaincodes are told to connect"},
                "peer.chaincodeListenAddress, with the host of peer.address for 0.0.0.0", nullptr),
    {"chaincode.runtimeParams.useWriteBatch", kRaw, "chaincode", &At<&C::chaincode, &H::use_write_batch>,
     "chaincodes may send several writes in one message; since 3.1"},
    {"chaincode.runtimeParams.maxSizeWriteBatch", kUnlessPositive, "chaincode", &At<&C::chaincode, &H::max_write_batch>,
     "writes in one message; since 3.1"},
    {"chaincode.runtimeParams.useGetMultipleKeys", kRaw, "chaincode", &At<&C::chaincode, &H::use_read_batch>,
     "chaincodes may ask for several keys in one message; since 3.1"},
    {"chaincode.runtimeParams.maxSizeGetMultipleKeys", kUnlessPositive, "chaincode",
     &At<&C::chaincode, &H::max_read_batch>, "keys in one message; since 3.1"},
    {"ledger.state.totalQueryLimit", kUnlessPositive, "chaincode", &At<&C::chaincode, &H::total_query_limit>,
     "a call fails if its chaincode reads more rows of a query; all peers of a channel should have the same value"},
    {"ledger.state.maxRWSetSize", kWhenAbsent, "chaincode", &At<&C::chaincode, &H::max_set_bytes>,
     "a simulation fails if its read-write set has more bytes, as Fabric counts them; validation has no such limit; 0 "
     "or less: no limit; since 3.1.6"},
    {"grapevine.acceptShortHistories", kRaw, "chaincode", &At<&C::chaincode, &H::accepts_short_histories>,
     "after a join from a snapshot, a chaincode's history of a key ends there, as in Fabric, instead of failing"},
    {"ledger.state.couchDBConfig.cacheSize", kWhenAbsent, "chaincode", &At<&C::chaincode, &H::cache_megabytes>,
     "with CouchDB: megabytes of values that GetState may give as they were written, 0 for none; set it as on the "
     "Fabric peers of the channel"},
    // Docker. An unreadable value is a warning: the keys stand in many files of peers that never use them.
    {"vm.endpoint", kRaw, "Docker", &At<&C::docker, &X::endpoint>,
     "the daemon that builds and runs the packages that no external builder takes: unix://PATH or "
     "tcp://HOST:PORT; none: they are refused"},
    {"vm.docker.tls.enabled", kUnlessPositive, "Docker", &At<&C::docker, &X::tls_enabled>,
     "TLS on the connection to the daemon"},
    Path({"vm.docker.tls.ca.file", kRaw, "Docker", &At<&C::docker, &X::tls_ca_file>, "CA of the daemon's certificate"}),
    Path({"vm.docker.tls.cert.file", kRaw, "Docker", &At<&C::docker, &X::tls_cert_file>,
          "the certificate that the peer presents to the daemon"}),
    Path({"vm.docker.tls.key.file", kRaw, "Docker", &At<&C::docker, &X::tls_key_file>, "its private key"}),
    {"vm.docker.attachStdout", kUnlessPositive, "Docker", &At<&C::docker, &X::attach_stdout>,
     "what chaincodes print goes to the peer's log"},
    {"vm.docker.hostConfig.NetworkMode", kWhenAbsent, "Docker", &At<&C::docker, &X::host, &Y::network_mode>,
     "the network of chaincodes' containers, from which they must reach peer.chaincodeAddress"},
    {"vm.docker.hostConfig.Dns", kRaw, "Docker", &At<&C::docker, &X::host, &Y::dns>, "their name servers"},
    {"vm.docker.hostConfig.DnsSearch", kRaw, "Docker", &At<&C::docker, &X::host, &Y::dns_search>,
     "their search domains"},
    {"vm.docker.hostConfig.ExtraHosts", kRaw, "Docker", &At<&C::docker, &X::host, &Y::extra_hosts>,
     "entries for the containers' /etc/hosts, as name:address"},
    {"vm.docker.hostConfig.CapAdd", kRaw, "Docker", &At<&C::docker, &X::host, &Y::cap_add>,
     "capabilities added to the containers"},
    {"vm.docker.hostConfig.CapDrop", kRaw, "Docker", &At<&C::docker, &X::host, &Y::cap_drop>,
     "capabilities removed from the containers"},
    {"vm.docker.hostConfig.SecurityOpt", kRaw, "Docker", &At<&C::docker, &X::host, &Y::security_options>,
     "as --security-opt of docker run"},
    {"vm.docker.hostConfig.IpcMode", kRaw, "Docker", &At<&C::docker, &X::host, &Y::ipc_mode>, "as --ipc"},
    {"vm.docker.hostConfig.PidMode", kRaw, "Docker", &At<&C::docker, &X::host, &Y::pid_mode>, "as --pid"},
    {"vm.docker.hostConfig.UTSMode", kRaw, "Docker", &At<&C::docker, &X::host, &Y::uts_mode>, "as --uts"},
    {"vm.docker.hostConfig.ReadonlyRootfs", kUnlessPositive, "Docker", &At<&C::docker, &X::host, &Y::readonly_rootfs>,
     "as --read-only"},
    {"vm.docker.hostConfig.LogConfig.Type", kRaw, "Docker", &At<&C::docker, &X::host, &Y::log_driver>,
     "as --log-driver; the keys below LogConfig.Config beside it are its --log-opt"},
    {"vm.docker.hostConfig.CgroupParent", kRaw, "Docker", &At<&C::docker, &X::host, &Y::cgroup_parent>,
     "as --cgroup-parent"},
    {"vm.docker.hostConfig.Memory", kUnlessPositive, "Docker", &At<&C::docker, &X::host, &Y::memory_bytes>,
     "bytes of memory for each container; 0: no limit"},
    {"vm.docker.hostConfig.MemorySwap", kUnlessPositive, "Docker", &At<&C::docker, &X::host, &Y::memory_swap_bytes>,
     "bytes of memory and swap together; -1: no limit"},
    {"vm.docker.hostConfig.MemorySwappiness", kUnlessPositive, "Docker",
     &At<&C::docker, &X::host, &Y::memory_swappiness>, "as --memory-swappiness"},
    {"vm.docker.hostConfig.OomKillDisable", kUnlessPositive, "Docker", &At<&C::docker, &X::host, &Y::oom_kill_disable>,
     "as --oom-kill-disable"},
    {"vm.docker.hostConfig.CpuShares", kUnlessPositive, "Docker", &At<&C::docker, &X::host, &Y::cpu_shares>,
     "as --cpu-shares"},
    {"vm.docker.hostConfig.CpuPeriod", kUnlessPositive, "Docker", &At<&C::docker, &X::host, &Y::cpu_period>,
     "as --cpu-period"},
    {"vm.docker.hostConfig.CpuQuota", kUnlessPositive, "Docker", &At<&C::docker, &X::host, &Y::cpu_quota>,
     "as --cpu-quota"},
    {"vm.docker.hostConfig.CpusetCPUs", kRaw, "Docker", &At<&C::docker, &X::host, &Y::cpuset_cpus>, "as --cpuset-cpus"},
    {"vm.docker.hostConfig.CpusetMEMs", kRaw, "Docker", &At<&C::docker, &X::host, &Y::cpuset_mems>, "as --cpuset-mems"},
    {"vm.docker.hostConfig.BlkioWeight", kUnlessPositive, "Docker", &At<&C::docker, &X::host, &Y::blkio_weight>,
     "as --blkio-weight"},
    {"chaincode.builder", kWhenAbsent, "Docker", &At<&C::docker, &X::builder_image>,
     "the image in which Go chaincodes are built"},
    {"chaincode.golang.runtime", kWhenAbsent, "Docker", &At<&C::docker, &X::golang_image>,
     "the image in which Go chaincodes run"},
    {"chaincode.golang.dynamicLink", kUnlessPositive, "Docker", &At<&C::docker, &X::dynamic_link>,
     "link Go chaincodes dynamically"},
    {"chaincode.java.runtime", kWhenAbsent, "Docker", &At<&C::docker, &X::java_image>,
     "the image in which Java chaincodes are built and run"},
    {"chaincode.node.runtime", kWhenAbsent, "Docker", &At<&C::docker, &X::node_image>,
     "the image in which Node.js chaincodes are built and run"},
    {"grapevine.docker.fabricVersion", kRaw, "Docker", &At<&C::docker, &X::fabric_version>,
     "the release of Fabric, as 2.5.15, that fills the names of these images; none: the newest whose image the "
     "daemon has"},
    {"chaincode.pull", kUnlessPositive, "Docker", &At<&C::docker, &X::pull>,
     "each build pulls the runtime image again"},
    {"chaincode.installTimeout", kUnlessPositive, "Docker", &At<&C::docker, &X::build_timeout>,
     "a build by Docker is ended after this time; external builders get an hour"},
    {"chaincode.logging.level", kWhenAbsent, "Docker", &At<&C::docker, &X::log_level>,
     "passed to containers as CORE_CHAINCODE_LOGGING_LEVEL"},
    {"chaincode.logging.shim", kWhenAbsent, "Docker", &At<&C::docker, &X::shim_log_level>,
     "passed to containers as CORE_CHAINCODE_LOGGING_SHIM"},
    {"chaincode.logging.format", kRaw, "Docker", &At<&C::docker, &X::log_format>,
     "passed to containers as CORE_CHAINCODE_LOGGING_FORMAT"},
    // Deliver client.
    WithDefault(
        {"peer.deliveryclient.blockGossipEnabled", kWhenAbsent, "deliver client",
         &At<&C::deliver, &D::block_gossip_enabled>,
         "leaders push the blocks that they pull; the sample file has true up to 2.5 and false later; off for BFT"},
        "true if useLeaderElection or orgLeader is set to true, otherwise false", &DeriveLeaderDefaults),
    {"peer.deliveryclient.reconnectTotalTimeThreshold", kUnlessPositive, "deliver client",
     &At<&C::deliver, &D::reconnect_total_time_threshold>,
     "an elected leader that reaches no orderer gives up after this time; static leaders and BFT never do"},
    {"peer.deliveryclient.connTimeout", kUnlessPositive, "deliver client", &At<&C::deliver, &D::conn_timeout>,
     "timeout for connecting to an orderer"},
    {"peer.deliveryclient.reConnectBackoffThreshold", kUnlessPositive, "deliver client",
     &At<&C::deliver, &D::reconnect_backoff_threshold>, "longest pause between attempts"},
    {"peer.deliveryclient.blockCensorshipTimeoutKey", kWhenAbsent, "deliver client",
     &At<&C::deliver, &D::block_censorship_timeout>, "BFT: how long headers may be ahead of blocks; since 3.0"},
    {"peer.deliveryclient.minimalReconnectInterval", kWhenAbsent, "deliver client",
     &At<&C::deliver, &D::minimal_reconnect_interval>, "BFT: first pause between attempts; since 3.0"},
    {"peer.deliveryclient.addressOverrides", kRaw, "deliver client", &At<&C::deliver, &D::address_overrides>,
     "orderer endpoints replaced by others: from, to, caCertsFile"},
    {"peer.deliveryclient.policy", kWhenAbsent, "deliver client", &At<&C::deliver, &D::policy>,
     "BFT: cluster or simple; since 3.0"},
    // Operations.
    {"operations.listenAddress", kRaw, "operations", &At<&C::operations, &O::listen_address>,
     "where /metrics, /healthz, /readyz, /troubles, /logspec and /version are served; none: nowhere"},
    {"operations.tls.enabled", kRaw, "operations", &At<&C::operations, &O::tls, &T::enabled>,
     "TLS on the operations endpoint"},
    {"operations.tls.clientAuthRequired", kRaw, "operations", &At<&C::operations, &O::tls, &T::client_auth_required>,
     "clients of the operations endpoint must present a certificate"},
    Path({"operations.tls.cert.file", kRaw, "operations", &At<&C::operations, &O::tls, &T::cert_file>,
          "its certificate"}),
    Path(
        {"operations.tls.key.file", kRaw, "operations", &At<&C::operations, &O::tls, &T::key_file>, "its private key"}),
    Path({"operations.tls.clientRootCAs.files", kRaw, "operations",
          &At<&C::operations, &O::tls, &T::client_root_ca_files>, "CAs of the certificates of those clients"}),
    {"grapevine.operations.trustAllHosts", kRaw, "operations", &At<&C::operations, &O::trust_all_hosts>,
     "without operations.tls, /logspec and the page of the network are served to other machines and under any host "
     "name, and any user may change log levels"},
    {"grapevine.coreDumps", kRaw, "operations", &At<&C::allows_core_dumps>,
     "a crash may write a core dump, which has keys and private data, and the peer's user may attach a debugger"},
    OneOf({"metrics.provider", kRaw, "operations", &At<&C::operations, &O::metrics_provider>,
           "how metrics are exported: not at all, at /metrics, or to a statsd server"},
          {{"disabled", "prometheus", "statsd"}, "is not offered", false}),
    OneOf({"metrics.statsd.network", kWhenAbsent, "operations", &At<&C::operations, &O::statsd, &N::network>,
           "how the statsd server is reached"},
          {{"udp", "tcp"}, "is not offered", false}),
    {"metrics.statsd.address", kWhenAbsent, "operations", &At<&C::operations, &O::statsd, &N::address>,
     "where the statsd server listens"},
    {"metrics.statsd.writeInterval", kUnlessPositive, "operations", &At<&C::operations, &O::statsd, &N::write_interval>,
     "interval for sending metrics to the statsd server"},
    {"metrics.statsd.prefix", kRaw, "operations", &At<&C::operations, &O::statsd, &N::prefix>,
     "prefix of each statsd name, followed by a dot"},
};

constexpr NotApplicablePart kNotApplicable[] = {
    {"chaincode.id", "concerns a chaincode's own process only"},
    {"ledger.blockchain", "Fabric has no settings there"},
    {"ledger.pvtdataStore.collElgProcDbBatchesInterval", "private data has a store of its own"},
    {"ledger.pvtdataStore.collElgProcMaxDbBatchSize", "private data has a store of its own"},
    {"ledger.pvtdataStore.deprioritizedDataReconcilerInterval", "all missing private data is asked for alike"},
    {"ledger.pvtdataStore.purgeInterval", "private data is purged with each block"},
    {"ledger.state.couchDBConfig", "the world state is kept in LevelDB; only cacheSize is read"},
    {"orderer", "concerns Fabric's command line only"},
    {"peer.adminService", "Fabric has had none since 2.0"},
    {"peer.client", "concerns Fabric's command line only"},
    {"peer.events", "applications get blocks at peer.listenAddress, as from Fabric since 1.3"},
    {"peer.gomaxprocs", "it concerns Go's runtime"},
    {"peer.profile", "there is no profiling endpoint"},
    {"peer.tls.handshakeTimeShift", "concerns Fabric's command line only"},
    {"peer.tls.serverhostoverride", "concerns Fabric's command line only"},
    {"peer.validatorPoolSize", "as many transactions are validated at a time as there are processors"},
};

constexpr std::string_view kOldMetrics = "was read by Fabric up to 1.3; metrics.provider has taken its place";
constexpr std::string_view kNewMetrics =
    "set metrics.provider to prometheus and operations.listenAddress, or to statsd and metrics.statsd.address";

constexpr std::string_view kEarly = "comes from the first releases of Fabric, and has no effect in any current one";

constexpr ReplacedPart kReplaced[] = {
    {"logging", "was read by Fabric up to 1.3; the variable FABRIC_LOGGING_SPEC has taken its place",
     "set FABRIC_LOGGING_SPEC to a level, as info, or levels by logger, as gossip=debug:info"},
    {"metrics.enabled", kOldMetrics, kNewMetrics},
    {"metrics.interval", kOldMetrics, kNewMetrics},
    {"metrics.promReporter", kOldMetrics, kNewMetrics},
    {"metrics.reporter", kOldMetrics, kNewMetrics},
    {"metrics.statsdReporter", kOldMetrics, kNewMetrics},
    {"peer.limits.concurrency.qscc",
     "was read by Fabric 2.0 only; peer.limits.concurrency.endorserService has taken its place", "set that one"},
    {"next", kEarly, "remove it"},
    {"peer.committer", kEarly, "remove it"},
    {"peer.endorser", kEarly, "remove it"},
    {"peer.gossip.ignoreSecurity", kEarly, "remove it"},
    {"peer.gossip.skipHandshake", kEarly, "remove it"},
    {"grapevine.compatibility", "is retired: all peers have the same defaults",
     "remove it; `grapevine node check --settings` shows the values in force"},
    {"grapevine.alwaysCheckTimestamps", "is retired: the timestamps of proposals are always checked",
     "remove it, and raise peer.authentication.timewindow if clients' clocks differ by more"},
    {"grapevine.gossip.standbyDelivery", "is retired: standby delivery is always on", "remove it"},
    {"grapevine.privateData.refuseOutdatedRows", "is retired: no query gives an outdated value", "remove it"},
    {"grapevine.logging.formerNames", "is retired: the loggers have Fabric's names",
     "remove it, and use those names in FABRIC_LOGGING_SPEC and in searches of the log"},
    {"grapevine.metrics.ledgerBuckets", "is retired: the ledger's histograms have Fabric's buckets",
     "remove it, and use those buckets in dashboards"},
    {"grapevine.operations.allowCbc", "is retired: the operations endpoint refuses CBC",
     "remove it, and let its clients use TLS 1.3 or a cipher suite with GCM"},
};

char Lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

std::string Format(base::Duration value) { return FormatDuration(value); }
std::string Format(std::uint64_t value) { return fmt::format("{}", value); }
std::string Format(std::int64_t value) { return fmt::format("{}", value); }
std::string Format(bool value) { return value ? "true" : "false"; }
std::string Format(base::DerivedFlag value) { return Format(static_cast<bool>(value)); }
std::string Format(const std::string& value) { return value; }
std::string Format(DelivererPolicy value) { return value == DelivererPolicy::kSimple ? "simple" : "cluster"; }
std::string Format(const AddressOverride& value) { return value.from + " -> " + value.to; }
std::string Format(const ExternalBuilder& value) { return value.name; }
std::string Format(const DeclaredChannel& value) { return value.name; }
std::string Format(const DeclaredChaincode& value) { return value.package.empty() ? value.label : value.package; }

template <typename Element>
std::string Format(const std::vector<Element>& value) {
  std::string text;
  for (const Element& element : value) text += (text.empty() ? "" : ", ") + Format(element);
  return text;
}

// The one whose name is the key, or stands before a dot of it.
template <typename Part, std::size_t kCount>
const Part* FindPart(const Part (&parts)[kCount], std::string_view key) {
  const auto* const found = std::ranges::find_if(parts, [&](const Part& part) { return IsInGroup(key, part.name); });
  return found == std::end(parts) ? nullptr : found;
}

}  // namespace

char ToLetter(ReadingRule rule) {
  switch (rule) {
    case kUnlessPositive:
      return 'Z';
    case kWhenAbsent:
      return 'S';
    case kRaw:
      return 'R';
    case kIgnored:
      return '-';
  }
  return '?';
}

std::span<const ConfigKey> ConfigKeys() { return kKeys; }

const ConfigKey* FindConfigKey(std::string_view name) {
  const KeyLess less;
  const auto* const found =
      std::ranges::find_if(kKeys, [&](const ConfigKey& key) { return !less(key.name, name) && !less(name, key.name); });
  return found == std::end(kKeys) ? nullptr : found;
}

bool IsSecretKey(std::string_view name) {
  if (const ConfigKey* key = FindConfigKey(name)) return key->name == kPinKey;
  std::string lower(name);
  std::ranges::transform(lower, lower.begin(), Lower);
  return lower.contains("pkcs") || lower.ends_with("pin");
}

bool IsSecretVariable(std::string_view name) {
  static constexpr std::string_view kPrefix = "CORE_";
  if (!name.starts_with(kPrefix)) return false;
  std::string key(name.substr(kPrefix.size()));
  std::ranges::replace(key, '_', '.');
  return IsSecretKey(key);
}

std::span<const NotApplicablePart> NotApplicableParts() { return kNotApplicable; }

const NotApplicablePart* FindNotApplicablePart(std::string_view key) { return FindPart(kNotApplicable, key); }

std::span<const ReplacedPart> ReplacedParts() { return kReplaced; }

const ReplacedPart* FindReplacedPart(std::string_view key) { return FindPart(kReplaced, key); }

std::string KindOf(const ConfigKey& key) {
  static constexpr std::array<std::string_view, std::variant_size_v<ConfigPlace>> kKinds = {
      "any",
      "duration",
      "integer",
      "true or false",
      "text",
      "list",
      "cluster or simple",
      "list of from, to, caCertsFile",
      "list of name, path, propagateEnvironment",
      "64-bit integer",
      "true or false",
      "list of name, block, snapshot, orderers, caCertsFile",
      "list of package, label, address"};
  const auto& [first, second, third] = key.choices.values;
  if (!third.empty()) return fmt::format("{}, {} or {}", first, second, third);
  if (!second.empty()) return fmt::format("{} or {}", first, second);
  if (!first.empty()) return std::string(first);
  if (key.is_path) return std::holds_alternative<std::string& (*)(C&)>(key.place) ? "path" : "list of paths";
  return std::string(kKinds.at(key.place.index()));
}

void ResolvePaths(const std::string& folder, Configuration& configuration) {
  const auto resolve = [&](std::string& path) {
    if (!path.empty() && !path.starts_with('/')) path = folder + "/" + path;
  };
  for (const ConfigKey& key : kKeys) {
    if (!key.is_path) continue;
    if (const auto* text = std::get_if<std::string& (*)(C&)>(&key.place)) resolve((*text)(configuration));
    if (const auto* list = std::get_if<std::vector<std::string>& (*)(C&)>(&key.place)) {
      std::ranges::for_each((*list)(configuration), resolve);
    }
  }
  for (AddressOverride& entry : configuration.deliver.address_overrides) resolve(entry.ca_certs_file);
  for (DeclaredChannel& entry : configuration.declared_channels) {
    for (std::string* const path : {&entry.block, &entry.snapshot, &entry.ca_certs_file}) resolve(*path);
  }
  for (DeclaredChaincode& entry : configuration.declared_chaincodes) resolve(entry.package);
}

std::string FormatValue(const ConfigKey& key, const Configuration& configuration) {
  if (key.name == kPinKey && !configuration.pkcs11.pin.empty()) return std::string(kHiddenValue);
  Configuration copy = configuration;  // places are for writing too
  return std::visit(
      [&](auto place) {
        if constexpr (std::is_same_v<decltype(place), std::monostate>) {
          return std::string();
        } else {
          return Format(place(copy));
        }
      },
      key.place);
}

std::string FormatDefault(const ConfigKey& key) {
  return key.otherwise.text.empty() ? FormatValue(key, Configuration{}) : std::string(key.otherwise.text);
}

bool KeyLess::operator()(std::string_view a, std::string_view b) const {
  return std::ranges::lexicographical_compare(a, b, {}, Lower, Lower);
}

}  // namespace grapevine::config
