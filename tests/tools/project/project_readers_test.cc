// The readers of `grapevine dev init`: the CAs of Compose files, and the limits on the size of a network.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "project/compose_nodes.h"
#include "project/configtx.h"
#include "project/fablo.h"

namespace grapevine::tools::project {
namespace {

using ::testing::HasSubstr;

// Returns a project whose only file has one service with these keys.
ProjectFiles ProjectWithService(const std::string& keys) {
  return {.paths = {"c.yaml"},
          .read = [keys](const std::string&) { return base::Result<std::string>("services: {s: {" + keys + "}}"); }};
}

ComposeService OnlyServiceOf(const ProjectFiles& files) { return ReadCompose(files, {{"c.yaml"}}).value().at(0); }

FoundCa CaOfService(const std::string& keys) {
  const ProjectFiles files = ProjectWithService(keys);
  return CaOf(OnlyServiceOf(files), files).value();
}

TEST(ComposeCa, OptionsOfOtherProgramsInTheCommandAreIgnored) {
  const FoundCa ca = CaOfService(
      "command: \"sh -c 'mkdir -p /etc/fabric-ca-server && ls /keys | head -n 1 && fabric-ca-server start -b a:b"
      " | tee -p log'\", ports: ['18054:8054'],"
      "environment: [FABRIC_CA_SERVER_CA_NAME=ca-org2, FABRIC_CA_SERVER_PORT=8054]");
  EXPECT_EQ(ca.name, "ca-org2");
  EXPECT_EQ(ca.port, 18054);
  EXPECT_EQ(ca.admin, "a:b");
  EXPECT_EQ(CaOfService("command: start -H /etc/fabric-ca-server -n ca1").name, "ca1");
}

TEST(ComposeCa, TheHomeIsBelowTheInnermostMountAndInsideTheProject) {
  EXPECT_EQ(CaOfService("volumes: ['.:/data'], environment: [FABRIC_CA_HOME=/data/ca]").home, "ca");
  EXPECT_EQ(CaOfService("volumes: ['./all:/etc', './ca:/etc/hyperledger/fabric-ca-server/']").home, "ca");
  EXPECT_EQ(CaOfService("volumes: ['.:/data'], environment: [FABRIC_CA_HOME=/data/../ca]").home, "");
}

TEST(ComposeCa, AnImageWhoseNameOnlyBeginsLikeThatOfTheCaIsNotACa) {
  const auto is_ca = [](const std::string& image) {
    return IsCaService(OnlyServiceOf(ProjectWithService("image: '" + image + "'")));
  };
  EXPECT_TRUE(is_ca("hyperledger/fabric-ca"));
  EXPECT_TRUE(is_ca("localhost:5000/hyperledger-fabric-ca:1.5@sha256:00"));
  EXPECT_FALSE(is_ca("acme/fabric-carbon-api:1"));
}

TEST(ProjectLimits, ANetworkAboveTheLimitsIsRefusedByItsReader) {
  const auto repeated = [](std::size_t count, const char* before, const char* after) {
    std::string text;
    for (std::size_t i = 0; i < count; ++i) text += fmt::format("{}{}{},", before, i, after);
    return "[" + text + "]";
  };
  const auto problem = [](const auto& result) { return result ? "none" : result.error().message; };
  const auto organizations = [&](std::size_t count) {
    return problem(ReadConfigtx("Organizations: " + repeated(count, "{ID: o", "}"), "c.yaml"));
  };
  EXPECT_EQ(organizations(kMaxFoundCount), "none");
  EXPECT_THAT(organizations(kMaxFoundCount + 1), HasSubstr("more than 200 organisations"));
  const std::string addresses = repeated(2 * kMaxFoundCount + 1, "o", "");
  EXPECT_THAT(problem(ReadConfigtx("Profiles: {P: {Orderer: {Addresses: " + addresses + "}}}", "c.yaml")),
              HasSubstr("more than 200 orderers"));
  const auto peers = [&](std::size_t count) {
    const char* const rest = ", domain: d}, peer: {instances: 100}}";
    return problem(ReadFablo("orgs: " + repeated(count, "{organization: {name: o", rest), "f.yaml"));
  };
  EXPECT_EQ(peers(2), "none");
  EXPECT_THAT(peers(3), HasSubstr("more than 200 peers"));
}

TEST(FabloToolsTest, ToolsThatAreNotStartedAreNamed) {
  const auto network = ReadFablo(R"(global: {tools: {explorer: true}}
orgs: [{organization: {name: Mill, domain: mill.test}, peer: {instances: 1}, tools: {fabloRest: true}}])",
                                 "f.yaml");
  EXPECT_THAT(network.value().notes,
              ::testing::ElementsAre(HasSubstr("PORT=8800 MSP_ID=MillMSP"), HasSubstr("Explorer")));
}

}  // namespace
}  // namespace grapevine::tools::project
