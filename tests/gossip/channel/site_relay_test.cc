// One copy of a large block for each far site (docs/protocol/slow-links.md#sites).
#include "channel/played_peers.h"

namespace grapevine::channel {
namespace {

class FarSiteTest : public PlayedPeersTest {
 protected:
  static PeerTraits At(std::uint64_t site) { return {.nonce = site << 16 | kTreesMark, .latency = kFarLatency}; }
  void Publish(std::uint64_t number, std::size_t bytes = kLargeBlock) {
    blocks().Publish(number, Block(number, bytes));
    RunFor(1s);
  }
  // The copies take 2 s at the lowest rate. The first target is the forwarder.
  void Notice(const PlayedPeer& leader, std::uint64_t number, const std::vector<const TestNode*>& targets) {
    wire::PullDigest notice{kNoticeMark, {EncodeBlockId(number), base::Bytes("96000")}, wire::PullType::kBlock};
    for (const TestNode* target : targets) notice.digests.push_back(base::Bytes::Copy(target->pki_id().view()));
    Receive(leader, Plain(notice));
  }
  bool IsSparedAfter(base::Duration time, const PlayedPeer& peer) {
    RunFor(time);
    return blocks().transfers()->IsBusy(peer.pki_id());
  }
};

TEST_F(FarSiteTest, APeerWithNearAndFarSiblingsNamesItsSiteByTheSmallestPkiId) {
  config_.request_state_info_interval = config_.publish_state_info_interval = 1s;
  config_.state_info_peers = 0;
  Join();
  const auto site = [&] {
    RunFor(3s);
    return OwnMessage().nonce >> 16;
  };
  const PlayedPeer& far = Meet(At(1));
  Meet({.organization = kOrg2});
  Meet({.has_joined = false});
  node_.route = nullptr;
  Meet({.is_connected = false});
  EXPECT_EQ(site(), 0U);
  wire::PkiId smallest = node_.peers.self.pki_id = *wire::PkiId::From(std::string(32, '\xff'));
  for (int i = 0; i < 6; ++i) {
    smallest = std::min(smallest, Meet().pki_id());
    EXPECT_EQ(site(), spreading::Candidates::WordOf(smallest) >> 16);
  }
  node_.peers.self.pki_id = *wire::PkiId::From(std::string(32, '\1'));
  EXPECT_EQ(site(), 0x010101010101U);
  node_.peers.Forget(far.pki_id());
  EXPECT_EQ(site(), 0U);
}

TEST_F(FarSiteTest, ALoneLeaderSendsOneCopyToEachSiteWhosePeersTakeTurns) {
  MeetMany(2, At(1));
  Meet(At(2));
  Meet(At(0));
  Meet({.latency = kFarLatency, .is_connected = false});
  Meet({.organization = kOrg2});
  Meet({.has_joined = false});
  node_.comm.CloseConn(peers_[4].pki_id());
  Publish(1);
  const std::size_t first = peers_[0].received.back()->message().As<wire::DataMessage>() != nullptr ? 0 : 1;
  PlayedPeer& forwarder = peers_[first];
  PlayedPeer& neighbour = peers_[1 - first];
  EXPECT_EQ(forwarder.News(), "notice 1, block 1");
  ASSERT_EQ(neighbour.News(), "notice 1");
  EXPECT_TRUE(
      neighbour.last.As<wire::PullDigest>()->digests ==
      (std::vector{EncodeBlockId(1), EncodeBlockId(4 * Data(1, kLargeBlock).encoded().size()),
                   base::Bytes::Copy(forwarder.pki_id().view()), base::Bytes::Copy(neighbour.pki_id().view())}));
  EXPECT_EQ(peers_[2].News(), "notice 1, block 1");
  EXPECT_EQ(peers_[3].News(), "block 1");
  EXPECT_EQ(peers_[4].News(), "block 1");
  EXPECT_EQ(node_.host.metrics().CounterValue("gossip_pushes", {{"type", "data_msg"}}), 4U);
  RunFor(59s);
  Publish(2);
  EXPECT_EQ(forwarder.News(), "notice 2");
  EXPECT_EQ(neighbour.News(), "notice 2, block 2");
  blocks().Keep(12, Block(12));
  EXPECT_EQ(NewsAfter(1s, neighbour), "block 1") << "it still lacks a block that leaves the window";
  EXPECT_EQ(forwarder.News(), "");
}

TEST_F(FarSiteTest, EachTargetGetsItsOwnCopyUnlessAForwarderHelps) {
  Meet(At(1));
  Publish(1);
  EXPECT_EQ(peers_[0].News(), "block 1") << "no copy would be saved";
  Meet(At(1));
  Publish(2, 60'000);
  EXPECT_EQ(CountNews("block 2"), 2) << "the block is small";
  const PlayedPeer& near = Meet();
  Publish(3);
  EXPECT_EQ(CountNews("block 3"), 3) << "the leader is not alone";
  node_.peers.Forget(near.pki_id());
  Meet({.nonce = 0, .latency = kFarLatency});
  blocks().Publish(4, Block(4, kLargeMixedBlock));
  RunFor(2 * kFarLatency);
  EXPECT_EQ(CountNews("notice"), 0) << "the organisation is mixed";
}

TEST_F(FarSiteTest, OnlyTheForwarderPassesTheBlockOnAndOnlyToMembersOfItsOrganisation) {
  node_.route = nullptr;
  const PlayedPeer& leader = Meet(At(0));
  PlayedPeer& neighbour = Meet();
  Notice(leader, 1, {&node_, &neighbour, &Meet({.organization = kOrg2}), &Meet({.has_joined = false})});
  Notice(leader, 2, {&neighbour, &node_});
  Receive(leader, Data(1));
  Receive(leader, Data(2));
  EXPECT_EQ(NewsAfter(1s, neighbour), "block 1");
  EXPECT_EQ(CountNews("block"), 0);
  EXPECT_EQ(node_.RefusedInAll(), 0);
}

TEST_F(FarSiteTest, TheLeaderIsAskedOnlyOnceTheForwarderHasDied) {
  PlayedPeer& leader = Meet(At(0));
  PlayedPeer& forwarder = Meet();
  Notice(leader, 1, {&forwarder, &node_});
  Advertise(leader, 2);
  EXPECT_EQ(NewsAfter(1s, leader), "");
  node_.peers.Forget(forwarder.pki_id());
  EXPECT_EQ(NewsAfter(200ms, leader), "hello, request 1");
}

TEST_F(FarSiteTest, NeitherRepairNorPullAsksTheLeaderWhileItsCopyIsAwaited) {
  config_.pull.pull_interval = 4s;
  Join();
  PlayedPeer& leader = Meet(At(0));
  PlayedPeer& forwarder = Meet();
  leader.News();
  const auto is_greeted = [&] { return leader.News() == "hello"; };
  ASSERT_TRUE(world_.scheduler().RunUntil(is_greeted, 5s));
  Notice(leader, 1, {&forwarder, &node_});
  Digest(leader, leader.last.As<wire::PullHello>()->nonce, 1);
  EXPECT_EQ(NewsAfter(1500ms, leader), "");
  Advertise(forwarder, 2);
  EXPECT_EQ(NewsAfter(1500ms, leader), "");
  EXPECT_TRUE(forwarder.News().ends_with("request 1"));
}

TEST_F(FarSiteTest, AfterASlowForwarderNoneIsAwaitedForAMinute) {
  const PlayedPeer& leader = Meet(At(0));
  const PlayedPeer& forwarder = Meet();
  const base::Duration limit = 2s + 6 * node_.comm.RoundTrip(leader.pki_id()) + 2s;
  for (const std::uint64_t number : {1U, 2U}) Notice(leader, number, {&forwarder, &node_});
  EXPECT_TRUE(IsSparedAfter(3s, leader));
  Receive(forwarder, Data(1));
  EXPECT_TRUE(IsSparedAfter(limit - 10ms, leader)) << "the time of block 2 begins after block 1";
  Receive(forwarder, Data(5));
  EXPECT_FALSE(IsSparedAfter(20ms, leader));
  Receive(forwarder, Data(2));
  RunFor(59s);
  Notice(leader, 3, {&forwarder, &node_});
  EXPECT_FALSE(IsSparedAfter(0s, leader));
  EXPECT_TRUE(IsSparedAfter(1s, leader));
  channel_->Leave();
  EXPECT_FALSE(IsSparedAfter(0s, leader));
}

TEST_F(FarSiteTest, NoticesAreBoundedAndThoseBelowTheWindowMakeRoom) {
  const PlayedPeer& leader = Meet(At(0));
  for (std::uint64_t number = 1; number <= 257; ++number) Notice(leader, number, {&leader});
  blocks().SetLedgerHeight(256);
  EXPECT_TRUE(IsSparedAfter(0s, leader));
  blocks().Keep(256, Block(256));
  EXPECT_FALSE(IsSparedAfter(0s, leader));
  Notice(leader, 257, {&leader});
  EXPECT_TRUE(IsSparedAfter(0s, leader));
}

}  // namespace
}  // namespace grapevine::channel
