// Refusals of a channel and of the gossip service, former channels, and announced blocks.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "channel/block_announcer.h"
#include "channel/block_world.h"
#include "channel/former_channels.h"
#include "channel/marks.h"
#include "channel/site_relay.h"
#include "simulation/gossip_network.h"

namespace grapevine::channel {
namespace {

using ChannelRefusalsTest = StateInfoTest;

TEST_F(ChannelRefusalsTest, AFormerChannelIsAnsweredWithOneSignedFarewell) {
  const base::Environment environment = node_.host.environment();
  FormerChannels former(environment, node_.crypto, node_.pki_id(), "mychannel\nother\n", nullptr);
  const OtherPeer peer = Stranger("peer", kOrg1);
  const auto request = From(peer, PullRequestBy(peer));
  node_.crypto.failing_signatures = 1;
  for (const std::size_t answers : {0U, 1U, 3U}) {
    EXPECT_TRUE(former.Answer(request));
    EXPECT_TRUE(former.Answer(request));
    RunFor(1ms);
    ASSERT_EQ(answers_.size(), answers);
  }
  const wire::StateInfo info = *wire::DecodeMessage(answers_[0].payload()).value().As<wire::StateInfo>();
  EXPECT_TRUE(info.pki_id == node_.pki_id() &&
              info.channel_mac.view() == msp::ChannelMac(info.pki_id, kMyChannel).view());
  EXPECT_GT(info.timestamp.incarnation, 1U);
  EXPECT_TRUE(info.properties.value().left_channel);
  former.NoteJoined(kMyChannel);
  EXPECT_FALSE(former.Answer(request));
  RunFor(2s);
}

TEST_F(ChannelRefusalsTest, OnlyTheNewestFormerChannelsAreKept) {
  std::string newer;
  for (std::size_t i = 1; i < FormerChannels::kMaxFormer; ++i) newer += std::to_string(i) + "\n";
  std::string stored;
  const base::Environment environment = node_.host.environment();
  FormerChannels former(environment, node_.crypto, node_.pki_id(), "mychannel\n" + newer + "\nleft\n",
                        [&](const std::string& text) { stored += text; });
  const OtherPeer peer = Stranger("peer", kOrg1);
  EXPECT_FALSE(former.Answer(From(peer, PullRequestBy(peer))));
  former.NoteJoined("left");
  RunFor(2s);
  former.NoteRemoved("left");
  former.NoteJoined("new");
  RunFor(2s);
  EXPECT_EQ(stored, newer + "left\nnew\n");
}

TEST_F(ChannelRefusalsTest, OwnStateInfosFromOthersAreBoundedLikeAnyOther) {
  Create({.pull = {}, .max_state_info_bytes = 500});
  const OtherPeer self = Identify("node", kOrg1);
  const OtherPeer peer = AddPeer("peer", kOrg1);
  wire::StateInfo large = Content(self, {UINT64_MAX, 1});
  large.properties->chaincodes.push_back({.name = std::string(500, 'x')});
  Push(peer, Sign(self, wire::NewMessage(large)));
  node_.crypto.verify_error = base::ErrorCode::kNotFound;
  Push(peer, StateInfoOf(self, {UINT64_MAX, 1}));
  PushAndWait(peer, StateInfoOf(self, {UINT64_MAX, 2}));
  for (const char* reason : {"too_large", "busy", "unknown_identity"})
    EXPECT_EQ(node_.Refused("state_info", reason), 1U) << reason;
}

TEST_F(ChannelRefusalsTest, ABusyVerifierDoesNotCountAgainstASnapshot) {
  Create({.pull = {}, .max_snapshot_verifications = 1, .max_bad_signatures = 1});
  const OtherPeer first = AddPeer("first", kOrg1);
  const OtherPeer second = AddPeer("second", kOrg1);
  node_.crypto.busy_verifications = 1;
  Snapshot(first, {StateInfoOf(first, {1, 1}), StateInfoOf(second, {1, 1})});
  RunFor(10ms);
  EXPECT_EQ(node_.Refused("state_snapshot", "busy"), 1U);
  EXPECT_FALSE(exchange_->IsEligible(first.pki_id));
  EXPECT_TRUE(exchange_->IsEligible(second.pki_id));
}

class AnnouncedBlocksTest : public BlockWorld {
 protected:
  AnnouncedBlocksTest() {
    peer_.silent = true;
    Introduce(peer_, node_, 1);
  }
  void SendDigest(std::uint64_t nonce, const std::vector<std::string>& items) {
    wire::PullDigest digest{.nonce = nonce, .type = wire::PullType::kBlock};
    for (const std::string& item : items) digest.digests.push_back(base::Bytes::Copy(item));
    node_.blocks->HandlePull(From(peer_, wire::UnsignedEnvelope(wire::NewMessage(digest, kMyChannel))), node_.ticket);
  }

  BlockNode& node_ = AddNode("node");
  BlockNode& peer_ = AddNode("peer");
  const ChannelConfig config_{.block_window = 1, .pull = {}, .max_verifying_blocks = 2};
  BlockWindow window_{1, 100, 1h};
  BlockAnnouncer announcer_{node_.host.executor(), node_.parts(), node_.state_infos, window_, kMyChannel, config_};
};

TEST_F(AnnouncedBlocksTest, MalformedAnnouncementsAndNoticesAreRefused) {
  SendDigest(kAnnouncementNonce, {"1", "2"});
  SendDigest(kAnnouncementNonce, {"x"});
  SendDigest(kRelayNoticeNonce, {"x", "1", std::string(32, 'a')});
  std::vector<std::string> crowded{"1", "1"};
  for (char name = 'a'; name <= 'q'; ++name) crowded.emplace_back(32, name);
  SendDigest(kRelayNoticeNonce, crowded);
  EXPECT_EQ(node_.Refused("data_dig", "malformed"), 4U);
}

TEST_F(AnnouncedBlocksTest, OnlyTheNextBlockIsGivenTimeToArriveByItself) {
  node_.blocks->SetLedgerHeight(1);
  SendDigest(kAnnouncementNonce, {"1"});
  RunFor(150ms);
  EXPECT_EQ(node_.Fetches(), 0U);
  SendDigest(kAnnouncementNonce, {"2"});
  RunFor(150ms);
  EXPECT_EQ(node_.Fetches(), 1U);
}

TEST_F(AnnouncedBlocksTest, AnAnnouncedBlockIsSentToAPeerThatStillLacksItWhenItLeavesTheWindow) {
  for (std::uint64_t number = 0; number <= 3; ++number) {
    window_.Add(number, {}, Now());
    announcer_.Announce(number, Data(number, Block(number)), peer_.pki_id());
    announcer_.Announce(number, Data(number, Block(number)), {});
  }
  RunFor(100ms);
  EXPECT_EQ(peer_.Got<wire::PullDigest>().size(), 4U);
  ASSERT_EQ(peer_.Got<wire::DataMessage>().size(), 1U);
  window_.Expire(Now() + 2h);
  announcer_.WindowChanged();
  RunFor(100ms);
  EXPECT_EQ(peer_.Got<wire::DataMessage>().size(), 3U);
}

TEST_F(AnnouncedBlocksTest, APushBecomesAnAnnouncementWhileThePeerIsAheadOrPaused) {
  const auto is_replaced = [&](std::uint64_t number) {
    return announcer_.ReplacePush(number, Data(number, Block(number)), peer_.pki_id());
  };
  EXPECT_TRUE(is_replaced(0));
  EXPECT_FALSE(is_replaced(1));
  announcer_.PausePushes(peer_.pki_id());
  EXPECT_TRUE(is_replaced(1));
  RunFor(2min);
  EXPECT_FALSE(is_replaced(1));
  EXPECT_EQ(peer_.Got<wire::PullDigest>().size(), 2U);
}

TEST_F(AnnouncedBlocksTest, OnlyTheLowestUncommittedAnnouncementsAreRemembered) {
  window_.SetHeight(2);
  for (std::uint64_t number = 1; number <= 4; ++number) announcer_.Heard(number);
  for (std::uint64_t number = 1; number <= 4; ++number) EXPECT_EQ(announcer_.TakeHeard(number), number / 2 == 1);
}

TEST_F(AnnouncedBlocksTest, AKeptBlockIsForwardedOnlyWhenItIsPushed) {
  node_.blocks->Keep(1, Block(1));
  node_.blocks->Keep(UINT64_MAX, Block(2));
  RunFor(1ms);
  EXPECT_EQ(node_.EmittedBlocks().size(), 0U);
  PushAndWait(peer_, node_, 1);
  EXPECT_EQ(node_.EmittedBlocks().size(), 1U);
  node_.blocks->Leave();
  node_.blocks->Keep(2, Block(2));
  EXPECT_EQ(node_.blocks->stored(), 1U);
}

class ServiceRefusalsTest : public ::testing::Test {
 protected:
  ServiceRefusalsTest() {
    network_.StartAll();
    EXPECT_TRUE(network_.RunUntil([this] { return network_.ChannelViewsComplete(); }, 1min));
  }
  GossipService& service() { return network_.peer(0).gossip(); }

  simulation::GossipNetwork network_{1, {.peers = {2}}};
};

TEST_F(ServiceRefusalsTest, OnlyBlocksAndLeadershipOfJoinedChannelsAreGossiped) {
  const auto error_of = [&](const wire::Message& message) {
    const auto sent = service().Gossip(message);
    return sent ? "" : sent.error().message;
  };
  const wire::DataMessage block{{1, network_.NextBlock()}};
  EXPECT_THAT(error_of({.channel = kMyChannel, .content = block}), ::testing::HasSubstr("must not have tag"));
  EXPECT_THAT(error_of(wire::NewMessage(wire::StateRequest{}, kMyChannel)), ::testing::HasSubstr("is not pushed"));
  EXPECT_EQ(error_of(wire::NewMessage(block, kMyChannel)), "");
  EXPECT_TRUE(network_.RunUntil([&] { return network_.peer(1).height(kMyChannel) == 2; }, 1s));
  for (const std::string name : {"other", kMyChannel, kMyChannel}) {
    service().LeaveChannel(name);
    service().UpdateLedgerHeight(name, 1);
    service().UpdateChaincodes(name, {});
    EXPECT_EQ(error_of(wire::NewMessage(block, name)), "channel '" + name + "' is not joined");
    EXPECT_EQ(error_of(wire::NewMessage(wire::LeadershipMessage{}, name)), "channel '" + name + "' is not joined");
  }
  EXPECT_FALSE(service().SelfChannelInfo("other"));
  EXPECT_EQ(service().Channels(), std::vector<std::string>{kMyChannel});
}

TEST_F(ServiceRefusalsTest, ARemovedChannelIsAnsweredAsAFormerOne) {
  service().LeaveChannel(kMyChannel);
  ASSERT_TRUE(network_.RunUntil([&] { return service().Channels().empty(); }, 1min));
  const auto state_info_bytes = [&] {
    return network_.peer(0).host().metrics().CounterValue("gossip_comm_bytes_sent", {{"type", "state_info"}});
  };
  const std::uint64_t before = state_info_bytes();
  GossipService& asking = network_.peer(1).gossip();
  const auto mac = base::Bytes::Copy(msp::ChannelMac(asking.Self().pki_id, kMyChannel).view());
  asking.Send(wire::NewMessage(wire::StateInfoPullRequest{mac}), {service().Self().remote()});
  network_.RunFor(10ms);
  EXPECT_GT(state_info_bytes(), before);
}

TEST_F(ServiceRefusalsTest, AMessageWithAWrongTagOrChannelIsRefused) {
  const wire::PullHello hello{1, wire::PullType::kBlock};
  const std::pair<wire::Message, const char*> cases[] = {
      {{.channel = kMyChannel, .tag = wire::Tag::kEmpty, .content = hello}, "tag"},
      {{.tag = wire::Tag::kOrgOnly, .content = wire::MembershipResponse{}}, "tag"},
      {wire::NewMessage(wire::PeerIdentity{service().Self().pki_id, base::Bytes("x")}), "tag"},
      {wire::NewMessage(hello, "other"), "channel_not_joined"}};
  for (const auto& [message, reason] : cases) {
    network_.peer(1).gossip().Send(message, {service().Self().remote()});
    network_.RunFor(10ms);
    const base::Labels labels{{"type", wire::TypeName(message.content)}, {"reason", reason}};
    EXPECT_EQ(network_.peer(0).host().metrics().CounterValue("gossip_channel_refused", labels), 1U) << reason;
  }
}

TEST_F(ServiceRefusalsTest, ImpossibleCriteriaFailAtOnce) {
  const auto send = [&](const SendCriteria& criteria) {
    std::string outcome;
    const base::Handle pending =
        service().SendByCriteria(wire::NewMessage(wire::Empty{}), criteria,
                                 [&](const auto& result) { outcome = result ? "ok" : result.error().message; });
    network_.RunFor(1ms);
    return outcome;
  };
  EXPECT_EQ(send({}), "ok");
  EXPECT_EQ(send({0s, 1, 1, nullptr, ""}), "acknowledgements need a timeout above zero");
  EXPECT_EQ(send({1s, 1, 1, nullptr, "other"}), "channel 'other' is not joined");
  EXPECT_EQ(send({1s, 2, 2, nullptr, ""}), "2 peers must acknowledge and only 1 can be asked");
}

TEST_F(ServiceRefusalsTest, ARefusedConfigurationKeepsTheChannelOnlyIfItStillHasTheOrganisation) {
  EXPECT_FALSE(service().JoinChannel(kMyChannel, {9, {}, {}}));
  EXPECT_EQ(service().PeersOfChannel(kMyChannel).size(), 1U);
  EXPECT_FALSE(service().JoinChannel(kMyChannel, {9, {kOrg2}, {}}));
  EXPECT_EQ(service().PeersOfChannel(kMyChannel).size(), 0U);
}

TEST_F(ChannelRefusalsTest, ADeclarationIsRefusedIfTheChannelIsLeftDuringItsVerification) {
  Channel joined(node_.host.environment(), node_.parts(), kMyChannel, {}, {});
  ASSERT_TRUE(joined.Configure({1, {kOrg1}, {}}));
  const OtherPeer peer = AddPeer("peer", kOrg1);
  joined.Handle(
      From(peer, Sign(peer, wire::NewMessage(wire::LeadershipMessage{peer.pki_id, {1, 1}, true}, kMyChannel))),
      ticket_);
  joined.Leave();
  RunFor(10ms);
  EXPECT_EQ(node_.Refused("leadership_msg", "channel_left"), 1U);
}

TEST_F(AnnouncedBlocksTest, APeerWithStateTransferIsOwedNothing) {
  const wire::StateInfo info{.timestamp = {2, 1}, .pki_id = peer_.pki_id(), .channel_mac = base::Bytes("mac")};
  const base::Bytes payload = wire::EncodeMessage(wire::NewMessage(info, {}, kStateTransferNonce));
  const wire::Envelope large = Data(1, base::Bytes(std::string(comm::kLargeMessageBytes, 'x')));
  EXPECT_FALSE(announcer_.MayAnnounce(large));
  node_.state_infos.HandleStateInfo(
      From(peer_, wire::Envelope::Make(payload, authority_.Sign(peer_.simulated.own_identity(), payload))),
      node_.ticket);
  Introduce(AddNode("foreign", {}, kOrg2), node_);
  node_.peers.Add(AddNode("outside").peers.self);
  EXPECT_TRUE(announcer_.MayAnnounce(large)) << "only the organisation's members of the channel count";
  EXPECT_FALSE(announcer_.MayAnnounce(Data(1, Block(1))));
  announcer_.Announce(1, large, peer_.pki_id());
  RunFor(100ms);
  EXPECT_EQ(peer_.received.size(), 1U);
}

}  // namespace
}  // namespace grapevine::channel
