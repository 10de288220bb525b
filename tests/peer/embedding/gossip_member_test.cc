// The member without a ledger, over real sockets, beside its own kind and beside a peer.
#include "embedding/gossip_member.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <functional>
#include <list>

#include "channel/withdrawal.h"
#include "runtime/peer_world.h"

namespace grapevine::embedding {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class GossipMemberTest : public ::testing::Test {
 protected:
  struct Watched {
    std::size_t members = 0;
    std::size_t member_reports = 0;
    std::string leader;
    std::vector<std::uint64_t> blocks;
    bool has_left = false;
    std::unique_ptr<GossipMember> member;
  };

  GossipMemberTest() {
    for (const auto& [path, text] : testnet::OrganizationTree(organization_, "orderers")) {
      std::filesystem::create_directories((world_.folder / path).parent_path());
      std::ofstream(world_.folder / path) << text;
    }
    std::ofstream(world_.folder / "genesis") << world_.blocks.genesis();
  }

  GossipMemberOptions Options(std::size_t index, std::vector<base::Endpoint> bootstrap = {}) {
    return {.msp_id = organization_.msp_id,
            .peer_folder = world_.folder / "peers" / organization_.nodes[index].name,
            .config_block_file = world_.folder / "genesis",
            .address = "127.0.0.1:0",
            .bootstrap = std::move(bootstrap),
            .log = &world_.log};
  }

  Watched& Start(GossipMemberOptions options) {
    Watched& seen = started_.emplace_back();
    options.on_members = [&](const auto& members) {
      seen.members = members.size();
      ++seen.member_reports;
    };
    options.on_leader = [&](const spreading::Peer* leader) { seen.leader = leader != nullptr ? leader->endpoint : ""; };
    options.on_block = [&](std::uint64_t number, const msp::Block&) { seen.blocks.push_back(number); };
    options.on_left = [&](const base::Error&) { seen.has_left = true; };
    seen.member = GossipMember::Open(world_.manual_time, world_.workers, std::move(options)).value();
    return seen;
  }

  std::string NextMsp(std::string value) {
    return world_.blocks.NextConfig({{.group = {"Application", "Org1MSP"}, .key = "MSP", .value = std::move(value)}});
  }
  std::string Revoke(const testnet::Member& peer) {
    return NextMsp(testnet::MspValue(
        organization_,
        {testnet::IssueRevocationList(organization_.ca.issuer, {peer.serial}, world_.network.config().not_before)}));
  }

  // A peer stores blocks that revoke another peer, of which a member that has only block 0 learns by `show`.
  void ExpectRevocationIsFetched(const std::vector<std::string>& stored,
                                 const std::function<void(runtime::RealPeer&, GossipMember&)>& show) {
    auto options = world_.Options(0, 0, "peer");
    options.configuration.deliver.block_gossip_enabled = false;
    const auto peer = world_.Start(options);
    ASSERT_TRUE(world_.Join(*peer, world_.blocks.genesis()));
    for (std::size_t i = 0; i < stored.size(); ++i) world_.Offer(*peer, i + 1, stored[i]);
    ASSERT_TRUE(world_.Reaches(*peer, stored.size() + 1));

    options = world_.Options(0, 1, "revoked");
    options.files = world_.Files(organization_, revoked_);
    const auto other = world_.Start(options);
    ASSERT_TRUE(world_.Join(*other, world_.blocks.genesis()));
    const Watched& late = Start(Options(1, {peer->endpoint(), other->endpoint()}));
    ASSERT_TRUE(world_.AdvanceUntil([&] { return late.members == 2; }));
    ASSERT_FALSE(world_.AdvanceUntil([&] { return late.members == 1; }));
    show(*peer, *late.member);
    EXPECT_TRUE(world_.AdvanceUntil([&] { return late.members == 1; }));
  }

  test::PeerWorld world_;
  const testnet::Organization& organization_ = world_.network.organizations().front();
  const testnet::Member revoked_ = world_.network.Issue(organization_, testnet::Role::kPeer, "peer9.org1.example.com");
  std::list<Watched> started_;
};

TEST_F(GossipMemberTest, ReportsTheLeaderAndItsBlocksUntilAConfigurationRevokesIt) {
  auto options = Options(0);
  options.may_lead = true;
  const Watched& first = Start(options);
  const base::Endpoint endpoint = first.member->self().endpoint;
  const Watched& second = Start(Options(1, {endpoint}));
  ASSERT_TRUE(world_.AdvanceUntil([&] { return first.leader == endpoint && second.leader == endpoint; }));
  EXPECT_EQ(second.members, 1U);
  ASSERT_TRUE(first.member->Publish(base::Bytes(world_.blocks.Next())));
  ASSERT_TRUE(world_.AdvanceUntil([&] { return !second.blocks.empty(); }));

  ASSERT_TRUE(second.member->Publish(base::Bytes(Revoke(organization_.nodes[0]))));
  EXPECT_TRUE(world_.AdvanceUntil([&] { return second.members == 0; }, std::chrono::seconds(2)));
  EXPECT_TRUE(world_.AdvanceUntil([&] { return second.leader.empty(); }));
  EXPECT_THAT(second.blocks, ElementsAre(1));
}

TEST_F(GossipMemberTest, FetchesAMissedConfiguration) {
  const std::string revocation = Revoke(revoked_);
  ExpectRevocationIsFetched({revocation}, [&](runtime::RealPeer& peer, GossipMember&) {
    ASSERT_TRUE(peer.node()->gossip().GossipBlock("mychannel", 2, base::Bytes(world_.blocks.Next())));
  });
  EXPECT_THAT(started_.back().blocks, ElementsAre(2));
}

TEST_F(GossipMemberTest, FetchesEachMissedConfigurationBeforeTheOneThatItGets) {
  const std::string same = testnet::MspValue(organization_);
  const std::vector blocks = {NextMsp(same), NextMsp(same), world_.blocks.Next(), Revoke(revoked_)};
  ExpectRevocationIsFetched(blocks, [&](runtime::RealPeer& peer, GossipMember&) {
    ASSERT_TRUE(peer.node()->gossip().GossipBlock("mychannel", 4, base::Bytes(blocks[3])));
  });
}

TEST_F(GossipMemberTest, FetchesAnUpdateWhosePredecessorArrivesDuringTheSearch) {
  const std::vector blocks = {NextMsp(testnet::MspValue(organization_)), world_.blocks.Next(), Revoke(revoked_)};
  ExpectRevocationIsFetched(blocks, [&](runtime::RealPeer&, GossipMember& member) {
    ASSERT_FALSE(member.Publish(base::Bytes(blocks[2])));
    ASSERT_TRUE(member.Publish(base::Bytes(blocks[0])));
  });
}

TEST_F(GossipMemberTest, FetchesTheConfigurationsBeforeAPublishedOneThatNoPeerHasYet) {
  auto options = world_.Options(0, 0, "peer");
  options.configuration.deliver.block_gossip_enabled = false;
  const auto peer = world_.Start(options);
  ASSERT_TRUE(world_.Join(*peer, world_.blocks.genesis()));
  const Watched& late = Start(Options(1, {peer->endpoint()}));
  ASSERT_TRUE(world_.AdvanceUntil([&] { return late.members == 1; }));
  const std::string same = testnet::MspValue(organization_);
  const std::vector blocks = {NextMsp(same), NextMsp(same), world_.blocks.Next(), NextMsp(same)};
  for (std::size_t i = 0; i < blocks.size(); ++i) world_.Offer(*peer, i + 1, blocks[i]);
  ASSERT_TRUE(world_.Reaches(*peer, 5));
  const base::Bytes fifth(NextMsp(same));
  ASSERT_FALSE(world_.AdvanceUntil([&] { return late.members == 0; }, std::chrono::seconds(10)));
  ASSERT_FALSE(late.member->Publish(fifth));
  EXPECT_TRUE(world_.AdvanceUntil([&] { return late.member->Publish(fifth).has_value(); }));
}

TEST_F(GossipMemberTest, RefusesAnUpdateThatNoAdministratorHasSigned) {
  const Watched& alone = Start(Options(0));
  const auto refused = alone.member->Publish(
      base::Bytes(world_.blocks.NextConfig({{{"Application", "Org1MSP"}, "AnchorPeers", ""}}, {})));
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().message, HasSubstr("AnchorPeers not satisfied"));
}

TEST_F(GossipMemberTest, ReportsTheHeightAndTheChaincodesOfAPeer) {
  const auto peer = world_.Start(world_.Options(0, 0, "peer"));
  ASSERT_TRUE(world_.Join(*peer, world_.blocks.genesis()));
  auto options = Options(1, {peer->endpoint()});
  wire::Properties reported;
  options.on_states = [&](const auto& members) { reported = members.at(0).properties; };
  const Watched& watched = Start(options);
  ASSERT_TRUE(world_.AdvanceUntil([&] { return reported.ledger_height == 1; }));
  world_.Offer(*peer, 1, world_.blocks.Next());
  ASSERT_TRUE(world_.AdvanceUntil([&] { return reported.ledger_height == 2; }));

  peer->node()->gossip().UpdateChaincodes("mychannel", {{.name = "assets", .version = "1"}});
  ASSERT_TRUE(
      world_.AdvanceUntil([&] { return reported.chaincodes.size() == 1 && reported.chaincodes[0].name == "assets"; }));
  peer->node()->gossip().UpdateChaincodes("mychannel", {{.name = channel::kWithdrawalMark}});
  ASSERT_TRUE(world_.AdvanceUntil([&] { return reported.chaincodes.empty(); }));
  EXPECT_EQ(watched.member_reports, 1U) << "on_members is not called for a new height";
}

TEST_F(GossipMemberTest, NamesTheRightMspIdIfItGetsAnotherOrganisations) {
  auto options = Options(0);
  options.msp_id = "Org2MSP";
  const auto refused = GossipMember::Open(world_.manual_time, world_.workers, options);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().message, HasSubstr("the MSP id is Org2MSP"));
  EXPECT_THAT(refused.error().message, HasSubstr("belongs to Org1MSP"));
}

TEST_F(GossipMemberTest, LeavesTheChannelIfItCannotApplyAConfiguration) {
  const Watched& alone = Start(Options(0));
  const std::string unknown("\n\x08\n\x04V9_0\x12\x00", 10);
  ASSERT_TRUE(alone.member->Publish(base::Bytes(world_.blocks.NextConfig({{{}, "Capabilities", unknown}}))));
  EXPECT_TRUE(world_.Await([&] { return alone.has_left; }));
  EXPECT_FALSE(alone.member->Publish(base::Bytes(world_.blocks.Next())));
}

TEST_F(GossipMemberTest, RefusesWhatIsNoBlockOfItsChannel) {
  GossipMember& member = *Start(Options(0)).member;
  const auto refused = member.Publish(base::Bytes(std::string("hello")));
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().message, HasSubstr("no block"));
  EXPECT_FALSE(member.Publish(base::Bytes()));
  testnet::BlockMaker strangers(testnet::Network({.seed = 2}), world_.UnreachableChannel());
  EXPECT_FALSE(member.Publish(base::Bytes(strangers.Next())));

  std::ofstream(world_.folder / "genesis") << "hello";
  EXPECT_FALSE(GossipMember::Open(world_.manual_time, world_.workers, Options(1)));
}

}  // namespace
}  // namespace grapevine::embedding
