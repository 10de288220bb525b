#include "config/levels.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "config/effective.h"
#include "config/siblings.h"
#include "config/source.h"

namespace grapevine::config {
namespace {

std::string SettingWithSource(const SettingInputs& inputs, const std::string& key) {
  const EffectiveSetting setting = ListEffectiveSettings(inputs).at(key);
  return setting.value + " (" + setting.source + ")";
}

std::string AdviceOnLevel(const ConfigValues& file) {
  std::string text;
  for (const ConfigFinding& finding : AdviseOnLevel({file, {}})) text += ToString(finding) + "\n";
  return text;
}

TEST(ConfigLevelsTest, AVariableWinsThenTheFileThenTheLevel) {
  SettingInputs inputs;
  EXPECT_EQ(SettingWithSource(inputs, kQueryLimitKey), "10000 (default)");
  inputs.file[kLevelKey] = "0.6";
  EXPECT_EQ(SettingWithSource(inputs, kQueryLimitKey), "100000 (level 0.6)");
  inputs.file[kQueryLimitKey] = "0";
  EXPECT_EQ(SettingWithSource(inputs, kQueryLimitKey), "100000 (level 0.6)");
  inputs.file[kQueryLimitKey] = "7";
  EXPECT_EQ(SettingWithSource(inputs, kQueryLimitKey), "7 (file)");
  inputs.environment["CORE_LEDGER_STATE_TOTALQUERYLIMIT"] = "8";
  EXPECT_EQ(SettingWithSource(inputs, kQueryLimitKey), "8 (variable)");
}

TEST(ConfigLevelsTest, NoLevelMeans05) {
  Configuration pinned = ReadConfiguration({{kLevelKey, "0.5"}}).configuration;
  pinned.compatibility.clear();
  EXPECT_EQ(pinned, ReadConfiguration({}).configuration);
  for (const LevelRule& row : LevelRules()) {
    EXPECT_EQ(Keeps("", row.rule), Keeps("0.5", row.rule)) << row.behaviour;
    EXPECT_FALSE(Keeps("0.7", row.rule)) << row.behaviour;
  }
}

TEST(ConfigLevelsTest, ShortLivedValuesAreAwaitedUpTo05UnlessAMarginIsSet) {
  const std::string key = "peer.gossip.pvtData.btlPullMargin";
  const auto margin = [](const ConfigValues& file) {
    return ReadConfiguration(file).configuration.private_data.btl_pull_margin_blocks;
  };
  EXPECT_EQ(margin({}), 0U);
  EXPECT_EQ(margin({{kLevelKey, "0.6"}}), 10U);
  EXPECT_EQ(margin({{key, "10"}}), 10U);
  EXPECT_THAT(AdviceOnLevel({}), ::testing::HasSubstr("btlPullMargin from 0 to 10"));
}

TEST(ConfigLevelsTest, Level06PushesOnlyWithElections) {
  for (const bool elects : {false, true}) {
    const ConfigReading reading = ReadConfiguration({{kLevelKey, "0.6"}, {kElectionKey, elects ? "true" : "false"}});
    EXPECT_EQ(reading.findings, ConfigFindings());
    EXPECT_EQ(reading.configuration.deliver.block_gossip_enabled, elects);
    EXPECT_EQ(reading.configuration.election.org_leader, !elects);
  }
}

TEST(ConfigLevelsTest, Level07ChecksTimestampsAndEndsCbcAndTheRelay) {
  ConfigValues values = {{kLevelKey, "0.6"}, {"peer.handlers.authFilters.0.name", "DefaultAuth"}};
  const auto guards = [&] {
    const Configuration read = ReadConfiguration(values).configuration;
    return std::vector{ProposalTimeWindow(read) == 15min, !read.operations.allows_cbc, !read.relay_enabled};
  };
  EXPECT_THAT(guards(), ::testing::Each(false));
  for (const char* named :
       {"alwaysCheckTimestamps from false to true", "allowCbc from true to false", "use this peer as their orderer"}) {
    EXPECT_THAT(AdviceOnLevel(values), ::testing::HasSubstr(named));
  }
  values[kLevelKey] = "0.7";
  EXPECT_THAT(guards(), ::testing::Each(true));
  values.insert(
      {{"grapevine.alwaysCheckTimestamps", "false"}, {"grapevine.operations.allowCbc", "true"}, {kRelayKey, "true"}});
  EXPECT_THAT(guards(), ::testing::Each(false));
  EXPECT_FALSE(AdviceOnLevel({{kRelayKey, "false"}}).contains("their orderer"));
}

TEST(ConfigLevelsTest, Level07RefusesIncompleteQueriesInAnOutage) {
  const std::string key = "grapevine.privateData.incompleteQueries";
  const auto rule = [](const ConfigValues& values) {
    return ReadConfiguration(values).configuration.private_data.incomplete_queries;
  };
  EXPECT_EQ(rule({{kLevelKey, "0.6"}}), "answer");
  EXPECT_EQ(rule({{kLevelKey, "0.7"}}), "refuseInOutage");
  EXPECT_EQ(rule({{kLevelKey, "0.7"}, {key, "refuse"}}), "refuse");
  EXPECT_EQ(ReadConfiguration({{kLevelKey, "0.7"}, {key, "refuze"}}).findings.at(0).severity, Severity::kError);
}

TEST(ConfigLevelsTest, AnUnknownLevelIsAnErrorThatNamesTheAcceptedOnes) {
  for (const char* level : {"0.8", "0.1", "0.60", "0.6.0", "6e-01", "latest"}) {
    const ConfigFinding finding = ReadConfiguration({{kLevelKey, level}}).findings.at(0);
    EXPECT_EQ(finding.severity, Severity::kError) << level;
    EXPECT_THAT(finding.rule, ::testing::EndsWith("accepts 0.2, 0.3, 0.4, 0.5, 0.6 or 0.7"));
  }
}

TEST(ConfigLevelsTest, BucketsAndLoggerNamesHaveKeysThatOverrideTheLevel) {
  const Configuration old = ReadConfiguration({{kLevelKey, "0.2"}}).configuration;
  EXPECT_EQ(LedgerBucketsOf(old), LedgerBuckets::kPrometheus);
  EXPECT_TRUE(old.operations.former_logger_names);
  const Configuration own =
      ReadConfiguration({{kLevelKey, "0.2"}, {kBucketsKey, "fabric"}, {kLoggerNamesKey, "false"}}).configuration;
  EXPECT_EQ(LedgerBucketsOf(own), LedgerBuckets::kFabric);
  EXPECT_FALSE(own.operations.former_logger_names);
}

TEST(ConfigLevelsTest, TheAdviceNamesOnlyWhatApplies) {
  EXPECT_EQ(AdviceOnLevel({{kLevelKey, "0.7"}}), "");
  const std::string unset = AdviceOnLevel({});
  EXPECT_THAT(unset, ::testing::HasSubstr("queries end without an error at 10000 rows"));
  EXPECT_THAT(unset, ::testing::HasSubstr("blockGossipEnabled from true to false"));
  EXPECT_FALSE(unset.contains("private queries"));
  const std::string old = AdviceOnLevel({{kLevelKey, "0.4"}, {kQueryLimitKey, "10000"}});
  EXPECT_THAT(old, ::testing::HasSubstr("private queries can lack rows"));
  EXPECT_FALSE(old.contains(kQueryLimitKey));
}

TEST(ConfigLevelsTest, TheSettingsHaveFieldsOfListsButNoSecret) {
  const SettingInputs inputs{{{"peer.BCCSP.PKCS11.Pin", "s3cret"},
                              {"ledger.state.couchDBConfig.password", "s3cret"},
                              {"vm.docker.hostConfig.LogConfig.Config.splunk-token", "s3cret"}},
                             {{"CORE_GRAPEVINE_CHANNELS", "[{name: a, block: b}]"}}};
  EXPECT_EQ(SettingWithSource(inputs, "grapevine.channels.0.name"), "a (variable)");
  for (const auto& [key, setting] : ListEffectiveSettings(inputs)) EXPECT_NE(setting.value, "s3cret") << key;
}

TEST(ConfigLevelsTest, LeaderVariablesIsABooleanAndPushesOnlyUpTo05) {
  SettingInputs inputs{{{"grapevine.leaderVariables", "True"}, {kBlockGossipKey, "false"}},
                       {{"CORE_PEER_GOSSIP_USELEADERELECTION", "false"}}};
  EXPECT_FALSE(HasError(ReadConfiguration(inputs.file).findings));
  EXPECT_EQ(SettingWithSource(inputs, kBlockGossipKey), "true (other variables)");
  inputs.file[kLevelKey] = "0.6";
  EXPECT_EQ(SettingWithSource(inputs, kBlockGossipKey), "false (file)");
}

TEST(ConfigLevelsTest, AVariableSetsALogOptionOfDockerWithAHyphen) {
  ConfigValues values = {{"vm.docker.hostConfig.LogConfig.Config.max-size", "50m"}};
  OverrideFromEnvironment({{"CORE_VM_DOCKER_HOSTCONFIG_LOGCONFIG_CONFIG_MAX_SIZE", "1m"}}, values);
  EXPECT_THAT(ReadConfiguration(values).configuration.docker.host.log_options,
              ::testing::ElementsAre(::testing::Pair("max-size", "1m")));
}

}  // namespace
}  // namespace grapevine::config
