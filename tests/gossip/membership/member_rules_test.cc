// The rules of docs/protocol/membership.md that a whole network would hide, and what the log says.
#include "membership/discovery_fixture.h"
#include "support/kept_log.h"

namespace grapevine::membership {
namespace {

class MemberRulesTest : public DiscoveryFixture {
 protected:
  ~MemberRulesTest() override { nodes_.clear(); }  // They write to log_.

  // Starts a node whose external endpoint is outside:1.
  DiscoveryNode& Begin(MembershipConfig config = {}) {
    const std::string name = "node" + std::to_string(nodes_.size());
    config.external_endpoint = "outside:1";
    log_.lines.clear();
    node_ = &MakeNode(world_.AddHost(name, {.costs = {}, .tls = {}, .log = &log_}), authority_.Issue(kOrg1, name),
                      std::move(config));
    return *node_;
  }

  // Returns an alive message that is `age` old by its own timestamp.
  wire::Envelope AliveOf(const std::string& name, const char* organization = kOrg1, base::Duration age = 0s) {
    return sibling_.AliveOf(authority_.Issue(organization, name),
                            {.time = {StartedAgo(*node_, age), 0}, .external = name + ":7051", .embed_identity = true});
  }
  std::vector<wire::Envelope> AliveOfMany(std::size_t count, const char* organization = kOrg1) {
    std::vector<wire::Envelope> all;
    while (all.size() < count) all.push_back(AliveOf("absent" + std::to_string(all.size()), organization));
    return all;
  }
  void Relay(const wire::Envelope& message, base::Duration wait = 100ms) {
    sibling_.Send(*node_, message);
    Run(wait);
  }
  // Hands a message of the sibling to the node, and runs no event.
  void Hand(const wire::Envelope& message) {
    auto connection = std::make_shared<comm::ConnectionInfo>();
    connection->pki_id = sibling_.pki_id();
    node_->discovery.Handle(
        std::make_shared<comm::ReceivedMessage>(message, *wire::DecodeMessage(message.payload()), connection, nullptr),
        nullptr);
  }
  std::uint64_t Results(const std::string& metric, const char* result) const {
    return node_->Counter("gossip_membership_" + metric, {{"result", result}});
  }

  testing::KeptLog log_;
  Stranger& sibling_ = AddStranger("sibling");
  DiscoveryNode* node_ = nullptr;
};

TEST_F(MemberRulesTest, AMessageWithThisPeersKeyIsLoggedOnlyIfItShowsAFault) {
  constexpr std::uint64_t kThisStart = std::uint64_t{1} << 62U;
  struct Row {
    std::uint64_t incarnation;
    const char *external, *internal, *logged;
  };
  const Row rows[] = {
      {kThisStart - 1, "", "", ""},
      {kThisStart - 1, "outside:1", "inside:1", ""},
      {kThisStart - 1, "moved:1", "", ""},
      {kThisStart - 1, "twin:1", "", "gives the endpoint"},
      {kThisStart - 1, "", "twin:1", "gives the endpoint"},
      {kThisStart, "earlier:1", "", ""},
      {kThisStart + 1, "", "", "the clock was set back"},
      {UINT64_MAX, "", "", "until it has a new key"},
  };
  for (const Row& row : rows) {
    SCOPED_TRACE(&row - rows);
    DiscoveryNode& node = Begin({.endpoint = "inside:1", .last_incarnation = kThisStart - 1});
    node.discovery.UpdateExternalEndpoint("moved:1");
    Relay(sibling_.AliveOf(node.mapper.own_identity(), {{row.incarnation, 1}, row.external, row.internal}));
    EXPECT_EQ(log_.With(row.logged).size(), *row.logged == '\0' ? 0U : 1U);
    EXPECT_EQ(log_.With("discovery: "), log_.lines);
    EXPECT_EQ(node.discovery.incarnation(), row.incarnation == kThisStart + 1 ? kThisStart + 2 : kThisStart);
  }
}

TEST_F(MemberRulesTest, TheIncarnationGrowsEvenIfTheClockStandsStill) {
  const std::uint64_t last = Begin().discovery.incarnation();
  EXPECT_GT(Begin({.last_incarnation = last}).discovery.incarnation(), last);
}

TEST_F(MemberRulesTest, TheBoundsOfAgeAndSizeAreSettings) {
  Begin();
  DiscoveryNode& node = Begin({.freshness_bound = 1min, .max_alive_bytes = AliveOf("a").encoded().size()});
  Relay(Stranger::Response({AliveOf("a", kOrg1, 59s), AliveOf("b", kOrg1, 61s), AliveOf("long")}));
  EXPECT_EQ(node.discovery.sizes().alive, 1U);
  EXPECT_EQ(node.discovery.sizes().dead, 1U);
}

TEST_F(MemberRulesTest, NothingBeginsBeforeStartAndASecondStartDoesNothing) {
  AddNode("known");
  DiscoveryNode node(world_.AddHost("node"), authority_, authority_.Issue(kOrg1, "node"),
                     {.endpoint = "node:7051", .bootstrap = {"known:7051"}});
  for (const std::uint64_t contacts : {0U, 1U, 1U}) {
    Run(100ms);
    EXPECT_EQ(node.Counter("gossip_membership_connects", {{"result", "ok"}}), contacts);
    node.discovery.Start();
  }
}

TEST_F(MemberRulesTest, ARefusedOwnIdentityIsTriedAgain) {
  MakeNode(world_.AddHost("node", {.costs = {}, .tls = {}, .log = &log_}), authority_.IssueByUnknownCa(kOrg1, "node"));
  Run(11s);
  EXPECT_EQ(log_.With("so no peer is contacted").size(), 3U);
}

TEST_F(MemberRulesTest, WithoutTheScheduleAPeerAsksAndForwardsAsFabricDoes) {
  DiscoveryNode& node = Begin({.expiration_factor = 2, .sync_peers = 1, .is_scheduled = false});
  Stranger& foreign = AddStranger("foreign", kOrg2);
  Relay(Stranger::Response({AliveOf("absent", kOrg2)}));
  Relay(sibling_.AliveOf(authority_.Issue(kOrg2, "unknown"), {.time = {1, 1}, .external = "unknown:1"}));
  for (int i = 0; i < 8; ++i) {
    foreign.Send(node, AliveOf("foreign", kOrg2));
    Run(5s);
  }
  Run(1min);
  EXPECT_EQ(std::ranges::count(node.emissions, foreign.pki_id(), &spreading::Emission::originator), 8);
  EXPECT_EQ(node.Counter("gossip_membership_heartbeats"), foreign.Received<wire::AliveMessage>().size());
  EXPECT_EQ(foreign.Received<wire::MembershipRequest>().at(0)->message().nonce, kFreshAnswerNonce);
  EXPECT_EQ(node.discovery.sizes().tombstones, 2U);
  EXPECT_EQ(Results("hints", "failed"), 0U);
}

TEST_F(MemberRulesTest, OnlyDirectForeignHeartbeatsInAConsortiumAreLeftToTheirAuthor) {
  Stranger& foreign = AddStranger("foreign", kOrg2);
  Stranger& relayed = AddStranger("relayed", kOrg2);
  for (const bool is_consortium : {false, true}) {
    DiscoveryNode& node = Begin({.sync_peers = is_consortium ? 1U : 3U});
    for (int i = 0; i < 8; ++i) {
      node.emissions.clear();
      foreign.Send(node, AliveOf("foreign", kOrg2));
      foreign.Send(node, AliveOf("relayed", kOrg2));
      Relay(AliveOf("sibling"), 2s);
    }
    Relay(Stranger::Response({AliveOf("sibling")}), 2s);
    const auto forwarded = [&](const Stranger& author) {
      return std::ranges::count(node.emissions, author.pki_id(), &spreading::Emission::originator);
    };
    EXPECT_EQ(forwarded(foreign), is_consortium ? 0 : 1);
    EXPECT_EQ(forwarded(relayed), 1);
    EXPECT_EQ(forwarded(sibling_), 2);
  }
}

TEST_F(MemberRulesTest, OnlyAnUnknownLivingAuthorBecomesAHint) {
  DiscoveryNode& node = Begin({.sync_peers = 0});
  Relay(AliveOf("absent", kOrg2), 6s);
  const auto unknown = [&](const std::string& name) {
    return sibling_.AliveOf(authority_.Issue(kOrg2, name),
                            {.time = {StartedAgo(node, 0s), 1}, .external = name + ":1"});
  };
  Relay(wire::Envelope::Make(AliveOf("sibling").payload()));
  Relay(Stranger::Response({unknown("living")}, {unknown("dead")}), 15s);
  EXPECT_EQ(Results("hints", "failed"), 1U);
}

TEST_F(MemberRulesTest, APeerRecognisesItselfUnderEveryName) {
  DiscoveryNode& node = Begin({.endpoint = "inside:1"});
  node.discovery.UpdateExternalEndpoint("moved:1");
  node.discovery.SetAnchorPeers(
      "c", {{"inside:1", kOrg1}, {"outside:1", kOrg1}, {"moved:1", kOrg1}, {node.host.endpoint(), kOrg1}});
  Run(10s);
  EXPECT_EQ(Results("connects", "unreachable"), 0U);
  EXPECT_GE(Results("connects", "own_address"), 1U);
  EXPECT_EQ(node.Counter("gossip_comm_messages_sent"), 0U);
}

TEST_F(MemberRulesTest, AForeignAnchorPeerIsKeptAndTheLogSaysSoOnce) {
  DiscoveryNode& node = Begin({.expiration_factor = 2});
  node.discovery.SetAnchorPeers("c", {{"anchor:7051", kOrg2}});
  Relay(AliveOf("anchor", kOrg2), 3min);
  EXPECT_EQ(node.discovery.sizes().dead, 1U);
  EXPECT_EQ(log_.With("Do not remove").size(), 1U);
  EXPECT_EQ(node.changed, 2U);
}

TEST_F(MemberRulesTest, AMemberThatOnlyOthersReachIsLoggedThreeTimesUntilItConnects) {
  DiscoveryNode& node = Begin({.reconnect_interval = 1h});
  Stranger& walled = AddStranger("walled", kOrg2);
  walled.node.host.SetListening(false);
  for (int round = 0; round < 2; ++round) {
    walled.Send(node, AliveOf("walled", kOrg2));
    Run(3s);
    node.comm.CloseConn(walled.pki_id());
    std::string events;
    for (int death = 0; death < 5; ++death) {
      log_.lines.clear();
      ASSERT_TRUE(RunUntil([&] { return node.IsDead(walled.pki_id()); }, 10s));
      Relay(AliveOf("walled", kOrg2));
      for (const char* word : {": dead", "firewalls", "went online"}) events += std::to_string(log_.With(word).size());
      events += ' ';
    }
    EXPECT_EQ(events, "101 101 010 000 000 ");
  }
}

TEST_F(MemberRulesTest, AFailedDialKillsANewLocalMemberAndIgnoresAStranger) {
  DiscoveryNode& node = Begin();
  node.comm.Send(AliveOf("a"), *wire::PkiId::From(std::string(32, 'x')), "");
  Relay(AliveOf("absent"), 9s);
  EXPECT_EQ(node.discovery.sizes().dead, 1U);
}

TEST_F(MemberRulesTest, TheViewChangesWithItsLivingMembersOnly) {
  DiscoveryNode& node = Begin();
  Run(1min);
  Relay(AliveOf("sibling"), 1s);
  Relay(Stranger::Response({}, {sibling_.AliveOf(authority_.Issue(kOrg1, "dead"),
                                                 {.time = {StartedAgo(node, 0s), 1}, .embed_identity = true})}),
        10s);
  EXPECT_EQ(node.discovery.sizes().dead, 1U);
  EXPECT_EQ((Now() - node.discovery.UnchangedSince()) / 1s, 10);
  EXPECT_EQ(Results("probes", "failed"), 0U) << "the dead member has no endpoint";
  EXPECT_NE(node.discovery.Find(sibling_.pki_id()), nullptr);
  EXPECT_EQ(node.discovery.Find(node.pki_id()), nullptr);
}

TEST_F(MemberRulesTest, TheTimeoutRunsFromTheEndOfALargeMessage) {
  DiscoveryNode& node = Begin();
  Relay(AliveOf("sibling"));
  world_.network().AddSite({&node.host}, {.download = 10'000});
  Relay(wire::UnsignedEnvelope(wire::NewMessage(wire::LeadershipMessage(), std::string(400'000, 'x'))), 60s);
  EXPECT_TRUE(node.IsAlive(sibling_.pki_id()));
}

TEST_F(MemberRulesTest, ADoubtedMemberIsProbedAtOnceAndGetsANewAliveMessageEachTime) {
  Begin();
  Stranger& doubted = AddStranger("doubted");
  for (int i = 0; i < 2; ++i) Relay(AliveOf("doubted", kOrg1, 1h));
  const auto requests = doubted.Received<wire::MembershipRequest>();
  ASSERT_EQ(requests.size(), 2U);
  EXPECT_FALSE(requests[0]->envelope() == requests[1]->envelope());
  EXPECT_EQ(Results("probes", "answered"), 2U);
}

TEST_F(MemberRulesTest, NeitherNewsNorARoundRestartsAProbeOrPostponesTheNext) {
  Begin({.reconnect_interval = 2s});
  for (int i = 0; i < 32; ++i) Relay(AliveOf("absent", kOrg1, 1h));
  EXPECT_EQ(Results("probes", "failed"), 1U);

  Begin();
  AddStranger("dead");
  Relay(Stranger::Response({}, {AliveOf("dead")}));
  for (int i = 0; i < 6; ++i) Relay(AliveOf("new" + std::to_string(i), kOrg2), 1s);
  EXPECT_EQ(Results("probes", "answered"), 1U);
}

TEST_F(MemberRulesTest, AMemberThatReturnsIsNotProbedWhetherItsProbeRunsOrWaits) {
  DiscoveryNode& node = Begin({.alive_interval = 1h, .reconnect_interval = 1h, .sync_peers = 0});
  std::vector<wire::Envelope> doubted;
  for (int i = 0; i < 64; ++i) doubted.push_back(AliveOf("absent" + std::to_string(i), kOrg1, 1h));
  Relay(Stranger::Response(doubted));
  Relay(AliveOf("waiting", kOrg1, 1h));
  Relay(AliveOf("returning", kOrg1, 1h));
  Relay(AliveOf("returning"));
  Relay(Stranger::Response({AliveOf("absent0")}), 10s);
  EXPECT_EQ(node.discovery.sizes().alive, 2U);
  EXPECT_EQ(Results("probes", "failed"), 64U);
}

TEST_F(MemberRulesTest, ProbesDoNotAccumulateWhileMembersWaitThroughSeveralRounds) {
  constexpr std::size_t kWaiting = 20;
  Begin({.alive_interval = 1h, .reconnect_interval = 2s, .sync_peers = 0});
  std::vector<wire::Envelope> doubted;  // Their probes take all places for three seconds.
  for (int i = 0; i < 64; ++i) doubted.push_back(AliveOf("absent" + std::to_string(i), kOrg1, 1h));
  Relay(Stranger::Response(doubted));
  for (std::size_t i = 0; i < kWaiting; ++i) {
    const std::string name = "waiting" + std::to_string(i);
    AddStranger(name);
    Relay(AliveOf(name, kOrg1, 1h), 10ms);
  }
  ASSERT_TRUE(RunUntil([&] { return Results("probes", "answered") >= kWaiting; }, 10s));
  Run(300ms);  // At most one more round begins.
  EXPECT_LE(Results("probes", "answered"), 2 * kWaiting);
}

TEST_F(MemberRulesTest, FabricsRequestGetsAFreshAnswerAmongUpToEightMembers) {
  for (const std::size_t members : {8U, 9U}) {
    DiscoveryNode& node = Begin({.alive_interval = 1h, .sync_peers = 0});
    Relay(Stranger::Response(AliveOfMany(members - 1)));
    for (int i = 0; i < 2; ++i) Relay(Stranger::Request(AliveOf("sibling"), kFreshAnswerNonce), 1s);
    EXPECT_EQ(node.discovery.Lookup(node.pki_id())->timestamp.sequence, members == 8 ? 2U : 1U);
  }
}

TEST_F(MemberRulesTest, TheNextResponseOfAPeerIsReadOnlyWhenTheLastOneIsDone) {
  DiscoveryNode& node = Begin();
  Run(10ms);
  const wire::Envelope untrusted =
      sibling_.AliveOf(authority_.IssueByUnknownCa(kOrg1, "x"), {.time = {1, 1}, .embed_identity = true});
  std::vector<wire::Envelope> long_list(70, wire::Envelope::Make("\xff", "x"));
  long_list.push_back(AliveOf("last"));
  std::uint64_t busy = 0;
  for (const auto& elements : {std::vector{untrusted}, long_list, AliveOfMany(2)}) {
    Hand(Stranger::Response(elements));
    Hand(Stranger::Response({}));
    EXPECT_EQ(node.Refused("response_alive", "busy"), ++busy);
    if (elements == long_list) {
      EXPECT_LT(node.Refused("response_alive", "malformed"), 70U) << "one event reads only a slice";
    }
    Run(100ms);
  }
  EXPECT_EQ(node.discovery.sizes().alive, 3U);
}

TEST_F(MemberRulesTest, AKnownMessageRevivesADoubtedMemberInItsOwnResponseOnly) {
  DiscoveryNode& node = Begin();
  Stranger& doubted = AddStranger("doubted");
  const wire::Envelope old = AliveOf("doubted", kOrg1, 1h);
  Relay(old);
  Relay(Stranger::Response({old}));
  Relay(Stranger::Response({}, {old}));
  EXPECT_EQ(node.Refused("response_dead", "known"), 1U);
  for (const wire::Envelope& own : {AliveOf("doubted", kOrg1, 2h), old}) {
    EXPECT_TRUE(node.IsDead(doubted.pki_id()));
    doubted.Send(node, Stranger::Response({own}));
    Run(100ms);
  }
  EXPECT_TRUE(node.IsAlive(doubted.pki_id()));
}

TEST_F(MemberRulesTest, AChangeIsInTheNextAnswerAndANewEndpointIsSignedAtOnce) {
  DiscoveryNode& node = Begin({.sync_peers = 0});
  const auto own_message_has = [&](const char* text) {
    return node.discovery.Lookup(node.pki_id())->envelope.payload_view().contains(text);
  };
  node.discovery.UpdateExternalEndpoint("first:1");
  Run(10ms);
  EXPECT_TRUE(own_message_has("first:1"));
  node.discovery.UpdateMetadata(base::Bytes("changed"));
  Relay(Stranger::Request(AliveOf("sibling"), kRoutineNonce));
  EXPECT_TRUE(own_message_has("changed"));
}

}  // namespace
}  // namespace grapevine::membership
