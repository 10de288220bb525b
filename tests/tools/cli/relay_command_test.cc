// `grapevine relay check` at a real peer.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/validating_peer.h"

namespace grapevine::tools {
namespace {

using nlohmann::json;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

using RelayCommandTest = ValidatingPeer;

std::string RuleOf(const json& relay, const std::string& severity) {
  std::string rules;
  for (const json& finding : relay["findings"]) {
    if (finding["severity"] == severity) rules += finding["rule"].get<std::string>() + "\n";
  }
  return rules;
}

TEST_F(RelayCommandTest, SaysWhatIsInTheWayAndWhatPeersNeed) {
  Start("peer");
  const Outcome lonely = Run({"relay", "check"});
  EXPECT_EQ(lonely.status, 1);
  EXPECT_THAT(lonely.out, AllOf(HasSubstr("the relay is in no channel"), Not(HasSubstr("addressOverrides"))));

  Follow("state");
  const Outcome checked = Run({"relay", "check", "--ca-file", "/etc/fabric/relay \"ca\".pem"});
  EXPECT_EQ(checked.status, 1);
  EXPECT_THAT(checked.out, AllOf(HasSubstr("channel mychannel: height 46, pulls from no orderer"),
                                 HasSubstr("peer.gossip.orgLeader: true"),
                                 HasSubstr("\npeer:\n  deliveryclient:\n    addressOverrides:\n      - from: \""),
                                 HasSubstr("        to: \"" + peer_->endpoint() + "\"\n"),
                                 HasSubstr("        caCertsFile: \"/etc/fabric/relay \\\"ca\\\".pem\"\n")));
  EXPECT_THAT(Run({"relay", "check", "-c", "other"}).err, HasSubstr("not in channel 'other'"));
}

TEST_F(RelayCommandTest, TellsTheSameAsJson) {
  Follow("state");
  const json relay = json::parse(Run({"relay", "check", "-c", "mychannel", "--json"}).out, nullptr, false);
  EXPECT_EQ(relay["endpoint"], peer_->endpoint());
  EXPECT_EQ(relay["tls"], true);
  EXPECT_EQ(relay["channels"][0]["height"], 46);
  EXPECT_EQ(relay["channels"][0]["supplied"], true);
  EXPECT_EQ(relay["overrides"][0]["from"], relay["channels"][0]["orderers"][0]);
  EXPECT_THAT(RuleOf(relay, "error"), HasSubstr("not a static leader"));
  EXPECT_THAT(RuleOf(relay, "error"), Not(HasSubstr("certificate")));
}

}  // namespace
}  // namespace grapevine::tools
