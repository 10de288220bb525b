// A node that no block can ever reach says so, and what would help, wherever operators look.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "cli/validating_peer.h"
#include "runtime/operations_peer.h"
#include "support/listener.h"

namespace grapevine::tools {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

struct Situation {
  bool pulls = false;       // from the ordering service
  bool is_member = true;    // of the channel, as its configuration has it
  bool has_orderer = true;  // in that configuration
  bool is_relay = true;     // for other peers
};

class NoBlocksTest : public ValidatingPeer {
 protected:
  // In a channel where it is cut off; what it says of that.
  std::string Join(const Situation& situation) {
    admin_.reset();
    peer_.reset();
    std::filesystem::remove_all(world_.folder / "peer");
    auto options = world_.Options(0, 0, "peer");
    options.configuration.election.org_leader = situation.pulls;
    options.configuration.relay_enabled = situation.is_relay;
    options.hooks.configuration = [situation](const std::string&, node::AppliedConfiguration& applied) {
      applied.join.anchor_peers.clear();
      if (!situation.is_member) applied.join.organizations = {"Org2MSP"};
      applied.orderers = {};
      // Where nobody listens.
      if (situation.has_orderer) applied.orderers.addresses = {"127.0.0.1:" + std::to_string(test::FreePort())};
    };
    options.hooks.node_config = [](node::NodeConfig& config) { config.channel.supply.cut_off_after = {}; };
    peer_ = world_.Start(std::move(options));
    admin_ = AdminService::Listen(world_.manual_time, *peer_, Socket(), "1.2.3").value();
    const auto joined = world_.Join(*peer_, world_.blocks.genesis());
    EXPECT_TRUE(joined) << joined.error().message;
    const node::Channel* channel = peer_->FindChannel("mychannel");
    EXPECT_TRUE(world_.AdvanceUntil([&] { return !channel->is_supplied(); }));
    return channel->status().obstacle;
  }
};

TEST_F(NoBlocksTest, EachSituationHasItsRemedy) {
  EXPECT_THAT(Join({.pulls = true, .has_orderer = false}),
              HasSubstr("names no orderer; declare its orderers in grapevine.channels"));
  EXPECT_THAT(Join({.pulls = true, .is_member = false}),
              AllOf(HasSubstr("Org1MSP is not in the channel"), HasSubstr("have the organisation added")));
  EXPECT_THAT(Join({.is_member = false}),
              AllOf(HasSubstr("Org1MSP is not in the channel"),
                    HasSubstr("set peer.gossip.useLeaderElection or peer.gossip.orgLeader")));
  EXPECT_THAT(Join({.is_relay = false}), HasSubstr("sees no other peer of the channel"));
  // An orderer that is down for a while comes back.
  EXPECT_THAT(Join({.pulls = true}), IsEmpty());
}

TEST_F(NoBlocksTest, StatusAndHealthTellOfIt) {
  const std::string obstacle = Join({});
  EXPECT_THAT(obstacle, HasSubstr("does not pull from the ordering service, and sees no other peer of the channel; set "
                                  "peer.gossip.useLeaderElection or peer.gossip.orgLeader to true, or correct "
                                  "peer.gossip.bootstrap"));
  EXPECT_THAT(Run({"node", "status"}).out, HasSubstr(", gets no blocks: " + obstacle));
  const auto failed = runtime::CheckHealth(*peer_);
  ASSERT_EQ(failed.size(), 1U);
  EXPECT_EQ(failed[0].component, "delivery");
  EXPECT_EQ(failed[0].reason, "channel mychannel gets no blocks: " + obstacle);
}

TEST_F(NoBlocksTest, APeerThatIsBehindAndDoesNotAdvanceIsInTrouble) {
  Join({.pulls = true});
  auto options = world_.Options(0, 1, "ahead");
  options.configuration.gossip.bootstrap = {peer_->endpoint()};
  options.hooks.configuration = [](const std::string&, node::AppliedConfiguration& applied) {
    applied.join.anchor_peers.clear();
    applied.orderers = {};
  };
  const auto ahead = world_.Start(std::move(options));
  ASSERT_TRUE(world_.Join(*ahead, world_.blocks.genesis()));
  ASSERT_TRUE(world_.AdvanceUntil([&] {
    ahead->node()->gossip().UpdateLedgerHeight("mychannel", 200);
    return !runtime::CheckHealth(*peer_).empty();
  }));
  const std::string trouble = "is behind and does not advance: height 1 of 200";
  EXPECT_THAT(runtime::CheckHealth(*peer_).at(0).reason, HasSubstr("channel mychannel " + trouble));
  EXPECT_THAT(Run({"node", "status"}).out, HasSubstr(trouble));
}

// Kubernetes would restart the node for ever.
TEST_F(NoBlocksTest, OnlyAPeerThatHasStoppedFailsTheProbe) {
  Join({});
  runtime::LogOutput log(runtime::LogOptions{});
  const runtime::OperationsSources sources = runtime::ShowPeer(world_.manual_time, *peer_, log, {});
  EXPECT_THAT(sources.check_health(), IsEmpty());
  EXPECT_EQ(sources.find_troubles().size(), 1U);
  const auto counted = [&](const char* component) {
    sources.update_metrics();
    return peer_->metrics().GetGauge("grapevine_troubles", "", {{"component", component}}).value();
  };
  EXPECT_EQ(counted("delivery"), 1);
  ASSERT_TRUE(peer_->LeaveChannel("mychannel"));
  EXPECT_EQ(counted("delivery"), 0);
  peer_->Kill();
  EXPECT_EQ(sources.check_health().size(), 1U);
}

TEST_F(NoBlocksTest, AnOrdererThatWantsAClientCertificateIsToldWithTheKey) {
  const auto orderer = world_.Start(world_.Options(0, 1, "orderer"));  // only its TLS counts
  auto options = world_.Options(0, 0, "peer");
  options.configuration.election.org_leader = true;
  options.configuration.tls.client_auth_required = false;
  options.hooks.configuration = [](const std::string&, node::AppliedConfiguration& applied) {
    applied.join.anchor_peers.clear();
    applied.orderers = {};
    applied.orderers.addresses = {"orderer:7050"};
  };
  options.files.overrides = {
      {.from = "orderer:7050",
       .to = {.endpoint = orderer->endpoint(), .tls_authorities = options.files.tls.authorities}}};
  peer_ = world_.Start(std::move(options));
  admin_ = AdminService::Listen(world_.manual_time, *peer_, Socket(), "1.2.3").value();
  ASSERT_TRUE(world_.Join(*peer_, world_.blocks.genesis()));
  const node::Channel* channel = peer_->FindChannel("mychannel");
  ASSERT_TRUE(
      world_.AdvanceUntil([&] { return channel->status().deliver && channel->status().deliver->failures > 0; }));
  EXPECT_THAT(channel->status().deliver->last_failure, HasSubstr("set peer.tls.clientAuthRequired to true"));
}

TEST_F(NoBlocksTest, TheStatusSaysAtOnceWhatTheNodeLacks) {
  auto options = world_.Options(0, 0, "peer");
  options.configuration.gossip.external_endpoint.clear();
  options.configuration.gossip.bootstrap = {"127.0.0.1:" + std::to_string(test::FreePort())};
  options.configuration.organization = "Org2MSP";
  options.hooks.configuration = [](const std::string&, node::AppliedConfiguration& applied) {
    applied.join.anchor_peers.clear();
  };
  peer_ = world_.Start(std::move(options));
  admin_ = AdminService::Listen(world_.manual_time, *peer_, Socket(), "1.2.3").value();
  ASSERT_TRUE(world_.Join(*peer_, world_.blocks.genesis()));
  EXPECT_THAT(Run({"node", "status"}).out,
              AllOf(HasSubstr("hidden (peer.gossip.externalEndpoint is not set, so it sees no other organisation"),
                    HasSubstr("0 members alive, 0 dead: no contact with peer.gossip.bootstrap (127.0.0.1:"),
                    HasSubstr("has no source of blocks yet"), HasSubstr("makes it no member of 'Org2MSP'")));
}

TEST_F(NoBlocksTest, TheStatusNamesAnUnseenOrganisationAndNoProbeFails) {
  auto options = world_.Options(0, 0, "peer");
  options.hooks.configuration = [](const std::string&, node::AppliedConfiguration& applied) {
    applied.join.anchor_peers.clear();
    applied.join.organizations = {"Org1MSP", "Org2MSP"};
  };
  peer_ = world_.Start(std::move(options));
  admin_ = AdminService::Listen(world_.manual_time, *peer_, Socket(), "1.2.3").value();
  ASSERT_TRUE(world_.Join(*peer_, world_.blocks.genesis()));
  ASSERT_TRUE(world_.AdvanceUntil([&] { return peer_->node()->gossip().Self().has_external_endpoint(); }));
  const auto unseen =
      nlohmann::json::parse(Run({"node", "status", "--json"}).out)["channels"][0]["unseenOrganizations"];
  ASSERT_EQ(unseen.size(), 1U);
  EXPECT_EQ(unseen[0]["mspId"], "Org2MSP");
  EXPECT_EQ(unseen[0]["cause"], "noAnchorPeer");
  EXPECT_THAT(Run({"node", "status"}).out,
              HasSubstr("\n    sees no peer of Org2MSP: " + unseen[0].value("reason", "?") + "\n"));
  EXPECT_THAT(runtime::CheckHealth(*peer_), IsEmpty());
}

}  // namespace
}  // namespace grapevine::tools
