// Reading of each key: present, absent, zero, negative and unreadable.
#include "config/reader.h"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

namespace grapevine::config {
namespace {

using namespace std::chrono_literals;

// Fabric's rules and defaults once more: what the table in the code is compared with.
struct Row {
  char kind;  // d(uration), i(nteger), b(oolean)
  char rule;
  std::string key;
  std::string value_if_absent;
};

const std::vector<Row> kRows = {
    {'b', 'R', "peer.addressAutoDetect", "false"},
    {'d', 'Z', "peer.authentication.timewindow", "15m"},
    {'d', 'Z', "peer.connectiontimeout", "5s"},
    {'i', 'Z', "peer.maxRecvMsgSize", "104857600"},
    {'i', 'Z', "peer.maxSendMsgSize", "104857600"},
    {'b', 'R', "operations.tls.enabled", "false"},
    {'b', 'R', "operations.tls.clientAuthRequired", "false"},
    {'b', 'R', "peer.tls.enabled", "false"},
    {'b', 'R', "peer.tls.clientAuthRequired", "false"},
    {'d', 'Z', "peer.keepalive.client.interval", "1m"},
    {'d', 'Z', "peer.keepalive.client.timeout", "20s"},
    {'d', 'Z', "peer.keepalive.interval", "2h"},
    {'d', 'Z', "peer.keepalive.timeout", "20s"},
    {'d', 'Z', "peer.keepalive.minInterval", "1m"},
    {'i', 'S', "peer.limits.concurrency.endorserService", "2500"},
    {'i', 'S', "peer.limits.concurrency.deliverService", "2500"},
    {'i', 'S', "peer.limits.concurrency.gatewayService", "500"},
    {'b', 'S', "peer.gateway.enabled", "true"},
    {'d', 'Z', "peer.gateway.broadcastTimeout", "30s"},
    {'b', 'S', "grapevine.stateQueries.enabled", "true"},
    {'b', 'R', "grapevine.ignorePlugins", "false"},
    {'b', 'S', "ledger.history.enableHistoryDatabase", "true"},
    {'i', 'R', "chaincode.keepalive", "0"},
    {'d', 'Z', "peer.keepalive.deliveryClient.interval", "1m"},
    {'d', 'Z', "peer.keepalive.deliveryClient.timeout", "20s"},
    {'d', 'Z', "peer.gossip.dialTimeout", "3s"},
    {'d', 'Z', "peer.gossip.connTimeout", "2s"},
    {'i', 'Z', "peer.gossip.recvBuffSize", "20"},
    {'i', 'Z', "peer.gossip.sendBuffSize", "200"},
    {'d', 'Z', "peer.gossip.publishCertPeriod", "10s"},
    {'i', 'Z', "peer.gossip.propagateIterations", "1"},
    {'i', 'Z', "peer.gossip.propagatePeerNum", "3"},
    {'i', 'Z', "peer.gossip.maxPropagationBurstSize", "10"},
    {'d', 'Z', "peer.gossip.maxPropagationBurstLatency", "10ms"},
    {'i', 'Z', "peer.gossip.maxBlockCountToStore", "10"},
    {'d', 'Z', "peer.gossip.pullInterval", "4s"},
    {'i', 'Z', "peer.gossip.pullPeerNum", "3"},
    {'d', 'Z', "peer.gossip.digestWaitTime", "1s"},
    {'d', 'Z', "peer.gossip.requestWaitTime", "1.5s"},
    {'d', 'Z', "peer.gossip.responseWaitTime", "2s"},
    {'d', 'Z', "peer.gossip.publishStateInfoInterval", "4s"},
    {'d', 'Z', "peer.gossip.requestStateInfoInterval", "4s"},
    {'d', 'Z', "peer.gossip.membershipTrackerInterval", "5s"},
    {'d', 'Z', "peer.gossip.aliveTimeInterval", "5s"},
    {'d', 'Z', "peer.gossip.aliveExpirationTimeout", "25s"},
    {'d', 'Z', "peer.gossip.reconnectInterval", "25s"},
    {'i', 'Z', "peer.gossip.maxConnectionAttempts", "120"},
    {'i', 'Z', "peer.gossip.msgExpirationFactor", "20"},
    {'d', 'Z', "peer.gateway.endorsementTimeout", "30s"},
    {'d', 'Z', "peer.gateway.dialTimeout", "2m"},
    {'b', 'R', "grapevine.relay.enabled", "false"},
    {'d', 'Z', "metrics.statsd.writeInterval", "10s"},
    {'d', 'Z', "chaincode.executetimeout", "30s"},
    {'d', 'Z', "chaincode.startuptimeout", "5m"},
    {'b', 'R', "chaincode.runtimeParams.useWriteBatch", "false"},
    {'i', 'Z', "chaincode.runtimeParams.maxSizeWriteBatch", "1000"},
    {'b', 'R', "chaincode.runtimeParams.useGetMultipleKeys", "false"},
    {'i', 'Z', "chaincode.runtimeParams.maxSizeGetMultipleKeys", "1000"},
    {'i', 'Z', "ledger.state.totalQueryLimit", "100000"},
    {'b', 'R', "grapevine.discovery.alwaysListed", "false"},
    {'b', 'R', "grapevine.operations.trustAllHosts", "false"},
    {'b', 'R', "grapevine.coreDumps", "false"},
    {'b', 'R', "grapevine.sharedDataFolder", "false"},
    {'i', 'Z', "grapevine.processors", "0"},
    {'i', 'Z', "grapevine.ioThreads", "0"},
    {'i', 'Z', "grapevine.memoryMegabytes", "0"},
    {'i', 'Z', "grapevine.storage.memoryMegabytes", "64"},
    {'b', 'R', "grapevine.blocks.compress", "false"},
    {'i', 'Z', "grapevine.blocks.fileKilobytes", "0"},
    {'d', 'S', "grapevine.blocks.scrubInterval", "24h"},
    {'b', 'S', "peer.discovery.enabled", "true"},
    {'b', 'R', "peer.discovery.orgMembersAllowedAccess", "false"},
    {'b', 'S', "grapevine.validation.enabled", "true"},
    {'d', 'Z', "grapevine.token.connectTimeout", "1m"},
    {'d', 'Z', "grapevine.token.timeout", "5s"},
    {'d', 'R', "grapevine.maxConnectionAge", "0s"},
    {'d', 'R', "grapevine.drain.delay", "0s"},
    {'d', 'S', "grapevine.drain.timeout", "5s"},
    {'b', 'R', "peer.gossip.useLeaderElection", "false"},
    {'b', 'R', "grapevine.gossip.rescue", "false"},
    {'b', 'S', "peer.gossip.orgLeader", "true"},
    {'d', 'Z', "peer.gossip.election.startupGracePeriod", "15s"},
    {'d', 'Z', "peer.gossip.election.membershipSampleInterval", "1s"},
    {'d', 'Z', "peer.gossip.election.leaderAliveThreshold", "10s"},
    {'d', 'Z', "peer.gossip.election.leaderElectionDuration", "5s"},
    {'b', 'S', "peer.gossip.state.enabled", "false"},
    {'d', 'S', "peer.gossip.state.checkInterval", "10s"},
    {'d', 'S', "peer.gossip.state.responseTimeout", "3s"},
    {'i', 'S', "peer.gossip.state.batchSize", "10"},
    {'i', 'S', "peer.gossip.state.blockBufferSize", "20"},
    {'i', 'S', "peer.gossip.state.maxRetries", "3"},
    {'i', 'S', "peer.gossip.state.channelSize", "100"},
    {'b', 'R', "peer.gossip.nonBlockingCommitMode", "false"},
    {'d', 'S', "peer.gossip.pvtData.pullRetryThreshold", "1m"},
    {'i', 'Z', "peer.gossip.pvtData.transientstoreMaxBlockRetention", "20000"},
    {'d', 'Z', "peer.gossip.pvtData.pushAckTimeout", "3s"},
    {'i', 'S', "peer.gossip.pvtData.btlPullMargin", "0"},
    {'i', 'Z', "peer.gossip.pvtData.reconcileBatchSize", "10"},
    {'d', 'Z', "peer.gossip.pvtData.reconcileSleepInterval", "1m"},
    {'b', 'S', "peer.gossip.pvtData.reconciliationEnabled", "true"},
    {'b', 'S', "ledger.pvtdataStore.purgedKeyAuditLogging", "false"},
    {'b', 'R', "peer.gossip.pvtData.skipPullingInvalidTransactionsDuringCommit", "false"},
    {'d', 'Z', "grapevine.privateData.eraseExpiredWithin", "1h"},
    {'i', 'R', "peer.gossip.pvtData.implicitCollectionDisseminationPolicy.requiredPeerCount", "0"},
    {'i', 'S', "peer.gossip.pvtData.implicitCollectionDisseminationPolicy.maxPeerCount", "1"},
    {'b', 'S', "peer.deliveryclient.blockGossipEnabled", "false"},
    {'d', 'Z', "peer.deliveryclient.reconnectTotalTimeThreshold", "1h"},
    {'d', 'Z', "peer.deliveryclient.connTimeout", "3s"},
    {'d', 'Z', "peer.deliveryclient.reConnectBackoffThreshold", "1h"},
    {'d', 'S', "peer.deliveryclient.blockCensorshipTimeoutKey", "30s"},
    {'d', 'S', "peer.deliveryclient.minimalReconnectInterval", "100ms"},
};

// Keys of other kinds, each with tests of its own below.
const std::set<std::string> kOthers = {
    "grapevine.privateData.incompleteQueries",
    "ledger.state.maxRWSetSize",
    "peer.maxConcurrentStreams",
    "peer.gossip.maxRecvBytesInFlight",
    "peer.gossip.maxRecvBytesTotal",
    "peer.id",
    "peer.mspConfigPath",
    "peer.localMspId",
    "peer.localMspType",
    "peer.BCCSP.Default",
    "peer.BCCSP.PKCS11.Library",
    "peer.BCCSP.PKCS11.Label",
    "peer.BCCSP.PKCS11.Pin",
    "peer.BCCSP.PKCS11.AltID",
    "peer.BCCSP.PKCS11.KeyIds",
    "peer.BCCSP.PKCS11.Hash",
    "peer.BCCSP.PKCS11.Security",
    "peer.BCCSP.PKCS11.SoftwareVerify",
    "peer.BCCSP.PKCS11.Immutable",
    "peer.BCCSP.SW.Hash",
    "peer.BCCSP.SW.Security",
    "peer.BCCSP.SW.FileKeyStore.KeyStore",
    "peer.fileSystemPath",
    "grapevine.admin.socket",
    "grapevine.emptyVariablesClear",
    "grapevine.leaderVariables",
    "peer.address",
    "peer.listenAddress",
    "peer.tls.cert.file",
    "peer.tls.key.file",
    "peer.tls.rootcert.file",
    "peer.tls.clientRootCAs.files",
    "peer.tls.clientCert.file",
    "peer.tls.clientKey.file",
    "operations.listenAddress",
    "operations.tls.cert.file",
    "operations.tls.key.file",
    "operations.tls.clientRootCAs.files",
    "metrics.provider",
    "metrics.statsd.network",
    "metrics.statsd.address",
    "metrics.statsd.prefix",
    "peer.discovery.authCacheEnabled",
    "peer.discovery.authCacheMaxSize",
    "peer.discovery.authCachePurgeRetentionRatio",
    "peer.gossip.bootstrap",
    "peer.gossip.endpoint",
    "peer.gossip.externalEndpoint",
    "peer.gossip.skipBlockVerification",
    "peer.gossip.stateInfoRetentionInterval",
    "peer.deliveryclient.addressOverrides",
    "peer.deliveryclient.policy",
    "ledger.snapshots.rootDir",
    "ledger.state.stateDatabase",
    "ledger.state.couchDBConfig.cacheSize",
    "grapevine.acceptShortHistories",
    "chaincode.mode",
    "chaincode.system._lifecycle",
    "chaincode.system.cscc",
    "chaincode.system.lscc",
    "chaincode.system.qscc",
    "chaincode.externalBuilders",
    "grapevine.channels",
    "grapevine.chaincodes",
    "peer.chaincodeListenAddress",
    "peer.chaincodeAddress",
};

// Fabric's peer starts with any value of these keys.
const std::set<std::string> kFormerlyIgnored = {"chaincode.keepalive", "ledger.history.enableHistoryDatabase",
                                                "peer.gateway.broadcastTimeout", "peer.gateway.enabled"};

std::string ValueOf(const std::string& key, const ConfigReading& reading) {
  return FormatValue(*FindConfigKey(key), reading.configuration);
}

// What reading one key says of it.
struct OneKey {
  OneKey(const std::string& key, const std::string& text) {
    const ConfigReading reading = ReadConfiguration({{key, text}});
    value = ValueOf(key, reading);
    for (const ConfigFinding& finding : reading.findings) {
      // fabric_keys_test.cc has the warnings about keys without effect.
      if (finding.severity != Severity::kNote && !finding.rule.starts_with("has no effect"))
        findings.push_back(finding);
    }
  }
  std::string value;
  ConfigFindings findings;
};

TEST(ConfigReaderTest, TheTableHasTheKeysOfTheSpecification) {
  std::set<std::string> expected = kOthers;
  for (const Row& row : kRows) expected.insert(row.key);
  std::set<std::string> keys;
  for (const ConfigKey& key : ConfigKeys()) EXPECT_TRUE(keys.emplace(key.name).second) << key.name << " appears twice";
  // The keys for Docker are compared with what a Fabric peer makes of them (runtime/docker_test.cc).
  std::erase_if(keys, [](const std::string& key) { return FindConfigKey(key)->component == "Docker"; });
  EXPECT_EQ(keys, expected);
  for (const Row& row : kRows) {
    const ConfigKey& key = *FindConfigKey(row.key);
    EXPECT_EQ(ToLetter(key.rule), row.rule) << row.key;
    EXPECT_EQ(KindOf(key), row.kind == 'd' ? "duration" : row.kind == 'i' ? "integer" : "true or false") << row.key;
  }
}

TEST(ConfigReaderTest, AbsentKeysHaveTheDefaultsOfTheStructs) {
  const ConfigReading reading = ReadConfiguration({});
  EXPECT_EQ(reading.configuration, Configuration());
  for (const Row& row : kRows) EXPECT_EQ(ValueOf(row.key, reading), row.value_if_absent) << row.key;
}

TEST(ConfigReaderTest, EmptyValuesAreAbsent) {
  ConfigValues values;
  for (const ConfigKey& key : ConfigKeys()) values[std::string(key.name)] = "";
  const ConfigReading reading = ReadConfiguration(values);
  EXPECT_EQ(reading.configuration, Configuration());
  EXPECT_EQ(reading.findings, ConfigFindings());
}

TEST(ConfigReaderTest, PresentValuesAreTaken) {
  for (const Row& row : kRows) {
    const std::string text = row.kind == 'd'                 ? "77s"
                             : row.kind == 'i'               ? "77"
                             : row.value_if_absent == "true" ? "false"
                                                             : "true";
    const OneKey read(row.key, text);
    EXPECT_EQ(read.value, row.kind == 'd' ? "1m17s" : text) << row.key;
    EXPECT_EQ(read.findings, ConfigFindings()) << row.key;
  }
}

TEST(ConfigReaderTest, ZeroIsTheDefaultUnderRuleZOnly) {
  for (const Row& row : kRows) {
    if (row.kind == 'b') continue;
    const OneKey read(row.key, "0");
    if (row.rule != 'Z') {
      EXPECT_EQ(read.value, row.kind == 'd' ? "0s" : "0") << row.key;
      EXPECT_EQ(read.findings, ConfigFindings()) << row.key;
      continue;
    }
    EXPECT_EQ(read.value, row.value_if_absent) << row.key;
    ASSERT_EQ(read.findings.size(), 1u) << row.key;
    EXPECT_EQ(read.findings[0].severity, Severity::kWarning);
    EXPECT_EQ(ToString(read.findings[0]), row.key + " = 0: zero counts as absent, so the default " +
                                              row.value_if_absent +
                                              " is used; set a positive value, or remove the key");
  }
}

TEST(ConfigReaderTest, UnreadableValuesAreTheDefaultUnderRuleZAndRefusedOtherwise) {
  for (const Row& row : kRows) {
    if (kFormerlyIgnored.contains(row.key)) continue;
    const OneKey read(row.key, "soon");
    const std::string what = row.kind == 'd'   ? "is not a duration such as 10ms, 4s or 1h30m"
                             : row.kind == 'i' ? "is not an integer such as 20"
                                               : "is neither true nor false";
    EXPECT_EQ(read.value, row.value_if_absent) << row.key;
    ASSERT_EQ(read.findings.size(), 1u) << row.key;
    if (row.rule == 'Z') {
      EXPECT_EQ(read.findings[0].severity, Severity::kWarning) << row.key;
      EXPECT_EQ(ToString(read.findings[0]), row.key + " = soon: " + what + ", so the default " + row.value_if_absent +
                                                " is used, as in Fabric; correct it");
    } else {
      EXPECT_EQ(read.findings[0].severity, Severity::kError) << row.key;
      EXPECT_EQ(ToString(read.findings[0]), row.key + " = soon: " + what + "; correct it, or remove the key");
    }
  }
}

TEST(ConfigReaderTest, NegativeValuesAreRefused) {
  for (const Row& row : kRows) {
    if (row.kind == 'b' || row.key == "peer.gossip.pvtData.btlPullMargin" || kFormerlyIgnored.contains(row.key))
      continue;
    const OneKey read(row.key, row.kind == 'd' ? "-4s" : "-4");
    EXPECT_EQ(read.value, row.value_if_absent) << row.key;
    ASSERT_EQ(read.findings.size(), 1u) << row.key;
    EXPECT_EQ(read.findings[0].severity, Severity::kError);
    EXPECT_EQ(read.findings[0].rule, "must not be negative");
  }
}

TEST(ConfigReaderTest, NegativePullMarginIsTheDefault) {
  const OneKey read("peer.gossip.pvtData.btlPullMargin", "-1");
  EXPECT_EQ(read.value, "0");
  ASSERT_EQ(read.findings.size(), 1u);
  EXPECT_EQ(ToString(read.findings[0]),
            "peer.gossip.pvtData.btlPullMargin = -1: is negative, so the default 0 is used; correct it");
}

TEST(ConfigReaderTest, BadValuesOfFormerlyIgnoredKeysGiveTheDefaultAndAWarning) {
  for (const std::string& key : kFormerlyIgnored) {
    for (const char* text : {"soon", "yes", "-1", "0s", "20001h", "9000000000000000000"}) {
      const OneKey read(key, text);
      EXPECT_EQ(read.value, OneKey(key, "").value) << key << " = " << text;
      ASSERT_EQ(read.findings.size(), 1u) << key << " = " << text;
      EXPECT_EQ(read.findings[0].severity, Severity::kWarning) << key << " = " << text;
    }
  }
}

TEST(ConfigReaderTest, NoAndOffTurnFormerlyIgnoredSwitchesOff) {
  for (const OneKey& read :
       {OneKey("peer.gateway.enabled", "no"), OneKey("ledger.history.enableHistoryDatabase", "Off")}) {
    EXPECT_EQ(read.value, "false");
    ASSERT_EQ(read.findings.size(), 1u);
    EXPECT_EQ(read.findings[0].severity, Severity::kWarning);
  }
}

TEST(ConfigReaderTest, HugeValuesAreRefused) {
  for (const Row& row : kRows) {
    if (row.kind == 'b') continue;
    const OneKey fits(row.key, row.kind == 'd' ? "20000h" : "2147483647");
    EXPECT_EQ(fits.value, row.kind == 'd' ? "20000h" : "2147483647") << row.key;
    EXPECT_EQ(fits.findings, ConfigFindings()) << row.key;
    if (kFormerlyIgnored.contains(row.key)) continue;
    const OneKey huge(row.key, row.kind == 'd' ? "20000h1ns" : "2147483648");
    EXPECT_EQ(huge.value, row.value_if_absent) << row.key;
    ASSERT_EQ(huge.findings.size(), 1u) << row.key;
    EXPECT_EQ(huge.findings[0].severity, Severity::kError);
    EXPECT_EQ(huge.findings[0].rule, row.kind == 'd' ? "is longer than 20000h" : "is larger than 2147483647");
  }
}

TEST(ConfigReaderTest, DurationsWithoutUnitAreNanosecondsAndSuspect) {
  const OneKey read("peer.gossip.pullInterval", "4");
  EXPECT_EQ(read.value, "4ns");
  ASSERT_EQ(read.findings.size(), 1u);
  EXPECT_EQ(read.findings[0].severity, Severity::kWarning);
  EXPECT_EQ(
      ToString(read.findings[0]),
      "peer.gossip.pullInterval = 4: has no unit and so counts nanoseconds, as in Fabric; write 4s for seconds, 4ns "
      "if it is meant");
}

TEST(ConfigReaderTest, ExpirationAndReconnectFollowTheHeartbeat) {
  const ConfigReading heartbeat = ReadConfiguration({{"peer.gossip.aliveTimeInterval", "1s"}});
  EXPECT_EQ(heartbeat.configuration.gossip.alive_expiration, 5s);
  EXPECT_EQ(heartbeat.configuration.gossip.reconnect_interval, 5s);

  const ConfigReading expiration =
      ReadConfiguration({{"peer.gossip.aliveTimeInterval", "1s"}, {"peer.gossip.aliveExpirationTimeout", "8s"}});
  EXPECT_EQ(expiration.configuration.gossip.alive_expiration, 8s);
  EXPECT_EQ(expiration.configuration.gossip.reconnect_interval, 8s);

  const ConfigReading zero = ReadConfiguration({{"peer.gossip.aliveTimeInterval", "1s"},
                                                {"peer.gossip.aliveExpirationTimeout", "0"},
                                                {"peer.gossip.reconnectInterval", "never"}});
  EXPECT_EQ(zero.configuration.gossip.alive_expiration, 5s);
  EXPECT_EQ(zero.configuration.gossip.reconnect_interval, 5s);
}

TEST(ConfigReaderTest, EndpointFallsBackToTheAddress) {
  const ConfigReading address = ReadConfiguration({{"peer.address", "peer0:7051"}});
  EXPECT_EQ(address.configuration.address, "peer0:7051");
  EXPECT_EQ(address.configuration.gossip.endpoint, "peer0:7051");
  EXPECT_EQ(address.configuration.gossip.external_endpoint, "");
  EXPECT_EQ(address.configuration.listen_address, "peer0:7051");
  EXPECT_EQ(ReadConfiguration({{"peer.address", "peer0:7051"}, {"peer.listenAddress", "0.0.0.0:7052"}})
                .configuration.listen_address,
            "0.0.0.0:7052");

  const ConfigReading both = ReadConfiguration({{"peer.address", "0.0.0.0:7051"},
                                                {"peer.gossip.endpoint", "peer0.org1:7051"},
                                                {"peer.gossip.externalEndpoint", "peer0.example.com:7051"}});
  EXPECT_EQ(both.configuration.address, "0.0.0.0:7051");
  EXPECT_EQ(both.configuration.gossip.endpoint, "peer0.org1:7051");
  EXPECT_EQ(both.configuration.gossip.external_endpoint, "peer0.example.com:7051");
}

TEST(ConfigReaderTest, ReadsLists) {
  const ConfigReading reading = ReadConfiguration({{"peer.gossip.bootstrap", "peer1:7051, peer2:7051 peer3:7051"}});
  EXPECT_EQ(reading.configuration.gossip.bootstrap,
            (std::vector<base::Endpoint>{"peer1:7051", "peer2:7051", "peer3:7051"}));
}

TEST(ConfigReaderTest, ReadsAddressOverrides) {
  const ConfigReading reading = ReadConfiguration({{"peer.deliveryclient.addressOverrides.0.from", "a:7050"},
                                                   {"peer.deliveryclient.addressOverrides.0.to", "b:7050"},
                                                   {"peer.deliveryclient.addressOverrides.0.caCertsFile", "my ca.pem"},
                                                   {"peer.deliveryclient.addressoverrides.1.FROM", "c:7050"},
                                                   {"peer.deliveryclient.addressOverrides.3.from", "behind a gap"}});
  EXPECT_EQ(reading.configuration.deliver.address_overrides,
            (std::vector<AddressOverride>{{"a:7050", "b:7050", "my ca.pem"}, {"c:7050", "", ""}}));
  ASSERT_EQ(reading.findings.size(), 1u);
  EXPECT_EQ(reading.findings[0].key, "peer.deliveryclient.addressOverrides.3.from");

  const OneKey text("peer.deliveryclient.addressOverrides", "a:7050");
  ASSERT_EQ(text.findings.size(), 1u);
  EXPECT_EQ(ToString(text.findings[0]),
            "peer.deliveryclient.addressOverrides = a:7050: is not a list of from, to, caCertsFile; correct it, or "
            "remove the key");
}

TEST(ConfigReaderTest, BuildersNeedANameAndAPath) {
  const ConfigReading reading = ReadConfiguration({{"chaincode.externalBuilders.0.name", "go"},
                                                   {"chaincode.externalBuilders.0.path", "/builders/go"},
                                                   {"chaincode.externalBuilders.0.environmentWhitelist", "HOME,GOPATH"},
                                                   {"chaincode.externalBuilders.1.name", "node"}});
  ASSERT_EQ(reading.configuration.chaincode.builders.size(), 2U);
  EXPECT_EQ(reading.configuration.chaincode.builders[0],
            (ExternalBuilder{.name = "go", .path = "/builders/go", .variables = {"HOME", "GOPATH"}}));
  ASSERT_EQ(reading.findings.size(), 1U);
  EXPECT_EQ(reading.findings[0].severity, Severity::kError);
  EXPECT_EQ(ToString(reading.findings[0]),
            "chaincode.externalBuilders.1 = node: needs a name and a path; add what is missing");
}

TEST(ConfigReaderTest, UnknownPolicyIsCluster) {
  EXPECT_EQ(OneKey("peer.deliveryclient.policy", "cluster").findings, ConfigFindings());
  const OneKey simple("peer.deliveryclient.policy", "simple");
  EXPECT_EQ(simple.value, "simple");
  EXPECT_EQ(simple.findings, ConfigFindings());
  const OneKey other("peer.deliveryclient.policy", "swarm");
  EXPECT_EQ(other.value, "cluster");
  ASSERT_EQ(other.findings.size(), 1u);
  EXPECT_EQ(other.findings[0].severity, Severity::kWarning);
}

TEST(ConfigReaderTest, KeysCompareWithoutCase) {
  const ConfigReading reading = ReadConfiguration({{"PEER.Gossip.pullinterval", "6s"}});
  EXPECT_EQ(reading.configuration.gossip.pull_interval, 6s);
}

TEST(ConfigReaderTest, TheAdminSocketIsInTheDataFolder) {
  const ConfigReading reading = ReadConfiguration({{"peer.fileSystemPath", "/var/peer"}});
  EXPECT_EQ(reading.configuration.admin_socket, "/var/peer/grapevine/admin.sock");
  EXPECT_EQ(OneKey("grapevine.admin.socket", "/run/peer.sock").value, "/run/peer.sock");
}

TEST(ConfigReaderTest, PathsAreRelativeToTheFolderOfTheFile) {
  ConfigReading reading = ReadConfiguration({{"peer.mspConfigPath", "msp"},
                                             {"peer.fileSystemPath", "../data"},
                                             {"peer.tls.cert.file", "tls/server.crt"},
                                             {"peer.tls.key.file", "/secret/server.key"},
                                             {"peer.tls.clientRootCAs.files", "tls/a.crt, tls/b.crt"},
                                             {"peer.deliveryclient.addressOverrides.0.caCertsFile", "ca.pem"},
                                             {"peer.address", "peer0:7051"}});
  ResolvePaths("/etc/fabric", reading.configuration);
  Configuration expected = Configuration();
  expected.msp_folder = "/etc/fabric/msp";
  expected.data_folder = "/etc/fabric/../data";
  expected.admin_socket = "/etc/fabric/../data/grapevine/admin.sock";
  expected.tls.cert_file = "/etc/fabric/tls/server.crt";
  expected.tls.key_file = "/secret/server.key";
  expected.tls.client_root_ca_files = {"/etc/fabric/tls/a.crt", "/etc/fabric/tls/b.crt"};
  expected.deliver.address_overrides = {{"", "", "/etc/fabric/ca.pem"}};
  expected.address = "peer0:7051";
  expected.listen_address = "peer0:7051";
  expected.gossip.endpoint = "peer0:7051";
  EXPECT_EQ(reading.configuration, expected);
}

TEST(ConfigReaderTest, KeysWithChoicesRefuseOthers) {
  EXPECT_EQ(OneKey("peer.localMspType", "bccsp").findings, ConfigFindings());
  EXPECT_EQ(OneKey("peer.BCCSP.Default", "SW").findings, ConfigFindings());
  const OneKey idemix("peer.localMspType", "idemix");
  ASSERT_EQ(idemix.findings.size(), 1u);
  EXPECT_EQ(idemix.findings[0].severity, Severity::kError);
  EXPECT_EQ(ToString(idemix.findings[0]),
            "peer.localMspType = idemix: is a kind of MSP that is not supported; set it to bccsp");
  const OneKey hardware("peer.BCCSP.Default", "HSM");
  ASSERT_EQ(hardware.findings.size(), 1u);
  EXPECT_EQ(hardware.findings[0].severity, Severity::kError);
  EXPECT_EQ(ToString(hardware.findings[0]), "peer.BCCSP.Default = HSM: is not a key provider; set it to SW or PKCS11");
}

TEST(ConfigReaderTest, OtherMetricsProvidersThanFabricsAreDisabled) {
  const OneKey prometheus("metrics.provider", "prometheus");
  EXPECT_EQ(prometheus.value, "prometheus");
  EXPECT_EQ(prometheus.findings, ConfigFindings());
  EXPECT_EQ(OneKey("metrics.provider", "disabled").findings, ConfigFindings());
  EXPECT_EQ(OneKey("metrics.provider", "statsd").value, "statsd");
  const OneKey other("metrics.provider", "graphite");
  EXPECT_EQ(other.value, "disabled");
  ASSERT_EQ(other.findings.size(), 1u);
  EXPECT_EQ(other.findings[0].severity, Severity::kWarning);
  EXPECT_EQ(
      ToString(other.findings[0]),
      "metrics.provider = graphite: is not offered, so disabled is used; set it to disabled, prometheus or statsd");
}

TEST(ConfigReaderTest, DockersLimitsMayBeLargeOrNegativeAndAnUnreadableOneIsOnlyAWarning) {
  const ConfigReading reading = ReadConfiguration({{"vm.docker.hostConfig.Memory", "8589934592"},
                                                   {"vm.docker.hostConfig.MemorySwap", "-1"},
                                                   {"vm.docker.hostConfig.CpuShares", "many"},
                                                   {"vm.docker.hostConfig.LogConfig.Config.Max-Size", "50m"},
                                                   {"chaincode.pull", "yes"}});
  const DockerHostConfig& host = reading.configuration.docker.host;
  EXPECT_EQ(host.memory_bytes, std::int64_t{8} << 30);
  EXPECT_EQ(host.memory_swap_bytes, -1);
  EXPECT_EQ(host.log_options, (std::map<std::string, std::string>{{"max-size", "50m"}}));
  EXPECT_EQ(reading.findings.size(), 2u);
  EXPECT_FALSE(HasError(reading.findings));
}

TEST(ConfigReaderTest, KeysOfAbsentPartsAreListedOnce) {
  const ConfigReading reading = ReadConfiguration({{"PEER.PROFILE.ENABLED", "false"},
                                                   {"peer.gossip.pvtData.reconcileBatchSize", "10"},
                                                   {"ledger.state.couchDBConfig.username", "z"},
                                                   {"peer.validatorPoolSize", "0"}});
  ASSERT_EQ(reading.findings.size(), 1u);
  EXPECT_EQ(reading.findings[0].severity, Severity::kNote);
  EXPECT_EQ(ToString(reading.findings[0]),
            "not applicable = ledger.state.couchDBConfig, peer.gossip.pvtData.reconcileBatchSize, peer.profile, "
            "peer.validatorPoolSize: have no effect here, and ignoring them allows nothing more and changes no result; "
            "remove them if you like");
  for (const NotApplicablePart& part : NotApplicableParts()) {
    EXPECT_EQ(FindNotApplicablePart(part.name), &part) << part.name;
    EXPECT_EQ(FindNotApplicablePart(std::string(part.name) + ".x"), &part) << part.name;
    EXPECT_EQ(FindNotApplicablePart(std::string(part.name) + "x"), nullptr) << part.name;
    for (const ConfigKey& key : ConfigKeys()) {
      // A key below such a part is read only if the reason says so.
      const bool is_named = part.reason.contains(key.name.substr(key.name.rfind('.') + 1));
      EXPECT_TRUE(FindNotApplicablePart(key.name) != &part || is_named) << key.name;
    }
  }
}

TEST(ConfigReaderTest, KeysOfEarlierReleasesAreToldWhatTookTheirPlace) {
  const ConfigReading reading = ReadConfiguration({{"logging.gossip", "warning"},
                                                   {"logging.level", "info"},
                                                   {"metrics.enabled", "true"},
                                                   {"metrics.promReporter.listenAddress", "0.0.0.0:8080"}});
  ASSERT_EQ(reading.findings.size(), 2u);
  EXPECT_EQ(reading.findings[0].severity, Severity::kWarning);
  EXPECT_EQ(ToString(reading.findings[0]),
            "logging.gossip = warning: was read by Fabric up to 1.3; the variable FABRIC_LOGGING_SPEC has taken its "
            "place; set FABRIC_LOGGING_SPEC to a level, as info, or levels by logger, as gossip=debug:info");
  EXPECT_EQ(reading.findings[1].key, "metrics.enabled");
  for (const ReplacedPart& part : ReplacedParts()) {
    EXPECT_EQ(FindReplacedPart(part.name), &part) << part.name;
    EXPECT_EQ(FindNotApplicablePart(part.name), nullptr) << part.name;
    for (const ConfigKey& key : ConfigKeys()) EXPECT_NE(FindReplacedPart(key.name), &part) << key.name;
  }
}

TEST(ConfigReaderTest, BlanksAroundAValueAreLeftOut) {
  const ConfigReading reading = ReadConfiguration({{"peer.localMspId", "Org1MSP \n"}, {"peer.tls.enabled", " true"}});
  EXPECT_EQ(reading.configuration.organization, "Org1MSP");
  EXPECT_TRUE(reading.configuration.tls.enabled);
  ASSERT_EQ(reading.findings.size(), 2u);
  EXPECT_EQ(reading.findings[0].severity, Severity::kNote);
  EXPECT_EQ(ToString(reading.findings[0]),
            "peer.localMspId = Org1MSP \\n: has blanks around it, which are left out; remove them");
}

TEST(ConfigReaderTest, UnknownKeysAreNamedWithTheNearestKnownOne) {
  const ConfigReading reading = ReadConfiguration({{"peer.gossip.pullIntervall", "4s"},
                                                   {"peer.gossip.privData.pushAckTimeout", "3s"},
                                                   {"peer.deliveryclient.BLOCKGOSSIP", "true"},
                                                   {"peer.gossip.state", "on"},
                                                   {"peer.fileSystemPaht", "/var"},
                                                   {"peer.gatway.enabled", "true"},
                                                   {"operation.listenAddress", "1"}});
  ASSERT_EQ(reading.findings.size(), 7u);
  for (const ConfigFinding& finding : reading.findings) EXPECT_EQ(finding.severity, Severity::kWarning);
  EXPECT_EQ(reading.findings[0].remedy, "the nearest known key is operations.listenAddress");
  EXPECT_EQ(ToString(reading.findings[1]),
            "peer.deliveryclient.BLOCKGOSSIP = true: no such key, nothing reads it; the nearest known key is "
            "peer.deliveryclient.blockGossipEnabled");
  EXPECT_EQ(reading.findings[2].remedy, "the nearest known key is peer.fileSystemPath");
  EXPECT_EQ(reading.findings[3].remedy, "the nearest known key is peer.gateway.enabled");
  EXPECT_EQ(reading.findings[4].remedy, "the nearest known key is peer.gossip.pvtData.pushAckTimeout");
  EXPECT_EQ(reading.findings[5].remedy, "the nearest known key is peer.gossip.pullInterval");
  EXPECT_EQ(reading.findings[6].key, "peer.gossip.state");
}

TEST(ConfigReaderTest, KeysWithoutEffectAreNoted) {
  const ConfigReading reading = ReadConfiguration({{"peer.gossip.skipBlockVerification", "true"},
                                                   {"peer.gossip.stateInfoRetentionInterval", "soon"},
                                                   {"peer.gossip.maxConnectionAttempts", "7"}});
  ASSERT_EQ(reading.findings.size(), 3u);
  for (const ConfigFinding& finding : reading.findings) EXPECT_EQ(finding.severity, Severity::kNote);
  EXPECT_EQ(
      ToString(reading.findings[0]),
      "peer.gossip.skipBlockVerification = true: has no effect, as in Fabric: blocks are always verified; remove it "
      "if you like");
  EXPECT_EQ(reading.findings[1].key, "peer.gossip.stateInfoRetentionInterval");
  EXPECT_EQ(reading.findings[2].key, "peer.gossip.maxConnectionAttempts");
}

TEST(ConfigReaderTest, OnlyAKeyThatIsNearIsSuggested) {
  const auto remedy = [](const std::string& key) { return ReadConfiguration({{key, "1"}}).findings.at(0).remedy; };
  for (const char* key : {"FOO", "peer.foo", "peer.cache.enabled", "Profiles.Two.Consortium", "NEXT",
                          "PEER.COMMITTER.LEDGER.ORDERER", "PEER.ENDORSER.ENABLED", "PEER.GOSSIP.SKIPHANDSHAKE"}) {
    EXPECT_EQ(remedy(key), "remove it") << key;
  }
  EXPECT_EQ(remedy("PEER.OPERATIONS.LISTENADDRESS"), "the nearest known key is operations.listenAddress");
  EXPECT_EQ(remedy("PEER.LEDGER.STATE.STATEDATABASE"), "the nearest known key is ledger.state.stateDatabase");
  EXPECT_EQ(remedy("TLS.CERT.FILE"), "remove it") << "it fits two";
  EXPECT_EQ(remedy("peer.externalEndpoint"), "the nearest known key is peer.gossip.externalEndpoint");
}

}  // namespace
}  // namespace grapevine::config
