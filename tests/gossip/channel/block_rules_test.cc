// When a channel announces, awaits, requests and delivers blocks (docs/protocol/slow-links.md).
#include <functional>

#include "channel/block_announcer.h"
#include "channel/played_peers.h"
#include "support/kept_log.h"

namespace grapevine::channel {
namespace {

class BlockRulesTest : public PlayedPeersTest {
 protected:
  int Forwarded() const {
    return static_cast<int>(
        std::ranges::count(node_.emitted, spreading::EmissionKind::kBlock, &spreading::Emission::kind));
  }
  void StartSending(PlayedPeer& sender, const wire::Envelope& message) {
    sender.comm.Send(message, {node_.peers.self.remote()});
  }

  static constexpr std::uint64_t kSlowRate = 32'000;
  PlayedPeer& peer_ = Meet();
};

// ---- Announcements

TEST_F(BlockRulesTest, AForwardedLargeBlockIsAnnouncedAndFollowsWhenItExpires) {
  config_.pull.pull_interval = 1s;
  config_.pull.peers = 0;
  Join();
  const PlayedPeer& sender = Meet();
  node_.peers.Forget(sender.pki_id());  // Of two peers, each is the other's child in one tree.
  Receive(sender, Data(1, 60'000));
  EXPECT_EQ(NewsAfter(10s, peer_), "block 1");
  Receive(sender, Data(2, kLargeBlock));
  EXPECT_EQ(NewsAfter(10s, peer_), "announcement 2");
  Receive(sender, Data(3));
  EXPECT_EQ(NewsAfter(89s, peer_), "block 3");
  EXPECT_EQ(NewsAfter(2s, peer_), "block 2");
  config_.announces_blocks = false;
  Join();
  Receive(sender, Data(1, kLargeBlock));
  EXPECT_EQ(NewsAfter(1s, peer_), "block 1");
}

TEST_F(BlockRulesTest, APeerWithAFasterSourceGetsOnlyAnnouncementsUntilItAsks) {
  PlayedPeer& slow = Meet({.bytes_per_second = 300'000});
  const auto publish = [&](std::uint64_t number) { blocks().Publish(number, Block(number, 300'000)); };
  for (std::uint64_t number = 1; number <= 4; ++number) {
    publish(number);
    RunFor(100ms);
  }
  Advertise(slow, 5);
  EXPECT_FALSE(NewsAfter(10s, slow).contains("block 4"));
  Receive(slow, Plain(wire::PullHello{7, wire::PullType::kBlock}));
  publish(5);
  EXPECT_EQ(NewsAfter(3s, slow), "announcement 5");
  Receive(slow, Plain(wire::PullRequest{7, {EncodeBlockId(5)}, wire::PullType::kBlock}));
  Advertise(slow, 6);
  publish(6);
  EXPECT_EQ(NewsAfter(3s, slow), "block 6");
}

TEST_F(BlockRulesTest, AnAnnouncedBlockIsFetchedAfterItsWaitAndThenForwarded) {
  Digest(peer_, kAnnouncementMark, 1);
  EXPECT_EQ(NewsAfter(490ms, peer_), "");
  EXPECT_EQ(NewsAfter(30ms, peer_), "hello, request 1");
  Answer(peer_, {Data(1)});
  EXPECT_EQ(Forwarded(), 1);
}

TEST_F(BlockRulesTest, AnAnnouncementForwardsAKeptBlockExceptInAModelOfFabric) {
  for (const bool is_model : {false, true}) {
    config_.handles_blocks_once = is_model;
    Join();
    node_.emitted.clear();
    blocks().Keep(1, Block(1));
    Digest(peer_, kAnnouncementMark, 0);
    Digest(peer_, kAnnouncementMark, 1);
    ASSERT_EQ(Forwarded(), is_model ? 0 : 1);
    EXPECT_TRUE(is_model || node_.emitted.back().envelope == Data(1));
  }
}

TEST_F(BlockRulesTest, OnlyANearPeersOfferOfAMissingBlockIsFetchedAtOnce) {
  PlayedPeer& far = Meet({.latency = kFarLatency});
  Digest(peer_, kOfferMark, 1);
  EXPECT_EQ(NewsAfter(5ms, peer_), "hello, request 1");
  Digest(peer_, kOfferMark, 2);
  EXPECT_EQ(NewsAfter(5ms, peer_), "") << "one request is under way at a time";
  Receive(peer_, Data(2));
  Answer(peer_, {Data(1)});
  Digest(far, kOfferMark, 3);
  Digest(peer_, kOfferMark, 2);
  EXPECT_EQ(NewsAfter(90ms, far), "");
  EXPECT_EQ(NewsAfter(90ms, far), "hello, request 3");
}

TEST_F(BlockRulesTest, AnOwedBlockIsNotSentToAPeerThatHasDiedOrLeft) {
  MeetMany(3);
  const BlockWindow window(10, 100, 1h);
  BlockAnnouncer announcer(node_.host.executor(), node_.parts(), state_infos(), window, kMyChannel, config_);
  Receive(peer_, LeftStateInfoOf(peer_.id, {2, 1}));
  announcer.Owe(9, Data(9), peer_.pki_id());
  for (const PlayedPeer& peer : peers_) {
    node_.peers.Forget(peer.pki_id());
    announcer.Owe(9, Data(9), peer.pki_id());
  }
  RunFor(1s);
  EXPECT_EQ(CountNews("block"), 0);
}

TEST_F(BlockRulesTest, AChannelThatIsLeftWithABlockUnderWayAnnouncesNothing) {
  config_.pull.pull_interval = 1s;
  Join();
  node_.route = nullptr;
  Receive(peer_, Data(1, kLargeBlock));
  channel_->Leave();
  node_.emitted.back().announce(peer_.pki_id());
  EXPECT_FALSE(node_.emitted.back().replace_push(peer_.pki_id()));
  EXPECT_EQ(NewsAfter(101s, peer_), "");
  EXPECT_EQ(blocks().stored(), 0U);
}

// ---- Waiting or asking

TEST_F(BlockRulesTest, OnlyAMessageThatMayBringTheFirstMissingBlockIsAwaited) {
  PlayedPeer& sibling = Meet({.bytes_per_second = kSlowRate});
  PlayedPeer& foreign = Meet({.organization = kOrg2, .bytes_per_second = kSlowRate});
  PlayedPeer& outside = Meet({.has_joined = false, .bytes_per_second = kSlowRate});
  const wire::BlockPayload payload{.number = 1, .block = Block(1, kLargeBlock)};
  const wire::Envelope next = Plain(wire::DataMessage{payload});
  const wire::Envelope second = Data(2, kLargeBlock);
  const auto is_awaited = [&](PlayedPeer& sender, const wire::Envelope& message) {
    RunFor(3s);
    StartSending(sender, message);
    RunFor(1s);
    return !blocks().Wants(EncodeBlockId(5));
  };
  EXPECT_TRUE(is_awaited(sibling, next));
  EXPECT_TRUE(is_awaited(sibling, Data(0, kLargeBlock)));
  EXPECT_TRUE(is_awaited(sibling, Plain(wire::PullUpdate{1, {next}, wire::PullType::kBlock})));
  EXPECT_TRUE(is_awaited(foreign, Plain(wire::StateResponse{{payload}})));
  EXPECT_FALSE(is_awaited(foreign, next));
  EXPECT_FALSE(is_awaited(outside, next));
  EXPECT_FALSE(is_awaited(sibling, Plain(wire::PrivateDataResponse{{{.rwsets = {payload.block}}}})));
  EXPECT_FALSE(is_awaited(sibling, wire::UnsignedEnvelope(wire::NewMessage(wire::DataMessage{payload}, "other"))));
  EXPECT_FALSE(is_awaited(sibling, second));
  blocks().Keep(2, Block(2));
  EXPECT_FALSE(is_awaited(sibling, Data(3, kLargeBlock)));
  channel_->Handle(From(peer_.id, Data(1)), {});
  EXPECT_FALSE(blocks().Wants(EncodeBlockId(5))) << "block 1 is being verified, and block 2 is held";
  const auto transfers = blocks().transfers();
  channel_.reset();
  RunFor(700ms);
  EXPECT_FALSE(transfers->ShouldWait());
}

TEST_F(BlockRulesTest, ASenderIsAwaitedOnlyWhileTheChainAdvances) {
  PlayedPeer& slow = Meet({.bytes_per_second = kSlowRate});
  const wire::Envelope old = Data(0, kLargeBlock);
  const auto is_awaited = [&](const std::function<void(std::uint64_t)>& each_second) {
    RunFor(3s);
    Join();
    for (int i = 0; i < 5; ++i) StartSending(slow, old);
    for (std::uint64_t second = 1; second <= 9; ++second) {
      RunFor(1s);
      blocks().transfers()->Look();
      each_second(second);
    }
    return blocks().transfers()->ShouldWait();
  };
  EXPECT_TRUE(is_awaited([&](std::uint64_t second) { blocks().SetLedgerHeight(second); }));
  EXPECT_TRUE(is_awaited([&](std::uint64_t second) { blocks().Keep(second, Block(second)); }));
  EXPECT_FALSE(is_awaited([&](std::uint64_t second) {
    blocks().SetLedgerHeight(1);
    blocks().Keep(second + 1, Block(second + 1));
  }));
}

TEST_F(BlockRulesTest, RepairWaitsForASlowBlockAndAloneTriesAnotherPeer) {
  StartSending(Meet({.bytes_per_second = 8'000}), Data(1, 400'000));
  RunFor(3s);
  Advertise(peer_, 2);
  EXPECT_EQ(NewsAfter(14s, peer_), "");
  EXPECT_EQ(NewsAfter(1500ms, peer_), "hello, request 1");
  Answer(peer_, {});
  EXPECT_FALSE(blocks().transfers()->WantsChallenger()) << "an empty answer decides nothing";
  Join();
  blocks().transfers()->Look();
  RunFor(15500ms);
  ASSERT_TRUE(blocks().transfers()->WantsChallenger());
  EXPECT_FALSE(blocks().Wants(EncodeBlockId(1))) << "a pull round would ask several peers";
  Digest(peer_, kOfferMark, 1);
  EXPECT_EQ(NewsAfter(5ms, peer_), "hello, request 1");
  Answer(peer_, {Data(1)});
  EXPECT_TRUE(blocks().transfers()->WantsChallenger()) << "the trial goes on after a quick answer";
}

// ---- Repair

TEST_F(BlockRulesTest, APeerIsAskedForExactlyTheMissingBlocksInItsWindow) {
  Advertise(Meet(), 100);
  blocks().Keep(3, Block(3));
  Advertise(peer_, 5);
  EXPECT_EQ(NewsAfter(200ms, peer_), "hello, request 1 2 4");
  Join();
  Advertise(peer_, 13);
  EXPECT_EQ(NewsAfter(200ms, peer_), "hello, request 2 3 4 5 6 7 8 9 10 11");
}

TEST_F(BlockRulesTest, OnlyASiblingsHigherLedgerBeginsTheWaitAndNothingProlongsIt) {
  const PlayedPeer& foreign = Meet({.organization = kOrg2});
  Advertise(foreign, 50);
  EXPECT_EQ(Metric("gossip_channel_blocks_beyond_window"), 0);
  RunFor(30ms);
  Advertise(peer_, 2);
  RunFor(30ms);
  Receive(peer_, Data(1));
  Advertise(peer_, 3);
  EXPECT_EQ(NewsAfter(90ms, peer_), "") << "each late block gets the whole wait";
  Advertise(peer_, 4);
  EXPECT_EQ(NewsAfter(20ms, peer_), "hello, request 2 3");
  EXPECT_EQ(Metric("gossip_channel_blocks_beyond_window"), 0);
}

TEST_F(BlockRulesTest, RepairGoesOnAsSoonAsAllRequestedBlocksHaveComeFromAnywhere) {
  const std::function<void(std::uint64_t)> sources[] = {
      [&](std::uint64_t number) { Receive(peer_, Data(number)); },
      [&](std::uint64_t number) { blocks().Publish(number, Block(number)); },
      [&](std::uint64_t number) { blocks().Keep(number, Block(number)); },
      [&](std::uint64_t number) { blocks().SetLedgerHeight(number + 1); }};
  for (const auto& supply : sources) {
    Join();
    Advertise(peer_, 3);
    EXPECT_EQ(NewsAfter(200ms, peer_), "hello, request 1 2");
    Advertise(peer_, 4);
    supply(1);
    EXPECT_EQ(NewsAfter(5ms, peer_), "");
    supply(2);
    EXPECT_EQ(NewsAfter(5ms, peer_), "hello, request 3");
    supply(3);
    EXPECT_EQ(Metric("gossip_channel_repair_given_up"), 0);
  }
}

TEST_F(BlockRulesTest, AnEmptyOrInvalidAnswerSendsRepairToTheNextPeerAtOnce) {
  PlayedPeer& next = Meet();
  for (const bool is_empty : {true, false}) {
    Join();
    Advertise(peer_, 2);
    EXPECT_EQ(NewsAfter(105ms, peer_), "hello, request 1");
    Advertise(next, 2);
    Answer(peer_, std::vector(is_empty ? 0 : 1, Plain(wire::DataMessage{{.number = 1, .block = Block(2)}})));
    EXPECT_EQ(NewsAfter(5ms, next), "hello, request 1");
  }
}

TEST_F(BlockRulesTest, TheSourcesOfARepairAreBoundedAndForgottenAtItsEnd) {
  config_.max_repair_sources = 1;
  config_.announces_blocks = false;
  Join();
  PlayedPeer& second = Meet();
  const PlayedPeer& foreign = Meet({.organization = kOrg2});
  node_.route = nullptr;
  Receive(second, Data(1));
  Receive(foreign, Data(3));
  Receive(peer_, Data(3));
  Digest(peer_, 7, 4);
  Receive(second, Data(3));
  EXPECT_EQ(NewsAfter(5s, peer_), "hello, request 2 4");
  EXPECT_EQ(second.News(), "");
  Receive(second, Data(3));
  EXPECT_EQ(NewsAfter(5s, second), "hello, request 2");
  EXPECT_EQ(peer_.News(), "");
}

TEST_F(BlockRulesTest, TheHeightOfAPeerThatHasGoneStopsCounting) {
  config_.pull.pull_interval = 4s;
  Join();
  Advertise(peer_, 50);
  RunFor(10s);
  EXPECT_EQ(Metric("gossip_channel_blocks_beyond_window"), 38);
  EXPECT_TRUE(blocks().MayLack());
  EXPECT_TRUE(peer_.News().starts_with("hello, hello"));
  node_.peers.Forget(peer_.pki_id());
  RunFor(4s);
  EXPECT_EQ(Metric("gossip_channel_blocks_beyond_window"), 0);
  EXPECT_FALSE(blocks().MayLack());
}

TEST_F(BlockRulesTest, ARepairWhoseSourceHasGoneEndsWithoutAFailure) {
  Advertise(peer_, 50);
  node_.peers.Forget(peer_.pki_id());
  RunFor(200ms);
  EXPECT_EQ(Metric("gossip_channel_blocks_beyond_window"), 0);
  EXPECT_EQ(Metric("gossip_channel_repair_given_up"), 0);
}

TEST_F(BlockRulesTest, OnlyTheRoundAfterANewBlockIsNotQuiet) {
  Advertise(peer_, 2);
  Receive(peer_, Data(1));
  EXPECT_TRUE(blocks().MayLack());
  EXPECT_FALSE(blocks().MayLack());
}

TEST_F(BlockRulesTest, NothingIsRepairedAfterLeavingOrWithoutAttempts) {
  Advertise(peer_, 2);
  Digest(peer_, kAnnouncementMark, 1);
  channel_->Leave();
  Advertise(peer_, 3);
  EXPECT_EQ(NewsAfter(1s, peer_), "");
  config_.repair_attempts = 0;
  Join();
  Advertise(peer_, 2);
  EXPECT_EQ(NewsAfter(1s, peer_), "");
  EXPECT_EQ(Metric("gossip_channel_repair_fetches"), 0);
}

// ---- Delivery

TEST_F(BlockRulesTest, ABlockTooFarAboveTheLedgerIsVerifiedAgainAndDeliveredLater) {
  config_.max_uncommitted_blocks = 2;
  Join();
  const auto delivered_at = [&](std::uint64_t height) {
    blocks().SetLedgerHeight(height);
    RunFor(1ms);
    return std::exchange(delivered_, "");
  };
  for (std::uint64_t number = 2; number <= 6; ++number) Receive(peer_, Data(number));
  EXPECT_EQ(delivered_at(1), "2 ");
  EXPECT_EQ(delivered_at(2), "3 ");
  blocks().Discard(4);
  node_.crypto.validate_block = [](const base::Bytes&) {
    return base::Result<void>(base::Fail(base::ErrorCode::kDenied, "the orderer was removed"));
  };
  EXPECT_EQ(delivered_at(4), "");
  EXPECT_EQ(blocks().NextHeld(2), 3U);
  EXPECT_EQ(blocks().NextHeld(3), 6U);
  EXPECT_EQ(blocks().NextHeld(6), UINT64_MAX);
  node_.crypto.validate_block = nullptr;
  Receive(peer_, Data(7));
  blocks().SetLedgerHeight(5);
  channel_->Leave();
  EXPECT_EQ(delivered_at(6), "");

  config_.handles_blocks_once = true;
  Join();
  Receive(peer_, Data(3));
  EXPECT_EQ(delivered_at(2), "") << "Fabric loses such a block";
}

TEST_F(BlockRulesTest, ASinkTakesThePlaceOfTheCallback) {
  const BlockWindow window(10, 100, 1h);
  VerifiedBlocks sink(node_.crypto, kMyChannel, window, 100, nullptr);
  Join(&sink);
  Receive(peer_, Data(1));
  EXPECT_EQ(blocks().stored(), 1U);
  EXPECT_EQ(delivered_, "");
  channel_.reset();
}

TEST_F(BlockRulesTest, PeersThatMayNotGetABlockAreNoReasonToPushIt) {
  Meet({.organization = kOrg2});
  Meet({.has_joined = false});
  Advertise(peer_, 2);
  blocks().Publish(1, Block(1));
  RunFor(1ms);
  EXPECT_EQ(Forwarded(), 0);
}

TEST_F(BlockRulesTest, ALedgerThatKeepsUpLeavesElevenBlocksForOtherPeers) {
  for (std::uint64_t number = 1; number <= 12; ++number) {
    Receive(peer_, Data(number));
    blocks().SetLedgerHeight(number + 1);
    EXPECT_EQ(blocks().stored(), std::min<std::uint64_t>(number, 11));
  }
  blocks().Keep(14, Block(14));
  Advertise(peer_, 15);
  blocks().SetLedgerHeight(14);
  blocks().MayLack();
  EXPECT_FALSE(blocks().MayLack()) << "the held block counts once the gap has closed";
}

TEST_F(BlockRulesTest, TheTimeFromAnAdvertisedHeightToTheValidBlockIsMeasured) {
  std::uint64_t height = 0;
  const base::Handle observer = channel_->OnPeerHeight([&](const wire::PkiId&, std::uint64_t told) { height = told; });
  Advertise(peer_, 2);
  EXPECT_EQ(height, 2U);
  Receive(peer_, Plain(wire::DataMessage{{.number = 1, .block = Block(2)}}));
  RunFor(50ms);
  Receive(peer_, Data(1));
  const auto& times =
      node_.host.metrics().GetTimeHistogram("gossip_channel_dissemination_duration", "", {{"channel", kMyChannel}});
  EXPECT_EQ(times.sum() / 10'000'000, 5U);
}

TEST_F(BlockRulesTest, TwoValidCopiesThatDifferAreDeliveredOnce) {
  const PlayedPeer& other = Meet();
  channel_->Handle(From(peer_.id, Data(2)), {});
  Receive(other, Data(2, 11));
  EXPECT_EQ(delivered_, "2 ");
}

TEST_F(BlockRulesTest, ABlockIsForwardedForItsFirstPushAndAForgeryInTheLastPlaceDoesNotKeepItOut) {
  BlockCandidates candidates({.pull = {}, .max_verifying_blocks = 1});
  const msp::Block block = Block(1);
  const auto first = From(peer_.id, Data(1));
  candidates.Add({.number = 1, .block = Block(2), .sender = peer_.pki_id()});
  ASSERT_EQ(candidates.Add({.number = 1, .block = block}), nullptr);
  candidates.Add({.number = 1, .block = block});
  EXPECT_FALSE(candidates.Get(1, block).pushed);
  candidates.Add({.number = 1, .block = block, .received = first, .pushed = true});
  candidates.Add({.number = 1, .block = block, .received = From(peer_.id, Data(1)), .pushed = true});
  EXPECT_TRUE(candidates.Get(1, block).received == first);
}

TEST_F(BlockRulesTest, AnAnswerThatPushHasOvertakenIsNotVerified) {
  Advertise(peer_, 2);
  EXPECT_EQ(NewsAfter(200ms, peer_), "hello, request 1");
  Receive(peer_, Data(1));
  Answer(peer_, {Data(1)});
  EXPECT_EQ(node_.crypto.block_verifications, 1U);
}

TEST_F(BlockRulesTest, RepeatedWarningsAreBounded) {
  testing::KeptLog log;
  node_.host.SetLog(&log);
  Join();
  const OtherPeer self{node_.mapper.own_identity(), node_.pki_id(), kOrg1};
  for (std::uint64_t i = 10; i > 0; --i) {
    Receive(peer_, Plain(wire::DataMessage{{.number = 1, .block = Block(2)}}));
    Receive(peer_, StateInfoOf(self, {UINT64_MAX - 2 * i, 1}));
  }
  RunFor(1min);
  Receive(peer_, StateInfoOf(self, {UINT64_MAX, 1}));
  EXPECT_EQ(log.With("block 1 of channel mychannel").size(), 5U);
  EXPECT_EQ(log.With("the clock was set back").size(), 1U);
  EXPECT_EQ(log.With("until it has a new key").size(), 1U);
  channel_.reset();
  node_.host.SetLog(nullptr);
}

}  // namespace
}  // namespace grapevine::channel
