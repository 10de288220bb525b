// What a channel's state infos say, and which peers it tells and asks (docs/protocol/dissemination.md#state-info).
#include <set>

#include "channel/played_peers.h"
#include "crypto/hash.h"

namespace grapevine::channel {
namespace {

class StateInfoRulesTest : public PlayedPeersTest {
 protected:
  struct Round {
    int asked = 0;
    int told = 0;
  };

  // Joins again and publishes a height. Requests are periodic from now on.
  void JoinWithRounds() {
    config_.request_state_info_interval = 4s;
    Join();
    state_infos().SetChaincodes({});
    RunFor(20ms);
    CountNews("");
  }
  Round NextRound() {
    RunFor(4s);
    Round round;
    for (PlayedPeer& peer : peers_) {
      const std::string news = peer.News();
      round.asked += news.contains("state_info_pull_req") ? 1 : 0;
      round.told += news.contains("state_snapshot") ? 1 : 0;
      EXPECT_FALSE(news.contains("req, state_info_pull_req")) << "a peer is asked once in a round";
    }
    return round;
  }
  std::string OwnChaincodesAfter(base::Duration time) {
    RunFor(time);
    const wire::Message own = OwnMessage();
    std::string names;
    for (const wire::Chaincode& chaincode : own.As<wire::StateInfo>()->properties->chaincodes) names += chaincode.name;
    return names;
  }
  bool HasOwnRole(std::uint8_t role) { return HasRole(state_infos().Find(node_.pki_id()), role); }
  wire::Envelope Ask(const PlayedPeer& peer, std::uint64_t nonce = 0) {
    wire::Message request = wire::DecodeMessage(PullRequestBy(peer.id).payload()).value();
    request.nonce = nonce;
    answers_.clear();
    Receive(peer, wire::UnsignedEnvelope(request));
    return answers_.at(0);
  }
};

TEST_F(StateInfoRulesTest, TheMarksFollowTheSettings) {
  const struct {
    bool announces, transfers;
    std::uint64_t nonce;
    bool is_sponsor;
  } cases[] = {{true, false, kTreesMark, true}, {true, true, kTransferMark, true}, {false, true, 0, false}};
  for (const auto& row : cases) {
    config_.announces_blocks = row.announces;
    config_.has_state_transfer = row.transfers;
    JoinWithRounds();
    EXPECT_EQ(OwnMessage().nonce, row.nonce);
    EXPECT_EQ(NonceOf(state_infos().Find(node_.pki_id())), row.nonce);
    EXPECT_EQ(HasOwnRole(kSponsorRole), row.is_sponsor);
    EXPECT_EQ(blocks().is_sponsor(), row.is_sponsor);
  }
  config_.is_scheduled = false;
  JoinWithRounds();
  Meet();
  Meet({.latency = kFarLatency});
  RunFor(9s);
  EXPECT_EQ(OwnMessage().nonce, 0U);
  EXPECT_TRUE(state_infos().own_state_info()->payload() == wire::EncodeMessage(OwnMessage())) << "it adds no field";
}

TEST_F(StateInfoRulesTest, ARoleIsPublishedWhenItChanges) {
  Meet();
  EXPECT_FALSE(HasOwnRole(kSponsorRole)) << "nothing is published yet";
  for (const bool has_role : {true, false}) {
    const std::size_t before = node_.crypto.signatures;
    for (int i = 0; i < 2; ++i) {
      state_infos().SetRole(kStandbyRole, has_role);
      RunFor(5s);
    }
    EXPECT_EQ(node_.crypto.signatures, before + 1);
    EXPECT_EQ(HasOwnRole(kStandbyRole), has_role);
    EXPECT_TRUE(HasOwnRole(kSponsorRole));
  }
}

TEST_F(StateInfoRulesTest, AWithdrawnPeerAnnouncesOnlyTheMarkUntilItLeaves) {
  Meet();
  state_infos().SetChaincodes({{.name = "basic"}});
  EXPECT_EQ(OwnChaincodesAfter(1ms), "basic");
  const wire::PeerTime first = OwnMessage().As<wire::StateInfo>()->timestamp;
  state_infos().SetChaincodes({{.name = "basic"}, {.name = "_withdrawn"}});
  EXPECT_EQ(OwnChaincodesAfter(1ms), "_withdrawn");
  EXPECT_TRUE(OwnMessage().As<wire::StateInfo>()->timestamp > first);
  channel_->Leave();
  EXPECT_EQ(OwnChaincodesAfter(5s), "basic");
}

TEST_F(StateInfoRulesTest, ChaincodesThatChangeDuringAFailingSignatureArePublishedWithoutAudience) {
  node_.crypto.failing_signatures = 1;
  Join();
  state_infos().SetChaincodes({{.name = "basic"}});
  RunFor(5s);
  EXPECT_EQ(state_infos().size(), 1U);
  node_.crypto.failing_signatures = 1;
  state_infos().SetChaincodes({{.name = "other"}});
  EXPECT_EQ(OwnChaincodesAfter(5s), "other");
}

TEST_F(StateInfoRulesTest, OnlyAConfigurationThatReadmitsTheOrganisationPublishesAgain) {
  Meet();
  const auto signatures_after = [&](const std::vector<std::string>& organizations) {
    const std::size_t before = node_.crypto.signatures;
    channel_->Configure({2, organizations, {}});
    RunFor(5s);
    return node_.crypto.signatures - before;
  };
  EXPECT_EQ(signatures_after({kOrg1}), 0U);
  EXPECT_EQ(signatures_after({kOrg2}), 0U);
  EXPECT_EQ(signatures_after({kOrg1}), 1U);
  state_infos().SetLedgerHeight(2);
  EXPECT_EQ(signatures_after({kOrg2}), 0U);
}

TEST_F(StateInfoRulesTest, MembersAreToldDirectlyOnlyInAConsortium) {
  const auto told = [&] {
    JoinWithRounds();
    return NextRound().told;
  };
  MeetMany(3);
  MeetMany(3, {.organization = kOrg2});
  Meet({.organization = kOrg3, .has_joined = false});
  EXPECT_EQ(told(), 0);
  Meet({.organization = kOrg2});
  EXPECT_EQ(told(), 7) << "the foreign members outnumber the local ones";
  Meet();
  EXPECT_EQ(told(), 4);
  config_.is_scheduled = false;
  EXPECT_EQ(told(), 0);
  config_.is_scheduled = true;
  config_.state_info_peers = 0;
  EXPECT_EQ(told(), 0);
  config_.state_info_peers = 3;
  node_.peers.self.external_endpoint.clear();
  EXPECT_EQ(told(), 0) << "a hidden peer stays unknown";
}

TEST_F(StateInfoRulesTest, TheScheduledMemberReplacesARandomOneButNotTheOnlyOne) {
  MeetMany(6, {.organization = kOrg2});
  for (const auto& [peers, expected] : {std::pair{3U, 3}, {1U, 2}}) {
    config_.request_state_info_interval = 4s;
    config_.state_info_peers = peers;
    Join();
    int most = 0;
    for (int round = 0; round < 12; ++round) most = std::max(most, NextRound().asked);
    EXPECT_EQ(most, expected);
  }
}

TEST_F(StateInfoRulesTest, AForeignPeerWithTheSameSnapshotGetsAnEmptyOne) {
  PlayedPeer& sibling = Meet();
  PlayedPeer& foreign = Meet({.organization = kOrg2});
  for (const bool is_scheduled : {true, false}) {
    config_.is_scheduled = is_scheduled;
    JoinWithRounds();
    ASSERT_EQ(NextRound().asked, 2);
    const std::uint64_t digest = base::FirstWord(crypto::Sha256(Ask(foreign).encoded()).view());
    EXPECT_EQ(foreign.last.nonce, is_scheduled ? digest : 0);
    EXPECT_EQ(sibling.last.nonce, 0U);
    EXPECT_EQ(Named(Ask(foreign, digest)).size(), is_scheduled ? 0U : 3U);
    EXPECT_EQ(Named(Ask(sibling, digest)).size(), 3U);
    Advertise(foreign, 2);
    EXPECT_EQ(Named(Ask(foreign, digest)).size(), 3U);
  }
}

TEST_F(StateInfoRulesTest, ACachedAnswerIsNeitherStaleNorInAnotherRequestersOrder) {
  const PlayedPeer& sibling = Meet();
  const PlayedPeer& fabric = Meet({.nonce = 0});
  MeetMany(3, {.organization = kOrg2});
  JoinWithRounds();
  EXPECT_FALSE(std::ranges::is_sorted(Named(Ask(fabric))));
  EXPECT_TRUE(std::ranges::is_sorted(Named(Ask(sibling))));
  const wire::Envelope newer = SnapshotOf({StateInfoOf(fabric.id, {2, 1}, 1)});
  Receive(sibling, newer);
  EXPECT_EQ(state_infos().Find(fabric.pki_id())->timestamp.incarnation, 2U);
  EXPECT_EQ(Named(Ask(sibling)).size(), 6U);
  EXPECT_EQ(Named(Ask(peers_[2])).size(), 6U);
  node_.peers.Forget(fabric.pki_id());
  RunFor(1s);
  EXPECT_EQ(Named(Ask(peers_[2])).size(), 5U);
  const wire::Envelope forgotten = state_infos().Find(fabric.pki_id())->state_info;
  state_infos().ForgetUnknownPeers();
  EXPECT_EQ(Named(Ask(sibling)).size(), 5U);
  node_.peers.Add(fabric.peers.self);
  Receive(sibling, SnapshotOf({forgotten}));
  EXPECT_TRUE(channel_->IsEligible(fabric.pki_id()));
}

TEST_F(StateInfoRulesTest, APeerThatKnowsNoMemberAsksAFarOneAtOnceButOnceInARound) {
  const auto asked = [&] {
    CountNews("");
    channel_->MembershipChanged();
    RunFor(30ms);
    return CountNews("state_info_pull_req");
  };
  PlayedPeer& near = Meet({.has_joined = false});
  Meet({.organization = kOrg3, .has_joined = false, .latency = kFarLatency});
  EXPECT_EQ(asked(), 0);
  MeetMany(2, {.has_joined = false, .latency = kFarLatency});
  JoinWithRounds();
  ASSERT_TRUE(world_.scheduler().RunUntil([&] { return !near.News().empty(); }, 5s));
  RunFor(1s);
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(asked(), 1);
    EXPECT_EQ(asked(), 0);
    RunFor(4s);
  }
  Advertise(near, 1);
  EXPECT_EQ(asked(), 0);
  config_.state_info_peers = 0;
  Join();
  EXPECT_EQ(asked(), 0);
}

TEST_F(StateInfoRulesTest, TheGaugeFollowsEveryChangeOfTheMembers) {
  const auto known = [&] {
    RunFor(6s);
    return Metric("gossip_membership_total_peers_known");
  };
  EXPECT_EQ(known(), 0);
  MeetMany(2);
  EXPECT_EQ(known(), 2);
  authority_.Revoke(peers_[0].id.identity);
  authority_.Revoke(Meet({.has_joined = false}).id.identity);
  node_.mapper.Suspect([](const auto&) { return true; }, [] {});
  EXPECT_EQ(known(), 1);
  EXPECT_EQ(node_.host.metrics().CounterValue("gossip_channel_state_infos_removed", {{"reason", "identity"}}), 1U);
  channel_->Leave();
  EXPECT_EQ(known(), 0);
  Join();
  EXPECT_EQ(known(), 1);
  channel_.reset();
  EXPECT_EQ(known(), 0);
}

TEST_F(StateInfoRulesTest, ANewChannelShowsFabricsPrivateDataMetrics) {
  EXPECT_TRUE(node_.host.metrics().histograms().contains("gossip_privdata_pull_duration"));
}

TEST_F(StateInfoRulesTest, ChannelsPublishAtDifferentMomentsAndSignOneStateInfoAtATime) {
  Meet({.has_joined = false});
  std::set<base::Duration> phases;
  for (int i = 0; i < 3; ++i) {
    Join();
    state_infos().SetLedgerHeight(2);
    ASSERT_TRUE(world_.scheduler().RunUntil([&] { return state_infos().size() == 1; }, 5s));
    phases.insert(world_.scheduler().Now().time_since_epoch() % 4s);
  }
  EXPECT_EQ(phases.size(), 3U);
  const std::size_t before = node_.crypto.signatures;
  for (const char* name : {"a", "b", "c"}) state_infos().SetChaincodes({{.name = name}});
  EXPECT_EQ(OwnChaincodesAfter(10ms), "c");
  EXPECT_EQ(node_.crypto.signatures, before + 2);
}

using StateInfoBoundsTest = StateInfoTest;

TEST_F(StateInfoBoundsTest, OnlyAnotherMembersValidStateInfoIsReported) {
  const OtherPeer peer = AddPeer("peer", kOrg1);
  exchange_->HandlePullRequest(From(peer, PullRequestBy(peer)));
  EXPECT_TRUE(answers_.empty());
  PushAndWait(peer, Forge(StateInfoOf(peer, {1, 1})));
  EXPECT_TRUE(added_.empty());
  exchange_->SetChaincodes({});
  PushAndWait(peer, LeftStateInfoOf(peer, {1, 1}));
  EXPECT_FALSE(exchange_->own_state_info()) << "nothing is signed before the start";
  exchange_->Start();
  RunFor(10ms);
  EXPECT_TRUE(heights_.empty());
  PushAndWait(peer, StateInfoOf(peer, {1, 2}));
  EXPECT_EQ(exchange_->Members().at(0).peer.endpoint, "peer:7051");
}

TEST_F(StateInfoBoundsTest, ALargestStateInfoIsAccepted) {
  const OtherPeer peer = AddPeer("peer", kOrg1);
  wire::StateInfo info = Content(peer, {1, 1});
  info.properties->chaincodes = {{.name = "basic"}};
  const wire::Envelope envelope = Sign(peer, wire::NewMessage(info));
  Create({.pull = {}, .max_chaincodes = 1, .max_state_info_bytes = envelope.encoded().size()});
  PushAndWait(peer, envelope);
  EXPECT_TRUE(exchange_->IsEligible(peer.pki_id));
}

TEST_F(StateInfoBoundsTest, VerificationsAreBoundedForSnapshotsAndConfigurations) {
  Create({.pull = {}, .snapshot_slice = 1, .max_snapshot_verifications = 2});
  std::vector<wire::Envelope> elements;
  for (const char* name : {"a", "b", "c", "d", "e"}) elements.push_back(StateInfoOf(AddPeer(name, kOrg1), {1, 1}));
  const OtherPeer sender = AddPeer("sender", kOrg1);
  Snapshot(sender, {elements[0]});
  Snapshot(sender, elements);
  EXPECT_EQ(node_.Refused("state_snapshot", "busy"), 1U);
  RunFor(10ms);
  Snapshot(sender, elements);
  RunFor(10ms);
  EXPECT_EQ(exchange_->size(), 5U);
  authority_.SetReaders(kMyChannel, {kOrg2});
  exchange_->SetOrganizations({kOrg1, kOrg2});
  EXPECT_EQ(node_.crypto.verifying, 2U);
  node_.peers.alive.clear();
  exchange_->ForgetUnknownPeers();
  RunFor(10ms);
  EXPECT_EQ(node_.crypto.verifications, 7U) << "forgotten peers are not verified again";
}

TEST_F(StateInfoBoundsTest, AHeightFromBeforeTheStartIsPublishedThoughTheFirstSignatureFails) {
  AddPeer("peer", kOrg1);
  for (const std::size_t failures : {0U, 1U}) {
    Create({});
    node_.emitted.clear();
    node_.crypto.failing_signatures = failures;
    exchange_->SetLedgerHeight(5);
    exchange_->Start();
    RunFor(5s);
    EXPECT_EQ(Published().size(), 1U);
  }
}

}  // namespace
}  // namespace grapevine::channel
