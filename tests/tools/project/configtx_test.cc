// configtx.yaml gives the channel that configtxgen makes of it (tests/data/projects).
#include "project/configtx.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/commands.h"
#include "project/channel_elements.h"
#include "project/profile_config.h"
#include "project/yaml_tree.h"

namespace grapevine::tools::project {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::StartsWith;

std::string ExampleFile(const std::string& path) { return ContentOf(testing::TestData() / "projects" / path); }

ChannelMember MemberOf(const std::string& id, bool has_node_ous) {
  ::msp::FabricMSPConfig config;
  config.set_name(id);
  has_node_ous ? config.mutable_fabric_node_ous()->set_enable(true) : config.add_admins("certificate");
  ::msp::MSPConfig wrapper;
  wrapper.set_config(config.SerializeAsString());
  return {id, wrapper.SerializeAsString(), {{"localhost", 7050}}};
}

base::Result<ChannelConfiguration> ChannelOf(const std::string& text, const std::string& name = "",
                                             bool has_node_ous = true, const std::string& later_member = "") {
  const auto configtx = ReadConfigtx(text, "configtx.yaml");
  if (!configtx) return std::unexpected(configtx.error());
  const auto profile = ChannelProfile(*configtx, name);
  if (!profile) return std::unexpected(profile.error());
  ChannelSetup setup;
  for (const auto& one : profile->application.organizations) setup.members.push_back(MemberOf(one.id, has_node_ous));
  for (const auto& one : profile->orderer.organizations) setup.orderers.push_back(MemberOf(one.id, has_node_ous));
  if (!later_member.empty()) setup.members.push_back(MemberOf(later_member, has_node_ous));
  return MakeChannelConfiguration(*configtx, *profile, setup);
}

nlohmann::json RecordedChannel(const std::string& project, const std::string& profile) {
  const auto all = nlohmann::json::parse(ExampleFile(project + "/expected/channel-" + profile + ".json"));
  nlohmann::json elements;
  for (const auto& [name, element] : all.items()) {
    if (!IsNetworksOwn(name)) elements[name] = element;
  }
  // A network of one ordering node keeps the file's policy, which configtxgen replaces under BFT.
  if (project == "ballot") elements["policy /Channel/Orderer/BlockValidation"][1] = "ANY Writers";
  return elements;
}

std::string Bakery(const std::string& old_text = "", const std::string& new_text = "") {
  std::string text = ExampleFile("bakery/project/network/configtx.yaml");
  return text.replace(text.find(old_text), old_text.size(), new_text);
}

std::string ProblemOf(const std::string& text, const std::string& profile = "") {
  const auto channel = ChannelOf(text, profile);
  return channel ? "accepted" : channel.error().message;
}

TEST(Configtx, ProfilesOfTheExamplesGiveTheChannelsOfConfigtxgen) {
  for (const auto& [project, file, profile] :
       {std::tuple("bakery", "network/configtx.yaml", "Bread"),
        std::tuple("clinic", "net/configtx/configtx.yaml", "Records"),
        std::tuple("harbour", "configtx.yaml", "OneOrgChannel"), std::tuple("ballot", "fabric/configtx.yml", "Votes"),
        std::tuple("auditors", "deploy/config/configtx.yaml", "Reports"),
        std::tuple("auditors", "deploy/config/configtx.yaml", "Fees")}) {
    const bool is_of_fabric_1 = std::string(project) == "harbour";
    const auto channel = ChannelOf(ExampleFile(fmt::format("{}/project/{}", project, file)), profile, !is_of_fabric_1);
    ASSERT_TRUE(channel) << channel.error().message;
    EXPECT_EQ(nlohmann::json::diff(RecordedChannel(project, profile), ChannelElements(channel->group)).dump(), "[]")
        << profile;
    EXPECT_EQ(channel->warnings.empty(), !is_of_fabric_1) << profile;
    // The global addresses are the network's own, but they exist where configtxgen writes them.
    const auto recorded =
        nlohmann::json::parse(ExampleFile(fmt::format("{}/expected/channel-{}.json", project, profile)));
    const auto addresses = channel->group.values().find("OrdererAddresses");
    ASSERT_EQ(addresses != channel->group.values().end(), recorded.contains("value /Channel/OrdererAddresses"))
        << profile;
    if (addresses == channel->group.values().end()) continue;
    EXPECT_EQ(addresses->second.mod_policy(), recorded["value /Channel/OrdererAddresses"][0].get<std::string>());
    EXPECT_EQ(Parsed<common::OrdererAddresses>(addresses->second.value()).addresses(0), "localhost:7050");
  }
}

TEST(Configtx, EveryVariantThatConfigtxgenReadsIsReadAlike) {
  auto variants = nlohmann::json::parse(ExampleFile("configtx-variants.json"));
  for (const auto& more : nlohmann::json::parse(ExampleFile("configtx-spellings.json"))) variants.push_back(more);
  // These are refused by configtxgen, but do no harm to a development network.
  const std::set<std::string> harmless = {"unknown key at the top", "name of a policy in lower case",
                                          "underscore in a rule", "orderer type in another case"};
  for (const auto& variant : variants) {
    const std::string what = variant["what"];
    SCOPED_TRACE(what);
    const auto channel = ChannelOf(Bakery(variant["replace"], variant["by"]));
    const auto& recorded = variant[variant["3.1"].contains("changes") || !variant.contains("2.5") ? "3.1" : "2.5"];
    if (!recorded.contains("changes")) {
      ASSERT_EQ(channel.has_value(), harmless.contains(what));
      if (!channel) {
        EXPECT_THAT(channel.error().message, ::testing::ContainsRegex("^configtx.yaml:[0-9]+: .*; "));
      }
      continue;
    }
    ASSERT_TRUE(channel) << channel.error().message;
    nlohmann::json expected = RecordedChannel("bakery", "Bread");
    for (const auto& [name, content] : recorded["changes"].items()) {
      expected[name] = nlohmann::json::array({"Admins", content});
      if (content.is_null() || IsNetworksOwn(name)) expected.erase(name);
    }
    EXPECT_EQ(nlohmann::json::diff(expected, ChannelElements(channel->group)).dump(), "[]");
  }
}

TEST(Configtx, AnErrorNamesFileLineAndRemedy) {
  EXPECT_EQ(ProblemOf(Bakery("49 MB", "1.5 MB")),
            "configtx.yaml:54: AbsoluteMaxBytes: '1.5 MB' is not a whole number below 4 GB; write it like 500, 512 KB "
            "or 99 MB");
  EXPECT_THAT(ProblemOf(Bakery("OR('MillMSP.peer')", "OR('MillMSP.per')")),
              StartsWith("configtx.yaml:20: Endorsement"));
  EXPECT_THAT(ProblemOf(Bakery("*Shop", "*Store")), HasSubstr(":77: the referenced anchor is not defined"));
  EXPECT_THAT(ProblemOf(Bakery("    ID: MillMSP", "\tID: MillMSP")), HasSubstr("line 14 is indented with a tab"));
  EXPECT_THAT(ProblemOf(Bakery("49 MB", "1 KB")), HasSubstr("PreferredMaxBytes (262144) is above"));
  EXPECT_THAT(ProblemOf(Bakery("Name: Shop", "Name: Mill")), HasSubstr("two organisations are called 'Mill'"));
  EXPECT_THAT(ProblemOf(Bakery("1500ms", "\"\\e[2J\"")), HasSubstr("'\\u001b[2J' is not a duration"));
  EXPECT_EQ(ProblemOf(Bakery(), "Cake"), "configtx.yaml has no profile 'Cake'; it has Bread");
}

TEST(Configtx, AnUnknownKeyIsReportedOnceThoughAliasesRepeatIt) {
  const auto configtx = ReadConfigtx(Bakery("AnchorPeers", "AnchorPeer"), "configtx.yaml");
  ASSERT_TRUE(configtx);
  EXPECT_THAT(configtx->warnings, ElementsAre(StartsWith("configtx.yaml:21: AnchorPeer is ignored")));
}

TEST(Configtx, AMemberThatTheProfileLacksGetsThePoliciesOfTheFileOrOfTheTestNetwork) {
  const std::string policy = "policy /Channel/Application/";
  EXPECT_EQ(ChannelElements(ChannelOf(Bakery("        - *Shop\n"), "", true, "ShopMSP")->group),
            RecordedChannel("bakery", "Bread"));
  EXPECT_EQ(ChannelElements(ChannelOf(Bakery(), "", true, "New")->group)[policy + "New/Writers"][1],
            "OutOf(1, 'New.admin', 'New.client')");
  EXPECT_EQ(ChannelElements(ChannelOf(Bakery(), "", false, "New")->group)[policy + "New/Endorsement"][1],
            "OutOf(1, 'New.member')");
}

TEST(Configtx, AProfileOfFabric14GetsEndorsementPoliciesWithItsNewCapability) {
  std::string text = Bakery("{V2_5: true}", "{V1_4_2: true}");
  for (std::size_t at = 0; (at = text.find("Endorsement: ", at)) != std::string::npos;) text.replace(at, 3, "Old");
  const auto channel = ChannelOf(text);
  ASSERT_TRUE(channel);
  nlohmann::json elements = ChannelElements(channel->group);
  EXPECT_EQ(elements["policy /Channel/Application/LifecycleEndorsement"][1], "MAJORITY Endorsement");
  EXPECT_EQ(elements["policy /Channel/Application/Mill/Endorsement"][1], "OutOf(1, 'MillMSP.peer')");
  EXPECT_THAT(channel->warnings, ::testing::Contains(HasSubstr("Application gets the capability V2_5")));
}

TEST(YamlTree, SizeNestingAndAliasesAreBounded) {
  EXPECT_THAT(ProblemOf(std::string(kMaxYamlBytes + 1, ' ')), HasSubstr("larger than 1 MB"));
  EXPECT_THAT(ProblemOf(std::string(1000, '[') + std::string(1000, ']')), HasSubstr("nested more than 64 deep"));
  EXPECT_THAT(ProblemOf("a: &a {<<: *a}"), HasSubstr("inside its own anchor"));
  std::string deep = "a0: &a0 x\n";
  std::string wide = "a0: &a0 x\n";
  std::string long_texts = fmt::format("a0: &a0 {}\n", std::string(20'000, 'x'));
  for (int i = 1; i < 70; ++i) {
    deep += fmt::format("a{0}: &a{0} [*a{1}]\n", i, i - 1);
    wide += fmt::format("a{0}: &a{0} [*a{1}, *a{1}]\n", i, i - 1);
    long_texts += fmt::format("a{0}: &a{0} [*a{1}, *a{1}]\n", i, i - 1);
  }
  EXPECT_THAT(ProblemOf(deep), HasSubstr("nested more than 64 deep"));
  EXPECT_THAT(ProblemOf(wide), HasSubstr(":17: with its aliases the file has more than"));
  EXPECT_THAT(ProblemOf(long_texts), HasSubstr(":9: with its aliases the file has more than"));
}

}  // namespace
}  // namespace grapevine::tools::project
