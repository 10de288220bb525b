// The receivers of a block in an organisation with Fabric's peers (docs/protocol/mixed.md#push).
#include "channel/mixed_push.h"

#include <map>
#include <optional>
#include <set>

#include "channel/played_peers.h"

namespace grapevine::channel {
namespace {

class SponsorTest : public PlayedPeersTest {
 protected:
  using Sender = std::optional<wire::PkiId>;

  // Sets the size of the encoded block, between 16 KiB and 2 MiB.
  void SetSize(std::size_t bytes) {
    block_.envelope = wire::Envelope::Make(std::string(bytes - 4, 'x'));
    ASSERT_EQ(block_.envelope.encoded().size(), bytes);
    if (bytes < kLargeMixedBlock) return;
    block_.announce = [this](const wire::PkiId&) { ++announcements_; };
    block_.replace_push = [](const wire::PkiId&) { return false; };
  }
  void NextKey() { block_.key = EncodeBlockId(++keys_); }
  void Restart() { push_.emplace(node_.host.environment(), node_.parts(), state_infos(), window_, kMyChannel); }
  void SetUp() override { Restart(); }

  // Returns the peers that get block 1 itself.
  std::vector<wire::PkiId> Pushed(const Sender& sender = {}) {
    spreading::Candidates members;
    for (const spreading::Peer& peer : node_.peers.alive) {
      if (peer.pki_id != node_.peers.self.pki_id) members.Add(peer);
    }
    block_.received_from = sender;
    const std::vector<std::size_t> chosen = push_->Choose(1, block_, members).value();
    std::vector<wire::PkiId> pushed;
    for (const std::size_t index : chosen) pushed.push_back(members[index].pki_id);
    return pushed;
  }
  int PushedToFabric(const Sender& sender = {}) {
    int count = 0;
    for (const wire::PkiId& peer : Pushed(sender)) count += FollowsTrees(state_infos().Find(peer)) ? 0 : 1;
    return count;
  }
  // Returns each peer's copies of a new block that enters at the first peer. The node acts for each sponsor in turn.
  // An offered block is fetched, and Fabric's peers forward nothing.
  std::map<wire::PkiId, int> Spread(const Sender& source) {
    NextKey();
    Restart();
    std::map<wire::PkiId, int> copies{{peers_[0].pki_id(), 1}};
    std::vector<std::pair<wire::PkiId, Sender>> holders{{peers_[0].pki_id(), source}};
    for (std::size_t i = 0; i < holders.size(); ++i) {
      const wire::PkiId holder = node_.peers.self.pki_id = holders[i].first;
      std::vector<wire::PkiId> receivers = Pushed(holders[i].second);
      RunFor(2ms);
      for (PlayedPeer& peer : peers_) {
        if (peer.News() == "offer 1") receivers.push_back(peer.pki_id());
      }
      for (const wire::PkiId& peer : receivers) {
        if (++copies[peer] == 1 && FollowsTrees(state_infos().Find(peer))) holders.emplace_back(peer, holder);
      }
    }
    return copies;
  }

  static constexpr PeerTraits kSponsor{.roles = kSponsorRole};
  static constexpr PeerTraits kFabric{.nonce = 0};
  static constexpr PeerTraits kFarFabric{.nonce = 0, .latency = kFarLatency};
  BlockWindow window_{10, 100, 1h};
  spreading::Emission block_;
  std::uint64_t keys_ = 0;
  int announcements_ = 0;
  std::optional<MixedPush> push_;
};

TEST_F(SponsorTest, EachFabricPeerHasOneSponsorOrTwoForSmallBlocksIfHalfOfThePeersAreSponsors) {
  MeetMany(4, kSponsor);
  MeetMany(4, kFabric);
  Advertise(peers_[5], 2);
  const auto expect_copies = [&](std::size_t bytes, int expected) {
    SetSize(bytes);
    for (int block = 0; block < 5; ++block) {
      auto copies = Spread(peers_[4].pki_id());
      for (std::size_t i = 0; i < 4; ++i) EXPECT_GT(copies[peers_[i].pki_id()], 0);
      EXPECT_EQ(copies[peers_[5].pki_id()], 0) << "its state info shows the block";
      for (std::size_t i = 6; i < peers_.size(); ++i) EXPECT_EQ(copies[peers_[i].pki_id()], expected) << bytes;
    }
  };
  expect_copies(kLargeBlock - 1, 2);
  expect_copies(kLargeBlock, 1);
  Meet(kFabric);
  expect_copies(kLargeBlock - 1, 1);
}

TEST_F(SponsorTest, ASmallBlockGoesToTheTopsFromAnOrdererAndToTheRootsFromAFabricPeer) {
  MeetMany(12, kSponsor);
  const PlayedPeer& fabric = Meet(kFabric);
  Advertise(fabric, 2);
  const std::pair<Sender, std::size_t> cases[] = {{{}, 6}, {fabric.pki_id(), 2}, {peers_[0].pki_id(), 0}};
  for (const auto& [sender, expected] : cases) {
    std::size_t fewest = SIZE_MAX;  // For some keys the node has no children.
    for (int block = 0; block < 30; ++block, NextKey()) fewest = std::min(fewest, Pushed(sender).size());
    EXPECT_EQ(fewest, expected);
  }
}

TEST_F(SponsorTest, EachSponsorGetsOneCopyOfALargeBlock) {
  MeetMany(12, kSponsor);
  const PlayedPeer& fabric = Meet(kFabric);
  SetSize(kLargeMixedBlock);
  for (int block = 0; block < 40; ++block) {
    announcements_ = 0;
    auto copies = Spread(block % 2 == 0 ? Sender() : fabric.pki_id());
    for (std::size_t i = 1; i < 12; ++i) EXPECT_EQ(copies[peers_[i].pki_id()], 1) << block;
    EXPECT_TRUE(announcements_ >= 6 && announcements_ <= 24) << announcements_;
  }
}

TEST_F(SponsorTest, SixBlocksInTwoSecondsAreOfferedAndFurtherOnesArePushed) {
  PlayedPeer& sponsor = Meet(kSponsor);
  const wire::PkiId fabric = Meet(kFabric).pki_id();
  SetSize(kLargeMixedBlock);
  for (int block = 0; block < 16; ++block) {
    const bool is_offered = block % 8 < 6;
    EXPECT_EQ(Pushed(fabric).empty(), is_offered) << block;
    EXPECT_EQ(NewsAfter(250ms, sponsor), is_offered ? "offer 1" : "") << block;
  }
  block_.replace_push = [](const wire::PkiId&) { return true; };
  EXPECT_TRUE(Pushed() == std::vector{fabric}) << "a sponsor with a faster source gets no copy";
}

TEST_F(SponsorTest, ALeaderPushesToThreeFabricPeersAndABacklogToAll) {
  MeetMany(6, kSponsor);
  MeetMany(5, kFabric);
  SetSize(kLargeBlock);
  const auto fewest = [&](const Sender& sender) {
    int copies = 5;
    for (int block = 0; block < 20; ++block, NextKey()) copies = std::min(copies, PushedToFabric(sender));
    return copies;
  };
  window_.SetHeight(2);
  EXPECT_EQ(fewest({}), 3);
  window_.SetHeight(3);
  EXPECT_EQ(fewest({}), 5);
  EXPECT_EQ(fewest(peers_[0].pki_id()), 0);
}

TEST_F(SponsorTest, TheFirstAllowanceDependsOnMostReceiversAndServesNearOnesFirst) {
  MeetMany(3, kFabric);
  MeetMany(3, kFarFabric);
  SetSize(512 << 10);
  std::map<wire::PkiId, int> copies;
  for (int block = 0; block < 30; ++block) {
    for (const wire::PkiId& peer : Pushed()) ++copies[peer];
  }
  for (std::size_t i = 0; i < 3; ++i) EXPECT_EQ(copies[peers_[i].pki_id()], 30);
  EXPECT_EQ(copies.size(), 6U) << "no far peer is always left out";
  EXPECT_EQ(PushedToFabric(), 4);
  Restart();
  Meet(kFarFabric);
  EXPECT_EQ(PushedToFabric(), 3);
  SetSize(64 << 10);
  EXPECT_EQ(PushedToFabric(), 4);
}

TEST_F(SponsorTest, TheLinkIsProbedOnlyAfterMoreThanThreeCopiesAndTheLeastAllowance) {
  const auto probes = [&](std::size_t bytes) {
    block_.envelope = wire::Envelope::Make(std::string(bytes, 'x'));
    for (int block = 0; block < 2; ++block) {
      Pushed();
      RunFor(60ms);
    }
    return CountNews("hello");
  };
  MeetMany(3, kFabric);
  EXPECT_EQ(probes(100'000), 0);
  Meet(kFabric);
  EXPECT_EQ(probes(16'000), 0);
  EXPECT_EQ(probes(17'000), 3) << "the second block does not postpone the probe";
}

TEST_F(SponsorTest, TheAllowanceDoublesIfTwoReceiversAnswerAndOtherwiseHalves) {
  MeetMany(9, kFarFabric);
  std::uint64_t number = 0;
  for (auto [copies, answers] : {std::pair{8, 1}, {4, 0}, {3, 2}, {6, 3}, {9, 0}}) {
    ++number;
    blocks().Publish(number, Block(number, 30'000));
    RunFor(520ms);
    for (PlayedPeer& peer : peers_) {
      const std::string news = peer.News();
      if (news.starts_with("block")) --copies;
      if (news.ends_with("hello") && answers-- > 0) Digest(peer, peer.last.As<wire::PullHello>()->nonce, number);
    }
    EXPECT_EQ(copies, 0) << number;
    RunFor(100ms);
  }
  EXPECT_EQ(
      node_.host.metrics().CounterValue("gossip_pull_refused", {{"type", "data_dig"}, {"reason", "unknown_nonce"}}),
      0U);
}

TEST_F(SponsorTest, BesideAFabricPeerASponsorAnnouncesOnlyFromOneMebibyteOn) {
  PlayedPeer& sponsor = Meet(kSponsor);
  const PlayedPeer& fabric = Meet(kFabric);
  Receive(fabric, Data(1, kLargeBlock));
  EXPECT_EQ(NewsAfter(1s, sponsor), "block 1");
  const wire::Envelope large = Data(2, kLargeMixedBlock);
  Receive(fabric, large);
  EXPECT_EQ(NewsAfter(1s, sponsor), "announcement 2, offer 2");
}

}  // namespace
}  // namespace grapevine::channel
