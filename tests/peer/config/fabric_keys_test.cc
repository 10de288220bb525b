// Each of Fabric's keys is honoured, safe to ignore, or an error: none is dropped in silence.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "config/check.h"
#include "config/fabric_sample.h"
#include "config/source.h"
#include "support/paths.h"
#include "support/whole_file.h"

namespace grapevine::config {
namespace {

using Variables = std::map<std::string, std::string>;

// Replaces the value of a key, and all that stands below it.
ConfigValues WithYaml(ConfigValues values, const std::string& key, const std::string& yaml) {
  std::erase_if(values, [&](const auto& entry) { return entry.first == key || entry.first.starts_with(key + "."); });
  values.merge(ReadCoreYaml(key + ": " + yaml).value());
  return values;
}

ConfigValues WithVariables(ConfigValues values, const Variables& variables) {
  EXPECT_EQ(OverrideFromEnvironment(variables, values), ConfigFindings());
  return values;
}

std::string VariableFor(const std::string& key) {
  std::string name = "CORE_";
  for (const char c : key) name += c == '.' ? '_' : static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  return name;
}

// Lists the errors and warnings as "severity key".
std::vector<std::string> Objections(const ConfigFindings& findings) {
  std::vector<std::string> lines;
  for (const ConfigFinding& finding : findings) {
    if (finding.severity != Severity::kNote) lines.push_back(ToString(finding.severity) + (" " + finding.key));
  }
  return lines;
}

// Returns what becomes of the key's changed value, in the words of fabric_keys.tsv.
std::string ClassOfChange(const std::string& name, const ConfigReading& before, const ConfigReading& after) {
  const auto has = [&](Severity severity) {
    return std::ranges::any_of(after.findings, [&](const ConfigFinding& finding) {
      return finding.severity == severity && finding.key.starts_with(name);
    });
  };
  if (has(Severity::kError)) return "error";
  const ConfigKey* const key = FindConfigKey(name);
  const NotApplicablePart* const part = key == nullptr ? FindNotApplicablePart(name) : nullptr;
  if (part == nullptr && (key == nullptr || key->component != "-")) {
    return after.configuration == before.configuration ? "dropped" : "honoured";
  }
  const std::string_view listed = part != nullptr ? part->name : key->name;
  const bool is_noted = std::ranges::any_of(after.findings, [&](const ConfigFinding& finding) {
    return finding.severity == Severity::kNote && (finding.key == listed || finding.value.contains(listed));
  });
  if (!is_noted || (part != nullptr ? part->reason : key->meaning).empty()) return "ignored in silence";
  return has(Severity::kWarning) ? "warned" : "ignored";
}

TEST(FabricKeysTest, EachIsHonouredOrIgnoredWithAReasonOrRefused) {
  const std::vector<FabricKey> keys = FabricKeys();
  ASSERT_EQ(keys.size(), 192U);
  const ConfigValues sample = FabricSample();
  const ConfigValues with_token = WithYaml(sample, "peer.BCCSP.Default", "PKCS11");
  const ConfigReading sample_reading = ReadConfiguration(sample);
  const ConfigReading token_reading = ReadConfiguration(with_token);
  for (const FabricKey& key : keys) {
    const bool needs_token = key.name.contains("PKCS11");
    const ConfigValues& values = needs_token ? with_token : sample;
    const ConfigValues changed = WithYaml(values, key.name, key.other);
    EXPECT_EQ(ClassOfChange(key.name, needs_token ? token_reading : sample_reading, ReadConfiguration(changed)),
              key.expected_class)
        << key.name;
    if (key.other.starts_with("[{")) continue;
    // A variable gives the same values, and so the same class.
    const ConfigValues overridden = WithVariables(values, {{VariableFor(key.name), key.other}});
    EXPECT_EQ(overridden.size(), changed.size()) << key.name;
    EXPECT_EQ(overridden.at(key.name), changed.at(key.name)) << key.name;
  }
}

TEST(FabricKeysTest, TheSampleFilesSince22HaveNoWarning) {
  ConfigValues values = FabricSample();
  EXPECT_THAT(Objections(ReadConfiguration(values).findings), ::testing::IsEmpty());
  values = WithYaml(values, "peer.handlers.authFilters", "[{name: DefaultAuth}, {name: ExpirationCheck}]");
  values = WithYaml(values, "peer.gateway", "~");
  values.insert({{"chaincode.system.escc", "enable"},
                 {"chaincode.system.vscc", "enable"},
                 {"ledger.state.couchDBConfig.warmIndexesAfterNBlocks", "1"}});
  const ConfigReading reading = ReadConfiguration(values);
  EXPECT_THAT(Objections(reading.findings), ::testing::IsEmpty());
  EXPECT_EQ(reading.configuration.system_chaincodes, SystemChaincodeKeys());
  EXPECT_TRUE(ServesGateway(reading.configuration));
}

TEST(FabricKeysTest, TheKeysOfItsCommandLineAreKnown) {
  const ConfigValues values = WithVariables({}, {{"CORE_ORDERER_ADDRESS", "orderer:7050"},
                                                 {"CORE_ORDERER_TLS_ROOTCERT_FILE", "ca.pem"},
                                                 {"CORE_PEER_TLS_HANDSHAKETIMESHIFT", "1h"}});
  EXPECT_THAT(Objections(ReadConfiguration(values).findings), ::testing::IsEmpty());
}

TEST(FabricKeysTest, ASlipDoesNotLiftTheLimitOfReadWriteSetsUnnoticed) {
  const std::string key = "ledger.state.maxRWSetSize";
  const struct {
    const char* text;
    std::int64_t limit;
    bool warns;
  } rows[] = {{"", 0, false},   {"0", 0, false},           {"8589934592", 8LL << 30, false},
              {"-1", -1, true}, {"10MB", 100 << 20, true}, {"0.5", 100 << 20, true}};
  for (const auto& row : rows) {
    const ConfigReading reading = ReadConfiguration({{key, row.text}});
    EXPECT_EQ(reading.configuration.chaincode.max_set_bytes, row.limit) << row.text;
    EXPECT_EQ(Objections(reading.findings), std::vector(row.warns ? 1 : 0, "warning " + key)) << row.text;
  }
}

TEST(FabricKeysTest, TheLimitOfStreamsHasFabricsRange) {
  const auto streams = [](const char* text) -> std::int64_t {
    const ConfigReading reading = ReadConfiguration({{"peer.address", "a:1"}, {"peer.maxConcurrentStreams", text}});
    if (HasError(reading.findings) || HasError(Check(reading.configuration))) return -1;
    return StreamsPerConnection(reading.configuration);
  };
  EXPECT_EQ(streams(""), 50'000);
  EXPECT_EQ(streams("0"), 2500);
  EXPECT_EQ(streams("4"), 4);
  EXPECT_EQ(streams("4294967295"), 4'294'967'295);
  for (const char* refused : {"4294967296", "-1", "many"}) EXPECT_EQ(streams(refused), -1) << refused;
}

// These are the variables of test-network, hlf-operator, fabric-operator and Bevel that have no effect here.
TEST(FabricKeysTest, TheSettingsOfDeploymentToolsAreNoErrors) {
  const ConfigValues values =
      WithVariables(FabricSample(), {{"CORE_CHAINCODEADDRESS", "peer0:7052"},
                                     {"CORE_CHAINCODE_CAR_RUNTIME", "image"},
                                     {"CORE_LEDGER_STATE_COUCHDBCONFIG_COUCHDBADDRESS", "localhost:5984"},
                                     {"CORE_LEDGER_STATE_COUCHDBCONFIG_MAXRETRIESONSTARTUP", "20"},
                                     {"CORE_LEDGER_STATE_COUCHDBCONFIG_PASSWORD", "secret"},
                                     {"CORE_LEDGER_STATE_COUCHDBCONFIG_USERNAME", "admin"},
                                     {"CORE_LEDGER_STATE_STATEDATABASE", "CouchDB"},
                                     {"CORE_LOGGING_GOSSIP", "info"},
                                     {"CORE_PEER_COMMITTER_ENABLED", "true"},
                                     {"CORE_PEER_DISCOVERY_PERIOD", "60s"},
                                     {"CORE_PEER_DISCOVERY_TOUCHPERIOD", "60s"},
                                     {"CORE_PEER_EVENTS_ADDRESS", "0.0.0.0:7053"},
                                     {"CORE_PEER_GOSSIP_SKIPHANDSHAKE", "true"},
                                     {"CORE_PEER_PROFILE_ENABLED", "true"}});
  const ConfigReading reading = ReadConfiguration(values);
  EXPECT_FALSE(HasError(reading.findings));
  EXPECT_FALSE(HasError(Check(reading.configuration)));
  EXPECT_THAT(Objections(reading.findings), ::testing::Contains("warning peer.profile.enabled"));
  for (const ConfigFinding& finding : reading.findings) EXPECT_FALSE(ToString(finding).contains("secret"));
}

ConfigReading ReadSettings(const std::string& yaml, const Variables& variables = {}) {
  ConfigValues values = ReadCoreYaml(yaml).value();
  const ConfigFindings of_variables = OverrideFromEnvironment(variables, values);
  ConfigReading reading = ReadConfiguration(values);
  reading.findings.insert(reading.findings.end(), of_variables.begin(), of_variables.end());
  return reading;
}

TEST(FabricKeysTest, AHandlerThatIsNotBuiltInIsAnErrorUntilItIsAccepted) {
  const std::map<std::string, std::string> keys_by_yaml = {
      {"authFilters: [{name: DefaultAuth}, {name: Own, library: own.so}]", "authFilters.1.library"},
      {"authFilters: [{name: ExpirationCheck, library: own.so}]", "authFilters.0.library"},
      {"authFilters: [{name: TimewindowCheck}]", "authFilters.0.name"},
      {"authFilters: [{name: DefaultAuth}, ~, {library: own.so}]", "authFilters.2.library"},
      {"authFilters: [{name: DefaultAuth, libary: own.so}]", "authFilters.0.libary"},
      {"authFilters: [Own]", "authFilters"},
      {"authFilters: {name: Own}", "authFilters.name"},
      {"decorators: [{library: own.so}]", "decorators.0.library"},
      {"decorators: [{name: DefaultAuth}]", "decorators.0.name"},
      {"endorsers: {own: {name: Own, library: own.so}}", "endorsers.own.library"},
      {"validators: {VSCC: {name: DefaultValidation, Library: own.so}}", "validators.vscc.library"}};
  for (const auto& [yaml, key] : keys_by_yaml) {
    const std::string file = "peer.handlers: {" + yaml + "}";
    const ConfigFindings refused = ReadSettings(file).findings;
    ASSERT_THAT(Objections(refused), ::testing::ElementsAre("error peer.handlers." + key));
    EXPECT_THAT(refused[0].remedy, ::testing::HasSubstr("set grapevine.ignorePlugins to true"));
    EXPECT_THAT(Objections(ReadSettings(file, {{"CORE_GRAPEVINE_IGNOREPLUGINS", "true"}}).findings),
                ::testing::ElementsAre("warning peer.handlers." + key));
  }
  EXPECT_EQ(ToString(ReadSettings("", {{"CORE_PEER_HANDLERS_VALIDATORS_VSCC_LIBRARY", "own.so"}}).findings.at(0)),
            "peer.handlers.validators.vscc.library = own.so: is a Go plugin, which Grapevine cannot load, and without "
            "it transactions are validated by the built-in rules, so the state can differ from that of other peers; "
            "remove it, or set grapevine.ignorePlugins to true to run without it");
  EXPECT_THAT(Objections(ReadSettings("peer.handlers.validators: {own: {name: DefaultValidation}}").findings),
              ::testing::ElementsAre("warning peer.handlers.validators.own.name"));
}

TEST(FabricKeysTest, SystemChaincodesAreDisabledAsInFabric) {
  const auto expect = [](const ConfigReading& reading, const SystemChaincodeKeys& enabled,
                         const std::vector<std::string>& objections) {
    EXPECT_EQ(reading.configuration.system_chaincodes, enabled);
    EXPECT_EQ(Objections(reading.findings), objections);
  };
  expect(ReadSettings(""), {}, {});
  expect(ReadSettings("chaincode.system: {_lifecycle: Enabled, cscc: yes, lscc: true, qscc: 1}"), {}, {});
  expect(ReadSettings("", {{"CORE_CHAINCODE_SYSTEM__LIFECYCLE", "disable"}}), {.lifecycle = false}, {});
  expect(ReadSettings("", {{"CORE_GRAPEVINE_STATEQUERIES_ENABLED", "false"}}), {.state = false}, {});
  expect(ReadSettings("chaincode.system: {_lifecycle: enable, cscc: enable, lscc: off}"),
         {.lscc = false, .qscc = false}, {"warning chaincode.system.qscc"});
  expect(ReadSettings("chaincode.system.cscc: enabel"), {.cscc = false}, {"warning chaincode.system.cscc"});
  expect(ReadSettings("chaincode.system.qcss: disable"), {}, {"warning chaincode.system.qcss"});
  expect(ReadSettings("chaincode.system: [qscc]"), {}, {"warning chaincode.system"});
  const Variables enable_qscc = {{"CORE_CHAINCODE_SYSTEM_QSCC", "enable"}};
  expect(ReadSettings("", {{"CORE_CHAINCODE_SYSTEM__LIFECYCLE", "enable"},
                           {"CORE_CHAINCODE_SYSTEM_CSCC", "enable"},
                           {"CORE_CHAINCODE_SYSTEM_LSCC", "disable"}}),
         {.lscc = false}, {"warning chaincode.system.qscc"});
  expect(ReadSettings("chaincode.system: {cscc: disable, qscc: disable}", enable_qscc), {.cscc = false},
         {"warning chaincode.system._lifecycle", "warning chaincode.system.lscc"});
  expect(ReadSettings("chaincode.system: {_lifecycle: enable, cscc: enable}", enable_qscc), {.lscc = false},
         {"warning chaincode.system.lscc"});
}

TEST(FabricKeysTest, TheGatewayNeedsBothSwitches) {
  EXPECT_FALSE(ServesGateway(ReadSettings("peer.gateway.enabled: false").configuration));
  Configuration configuration = ReadSettings("peer.discovery.enabled: false").configuration;
  EXPECT_FALSE(ServesGateway(configuration));
  EXPECT_THAT(Objections(Advise(configuration)), ::testing::ElementsAre("warning peer.discovery.enabled"));
  configuration.gateway_enabled = false;
  EXPECT_THAT(Objections(Advise(configuration)), ::testing::IsEmpty());
}

TEST(FabricKeysTest, TheGatewaysLimitOnlyRaisesThatOfEventStreams) {
  EXPECT_EQ(ReadSettings("").configuration.limits.gateway_streams, 2500U);
  EXPECT_EQ(ReadSettings("peer.limits.concurrency.gatewayService: 500").configuration.limits.gateway_streams, 2500U);
  EXPECT_EQ(ReadSettings("peer.limits.concurrency.gatewayService: 9000").configuration.limits.gateway_streams, 9000U);
  EXPECT_EQ(ReadSettings("peer.limits.concurrency.gatewayService: 0").configuration.limits.gateway_streams, 0U);
}

TEST(FabricKeysTest, TheLimitsAndTimeoutsAreThoseOfTheSampleExceptForThePullMargin) {
  Configuration sample = ReadConfiguration(FabricSample()).configuration;
  sample.private_data.btl_pull_margin_blocks = 0;
  for (const ConfigKey& key : ConfigKeys()) {
    if (KindOf(key) != "duration" && KindOf(key) != "integer") continue;
    EXPECT_EQ(FormatValue(key, Configuration()), FormatValue(key, sample)) << key.name;
  }
}

TEST(FabricKeysTest, TheFilesOfEarlierReleasesServeEverything) {
  for (const auto& file :
       std::filesystem::directory_iterator(testing::SourceFolder() / "tests/releases/configurations")) {
    SCOPED_TRACE(file.path().string());
    const auto [configuration, findings] = ReadConfiguration(ReadCoreYaml(testing::WholeFile(file.path())).value());
    EXPECT_FALSE(HasError(findings));
    EXPECT_TRUE(ServesGateway(configuration));
    EXPECT_TRUE(configuration.history_enabled);
    EXPECT_EQ(configuration.system_chaincodes, SystemChaincodeKeys());
    EXPECT_GE(configuration.limits.gateway_streams, 2500U);
  }
}

TEST(FabricKeysTest, TheSamplesCouchDbAddressIsWarnedOfOnlyIfFabricWouldUseIt) {
  const std::string address = "ledger.state.couchDBConfig.couchDBAddress: 127.0.0.1:5984\n";
  const std::string database = "ledger.state.stateDatabase: CouchDB\n";
  EXPECT_THAT(Objections(ReadSettings(address).findings), ::testing::IsEmpty());
  EXPECT_THAT(Objections(ReadSettings(database).findings), ::testing::IsEmpty());
  EXPECT_THAT(Objections(ReadSettings(address + database).findings),
              ::testing::ElementsAre("warning ledger.state.couchDBConfig.couchDBAddress"));
}

}  // namespace
}  // namespace grapevine::config
