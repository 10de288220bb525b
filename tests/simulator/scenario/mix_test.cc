// The fields of a scenario that mix an organisation.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "scenario/reader.h"
#include "scenario/run.h"

namespace grapevine::scenario {
namespace {

TEST(Mix, TheNamedProgramLeads) {
  for (const char* fields : {"fabric: peer2, leader: fabric", "fabric: 2, leader: grapevine"}) {
    const std::string text = std::string("organizations: {org1: {peers: 3, ") + fields +
                             "}}\nblocks: 2\nevents: [{at: 1s, crash: leader.org1}]";
    const Outcome outcome = scenario::Run(ReadScenario(text, "mix").value(), 1);
    EXPECT_TRUE(outcome.violations.empty()) << fields;
    EXPECT_EQ(outcome.events.at(0).who, Group{"peer2.org1"}) << fields;
  }
}

TEST(Mix, ErrorsNameTheCause) {
  for (const auto& [fields, cause] : {std::pair{"fabric: 4", "fabric"},
                                      {"fabric: [peer3]", "there are peer0 to peer2"},
                                      {"fabric: [peer1, peer1.org1]", "appears twice"},
                                      {"fabric: 1, supply: relays", "peer0 is a relay"},
                                      {"fabric: 1, leader: go", "must be grapevine or fabric"},
                                      {"fabric: 1, leader: fabric, supply: orderers", "has an election"},
                                      {"leader: fabric", "no peer of org1 runs fabric"}}) {
    const auto read = ReadScenario(std::string("organizations: {org1: {peers: 3, ") + fields + "}}", "mix");
    ASSERT_FALSE(read) << fields;
    EXPECT_THAT(read.error().message, ::testing::HasSubstr(cause));
  }
}

}  // namespace
}  // namespace grapevine::scenario
