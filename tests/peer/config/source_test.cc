// core.yaml and environment variables; the sample files of Fabric's releases.
#include "config/source.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cctype>
#include <map>
#include <string>
#include <vector>

#include "config/check.h"

namespace grapevine::config {
namespace {

using namespace std::chrono_literals;
using ::testing::Contains;

// The values of main's sample file that concern gossip.
constexpr char kSampleOfMain[] = R"(
peer:
  id: jdoe
  networkId: dev
  listenAddress: 0.0.0.0:7051
  address: 0.0.0.0:7051
  addressAutoDetect: false
  gateway:
    enabled: true
  keepalive:
    interval: 7200s
    timeout: 20s
    minInterval: 60s
    client:
      interval: 60s
      timeout: 20s
    deliveryClient:
      interval: 60s
      timeout: 20s
  gossip:
    bootstrap: 127.0.0.1:7051
    useLeaderElection: false
    orgLeader: true
    membershipTrackerInterval: 5s
    endpoint:
    maxBlockCountToStore: 10
    maxPropagationBurstLatency: 10ms
    maxPropagationBurstSize: 10
    propagateIterations: 1
    propagatePeerNum: 3
    pullInterval: 4s
    pullPeerNum: 3
    requestStateInfoInterval: 4s
    publishStateInfoInterval: 4s
    stateInfoRetentionInterval:
    publishCertPeriod: 10s
    skipBlockVerification: false
    dialTimeout: 3s
    connTimeout: 2s
    recvBuffSize: 20
    sendBuffSize: 200
    digestWaitTime: 1s
    requestWaitTime: 1500ms
    responseWaitTime: 2s
    aliveTimeInterval: 5s
    aliveExpirationTimeout: 25s
    reconnectInterval: 25s
    maxConnectionAttempts: 120
    msgExpirationFactor: 20
    externalEndpoint:
    election:
      startupGracePeriod: 15s
      membershipSampleInterval: 1s
      leaderAliveThreshold: 10s
      leaderElectionDuration: 5s
    pvtData:
      pullRetryThreshold: 60s
      transientstoreMaxBlockRetention: 20000
      pushAckTimeout: 3s
      btlPullMargin: 10
      reconcileBatchSize: 10
      reconcileSleepInterval: 1m
      reconciliationEnabled: true
      skipPullingInvalidTransactionsDuringCommit: false
      implicitCollectionDisseminationPolicy:
        requiredPeerCount: 0
        maxPeerCount: 1
    state:
      enabled: false
      checkInterval: 10s
      responseTimeout: 3s
      batchSize: 10
      blockBufferSize: 20
      maxRetries: 3
  tls:
    enabled: false
    clientAuthRequired: false
    cert:
      file: tls/server.crt
    key:
      file: tls/server.key
    rootcert:
      file: tls/ca.crt
    clientRootCAs:
      files:
        - tls/ca.crt
    clientKey:
      file:
    clientCert:
      file:
  authentication:
    timewindow: 15m
  fileSystemPath: /var/hyperledger/production
  BCCSP:
    Default: SW
    SW:
      Hash: SHA2
      Security: 256
      FileKeyStore:
        KeyStore:
    PKCS11:
      Library:
      Pin:
  mspConfigPath: msp
  localMspId: SampleOrg
  client:
    connTimeout: 3s
  deliveryclient:
    blockGossipEnabled: false
    reconnectTotalTimeThreshold: 3600s
    connTimeout: 3s
    reConnectBackoffThreshold: 3600s
    blockCensorshipTimeoutKey: 30s
    minimalReconnectInterval: 100ms
    addressOverrides:
    #  - from:
    #    to:
    #    caCertsFile:
    policy: cluster
  localMspType: bccsp
  profile:
    enabled: false
  handlers:
    authFilters:
      -
        name: DefaultAuth
      -
        name: ExpirationCheck
  validatorPoolSize:
  discovery:
    enabled: true
  limits:
    concurrency:
      endorserService: 2500
      deliverService: 2500
      gatewayService: 500
  maxRecvMsgSize: 104857600
  maxSendMsgSize: 104857600
vm:
  endpoint: unix:///var/run/docker.sock
chaincode:
  mode: net
  externalBuilders:
    - name: ccaas_builder
      path: /opt/hyperledger/ccaas_builder
ledger:
  blockchain:
  state:
    stateDatabase: goleveldb
  snapshots:
    rootDir: /var/hyperledger/production/snapshots
operations:
  listenAddress: 127.0.0.1:9443
  tls:
    enabled: false
    cert:
      file:
    clientAuthRequired: false
    clientRootCAs:
      files: []
metrics:
  provider: disabled
  statsd:
    network: udp
    prefix:
)";

// What the sample says that the code's defaults do not.
Configuration SampleOfMain() {
  Configuration sample;
  sample.id = "jdoe";
  sample.listen_address = "0.0.0.0:7051";
  sample.address = "0.0.0.0:7051";
  sample.msp_folder = "msp";
  sample.organization = "SampleOrg";
  sample.data_folder = "/var/hyperledger/production";
  sample.snapshots_folder = "/var/hyperledger/production/snapshots";
  sample.admin_socket = "/var/hyperledger/production/grapevine/admin.sock";
  sample.tls.cert_file = "tls/server.crt";
  sample.tls.key_file = "tls/server.key";
  sample.tls.root_cert_file = "tls/ca.crt";
  sample.tls.client_root_ca_files = {"tls/ca.crt"};
  sample.operations.listen_address = "127.0.0.1:9443";
  sample.gossip.endpoint = "0.0.0.0:7051";
  sample.gossip.bootstrap = {"127.0.0.1:7051"};
  sample.private_data.btl_pull_margin_blocks = 10;
  sample.private_data.push_ack_timeout = 3s;
  sample.private_data.reconciliation_enabled = true;
  sample.deliver.block_gossip_enabled = false;
  sample.chaincode.builders = {{.name = "ccaas_builder", .path = "/opt/hyperledger/ccaas_builder", .variables = {}}};
  sample.docker.network_id = "dev";
  sample.docker.endpoint = "unix:///var/run/docker.sock";
  return sample;
}

std::string Replaced(std::string text, const std::string& from, const std::string& to) {
  const std::size_t at = text.find(from);
  EXPECT_NE(at, std::string::npos) << from;
  return text.replace(at, from.size(), to);
}

std::vector<std::string> KeysOf(const ConfigFindings& findings) {
  std::vector<std::string> keys;
  for (const ConfigFinding& finding : findings)
    keys.push_back(std::string(ToString(finding.severity)) + " " + finding.key);
  return keys;
}

TEST(ConfigSourceTest, TheSampleFileOfMainGivesTheDocumentedValues) {
  const auto values = ReadCoreYaml(kSampleOfMain);
  ASSERT_TRUE(values) << values.error().message;
  const ConfigReading reading = ReadConfiguration(*values);
  EXPECT_EQ(reading.configuration, SampleOfMain());
  EXPECT_EQ(KeysOf(reading.findings),
            (std::vector<std::string>{"note peer.gossip.skipBlockVerification",
                                      "note peer.gossip.maxConnectionAttempts", "note not applicable"}));
  EXPECT_THAT(reading.findings[2].value, ::testing::HasSubstr("peer.client, peer.gossip.pvtData.reconcileBatchSize, "));
  EXPECT_EQ(KeysOf(Check(reading.configuration)), (std::vector<std::string>{"warning peer.address"}));
}

// Other values of two keys, and three keys that are absent.
TEST(ConfigSourceTest, TheSampleFileOf24DiffersInTheDocumentedValues) {
  std::string text = Replaced(kSampleOfMain, "blockGossipEnabled: false", "blockGossipEnabled: true");
  text = Replaced(text, "transientstoreMaxBlockRetention: 20000", "transientstoreMaxBlockRetention: 1000");
  text = Replaced(text, "    blockCensorshipTimeoutKey: 30s\n", "");
  text = Replaced(text, "    minimalReconnectInterval: 100ms\n", "");
  text = Replaced(text, "    policy: cluster\n", "");
  const auto values = ReadCoreYaml(text);
  ASSERT_TRUE(values) << values.error().message;
  const ConfigReading reading = ReadConfiguration(*values);
  Configuration expected = SampleOfMain();
  expected.deliver.block_gossip_enabled = true;
  expected.private_data.transient_store_blocks = 1000;
  EXPECT_EQ(reading.configuration, expected);
  EXPECT_EQ(KeysOf(Check(reading.configuration)), (std::vector<std::string>{"warning peer.address"}));
}

// Every key with a value of its own: none lands in another's place.
TEST(ConfigSourceTest, EveryKeyLandsInItsPlace) {
  const auto values = ReadCoreYaml(R"(
grapevine: {admin: {socket: s}}
chaincode: {externalBuilders: [{name: ag, path: ah, propagateEnvironment: [AI, AJ]}, {name: ak, path: al}]}
operations:
  listenAddress: l:1
  tls:
    enabled: true
    clientAuthRequired: true
    cert: {file: m}
    key: {file: n}
    clientRootCAs: {files: [o, p]}
metrics: {provider: prometheus}
peer:
  id: q
  mspConfigPath: r
  localMspId: t
  localMspType: bccsp
  BCCSP: {Default: SW, SW: {FileKeyStore: {KeyStore: u}}}
  fileSystemPath: v
  address: a:1
  addressAutoDetect: true
  listenAddress: w:1
  chaincodeListenAddress: ae:1
  chaincodeAddress: af:1
  authentication: {timewindow: 136s}
  connectiontimeout: 137s
  maxRecvMsgSize: 219
  maxSendMsgSize: 220
  tls:
    enabled: true
    clientAuthRequired: true
    cert: {file: x}
    key: {file: y}
    rootcert: {file: z}
    clientRootCAs: {files: [aa, ab]}
    clientCert: {file: ac}
    clientKey: {file: ad}
  keepalive:
    interval: 101s
    timeout: 102s
    minInterval: 103s
    client: {interval: 104s, timeout: 105s}
    deliveryClient: {interval: 106s, timeout: 107s}
  gossip:
    bootstrap: [b:1, c:1]
    endpoint: d:1
    externalEndpoint: e:1
    dialTimeout: 108s
    connTimeout: 109s
    recvBuffSize: 201
    sendBuffSize: 202
    publishCertPeriod: 110s
    propagateIterations: 203
    propagatePeerNum: 204
    maxPropagationBurstSize: 205
    maxPropagationBurstLatency: 111s
    maxBlockCountToStore: 206
    pullInterval: 112s
    pullPeerNum: 207
    digestWaitTime: 113s
    requestWaitTime: 114s
    responseWaitTime: 115s
    publishStateInfoInterval: 116s
    requestStateInfoInterval: 117s
    membershipTrackerInterval: 118s
    aliveTimeInterval: 119s
    aliveExpirationTimeout: 120s
    reconnectInterval: 121s
    maxConnectionAttempts: 208
    msgExpirationFactor: 209
    useLeaderElection: true
    orgLeader: true
    nonBlockingCommitMode: true
    election: {startupGracePeriod: 122s, membershipSampleInterval: 123s, leaderAliveThreshold: 124s, leaderElectionDuration: 125s}
    state: {enabled: true, checkInterval: 126s, responseTimeout: 127s, batchSize: 210, blockBufferSize: 211, maxRetries: 212, channelSize: 213}
    pvtData:
      pullRetryThreshold: 128s
      transientstoreMaxBlockRetention: 214
      pushAckTimeout: 129s
      btlPullMargin: 215
      reconcileBatchSize: 216
      reconcileSleepInterval: 130s
      reconciliationEnabled: true
      skipPullingInvalidTransactionsDuringCommit: true
      implicitCollectionDisseminationPolicy: {requiredPeerCount: 217, maxPeerCount: 218}
  deliveryclient:
    blockGossipEnabled: false
    reconnectTotalTimeThreshold: 131s
    connTimeout: 132s
    reConnectBackoffThreshold: 133s
    blockCensorshipTimeoutKey: 134s
    minimalReconnectInterval: 135s
    addressOverrides:
      - {from: f:1, to: g:1, caCertsFile: h}
      - {from: i:1, to: j:1, caCertsFile: k}
    policy: simple
)");
  ASSERT_TRUE(values) << values.error().message;
  const ConfigReading reading = ReadConfiguration(*values);
  Configuration expected;
  expected.id = "q";
  expected.listen_address = "w:1";
  expected.address = "a:1";
  expected.address_auto_detect = true;
  expected.msp_folder = "r";
  expected.organization = "t";
  expected.key_store_folder = "u";
  expected.data_folder = "v";
  expected.authentication_time_window = 136s;
  expected.connection_timeout = 137s;
  expected.max_receive_bytes = 219;
  expected.max_send_bytes = 220;
  expected.tls = {.enabled = true,
                  .client_auth_required = true,
                  .cert_file = "x",
                  .key_file = "y",
                  .root_cert_file = "z",
                  .client_root_ca_files = {"aa", "ab"},
                  .client_cert_file = "ac",
                  .client_key_file = "ad"};
  expected.operations.listen_address = "l:1";
  expected.operations.tls.enabled = true;
  expected.operations.tls.client_auth_required = true;
  expected.operations.tls.cert_file = "m";
  expected.operations.tls.key_file = "n";
  expected.operations.tls.client_root_ca_files = {"o", "p"};
  expected.operations.metrics_provider = "prometheus";
  expected.admin_socket = "s";
  expected.keepalive = {.client_interval = 104s,
                        .client_timeout = 105s,
                        .server_interval = 101s,
                        .server_timeout = 102s,
                        .server_min_interval = 103s,
                        .deliver_interval = 106s,
                        .deliver_timeout = 107s};
  expected.gossip = {.bootstrap = {"b:1", "c:1"},
                     .endpoint = "d:1",
                     .external_endpoint = "e:1",
                     .dial_timeout = 108s,
                     .conn_timeout = 109s,
                     .receive_buffer_messages = 201,
                     .send_buffer_messages = 202,
                     .publish_cert_period = 110s,
                     .propagate_iterations = 203,
                     .propagate_peers = 204,
                     .max_burst_messages = 205,
                     .max_burst_latency = 111s,
                     .max_blocks_stored = 206,
                     .pull_interval = 112s,
                     .pull_peers = 207,
                     .digest_wait = 113s,
                     .request_wait = 114s,
                     .response_wait = 115s,
                     .publish_state_info_interval = 116s,
                     .request_state_info_interval = 117s,
                     .membership_tracker_interval = 118s,
                     .alive_interval = 119s,
                     .alive_expiration = 120s,
                     .reconnect_interval = 121s,
                     .max_connection_attempts = 208,
                     .expiration_factor = 209};
  expected.election = {.use_leader_election = true,
                       .org_leader = true,
                       .startup_grace_period = 122s,
                       .membership_sample_interval = 123s,
                       .leader_alive_threshold = 124s,
                       .leader_election_duration = 125s};
  expected.state = {.enabled = true,
                    .check_interval = 126s,
                    .response_timeout = 127s,
                    .batch_blocks = 210,
                    .buffer_blocks = 211,
                    .max_retries = 212,
                    .queue_messages = 213,
                    .non_blocking_commit = true};
  expected.private_data = {.pull_retry_threshold = 128s,
                           .transient_store_blocks = 214,
                           .push_ack_timeout = 129s,
                           .btl_pull_margin_blocks = 215,
                           .reconcile_batch_blocks = 216,
                           .reconcile_sleep_interval = 130s,
                           .reconciliation_enabled = true,
                           .skip_pulling_invalid_transactions = true,
                           .implicit_required_peers = 217,
                           .implicit_max_peers = 218};
  expected.deliver = {.block_gossip_enabled = false,
                      .reconnect_total_time_threshold = 131s,
                      .conn_timeout = 132s,
                      .reconnect_backoff_threshold = 133s,
                      .block_censorship_timeout = 134s,
                      .minimal_reconnect_interval = 135s,
                      .address_overrides = {{"f:1", "g:1", "h"}, {"i:1", "j:1", "k"}},
                      .policy = DelivererPolicy::kSimple};
  expected.chaincode.builders = {{.name = "ag", .path = "ah", .variables = {"AI", "AJ"}},
                                 {.name = "ak", .path = "al", .variables = {}}};
  expected.chaincode.listen_address = "ae:1";
  expected.chaincode.address = "af:1";
  EXPECT_EQ(reading.configuration, expected);
  EXPECT_EQ(KeysOf(reading.findings),
            (std::vector<std::string>{"note peer.gossip.maxConnectionAttempts",
                                      "warning peer.gossip.pvtData.reconcileBatchSize",
                                      "warning peer.gossip.pvtData.reconcileSleepInterval", "note not applicable"}));
}

TEST(ConfigSourceTest, YamlFormsBecomeFlatText) {
  const auto values = ReadCoreYaml(
      "peer:\n  gossip:\n    bootstrap:\n      - a:1\n      - b:2\n    endpoint: \"c:3\"\n    externalEndpoint: ~\n"
      "    state: {}\n    election: &e {leaderAliveThreshold: 0x10s}\npeer.id: me\nlist: []\n");
  ASSERT_TRUE(values) << values.error().message;
  const ConfigValues expected = {{"peer.gossip.bootstrap", "a:1,b:2"},
                                 {"peer.gossip.endpoint", "c:3"},
                                 {"peer.gossip.election.leaderAliveThreshold", "0x10s"},
                                 {"peer.id", "me"}};
  EXPECT_EQ(*values, expected);
  EXPECT_EQ(ReadCoreYaml(""), base::Result<ConfigValues>(ConfigValues()));
}

// As configtx.yaml does it with its defaults: read otherwise, TLS would be off.
TEST(ConfigSourceTest, MergeKeysCount) {
  const auto values = ReadCoreYaml(R"(
x-tls: &tls
  enabled: true
  cert: {file: a}
common: {files: {ca: &ca [b, c]}}
unused: {x: 1}
peer:
  tls:
    <<: *tls
    clientRootCAs: {files: *ca}
operations:
  tls: {enabled: false, <<: *tls}
)");
  ASSERT_TRUE(values) << values.error().message;
  EXPECT_EQ(*values, (ConfigValues{{"operations.tls.cert.file", "a"},
                                   {"operations.tls.enabled", "false"},
                                   {"peer.tls.cert.file", "a"},
                                   {"peer.tls.clientRootCAs.files", "b,c"},
                                   {"peer.tls.enabled", "true"},
                                   {"unused.x", "1"}}))
      << "what is there to be referred to is no key";
  EXPECT_EQ(ReadCoreYaml("peer:\n  tls: {<<: yes}\n").error().message,
            "core.yaml: line 2: << takes keys with values, as *defaults, or a list of such");
}

TEST(ConfigSourceTest, RefusesWhatIsNoConfigurationFile) {
  const std::map<std::string, std::string> cases = {
      {"peer: [", "core.yaml: line 1: end of sequence flow not found"},
      {"peer:\n  gossip: {a: 1\n", "core.yaml: line 3: end of map flow not found"},
      {"just text", "core.yaml: must have keys, as peer:"},
      {"- a\n- b\n", "core.yaml: must have keys, as peer:"},
      {"peer:\n  ? [a, b]\n  : c\n", "core.yaml: line 2: a key must be text"},
      {"# Z\xfcrich\npeer: {id: Z\xfcrich}", "core.yaml: line 2: peer.id is not UTF-8; save the file as that"},
      {"peer:\n  gossip:\n    pullInterval: 4s\n    PullInterval: 5s\n",
       "core.yaml: line 4: peer.gossip.PullInterval appears twice with different values; remove one of them"},
  };
  for (const auto& [text, message] : cases) {
    const auto values = ReadCoreYaml(text);
    ASSERT_FALSE(values) << text;
    EXPECT_EQ(values.error().code, base::ErrorCode::kInvalid);
    EXPECT_EQ(values.error().message, message);
  }
}

TEST(ConfigSourceTest, BoundsAliasesThatHaveNoValue) {
  std::string text = "a0: &a0 [{x: null}, [], {}]\n";
  for (int i = 1; i < 40; ++i) text += fmt::format("a{0}: &a{0} {{x: *a{1}, y: *a{1}}}\n", i, i - 1);
  const auto values = ReadCoreYaml(text);
  ASSERT_FALSE(values);
  EXPECT_THAT(values.error().message, ::testing::EndsWith("aliases repeat more than 100000 entries"));
}

// A small file with aliases of aliases of ... would have 10^9 keys.
TEST(ConfigSourceTest, BoundsTheNumberOfKeysAndTheirDepth) {
  std::string text = "a0: &a0 {x: 1, y: 1, z: 1, u: 1, v: 1, w: 1, p: 1, q: 1, r: 1, s: 1}\n";
  for (int i = 1; i < 9; ++i) {
    const std::string alias = "*a" + std::to_string(i - 1);
    text += "a" + std::to_string(i) + ": &a" + std::to_string(i) + " {";
    for (const char name : std::string("xyzuvwpqrs")) text += std::string(1, name) + ": " + alias + ", ";
    text += "}\n";
  }
  const auto many = ReadCoreYaml(text);
  ASSERT_FALSE(many);
  EXPECT_NE(many.error().message.find("more than 10000 keys"), std::string::npos) << many.error().message;

  std::string nested;
  for (int i = 0; i < 80; ++i) nested += "{a: ";
  nested += "1" + std::string(80, '}');
  const auto deep = ReadCoreYaml(nested);
  ASSERT_FALSE(deep);
  EXPECT_EQ(deep.error().message, "core.yaml: line 1: nested too deeply");
}

TEST(ConfigSourceTest, WhatEditorsDoNotShowIsTold) {
  const auto tab = ReadCoreYaml("peer:\n\tid: peer0\n");
  ASSERT_FALSE(tab);
  EXPECT_TRUE(tab.error().message.ends_with("; line 2 is indented with a tab, where YAML wants blanks"))
      << tab.error().message;
  const auto blank = ReadCoreYaml("peer:\n  id:\u00a0peer0\n  localMspId: Org1MSP\n");
  ASSERT_FALSE(blank);
  EXPECT_TRUE(blank.error().message.ends_with("; line 2 has a no-break space; type it again")) << blank.error().message;
}

TEST(ConfigSourceTest, TheEnvironmentWins) {
  auto values =
      ReadCoreYaml("peer:\n  gossip:\n    pullInterval: 4s\n    bootstrap: [a:1, b:2]\n    dialTimeout: 5s\n");
  ASSERT_TRUE(values);
  OverrideFromEnvironment({{"CORE_PEER_GOSSIP_PULLINTERVAL", "7s"},
                           {"CORE_PEER_GOSSIP_BOOTSTRAP", "c:3 d:4"},
                           {"CORE_PEER_GOSSIP_DIALTIMEOUT", ""},
                           {"CORE_PEER_GOSSIP_STATE_ENABLED", "true"},
                           {"CORE_PEER_DELIVERYCLIENT_RECONNECTTOTALTIMETHRESHOLD", "5m"},
                           {"CORE_PEER_TLS_ENABLED", "true"},
                           {"CORE_OPERATIONS_LISTENADDRESS", "0.0.0.0:9443"},
                           {"CORE_METRICS_PROVIDER", "prometheus"},
                           {"CORE_GRAPEVINE_ADMIN_SOCKET", "/run/a.sock"},
                           {"CORE_PEER_BCCSP_SW_FILEKEYSTORE_KEYSTORE", "/keys"},
                           {"CORE_PEER_PROFILE_ENABLED", "x"},
                           {"FABRIC_CFG_PATH", "/etc"},
                           {"PEER_GOSSIP_PULLPEERNUM", "9"}},
                          *values);
  const ConfigValues expected = {{"peer.gossip.pullInterval", "7s"},
                                 {"peer.gossip.bootstrap", "c:3 d:4"},
                                 {"peer.gossip.dialTimeout", "5s"},
                                 {"peer.gossip.state.enabled", "true"},
                                 {"peer.deliveryclient.reconnectTotalTimeThreshold", "5m"},
                                 {"peer.tls.enabled", "true"},
                                 {"operations.listenAddress", "0.0.0.0:9443"},
                                 {"metrics.provider", "prometheus"},
                                 {"grapevine.admin.socket", "/run/a.sock"},
                                 {"peer.BCCSP.SW.FileKeyStore.KeyStore", "/keys"},
                                 {"PEER.PROFILE.ENABLED", "x"}};
  EXPECT_EQ(*values, expected);
  const Configuration configuration = ReadConfiguration(*values).configuration;
  EXPECT_EQ(configuration.gossip.pull_interval, 7s);
  EXPECT_EQ(configuration.gossip.bootstrap, (std::vector<base::Endpoint>{"c:3", "d:4"}));
  EXPECT_EQ(configuration.gossip.dial_timeout, 5s);
}

// The rule of names holds for every key, whatever its letters.
TEST(ConfigSourceTest, EveryKeyHasItsEnvironmentVariable) {
  for (const ConfigKey& key : ConfigKeys()) {
    std::string name = "CORE_";
    for (const char c : key.name) {
      name += c == '.' ? '_' : static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
    }
    ConfigValues values = {{std::string(key.name), "of the file"}};
    OverrideFromEnvironment({{name, "of the environment"}}, values);
    EXPECT_EQ(values, (ConfigValues{{std::string(key.name), "of the environment"}})) << name;
  }
}

TEST(ConfigSourceTest, ReadsTheEnvironmentFileOfAService) {
  const std::map<std::string, std::string> expected = {
      {"CORE_PEER_ID", "peer0"}, {"CORE_PEER_GOSSIP_BOOTSTRAP", "a:1 b:2"}, {"CORE_PEER_NETWORKID", ""}};
  EXPECT_EQ(
      ReadEnvironmentFile("# CORE_PEER_ID=no\n;CORE_VM=no\n\nCORE_PEER_ID=old\nno variable\n  CORE_PEER_ID=peer0\r\n"
                          "CORE_PEER_NETWORKID=\nCORE_PEER_GOSSIP_BOOTSTRAP=\"a:1 b:2\""),
      expected);
}

// Docker's --env-file keeps quotes, files of Windows have carriage returns.
TEST(ConfigSourceTest, WhatFilesLeaveAroundVariablesIsLeftOutAndTold) {
  ConfigValues values;
  const ConfigFindings findings = OverrideFromEnvironment({{"CORE_PEER_LOCALMSPID", "\"Org1MSP\""},
                                                           {"CORE_PEER_GOSSIP_BOOTSTRAP", "'a:1 b:2'\r"},
                                                           {"CORE_PEER_ID", "peer0 "},
                                                           {"CORE_PEER_NETWORKID", "\r"}},
                                                          values);
  EXPECT_EQ(values,
            (ConfigValues{{"peer.localMspId", "Org1MSP"}, {"peer.gossip.bootstrap", "a:1 b:2"}, {"peer.id", "peer0"}}));
  ASSERT_EQ(findings.size(), 3u);
  EXPECT_EQ(findings[0].key, "peer.gossip.bootstrap");
  EXPECT_EQ(ToString(findings[1]),
            "peer.localMspId = \"Org1MSP\": is in quotes, which are left out; remove them; docker's --env-file, for "
            "one, does not");
  EXPECT_EQ(findings[2].value, "peer.gossip.bootstrap, peer.id");
}

// Fabric 2 keeps the file's value, Fabric 3 clears it.
TEST(ConfigSourceTest, AnEmptyVariableClearsWhatTheFileHasIfItIsToldTo) {
  const ConfigValues file = {{"peer.gossip.bootstrap", "a:1"},
                             {"peer.tls.enabled", "false"},
                             {"peer.deliveryclient.addressOverrides.0.from", "b:1"},
                             {"peer.discovery.enabled", "false"}};
  std::map<std::string, std::string> environment = {{"CORE_PEER_GOSSIP_BOOTSTRAP", "\r"},
                                                    {"CORE_PEER_TLS_ENABLED", ""},
                                                    {"CORE_PEER_DELIVERYCLIENT_ADDRESSOVERRIDES", "\"\""},
                                                    {"CORE_PEER_ID", ""},
                                                    {"CORE_PEER", ""}};
  ConfigValues values = file;
  const ConfigFindings findings = OverrideFromEnvironment(environment, values);
  EXPECT_EQ(values, file);
  EXPECT_EQ(KeysOf(findings), (std::vector<std::string>{"warning peer.deliveryclient.addressOverrides",
                                                        "warning peer.gossip.bootstrap"}));
  EXPECT_EQ(ToString(findings[1]),
            "peer.gossip.bootstrap = a:1: stays as the file has it, though its variable is empty: Fabric 2 keeps such "
            "a value, Fabric 3 clears it; set CORE_GRAPEVINE_EMPTYVARIABLESCLEAR to true if empty variables are to "
            "clear values, or to false if not");

  environment["CORE_GRAPEVINE_EMPTYVARIABLESCLEAR"] = "false";
  EXPECT_TRUE(OverrideFromEnvironment(environment, values).empty());
  EXPECT_EQ(values.at("peer.gossip.bootstrap"), "a:1");

  environment["CORE_GRAPEVINE_EMPTYVARIABLESCLEAR"] = "yes";
  OverrideFromEnvironment(environment, values);
  EXPECT_THAT(KeysOf(ReadConfiguration(values).findings), Contains("error grapevine.emptyVariablesClear"));

  environment["CORE_GRAPEVINE_EMPTYVARIABLESCLEAR"] = "true";
  EXPECT_TRUE(OverrideFromEnvironment(environment, values).empty());
  EXPECT_EQ(values, (ConfigValues{{"peer.discovery.enabled", "false"}, {"grapevine.emptyVariablesClear", "true"}}));
}

TEST(ConfigSourceTest, VariablesMayHoldListsAsYaml) {
  ConfigValues values = {{"peer.deliveryclient.addressOverrides.0.from", "old:1"},
                         {"peer.deliveryclient.addressOverrides.1.from", "old:2"},
                         {"peer.gossip.bootstrap", "old:3"}};
  OverrideFromEnvironment(
      {{"CORE_PEER_GOSSIP_BOOTSTRAP", R"(["a:1", b:2])"},
       {"CORE_PEER_DELIVERYCLIENT_ADDRESSOVERRIDES", "- from: a:7050\n  to: b:7050\n  caCertsFile: ca.pem\n"}},
      values);
  const Configuration configuration = ReadConfiguration(values).configuration;
  EXPECT_EQ(configuration.gossip.bootstrap, (std::vector<base::Endpoint>{"a:1", "b:2"}));
  EXPECT_EQ(configuration.deliver.address_overrides, (std::vector<AddressOverride>{{"a:7050", "b:7050", "ca.pem"}}));
  OverrideFromEnvironment(
      {{"CORE_CHAINCODE_EXTERNALBUILDERS", "[{name: go, path: /go, propagateEnvironment: [HOME, GOPATH]}]"}}, values);
  EXPECT_EQ(ReadConfiguration(values).configuration.chaincode.builders,
            (std::vector<ExternalBuilder>{{.name = "go", .path = "/go", .variables = {"HOME", "GOPATH"}}}));
  OverrideFromEnvironment({{"CORE_PEER_GOSSIP_BOOTSTRAP", "[::1]:7051"}}, values);
  EXPECT_EQ(values.at("peer.gossip.bootstrap"), "[::1]:7051");
}

TEST(ConfigSourceTest, FindingsShowControlCharacters) {
  EXPECT_EQ(ToString(ConfigFinding{Severity::kError, "key", "a\r\x1b", "is wrong", "correct it"}),
            "key = a\\r\\x1b: is wrong; correct it");
}

TEST(ConfigSourceTest, UnknownEnvironmentVariablesAreReported) {
  ConfigValues values = {{"peer.gossip.sendBuffSize", "200"}};
  OverrideFromEnvironment({{"CORE_PEER_GOSSIP_PULINTERVAL", "7s"}}, values);
  const ConfigReading reading = ReadConfiguration(values);
  ASSERT_EQ(reading.findings.size(), 1u);
  EXPECT_EQ(ToString(reading.findings[0]),
            "PEER.GOSSIP.PULINTERVAL = 7s: no such key, nothing reads it; the nearest known key is "
            "peer.gossip.pullInterval");
}

TEST(ConfigSourceTest, BlanksSeparateEndpointsInBrackets) {
  for (const char* list : {"[a:1 b:2 [::1]:3]", "[a:1 b:2, '[::1]:3']", "a:1 b:2 [::1]:3"}) {
    ConfigValues values;
    OverrideFromEnvironment({{"CORE_PEER_GOSSIP_BOOTSTRAP", list}}, values);
    EXPECT_EQ(ReadConfiguration(values).configuration.gossip.bootstrap,
              (std::vector<std::string>{"a:1", "b:2", "[::1]:3"}))
        << list;
  }
  const auto file = ReadCoreYaml("peer: {gossip: {bootstrap: [a:1 b:2]}, tls: {clientRootCAs: {files: [my ca.pem]}}}");
  const Configuration read = ReadConfiguration(file.value()).configuration;
  EXPECT_EQ(read.gossip.bootstrap, (std::vector<std::string>{"a:1", "b:2"}));
  EXPECT_EQ(read.tls.client_root_ca_files, std::vector<std::string>{"my ca.pem"});
}

TEST(ConfigSourceTest, ExpiryIsCheckedUnlessTheFiltersLeaveItOut) {
  const auto is_checked = [](const std::string& filters) {
    const auto values = ReadCoreYaml("peer:\n  handlers:\n    authFilters: " + filters + "\n");
    return ReadConfiguration(values.value()).configuration.has_expiration_check;
  };
  EXPECT_TRUE(is_checked("[{name: DefaultAuth}, {name: ExpirationCheck}]"));
  EXPECT_TRUE(is_checked("[]"));
  EXPECT_FALSE(is_checked("[{name: DefaultAuth}]"));
}

}  // namespace
}  // namespace grapevine::config
