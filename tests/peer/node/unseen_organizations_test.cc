// What a peer tells its operator about an organisation of which it sees no peer.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "msp/idemix_vectors.h"
#include "ordering/test_channel.h"
#include "simulation/peer_network.h"
#include "support/kept_log.h"

namespace grapevine::node {
namespace {

using namespace std::chrono_literals;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

class UnseenOrganizationsTest : public ::testing::Test {
 protected:
  void Make(simulation::PeerNetworkOptions options = {.peers = {1, 1}}) {
    net_.emplace(1, std::move(options));
    net_->peer(0).host().SetLog(&log_);
  }
  std::vector<membership::AnchorPeer>& anchors() { return net_->configuration().join.anchor_peers; }
  // Returns the report of a peer after a minute.
  std::vector<std::string> Report(std::size_t peer = 0) {
    net_->RunFor(1min);
    std::vector<std::string> lines;
    for (const UnseenOrganization& unseen : net_->peer(peer).Find("mychannel")->FindUnseenOrganizations()) {
      lines.push_back(fmt::format("{} {}: {}", unseen.msp_id, unseen.cause, unseen.reason));
    }
    return lines;
  }

  grapevine::testing::KeptLog log_;
  std::optional<simulation::PeerNetwork> net_;
};

TEST_F(UnseenOrganizationsTest, AnOrdinaryStartReportsNothing) {
  Make();
  net_->StartAll();
  EXPECT_THAT(Report(), IsEmpty());
  EXPECT_THAT(log_.With("node status"), IsEmpty());
}

TEST_F(UnseenOrganizationsTest, MissingAnchorPeersAreNamedAndLoggedOnce) {
  Make({.peers = {1, 1, 1}});
  anchors().clear();
  net_->StartAll();
  EXPECT_THAT(Report(), ElementsAre(StartsWith("Org2MSP noAnchorPeer: neither it nor this organisation has an anchor"),
                                    StartsWith("Org3MSP noAnchorPeer")));
  EXPECT_THAT(log_.With("sees no peer of Org2MSP"),
              ElementsAre(AllOf(HasSubstr("anchor peer"), HasSubstr("grapevine node status"))));
  EXPECT_EQ(net_->peer(0).Find("mychannel")->status().obstacle, "");
}

TEST_F(UnseenOrganizationsTest, TheReportFollowsAPeerFromItsStartToItsEnd) {
  Make();
  const base::Endpoint endpoint = net_->peer(1).endpoint();
  net_->peer(1).host().SetListening(false);
  net_->Start(0);
  EXPECT_THAT(net_->peer(0).Find("mychannel")->FindUnseenOrganizations().at(0).cause, "connecting");
  EXPECT_THAT(Report(),
              ElementsAre(AllOf(StartsWith("Org2MSP unreachable: anchor peer " + endpoint), HasSubstr("refused"))));
  net_->peer(1).host().SetListening(true);
  net_->Start(1);
  EXPECT_THAT(Report(), IsEmpty());
  EXPECT_THAT(log_.With("now sees a peer of Org2MSP"), ::testing::SizeIs(1));
  net_->peer(1).Leave("mychannel");
  EXPECT_THAT(Report(), ElementsAre(StartsWith("Org2MSP notJoined: " + endpoint + " is alive")));
  net_->peer(1).Crash(simulation::CrashKind::kProcess);
  EXPECT_THAT(Report(), ElementsAre(AllOf(StartsWith("Org2MSP unreachable: " + endpoint + " has stopped answering: "),
                                          HasSubstr("refused"))));
}

TEST_F(UnseenOrganizationsTest, AnAnchorPeerThatIsAnotherOrganisationsIsNamed) {
  Make({.peers = {1, 1, 1}});
  anchors()[2].endpoint = anchors()[1].endpoint;
  anchors().push_back({.endpoint = anchors()[0].endpoint, .organization = "Org3MSP"});
  net_->Start(0);
  net_->Start(1);
  EXPECT_THAT(Report(),
              ElementsAre(AllOf(StartsWith("Org3MSP unreachable"), HasSubstr("a peer of Org2MSP answers there"),
                                HasSubstr("this peer's own endpoint"))));
}

TEST_F(UnseenOrganizationsTest, BothSidesNameAMissingExternalEndpoint) {
  Make({.peers = {1, 1}, .adjust = [](std::size_t index, simulation::NodePeerOptions& peer) {
          peer.has_external_endpoint = index == 0;
        }});
  net_->StartAll();
  EXPECT_THAT(Report(1), ElementsAre("Org1MSP hidden: this peer has no peer.gossip.externalEndpoint"));
  EXPECT_THAT(Report(0), ElementsAre(AllOf(StartsWith("Org2MSP"), HasSubstr("external endpoint"))));
}

TEST_F(UnseenOrganizationsTest, AnIdemixOrganisationIsNeverMissed) {
  Make({.peers = {1}});
  net_->configuration().join.organizations = {"Org1MSP", "Org2MSP", "Org3MSP"};
  ordering::TestChannel chain;
  const std::string block =
      chain.blocks.NextConfig({{{"Application", "Org2MSP"}, "MSP", msp::IdemixDefinition("Org2MSP")}});
  net_->configuration().config = msp::ChannelConfig::FromBlock(base::Bytes(block)).value();
  net_->StartAll();
  EXPECT_THAT(Report(), ElementsAre(StartsWith("Org3MSP")));
}

TEST_F(UnseenOrganizationsTest, APeerThatIsNoMemberBlamesNoAnchorPeer) {
  Make();
  net_->configuration().join.organizations = {"Org2MSP"};
  net_->StartAll();
  EXPECT_THAT(Report(), ElementsAre(StartsWith("Org2MSP notMember")));
}

}  // namespace
}  // namespace grapevine::node
