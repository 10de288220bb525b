// The examples in packaging/ are well-formed, and every key and variable in them is one that the node reads.
#include <gtest/gtest.h>
#include <yaml-cpp/yaml.h>

#include <filesystem>
#include <string>

#include "config/check.h"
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

TEST(PackagingTest, TheConfigurationIsUnderstood) { ExpectNoFinding({}); }

TEST(PackagingTest, VariablesOfContainersAreUnderstood) {
  for (const char* file : {"compose.yaml", "kubernetes.yaml"}) {
    ProcessEnvironment variables;
    for (const YAML::Node& document : YAML::LoadAllFromFile(kPackaging / file)) CollectVariables(document, variables);
    EXPECT_TRUE(variables.contains("CORE_PEER_GOSSIP_BOOTSTRAP")) << file;
    ExpectNoFinding(variables);
  }
}

// Without an external endpoint no application can submit through the node.
TEST(PackagingTest, TheConfigurationLacksNothingThatTheCheckAdvises) {
  const auto loaded = LoadConfiguration(kPackaging / "core.yaml", {});
  EXPECT_EQ(config::Advise(loaded.value().reading.configuration), config::ConfigFindings());
}

}  // namespace
}  // namespace grapevine::runtime
