// The interface of the gossip service, and the steps after a configuration block.
#include "channel/gossip_service.h"

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "channel/config_update.h"
#include "channel/state_info_world.h"
#include "simulation/gossip_network.h"
#include "support/fixtures.h"

namespace grapevine::channel {
namespace {

class ServiceRulesTest : public ::testing::Test {
 protected:
  void Start(const simulation::GossipNetworkOptions& options, base::Duration time = 9s) {
    network_.emplace(1, options);
    network_->StartAll();
    RunFor(time);
  }
  // Starts a peer that has not joined the channel.
  void AddOutsider() {
    network_->peer(network_->AddPeer(0)).Start();
    RunFor(6s);
  }
  void RunFor(base::Duration time) { network_->RunFor(time); }
  GossipService& At(std::size_t peer) { return network_->peer(peer).gossip(); }
  std::uint64_t Count(std::size_t peer, const std::string& name, const base::Labels& labels = {}) {
    return network_->peer(peer).host().metrics().CounterValue(name, labels);
  }
  std::uint64_t Pushes(std::size_t peer, const char* type) { return Count(peer, "gossip_pushes", {{"type", type}}); }
  void Send(std::size_t from, std::size_t to, const wire::Message& message) {
    At(from).Send(message, {At(to).Self().remote()});
    RunFor(50ms);
  }
  void PublishChaincode(std::size_t peer) {
    At(peer).UpdateChaincodes(kMyChannel, {{.name = "basic"}});
    RunFor(50ms);
  }

  std::optional<simulation::GossipNetwork> network_;
};

TEST_F(ServiceRulesTest, EachMessageReachesItsHandlerAndItsSubscribers) {
  Start({.peers = {2}});
  std::string handled;
  std::string accepted;
  const auto note_in = [](std::string& text) {
    return [&text](const comm::ReceivedMessagePtr& got) { text.append(wire::TypeName(got->message().content)) += " "; };
  };
  spreading::Dispatcher& dispatcher = At(1).dispatcher();
  const base::Handle handlers[] = {dispatcher.Register<wire::LeadershipMessage>(kMyChannel, note_in(handled)),
                                   dispatcher.Register<wire::StateInfo>("", note_in(handled)),
                                   dispatcher.Register<wire::StateRequest>(kMyChannel, note_in(handled)),
                                   dispatcher.Register<wire::PrivateDataRequest>(kMyChannel, note_in(handled))};
  AcceptedMessages state_infos = At(1).Accept(
      "state infos", [](const comm::ReceivedMessage& got) { return got.message().As<wire::StateInfo>() != nullptr; });
  state_infos.ReceiveAll(note_in(accepted));
  const AcceptedMessages full = At(1).Accept("never read", nullptr, 1);
  EXPECT_TRUE(At(0).Gossip(wire::NewMessage(wire::LeadershipMessage{At(0).Self().pki_id, {1, 1}, true}, kMyChannel)));
  RunFor(50ms);
  Send(0, 1, wire::NewMessage(wire::StateRequest{}, kMyChannel));
  Send(0, 1, wire::NewMessage(wire::PrivateDataRequest{}, kMyChannel));
  Send(0, 1, wire::NewMessage(wire::Empty{}));
  PublishChaincode(0);
  EXPECT_EQ(handled, "leadership_msg state_request privateReq ");
  EXPECT_EQ(accepted, "state_info ");
  EXPECT_EQ(Count(1, "gossip_channel_undelivered", {{"type", "leadership_msg"}}), 0U);
  EXPECT_EQ(Count(1, "gossip_channel_undelivered", {{"type", "state_info"}}), 1U);
  EXPECT_GT(Count(1, "gossip_comm_bytes_sent", {{"type", "data_dig"}}), 0U) << "identities are pulled";
  for (const auto& [name, value] : network_->peer(1).host().metrics().Snapshot()) {
    EXPECT_TRUE(!name.starts_with("gossip_channel_refused") || name.contains("not_eligible") || value == 0) << name;
  }
}

TEST_F(ServiceRulesTest, CriteriaChooseThePeersAndDemandTheirAcknowledgements) {
  Start({.peers = {3}});
  AddOutsider();
  const base::Handle handler = At(1).dispatcher().Register<wire::PrivateDataRequest>(
      kMyChannel, [](const comm::ReceivedMessagePtr& message) { message->Ack(""); });
  const auto send = [&](const SendCriteria& criteria) {
    std::string outcome;
    const base::Handle pending =
        At(0).SendByCriteria(wire::NewMessage(wire::PrivateDataRequest{}, kMyChannel), criteria,
                             [&](const auto& result) { outcome = result ? "ok" : result.error().message; });
    RunFor(200ms);
    return outcome;
  };
  const auto is_first = [&](const spreading::Peer& peer) { return peer.pki_id == At(1).Self().pki_id; };
  EXPECT_EQ(send({100ms, 1, 3, is_first, kMyChannel}), "ok");
  EXPECT_EQ(send({100ms, 2, 3, is_first, kMyChannel}), "2 peers must acknowledge and only 1 can be asked");
  EXPECT_EQ(send({100ms, 3, 3, nullptr, kMyChannel}), "3 peers must acknowledge and only 2 can be asked");
  EXPECT_TRUE(send({100ms, 2, 3, nullptr, kMyChannel}).starts_with("1 of 2 peers acknowledged"));
}

TEST_F(ServiceRulesTest, APeerOutsideTheChannelGetsNoBlocksAndRelaysUntilItJoins) {
  Start({.peers = {1}});
  AddOutsider();
  AddOutsider();
  network_->peer(1).Join(kMyChannel, network_->join());
  RunFor(5s);
  EXPECT_TRUE(At(2).PeersOfChannel(kMyChannel).empty());
  network_->PublishAt(0);
  PublishChaincode(0);
  EXPECT_EQ(Pushes(0, "data_msg"), 1U);
  const auto repeat = [&] {
    At(0).comm().Send(At(0).SelfChannelInfo(kMyChannel).value(), {At(2).Self().remote()});
    RunFor(5ms);
  };
  const std::uint64_t duplicates = Count(2, "gossip_channel_relay_duplicates");
  repeat();
  EXPECT_EQ(Count(2, "gossip_channel_relay_duplicates"), duplicates + 1);
  EXPECT_TRUE(At(2).JoinChannel(kMyChannel, network_->join()));
  repeat();
  EXPECT_TRUE(At(2).FindChannel(kMyChannel)->IsEligible(At(0).Self().pki_id));
  At(2).UpdateLedgerHeight(kMyChannel, 2);
  EXPECT_FALSE(At(2).FindChannel(kMyChannel)->blocks().Wants(EncodeBlockId(1)));
}

TEST_F(ServiceRulesTest, AChannelThatIsJoinedAgainStays) {
  Start({.peers = {2}});
  At(0).LeaveChannel(kMyChannel);
  RunFor(5s);
  EXPECT_TRUE(At(1).PeersOfChannel(kMyChannel).empty());
  for (int i = 0; i < 2; ++i) network_->peer(0).Join(kMyChannel, network_->join());
  Send(1, 0, wire::NewMessage(wire::StateInfoPullRequest{base::Bytes(std::string(32, 'x'))}));
  RunFor(40s);
  EXPECT_TRUE(network_->ChannelViewsComplete());
  network_->peer(1).Stop();
  RunFor(40s);
  EXPECT_EQ(
      network_->peer(0).host().metrics().Snapshot().at("gossip_membership_total_peers_known{channel=\"mychannel\"}"),
      0);
}

TEST_F(ServiceRulesTest, AChannelIsDroppedFortySecondsAfterLeavingWithTheIdentitiesThatAreNoLongerValid) {
  Start({.peers = {2}});
  At(0).LeaveChannel(kMyChannel);
  RunFor(39900ms);
  At(0).LeaveChannel(kMyChannel);
  network_->authority().Revoke(network_->peer(1).identity());
  EXPECT_EQ(At(0).Channels().size(), 1U);
  RunFor(200ms);
  EXPECT_EQ(At(0).Channels().size(), 0U);
  EXPECT_EQ(At(0).identities().OrganizationOf(At(1).Self().pki_id), "");
  EXPECT_TRUE(At(0).JoinChannel(kMyChannel, network_->join()));
  AddOutsider();
  Send(2, 0, wire::NewMessage(wire::StateInfoPullRequest{base::Bytes(std::string(32, 'x'))}));
  EXPECT_GT(Count(0, "gossip_channel_refused", {{"type", "state_info_pull_req"}, {"reason", "channel_not_joined"}}),
            0U);
}

TEST_F(ServiceRulesTest, AnchorPeersAreContactedOnlyWhileTheOrganisationIsInTheChannel) {
  const auto meets_after = [&](const std::function<void()>& change) {
    network_.emplace(1, simulation::GossipNetworkOptions{.peers = {1, 1}});
    network_->peer(0).Start();
    At(0).JoinChannel(kMyChannel, network_->join());
    RunFor(1s);
    change();
    network_->peer(1).Start();
    return network_->RunUntil([&] { return !At(0).Peers().empty(); }, 15s);
  };
  EXPECT_TRUE(meets_after([&] { At(0).JoinChannel(kMyChannel, {9, {}, {}}); })) << "this configuration is ignored";
  EXPECT_FALSE(meets_after([&] { At(0).JoinChannel(kMyChannel, {9, {kOrg2}, network_->join().anchor_peers}); }));
  EXPECT_FALSE(meets_after([&] { At(0).LeaveChannel(kMyChannel); }));
}

TEST_F(ServiceRulesTest, AHiddenPeerTellsOnlyItsOrganisationOfAFormerChannel) {
  std::string stored;
  GossipConfig config;
  config.stored_channels = "former\n";
  config.store_channels = [&](const std::string& text) { stored = text; };
  const auto answers = [&](std::size_t asking, std::size_t asked) {
    const base::Labels labels{{"type", "state_info_pull_req"}, {"reason", "channel_not_joined"}};
    const std::uint64_t before = Count(asked, "gossip_channel_refused", labels);
    const auto mac = base::Bytes::Copy(msp::ChannelMac(At(asking).Self().pki_id, "former").view());
    Send(asking, asked, wire::NewMessage(wire::StateInfoPullRequest{mac}));
    return Count(asked, "gossip_channel_refused", labels) == before;
  };
  Start({.peers = {2, 1}, .hidden = {1}, .gossip = config}, 2s);
  EXPECT_EQ(stored, "former\nmychannel\n");
  EXPECT_TRUE(answers(2, 0));
  EXPECT_TRUE(answers(0, 1));
  EXPECT_FALSE(answers(2, 1));
  config.models_fabric = true;
  Start({.peers = {2}, .gossip = config}, 2s);
  EXPECT_FALSE(answers(0, 1));
}

TEST_F(ServiceRulesTest, OnlyAPeerThatPushesAlongTreesAndRepairsHasTheMark) {
  std::vector<GossipConfig> configs(6);
  configs[1].channel.announces_blocks = false;
  configs[2].router.push = spreading::PushKind::kRandom;
  configs[3].emitter.propagate_iterations = 0;
  configs[4].channel.repair_attempts = 0;
  configs[5].models_fabric = true;
  for (std::size_t i = 0; i < configs.size(); ++i) {
    Start({.peers = {1}, .gossip = configs[i]}, 10ms);
    EXPECT_EQ(wire::DecodeMessage(At(0).SelfChannelInfo(kMyChannel).value().payload())->nonce != 0, i == 0) << i;
  }
}

TEST_F(ServiceRulesTest, ALongAliveIntervalIsShortenedIfHeartbeatsAreScheduled) {
  std::vector<GossipConfig> configs(2);
  configs[1].membership.is_scheduled = false;
  for (std::size_t i = 0; i < configs.size(); ++i) {
    configs[i].membership.alive_interval = 1min;
    configs[i].membership.alive_expiration = 5min;
    Start({.peers = {2}, .channel = "", .gossip = configs[i]}, 30s);
    EXPECT_EQ(Pushes(0, "alive_msg") >= 5, i == 0) << i;
  }
}

// A sender that uses both trees pushes to all four other peers itself. A message that takes a single tree can reach the
// fourth peer indirectly.
TEST_F(ServiceRulesTest, MessagesTakeASingleTreeOnlyIfPullMakesUpForALoss) {
  const struct {
    base::Duration alive_expiration, state_info_interval;
    std::size_t state_info_peers;
    bool is_single;
  } cases[] = {{23500ms, 10s, 3, true}, {23s, 11s, 3, false}, {7s, 4s, 0, false}};
  for (const auto& row : cases) {
    GossipConfig config;
    config.membership.alive_expiration = row.alive_expiration;
    config.channel.request_state_info_interval = row.state_info_interval;
    config.channel.state_info_peers = row.state_info_peers;
    Start({.peers = {5}, .gossip = config}, 16s);
    int alive_messages = 0;
    bool has_waited = false;
    std::map<wire::PkiId, base::SteadyTime> sent;
    const auto observe = [&](const comm::ReceivedMessagePtr& got) {
      const auto* alive = got->message().As<wire::AliveMessage>();
      if (alive == nullptr) return;
      const wire::PkiId& author = alive->membership.pki_id;
      const base::SteadyTime now = network_->scheduler().Now();
      if (author == got->connection().pki_id) {
        ++alive_messages;
        sent[author] = now;
      }
      has_waited |= sent.contains(author) && now - sent[author] > 50ms;
    };
    std::vector<AcceptedMessages> subscriptions;
    for (std::size_t peer = 0; peer < 5; ++peer) {
      subscriptions.push_back(At(peer).AcceptUnvalidated("test", [](const comm::ReceivedMessage&) { return true; }));
      subscriptions.back().ReceiveAll(observe);
    }
    const std::uint64_t before = Pushes(0, "state_info");
    for (int i = 0; i < 5; ++i) PublishChaincode(0);
    RunFor(4750ms);
    EXPECT_EQ(Pushes(0, "state_info") - before < 20, row.is_single);
    EXPECT_EQ(alive_messages < 20, row.is_single) << alive_messages;
    EXPECT_EQ(has_waited, row.is_single) << "alive messages wait for others at the top of a shared tree";
  }
}

TEST_F(ServiceRulesTest, RoundsBecomeQuietExceptInAModelOfFabric) {
  const auto request_bytes = [&](bool models_fabric) {
    GossipConfig config;
    config.models_fabric = models_fabric;
    Start({.peers = {4}, .gossip = config}, 24s);
    const base::Labels labels{{"type", "state_info_pull_req"}};
    const std::uint64_t before = Count(0, "gossip_comm_bytes_sent", labels);
    RunFor(4s);
    return Count(0, "gossip_comm_bytes_sent", labels) - before;
  };
  const std::uint64_t plain =
      wire::UnsignedEnvelope(wire::NewMessage(wire::StateInfoPullRequest{base::Bytes(std::string(32, 'm'))}))
          .encoded()
          .size();
  EXPECT_EQ(request_bytes(true), 3 * plain);
  // A summary of four state infos makes a request longer by more than half, so this is one request.
  const std::uint64_t quiet = request_bytes(false);
  EXPECT_GT(2 * quiet, 3 * plain);
  EXPECT_LT(quiet, 3 * plain);
}

TEST_F(ServiceRulesTest, EachOfFourForeignMembersGetsEverySecondHeartbeat) {
  for (const bool is_scheduled : {true, false}) {
    GossipConfig config;
    config.membership.is_scheduled = is_scheduled;
    Start({.peers = {1, 4}, .gossip = config}, 16s);
    const std::uint64_t before = Pushes(0, "alive_msg");
    RunFor(10s);
    EXPECT_EQ(Pushes(0, "alive_msg") - before, is_scheduled ? 4U : 6U);
  }
}

TEST_F(ServiceRulesTest, ReconfiguringEvictsOrganisationsAndRevokedPeers) {
  Start({.peers = {2, 1}});
  ASSERT_EQ(At(0).PeersOfChannel(kMyChannel).size(), 2U);
  network_->authority().Revoke(network_->peer(1).identity());
  ReconfigureGossip(At(0), kMyChannel, {9, {kOrg1}, {}});
  RunFor(50ms);
  EXPECT_EQ(At(0).identities().OrganizationOf(At(1).Self().pki_id), "");
  const std::uint64_t before = Pushes(0, "state_info");
  PublishChaincode(0);
  EXPECT_EQ(Pushes(0, "state_info"), before);
}

TEST_F(ServiceRulesTest, AConfigurationBlockGivesTheAnchorPeersAndTlsAuthorities) {
  std::string block = testing::ReadFixture("mychannel.genesis.block");
  block.replace(block.find("127.0.0.1\x10\xab\xd3"), 9, "fd00::1:2");  // The field with port 27051 follows the host.
  const msp::ChannelConfigPtr config = msp::ChannelConfig::FromBlock(block).value();
  const JoinMessage join = JoinMessageOf(*config);
  EXPECT_EQ(join.organizations, (std::vector<std::string>{kOrg1, kOrg2}));
  EXPECT_EQ(join.anchor_peers.at(0).endpoint, "[fd00::1:2]:27051");
  EXPECT_EQ(join.anchor_peers.at(1).endpoint, "127.0.0.1:28051");
  EXPECT_EQ(join.anchor_peers.at(0).organization, kOrg1);
  EXPECT_EQ(join.anchor_peers.at(1).organization, kOrg2);
  std::size_t authorities = 0;
  base::Result<void> result;
  const SetTlsAuthorities set = [&](const std::vector<std::string>& texts) {
    authorities += texts.size();
    return result;
  };
  EXPECT_FALSE(TrustConfig("other", config, set, nullptr));
  EXPECT_TRUE(TrustConfig(kMyChannel, config, set, nullptr));
  EXPECT_EQ(authorities, 2U);
  result = base::Fail(base::ErrorCode::kInvalid, "refused");
  EXPECT_FALSE(TrustConfig(kMyChannel, config, set, nullptr));
}

}  // namespace
}  // namespace grapevine::channel
