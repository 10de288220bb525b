// Every peer has the same defaults, and the files of earlier releases keep their peers supplied with blocks.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "config/check.h"
#include "config/effective.h"
#include "config/fabric_sample.h"
#include "config/siblings.h"
#include "config/source.h"
#include "support/paths.h"
#include "support/whole_file.h"

namespace grapevine::config {
namespace {

std::string SettingWithSource(const SettingInputs& inputs, const std::string& key) {
  const EffectiveSetting setting = ListEffectiveSettings(inputs).at(key);
  return setting.value + " (" + setting.source + ")";
}

// Puts the three gossip keys into words.
std::string GossipRoleOf(const Configuration& configuration) {
  const ElectionConfig& election = configuration.election;
  return fmt::format("{}{}{}", election.use_leader_election ? "elects " : "", election.org_leader ? "leads " : "",
                     configuration.deliver.block_gossip_enabled ? "pushing" : "silently");
}

std::filesystem::path ShippedFolder() { return testing::SourceFolder() / "tests/releases/configurations"; }

// Returns each file that was shipped, and those of Fabric, by name.
std::map<std::string, ConfigValues> ShippedFiles() {
  std::map<std::string, ConfigValues> files;
  const auto add = [&](const std::string& name, const std::filesystem::path& path) {
    files[name] = ReadCoreYaml(testing::WholeFile(path)).value();
  };
  for (const auto& file : std::filesystem::directory_iterator(ShippedFolder())) add(file.path().stem(), file.path());
  add("debian", testing::SourceFolder() / "packaging/core.yaml");
  add("image", testing::SourceFolder() / "packaging/peer/core.yaml");
  files["fabric-3.1"] = files["fabric-2.5"] = files["fabric without the key"] = FabricSample();
  files["fabric-2.5"][kBlockGossipKey] = "true";
  files["fabric without the key"].erase(kBlockGossipKey);
  return files;
}

TEST(ConfigDefaultsTest, EachShippedFileHasItsGossipValuesNoRelayAndOneQueryLimit) {
  using Variables = std::map<std::string, std::string>;
  const std::string election = "CORE_PEER_GOSSIP_USELEADERELECTION";
  const std::string leader = "CORE_PEER_GOSSIP_ORGLEADER";
  const std::vector<Variables> columns = {{},
                                          {{election, "false"}, {leader, "true"}},
                                          {{election, "true"}, {leader, "false"}},
                                          {{election, "false"}},
                                          {{leader, "false"}}};
  const std::string pulls = "leads silently";
  const std::string pushes = "leads pushing";
  const std::string elects = "elects pushing";
  const std::vector<std::string> debian = {pulls, pulls, elects, pulls, elects};
  const std::vector<std::string> image = {pulls, pulls, elects, pulls, "silently"};
  const std::map<std::string, std::vector<std::string>> expected = {
      {"debian-0.2", {elects, pushes, elects, "silently", elects}},
      {"debian-0.5", debian},
      {"debian-0.6", debian},
      {"debian-0.7", debian},
      {"debian", debian},
      {"image-0.2", image},
      {"image-0.3", image},
      {"image-0.7", image},
      {"image", image},
      {"chart-0.5", {pushes, pushes, elects, pushes, "silently"}},
      {"chart-0.8", {pulls, pulls, "elects silently", pulls, "silently"}},  // The chart writes true for elections.
      {"fabric-2.5", {pushes, pushes, elects, pushes, "pushing"}},
      {"fabric-3.1", image},
      {"fabric without the key", {pushes, pushes, elects, pushes, "silently"}}};
  std::map<std::string, std::vector<std::string>> found;
  for (const auto& [name, file] : ShippedFiles()) {
    for (const Variables& variables : columns) {
      ConfigValues values = file;
      OverrideFromEnvironment(variables, values);
      const ConfigReading reading = ReadConfiguration(values);
      found[name].push_back(GossipRoleOf(reading.configuration));
      EXPECT_FALSE(HasError(reading.findings)) << name;
      EXPECT_FALSE(reading.configuration.relay_enabled) << name;
      EXPECT_EQ(reading.configuration.chaincode.total_query_limit, 100'000U) << name;
    }
  }
  EXPECT_EQ(found, expected);
}

TEST(ConfigDefaultsTest, AFileAndAProgramGetTheSameLeaderDefaults) {
  const struct {
    std::optional<bool> elects, leads, pushes;
    const char* role;
  } rows[] = {{{}, {}, {}, "leads silently"},       {false, {}, {}, "leads silently"},
              {true, {}, {}, "elects pushing"},     {{}, true, {}, "leads pushing"},
              {{}, false, {}, "silently"},          {{}, true, false, "leads silently"},
              {true, {}, false, "elects silently"}, {{}, {}, true, "leads pushing"}};
  for (const auto& row : rows) {
    Configuration coded;
    ConfigValues file;
    const auto set = [&](const char* key, std::optional<bool> value, auto& field) {
      if (!value) return;
      field = *value;
      file[key] = *value ? "true" : "false";
    };
    set(kElectionKey, row.elects, coded.election.use_leader_election);
    set(kStaticLeaderKey, row.leads, coded.election.org_leader);
    set(kBlockGossipKey, row.pushes, coded.deliver.block_gossip_enabled);
    const Configuration read = ReadConfiguration(file).configuration;
    EXPECT_EQ(GossipRoleOf(read), row.role);
    EXPECT_EQ(Check(coded), Check(read)) << row.role;
    EXPECT_EQ(Advise(coded), Advise(read)) << row.role;
    DeriveLeaderDefaults(coded);
    EXPECT_EQ(coded, read) << row.role;
  }
}

TEST(ConfigDefaultsTest, ARetiredKeyGetsOneWarningAndChangesNothing) {
  for (const std::string key :
       {"compatibility", "alwaysCheckTimestamps", "gossip.standbyDelivery", "logging.formerNames",
        "metrics.ledgerBuckets", "operations.allowCbc", "privateData.refuseOutdatedRows"}) {
    for (const char* value : {"0.2", "'0.7'", "latest", "true", "false", "[a, b]", "{a: 1, b: 2}"}) {
      const std::string twice = fmt::format("grapevine.{0}: {1}\ngrapevine:\n  {0}: 0.3\n", key, value);
      const ConfigReading reading = ReadConfiguration(ReadCoreYaml(twice).value());
      EXPECT_EQ(reading.configuration, Configuration()) << twice;
      ASSERT_EQ(reading.findings.size(), 1U) << twice;
      EXPECT_EQ(reading.findings[0].severity, Severity::kWarning);
      EXPECT_THAT(reading.findings[0].rule, ::testing::StartsWith("is retired"));
      EXPECT_THAT(reading.findings[0].remedy, ::testing::StartsWith("remove it"));
    }
  }
}

TEST(ConfigDefaultsTest, AKeyMayBeRepeatedWithTheSameValue) {
  const std::string first = "peer:\n  deliveryclient:\n    blockGossipEnabled: false\n";
  EXPECT_EQ(ReadCoreYaml(first + "    blockGossipEnabled: false\n").value(), ReadCoreYaml(first).value());
  EXPECT_FALSE(ReadCoreYaml(first + "    blockGossipEnabled: true\n"));
}

TEST(ConfigDefaultsTest, AVariableWinsThenTheFileThenTheDefault) {
  const std::string key = "ledger.state.totalQueryLimit";
  SettingInputs inputs;
  EXPECT_EQ(SettingWithSource(inputs, key), "100000 (default)");
  inputs.file[key] = "0";
  EXPECT_EQ(SettingWithSource(inputs, key), "100000 (default)");
  inputs.file[key] = "7";
  EXPECT_EQ(SettingWithSource(inputs, key), "7 (file)");
  inputs.environment["CORE_LEDGER_STATE_TOTALQUERYLIMIT"] = "8";
  EXPECT_EQ(SettingWithSource(inputs, key), "8 (variable)");
}

TEST(ConfigDefaultsTest, IncompleteQueriesAreRefusedUnlessTheSettingSaysAnswer) {
  const std::string key = "grapevine.privateData.incompleteQueries";
  EXPECT_EQ(SettingWithSource({}, key), "refuse (default)");
  EXPECT_EQ(SettingWithSource({{{key, "answer"}}, {}}, key), "answer (file)");
  const ConfigReading reading = ReadConfiguration({{key, "refuseInOutage"}});
  EXPECT_EQ(reading.configuration, Configuration());
  ASSERT_EQ(reading.findings.size(), 1U);
  EXPECT_EQ(reading.findings[0].severity, Severity::kWarning);
}

TEST(ConfigDefaultsTest, LeaderVariablesIsABoolean) {
  const SettingInputs inputs{{{"grapevine.leaderVariables", "True"}, {kBlockGossipKey, "false"}},
                             {{"CORE_PEER_GOSSIP_ORGLEADER", "false"}}};
  EXPECT_FALSE(HasError(ReadConfiguration(inputs.file).findings));
  EXPECT_EQ(SettingWithSource(inputs, kBlockGossipKey), "true (other variables)");
}

TEST(ConfigDefaultsTest, TheSettingsHaveFieldsOfListsButNoSecret) {
  const SettingInputs inputs{{{"peer.BCCSP.PKCS11.Pin", "s3cret"},
                              {"ledger.state.couchDBConfig.password", "s3cret"},
                              {"vm.docker.hostConfig.LogConfig.Config.splunk-token", "s3cret"}},
                             {{"CORE_GRAPEVINE_CHANNELS", "[{name: a, block: b}]"}}};
  EXPECT_EQ(SettingWithSource(inputs, "grapevine.channels.0.name"), "a (variable)");
  for (const auto& [key, setting] : ListEffectiveSettings(inputs)) EXPECT_NE(setting.value, "s3cret") << key;
}

TEST(ConfigDefaultsTest, AVariableSetsALogOptionOfDockerWithAHyphen) {
  ConfigValues values = {{"vm.docker.hostConfig.LogConfig.Config.max-size", "50m"}};
  OverrideFromEnvironment({{"CORE_VM_DOCKER_HOSTCONFIG_LOGCONFIG_CONFIG_MAX_SIZE", "1m"}}, values);
  EXPECT_THAT(ReadConfiguration(values).configuration.docker.host.log_options,
              ::testing::ElementsAre(::testing::Pair("max-size", "1m")));
}

}  // namespace
}  // namespace grapevine::config
