// `grapevine simulate` as a user has it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <sstream>

#include "cli/command_line.h"
#include "cli/commands.h"

namespace grapevine::tools {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

Outcome Simulate(std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), "simulate");
  std::ostringstream out;
  std::ostringstream err;
  const int status = RunCommandLine({.version = "1", .commit = ""}, arguments, out, err);
  return {status, out.str(), err.str()};
}

class SimulateCommandTest : public ::testing::Test {
 protected:
  std::string Write(const std::string& text) {
    const auto file = folder_.path() / "mine.yaml";
    std::ofstream(file) << text;
    return file.string();
  }

  ScratchFolder folder_;
};

TEST_F(SimulateCommandTest, AnswersAQuestionOfTheLibrary) {
  const Outcome list = Simulate({"--list"});
  EXPECT_EQ(list.status, 0);
  EXPECT_THAT(list.out, HasSubstr("leader-dies"));
  const Outcome run = Simulate({"leader-dies"});
  EXPECT_EQ(run.status, 0) << run.out << run.err;
  EXPECT_THAT(run.out,
              StartsWith("PASSED: every expectation was met.\n\nHow long is an organisation without new blocks"));
  EXPECT_THAT(run.out, HasSubstr("powerLoss: peer"));
}

TEST_F(SimulateCommandTest, ComparesTheGossipWithTheModelOfFabric) {
  const Outcome run = Simulate({"--compare", "--json"});
  ASSERT_EQ(run.status, 0) << run.err;
  const auto result = nlohmann::json::parse(run.out);
  EXPECT_EQ(result["simulated"], true);
  for (const char* name : {"lostConnections", "lostMessages", "falseDeaths", "detection", "block"}) {
    const auto& figure = result["figures"].at(name);
    EXPECT_LT(figure["grapevine"]["value"].get<std::int64_t>(), figure["modelOfFabric"]["value"].get<std::int64_t>())
        << name;
  }
  EXPECT_THAT(Simulate({"--compare", "--seeds", "1..2"}).err, HasSubstr("--compare takes one seed"));
  EXPECT_THAT(Simulate({"--compare", "leader-dies"}).err, HasSubstr("excludes"));
}

TEST_F(SimulateCommandTest, TriesACoreYamlWithTheStandardFaults) {
  const Outcome run = Simulate({Write("peer: {id: a, gossip: {useLeaderElection: true, state: {enabled: true}}}")});
  EXPECT_THAT(run.out, StartsWith("PASSED: ")) << run.err;
  EXPECT_THAT(run.out, HasSubstr("from: orderers"));
  EXPECT_THAT(run.out, HasSubstr("Not modelled: peer.id."));
  EXPECT_THAT(Simulate({Write("peer.gossip.pullInterval: 1s")}).err,
              HasSubstr("mine.yaml: peer.gossip.pullInterval = 1s"));
}

TEST_F(SimulateCommandTest, FindsACoreYamlBesideItsScenario) {
  std::ofstream(folder_.path() / "core.yaml") << "peer: {id: a, gossip: {orgLeader: true}}";
  const Outcome run = Simulate({Write("organizations: {org1: {peers: 1, core: core.yaml}}\nblocks: 1"), "--json"});
  ASSERT_EQ(run.status, 0) << run.err;
  EXPECT_EQ(nlohmann::json::parse(run.out)["verdict"]["notModelled"].dump(), R"(["peer.id"])");
}

TEST_F(SimulateCommandTest, ListsTheFailedCallsOfApplications) {
  const std::string file =
      Write("organizations: {org1: 1}\nblocks: 0\napplications: {for: 8s}\nevents: [{at: 1s, crash: org1, for: 6s}]");
  const Outcome text = Simulate({file});
  EXPECT_EQ(text.status, 0) << text.out << text.err;
  EXPECT_THAT(text.out, HasSubstr("Failed calls:"));
  EXPECT_THAT(text.out, HasSubstr("no peer is ready"));
  EXPECT_THAT(Simulate({file, "--json"}).out, HasSubstr("no peer is ready"));
}

TEST_F(SimulateCommandTest, GivesTheSameResultsWhateverTheJobs) {
  const std::string file = Write("organizations: {org1: 2}\nblocks: 3\nevents: [{at: 1s, crash: 1, for: 1s}]");
  const Outcome one = Simulate({file, "--seeds", "1..6", "--jobs", "1", "--json"});
  const Outcome three = Simulate({file, "--seeds", "1..6", "--jobs", "3", "--json"});
  EXPECT_EQ(one.status, 0) << one.err;
  EXPECT_EQ(one.out, three.out);
  EXPECT_EQ(nlohmann::json::parse(one.out)["runs"], 6);
}

TEST_F(SimulateCommandTest, TextInAnotherEncodingIsTold) {
  const std::string file = Write("# Z\xfcrich\nquestion: Bl\xf6\x63ke?\norganizations: {org1: 2}\nblocks: 2\n");
  for (const std::string format : {"--json", "--seed=1"}) {
    const Outcome run = Simulate({file, format});
    EXPECT_EQ(run.status, 1);
    EXPECT_THAT(run.err, HasSubstr("mine.yaml:2:1: question: is not UTF-8; save the file as that"));
  }
}

TEST_F(SimulateCommandTest, SaysHowToSeeAFailureAgain) {
  const std::string file = Write(R"(
organizations: {org1: 2}
blocks: 10
events: [{at: 1s, stop: orderers, for: 8s}, {at: 2s, reset: all}]
expect: {standStill: 3s}
)");
  const Outcome failed = Simulate({file, "--json"});
  EXPECT_EQ(failed.status, 1);
  const auto failure = nlohmann::json::parse(failed.out)["failure"];
  ASSERT_EQ(failure["events"].size(), 1U);
  const std::string event = failure["events"][0];
  EXPECT_THAT(event, HasSubstr("stop"));
  EXPECT_THAT(std::string(failure["replay"]), HasSubstr("--events '[" + event + "]'"));
  const Outcome again = Simulate({file, "--seed", "1", "--events", "[" + event + "]"});
  EXPECT_EQ(again.status, 1);
  EXPECT_THAT(again.out, HasSubstr("standStill"));
}

TEST_F(SimulateCommandTest, WritesAReport) {
  const std::string file = Write("organizations: {org1: 2}\nblocks: 3");
  const std::string page = (folder_.path() / "run.html").string();
  const std::string data = (folder_.path() / "run.json").string();
  EXPECT_EQ(Simulate({file, "--report", page}).status, 0);
  EXPECT_EQ(Simulate({file, "--report", data}).status, 0);
  EXPECT_THAT(ContentOf(page), HasSubstr("<html"));
  EXPECT_THAT(ContentOf(data), HasSubstr("peer1.org1"));
  EXPECT_TRUE(nlohmann::json::accept(ContentOf(data)));
}

TEST_F(SimulateCommandTest, RefusesWhatItCannotRun) {
  EXPECT_THAT(Simulate({}).err, HasSubstr("--list"));
  EXPECT_THAT(Simulate({"leader-die"}).err, HasSubstr("did you mean leader-dies?"));
  EXPECT_THAT(Simulate({"."}).err, HasSubstr("the scenario '.' is a folder"));
  EXPECT_THAT(Simulate({Write("organizations: {org1: none}")}).err, HasSubstr("mine.yaml:1:17: org1"));
  EXPECT_THAT(Simulate({"leader-dies", "--seeds", "9..1"}).err, HasSubstr("1..1000"));
  EXPECT_THAT(Simulate({"leader-dies", "--events", "[{at: 1s}]"}).err, HasSubstr("events:1:2"));
  const Outcome unwritable = Simulate({Write("blocks: 1"), "--report", "/nowhere/run.html"});
  EXPECT_EQ(unwritable.status, 1);
  EXPECT_THAT(unwritable.err, HasSubstr("cannot write"));
}

}  // namespace
}  // namespace grapevine::tools
