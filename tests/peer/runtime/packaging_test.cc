// The examples in packaging/ are well-formed, and every key and variable in them is one that the node reads.
// Each way of installing gives the same peer.
#include <gtest/gtest.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "config/check.h"
#include "config/effective.h"
#include "config/siblings.h"
#include "config/source.h"
#include "runtime/configuration_file.h"
#include "support/paths.h"
#include "support/whole_file.h"

namespace grapevine::runtime {
namespace {

const std::filesystem::path kPackaging = testing::SourceFolder() / "packaging";

// CORE_ variables anywhere in `node`.
void CollectVariables(const YAML::Node& node, ProcessEnvironment& variables) {
  for (const auto& entry : node) {
    if (node.IsSequence()) {
      CollectVariables(entry, variables);
    } else if (entry.second.IsScalar() && entry.first.Scalar().starts_with("CORE_")) {
      variables.emplace(entry.first.Scalar(), entry.second.Scalar());
    } else if (!entry.second.IsScalar()) {
      CollectVariables(entry.second, variables);
    }
  }
}

void ExpectNoFinding(const ProcessEnvironment& environment) {
  const auto loaded = LoadConfiguration(kPackaging / "core.yaml", environment);
  ASSERT_TRUE(loaded) << loaded.error().message;
  for (const auto& finding : loaded->reading.findings) ADD_FAILURE() << finding.key << " " << finding.rule;
}

// The image that replaces Fabric's has the limits of Fabric's sample file, which are above the defaults.
void ExpectSampleLimits(const config::Configuration& configuration) {
  const auto sample = LoadConfiguration(kPackaging / "peer/core.yaml", {}).value().reading.configuration;
  EXPECT_EQ(configuration.chaincode.total_query_limit, sample.chaincode.total_query_limit);
  EXPECT_EQ(configuration.chaincode.startup_timeout, sample.chaincode.startup_timeout);
  EXPECT_EQ(configuration.gateway_endorsement_timeout, sample.gateway_endorsement_timeout);
  EXPECT_EQ(configuration.gateway_broadcast_timeout, sample.gateway_broadcast_timeout);
}

// Install scripts append these keys, and a key must not have two values, so the file has them only as comments.
TEST(PackagingTest, TheCommentedLimitsAreThoseOfFabricsSampleAndCanBeAppended) {
  std::ifstream file(kPackaging / "core.yaml");
  std::string text;
  std::string limits;
  for (std::string line; std::getline(file, line);) {
    text += line + "\n";
    if (line.starts_with('#') && !line.starts_with("# ")) limits += line.substr(1) + "\n";
  }
  const auto values = config::ReadCoreYaml(text + limits);
  ASSERT_TRUE(values) << values.error().message;
  ExpectSampleLimits(config::ReadConfiguration(*values).configuration);
}

TEST(PackagingTest, TheConfigurationIsUnderstood) { ExpectNoFinding({}); }

TEST(PackagingTest, VariablesOfContainersAreUnderstoodAndStrandNoSibling) {
  for (const char* file : {"compose.yaml", "kubernetes.yaml"}) {
    ProcessEnvironment variables;
    for (const YAML::Node& document : YAML::LoadAllFromFile(kPackaging / file)) CollectVariables(document, variables);
    EXPECT_TRUE(variables.contains("CORE_PEER_GOSSIP_BOOTSTRAP")) << file;
    ExpectNoFinding(variables);
    const auto configuration = LoadConfiguration(kPackaging / "core.yaml", variables).value().reading.configuration;
    SCOPED_TRACE(file);
    ExpectSampleLimits(configuration);
    EXPECT_TRUE(configuration.election.org_leader) << file;
    EXPECT_EQ(config::FindSiblingHazards(configuration), config::ConfigFindings()) << file;
  }
}

TEST(PackagingTest, NoFileCanStrandASibling) {
  for (const char* file : {"core.yaml", "peer/core.yaml"}) {
    const auto configuration = LoadConfiguration(kPackaging / file, {}).value().reading.configuration;
    EXPECT_TRUE(configuration.election.org_leader) << file;
    EXPECT_EQ(config::FindSiblingHazards(configuration), config::ConfigFindings()) << file;
  }
}

TEST(PackagingTest, VariablesForTheFileOfEarlierReleasesKeepTheirElection) {
  const ProcessEnvironment::value_type elects = {"CORE_PEER_GOSSIP_USELEADERELECTION", "true"};
  const ProcessEnvironment::value_type follows = {"CORE_PEER_GOSSIP_ORGLEADER", "false"};
  const auto read = [](const ProcessEnvironment& variables, const char* file = "core.yaml") {
    return LoadConfiguration(kPackaging / file, variables).value().reading;
  };
  for (const auto& reading : {read({elects}), read({follows}), read({elects, follows})}) {
    EXPECT_TRUE(reading.configuration.election.use_leader_election);
    EXPECT_FALSE(reading.configuration.election.org_leader);
    EXPECT_TRUE(reading.configuration.deliver.block_gossip_enabled);
  }
  EXPECT_FALSE(read({follows, {elects.first, "false"}}).configuration.election.use_leader_election);
  EXPECT_FALSE(read({follows}, "peer/core.yaml").configuration.election.use_leader_election);
  const ProcessEnvironment::value_type silent = {"CORE_PEER_DELIVERYCLIENT_BLOCKGOSSIPENABLED", "false"};
  EXPECT_FALSE(read({elects, silent}).configuration.deliver.block_gossip_enabled);
  EXPECT_FALSE(read({{follows.first, "true"}, {elects.first, "false"}}).configuration.deliver.block_gossip_enabled);
  ExpectNoFinding({{follows.first, "true"}, silent});
}

// Without an external endpoint no application can submit through the node.
TEST(PackagingTest, TheConfigurationLacksNothingThatTheCheckAdvises) {
  const auto loaded = LoadConfiguration(kPackaging / "core.yaml", {});
  EXPECT_EQ(config::Advise(loaded.value().reading.configuration), config::ConfigFindings());
}

std::string SourceText(const std::string& path) { return testing::WholeFile(testing::SourceFolder() / path); }

std::string ReleasedFile(const std::string& name) { return SourceText("tests/releases/configurations/" + name); }

std::string FirstYamlBlock(const std::string& page) {
  constexpr std::string_view kFence = "```yaml\n";
  const std::string text = SourceText(page);
  const std::size_t begin = text.find(kFence) + kFence.size();
  return text.substr(begin, text.find("```", begin) - begin);
}

ProcessEnvironment VariablesInYaml(const std::string& text) {
  ProcessEnvironment variables;
  for (const YAML::Node& document : YAML::LoadAll(text)) CollectVariables(document, variables);
  return variables;
}

config::EffectiveSettings InstalledSettings(const std::string& file, const ProcessEnvironment& variables = {}) {
  return config::ListEffectiveSettings({config::ReadCoreYaml(file).value(), variables});
}

// `intended` has the beginnings of the keys that may differ.
void ExpectAsPackage(const char* way, const config::EffectiveSettings& settings,
                     std::vector<std::string_view> intended) {
  // These are names and addresses, and keys whose whole effect shows in other keys.
  intended.insert(intended.end(),
                  {"peer.id", "peer.localMspId", "peer.address", "peer.gossip.bootstrap", "peer.gossip.endpoint",
                   "peer.gossip.externalEndpoint", "operations.listenAddress", "grapevine.leaderVariables"});
  static const config::EffectiveSettings kDebianSettings = InstalledSettings(SourceText("packaging/core.yaml"));
  for (const auto& entry : kDebianSettings) {
    const std::string& key = entry.first;
    if (std::ranges::any_of(intended, [&](std::string_view start) { return key.starts_with(start); })) continue;
    if (config::FindConfigKey(key)->is_path) continue;
    EXPECT_EQ(settings.at(key).value, entry.second.value) << way << ": " << key;
  }
}

// package_test.sh and cluster/chart.sh check that the image and the chart have the files that are used here.
TEST(InstallationsTest, EachDocumentedWayGivesTheSamePeer) {
  const auto archive = InstalledSettings(FirstYamlBlock("docs/operate/joining.md"));
  ExpectAsPackage("archive", archive, {});
  for (const char* example : {"packaging/compose.yaml", "packaging/kubernetes.yaml"}) {
    ExpectAsPackage(example, InstalledSettings(SourceText("packaging/core.yaml"), VariablesInYaml(SourceText(example))),
                    {});
  }
  ExpectAsPackage("chart", InstalledSettings(ReleasedFile("chart-0.8.yaml")), {"grapevine.drain."});
  // This image has the values of Fabric's.
  ExpectAsPackage("grapevine-peer", InstalledSettings(SourceText("packaging/peer/core.yaml")),
                  {"vm.", "peer.networkId", "chaincode.externalBuilders", "chaincode.runtimeParams.use",
                   "peer.tls.enabled", "metrics.provider", "peer.gossip.state.enabled", "peer.localMspType"});
}

// Returns the values of useLeaderElection, orgLeader and blockGossipEnabled.
std::string InstalledRole(const std::string& file, const ProcessEnvironment& variables = {}) {
  const auto settings = InstalledSettings(file, variables);
  return settings.at(config::kElectionKey).value + " " + settings.at(config::kStaticLeaderKey).value + " " +
         settings.at(config::kBlockGossipKey).value;
}

TEST(InstallationsTest, TheEditsOfEarlierInstallScriptsStillWin) {
  const std::string file = SourceText("packaging/core.yaml");
  const auto edited = [&](const std::string& from, const std::string& to) {
    return std::string(file).replace(file.find(from), from.size(), to);
  };
  EXPECT_EQ(InstalledRole(edited("useLeaderElection: false", "useLeaderElection: true")), "true false true");
  EXPECT_EQ(InstalledRole(edited("orgLeader: true", "orgLeader: false")), "false false false");
  EXPECT_EQ(InstalledRole(edited("blockGossipEnabled: false", "blockGossipEnabled: true")), "false true true");
  EXPECT_EQ(InstalledRole(file, {{"CORE_PEER_GOSSIP_USELEADERELECTION", "true"}}), "true false true");
  EXPECT_EQ(InstalledRole(file, {{"CORE_PEER_GOSSIP_USELEADERELECTION", "false"}}), "false true false");
}

TEST(InstallationsTest, EachKeyThatAnEarlierFileLackedCanBeAppended) {
  const auto file = config::ReadCoreYaml(SourceText("packaging/core.yaml")).value();
  for (const char* name : {"debian-0.2.yaml", "debian-0.5.yaml", "debian-0.6.yaml", "debian-0.7.yaml"}) {
    const auto earlier = config::ReadCoreYaml(ReleasedFile(name)).value();
    for (const auto& [key, text] : file) {
      // The file has had these two since 0.5.
      if (key == "grapevine.leaderVariables" || key == config::kBlockGossipKey) continue;
      EXPECT_TRUE(earlier.contains(key)) << name << ": " << key;
    }
  }
}

TEST(InstallationsTest, TheImageForFabricsPlaceStartsWithElections) {
  ProcessEnvironment variables = {{"CORE_PEER_GOSSIP_USELEADERELECTION", "true"},
                                  {"CORE_PEER_GOSSIP_ORGLEADER", "false"}};
  for (const bool pushes : {true, false}) {
    if (!pushes) variables["CORE_PEER_DELIVERYCLIENT_BLOCKGOSSIPENABLED"] = "false";
    const auto reading = LoadConfiguration(kPackaging / "peer/core.yaml", variables).value().reading;
    EXPECT_FALSE(config::HasError(config::Check(reading.configuration)));
    EXPECT_EQ(reading.configuration.deliver.block_gossip_enabled, pushes);
    EXPECT_EQ(std::ranges::count(reading.findings, config::kBlockGossipKey, &config::ConfigFinding::key),
              pushes ? 1 : 0);
  }
}

}  // namespace
}  // namespace grapevine::runtime
