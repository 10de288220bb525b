// Scenario files: what they mean, and what is said of those that mean nothing.
#include "scenario/reader.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "scenario/event_kinds.h"
#include "scenario/machines.h"

namespace grapevine::scenario {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::StartsWith;

Scenario Read(const std::string& text) {
  auto scenario = ReadScenario(text, "test.yaml");
  if (!scenario) throw std::runtime_error(scenario.error().message);
  return std::move(*scenario);
}

TEST(ScenarioReader, OneLineIsAScenario) {
  const Scenario scenario = Read("organizations: {org1: 3}");
  EXPECT_EQ(scenario.organizations.front().peers, 3U);
  EXPECT_EQ(scenario.orderers, 3U);
  EXPECT_THAT(scenario.channels.front().organizations, ElementsAre("org1"));
  EXPECT_EQ(scenario.load.blocks, 30U);
}

TEST(ScenarioReader, NamesMayStandBehindThoseWhoUseThem) {
  const Scenario scenario = Read(R"(
events: [{at: 5s, cut: asia, for: 1m}]
links: [{between: [europe, asia], latency: 80ms, loss: 0.5%, bandwidth: 8 Mbit/s}]
regions: {europe: [org1, orderers], asia: org2}
organizations: {org1: 2, org2: {peers: 1, supply: orderers}}
)");
  EXPECT_THAT(Named(scenario, {"asia"}), ElementsAre("peer0.org2"));
  EXPECT_EQ(scenario.links.front().latency, 80ms);
  EXPECT_EQ(scenario.links.front().loss_per_million, 5000U);
  EXPECT_EQ(scenario.links.front().bytes_per_second, 1'000'000U);
  EXPECT_EQ(ToYaml(scenario.events.front()), "{at: 5s, cut: asia, for: 1m}");
}

TEST(ScenarioReader, PeersMayHaveTheirOwnCoreYaml) {
  const Scenario scenario =
      Read("organizations: {org1: {peers: 2, core: {peer: {gossip: {pullInterval: 9s, useLeaderElection: true}}}}}");
  EXPECT_EQ(scenario.organizations.front().core.at("peer.gossip.pullInterval"), "9s");
}

TEST(ScenarioReader, EventsCanBeReadAgainAsTheyAreWritten) {
  const std::string events = R"([{at: 1s, crash: [peer0.org1, orderer1], every: 2s, for: 5s},
      {at: 2s, link: {from: org1, to: orderers, latency: 1s, connects: no}, for: 3s}, {at: 3s, clock: 50%, by: -1h},
      {at: 4s, hostile: 3}, {at: 5s, configure: mychannel}, {at: 6s, cut: leaders, from: orderers}])";
  Scenario scenario = Read("organizations: {org1: 3}\nevents: " + events);
  std::string again;
  for (const Event& event : scenario.events) again += "- " + ToYaml(event) + "\n";
  ASSERT_TRUE(ReplaceEvents(again, scenario));
  std::string third;
  for (const Event& event : scenario.events) third += "- " + ToYaml(event) + "\n";
  EXPECT_EQ(again, third);
  EXPECT_EQ(scenario.events.size(), 6U);
}

struct BadFile {
  std::string text;
  std::string place;
  std::string words;
};

TEST(ScenarioReader, SaysWhereWhatIsWrongAndWhatWouldBeRight) {
  const std::string two = "organizations: {org1: 2, org2: 2}\n";
  const std::vector<BadFile> files = {
      {"", "test.yaml", "is not a scenario"},
      {"organizations: [", "test.yaml:1:", "not YAML"},
      {"organisations: {org1: 2}", "test.yaml:1:1: organisations: unknown key", "did you mean organizations?"},
      {"organizations: {org1: 0}", "test.yaml:1:17: org1", "from 1 to"},
      {"organizations: {org1: -5}", "test.yaml:1:17: org1", "from 1 to"},
      {"organizations: {org1: 999999}", "test.yaml:1:17: org1", "from 1 to 2000"},
      {"organizations: {all: 2}", "test.yaml:1:17: all", "has a meaning already"},
      {"organizations: {org1: 2, org1: 3}", "test.yaml:1:26: org1", "appears twice"},
      {"organizations: {org1: {peers: 2, supply: relays, relays: 2}}", "test.yaml:1:17: org1", "no peer to relay for"},
      {"organizations: {org1: {core: {peer: {gossip: {pullIntervall: 4s}}}}}", "test.yaml:1:24: core", "pullInterval"},
      {"organizations: {org1: {core: {peer: {gossip: {pullInterval: soon}}}}}", "test.yaml:1:24: core", "soon"},
      {two + "channels: {a: org3}", "test.yaml:2:12: a", "there are org1, org2"},
      {two + "channels: {a: org1}", "test.yaml:2:1: channels", "org2 is in no channel"},
      {two + "regions: {a: org1, b: peer0.org1}", "test.yaml:2:20: b", "in a already"},
      {two + "regions: {a: b, b: org1}", "test.yaml:2:11: a", "'b' is not in this scenario"},
      {two + "links: [{latency: 80}]", "test.yaml:2:10: latency", "write 80s"},
      {two + "links: [{between: [org1, org2]}]", "test.yaml:2:9: links", "changes nothing"},
      {two + "links: [{from: org1, latency: 1s}]", "test.yaml:2:9: links", "belong together"},
      {two + "links: [{between: org1, latency: 1s}]", "test.yaml:2:9: links", "two groups"},
      {two + "links: [{loss: 100%}]", "test.yaml:2:10: loss", "99%"},
      {two + "lines: [{bandwidth: 2 Mbit/s}]", "test.yaml:2:", "site: org1"},
      {two + "lines: [{site: org1}, {site: peer0.org1}]", "test.yaml:2:", "behind another line"},
      {two + "blocks: {privateSize: 1 kB}", "test.yaml:2:", "add privateData"},
      {two + "applications: {calls: [steal]}", "test.yaml:2:", "there is no call 'steal'"},
      {two + "applications: {every: 1s}\nprivateData: org1", "test.yaml:2:", "remove privateData"},
      {"organizations: {OrdererMSP: 1}\napplications: {}", "test.yaml:2:", "rename that organisation"},
      {two + "events: [{at: 1s, drain: org1}]", "test.yaml:2:", "drain needs applications"},
      {two + "links: [{bandwidth: fast}]", "test.yaml:2:10: bandwidth", "100 Mbit/s"},
      {two + "blocks: {size: 5 apples}", "test.yaml:2:10: size", "20 kB"},
      {two + "blocks: {count: 100000, every: 1h}", "test.yaml:2:1: blocks", "more than a day"},
      {two + "events: [{crash: org1}]", "test.yaml:2:10: events", "needs a time"},
      {two + "events: [{at: 5s, explode: org1}]", "test.yaml:2:10: events", "add one of join, stop"},
      {two + "events: [{at: 5s, crash: org1, stop: org2}]", "test.yaml:2:32: stop", "make it two"},
      {two + "events: [{at: 5s, crash: peer7.org1}]", "test.yaml:2:19: crash", "not in this scenario"},
      {two + "events: [{at: 5s, crash: org1, by: 3s}]", "test.yaml:2:32: by", "unknown key"},
      {two + "events: [{at: 5s, freeze: org1}]", "test.yaml:2:10: events", "needs for"},
      {two + "events: [{at: 5s, slowDisk: orderer0, by: 1s}]", "test.yaml:2:19: slowDisk", "for peers"},
      {two + "events: [{at: 5s, withhold: org1}]", "test.yaml:2:19: withhold", "not an orderer"},
      {two + "events: [{at: 5s, hostile: org1}]", "test.yaml:2:19: hostile", "30%"},
      {two + "events: [{at: 5s, join: all}]", "test.yaml:2:1: events", "leave one at least"},
      {two + "events: [{at: 5s, join: org1}, {at: 6s, join: peer0.org1}]", "test.yaml:2:32: events", "joins twice"},
      {two + "expect: {standstill: 5s}", "test.yaml:2:10: standstill", "did you mean standStill?"},
      {two + "expect: {standStill: 5}", "test.yaml:2:10: standStill", "write 5s"},
      {two + "answer: It took {long}.", "test.yaml:2:1: answer", "no figure 'long'"}};
  for (const BadFile& file : files) {
    const auto read = ReadScenario(file.text, "test.yaml");
    ASSERT_FALSE(read) << file.text;
    EXPECT_THAT(read.error().message, StartsWith(file.place)) << file.text;
    EXPECT_THAT(read.error().message, HasSubstr(file.words)) << file.text;
  }
}

TEST(ScenarioReader, SurvivesWhatIsHardlyAFile) {
  for (const std::string& text : {std::string(100'000, '['), std::string("\0\xff\xfe", 3), std::string(2'000'000, ' '),
                                  std::string("a: &a [*a]"), std::string("organizations: ~")}) {
    EXPECT_FALSE(ReadScenario(text, "test.yaml"));
  }
}

}  // namespace
}  // namespace grapevine::scenario
