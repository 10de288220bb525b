// The examples in packaging/ are well-formed, and every key and variable in them is one that the node reads.
#include <gtest/gtest.h>
#include <yaml-cpp/yaml.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "config/check.h"
#include "config/siblings.h"
#include "config/source.h"
#include "runtime/configuration_file.h"
#include "support/paths.h"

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

// Install scripts append these keys, and a key must not appear twice, so the file has them only as comments.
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
    const auto image = testing::SourceFolder() / "tests/releases/configurations/debian-0.2.yaml";
    const auto configuration = LoadConfiguration(image, variables).value().reading.configuration;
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
  EXPECT_TRUE(read({{follows.first, "true"}, {elects.first, "false"}}).configuration.deliver.block_gossip_enabled);
  ExpectNoFinding({{follows.first, "true"}, silent});
}

// Without an external endpoint no application can submit through the node.
TEST(PackagingTest, TheConfigurationLacksNothingThatTheCheckAdvises) {
  const auto loaded = LoadConfiguration(kPackaging / "core.yaml", {});
  EXPECT_EQ(config::Advise(loaded.value().reading.configuration), config::ConfigFindings());
}

}  // namespace
}  // namespace grapevine::runtime
