// Which peer replaces a leader, and when (docs/protocol/election.md#grapevines-rules,
// docs/protocol/mixed.md#standby-delivery).
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "channel/marks.h"
#include "election/standby.h"
#include "simulation/gossip_peer.h"

namespace grapevine::election {
namespace {

// Has a peer for each letter, in the order of their PKI-IDs:
//   F, G  the leader, with the marks of Fabric or Grapevine; it declares itself whatever it hears
//   g, s  a Grapevine follower without or with the standby's role
//   f     a Fabric follower that never proposes itself
//   x, o  a Fabric peer outside the channel, or of another organisation; these come last, with any PKI-ID
class Succession {
 public:
  explicit Succession(const std::string& letters, bool has_external_endpoints = true)
      : letters_(letters), leader_(letters.find_first_of("FG")) {
    StartPeers(has_external_endpoints);
    world_.scheduler().RunFor(10s);
    leader().gossip().FindChannel(kName)->state_infos().SetRole(channel::kStandbyRole, letters[leader_] == 'G');
    for (std::size_t i = 0; i < letters.size(); ++i) {
      if (letters[i] != 'g' && letters[i] != 's') continue;
      simulation::GossipPeer& peer = peers_[i];
      const auto gained = [this, i](Term) { successors += std::to_string(i); };
      elections.try_emplace(
          i, peer.host().environment(), peer.gossip(), kName, ElectionConfig{.use_leader_election = true},
          [] { return std::uint64_t{1}; }, LeaderElection::Observers{.gained = gained, .lost = {}});
      standbys_.try_emplace(i, peer.host().executor(), peer.gossip(), elections.at(i), kName);
    }
  }
  ~Succession() { world_.scheduler().End(); }

  simulation::GossipPeer& leader() { return peers_[leader_]; }
  comm::Comm& standby_comm() { return peers_[letters_.find('s')].gossip().comm(); }
  simulation::Host& standby() { return peers_[letters_.find('s')].host(); }
  simulation::Network& network() { return world_.network(); }
  simulation::Scheduler& scheduler() { return world_.scheduler(); }

  void SetLeader(std::size_t peer) { leader_ = peer; }
  void Send(bool is_declaration) {
    const wire::LeadershipMessage message{
        .pki_id = leader().pki_id(), .timestamp = {1, ++sequence_}, .is_declaration = is_declaration};
    EXPECT_TRUE(leader().gossip().Gossip(wire::NewMessage(message, kName)));
    scheduler().RunFor(50ms);
  }
  // Lets the leader declare itself for this time, and ends just after a declaration.
  void Lead(base::Duration time) {
    for (Send(true); time > 0s; time -= 5s) {
      for (auto& [i, standby] : standbys_) standby.Update(letters_[i] == 's');
      scheduler().RunFor(5s);
      Send(true);
    }
  }
  void ExpectSuccessor(const std::string& successor, base::Duration earliest, base::Duration latest) {
    scheduler().RunFor(earliest);
    EXPECT_EQ(successors, "");
    scheduler().RunFor(latest - earliest);
    EXPECT_EQ(successors, successor);
  }

 private:
  static constexpr const char* kName = "mychannel";

  void StartPeers(bool has_external_endpoints) {
    std::vector<base::Bytes> identities;
    for (const char letter : letters_) {
      simulation::GossipPeerOptions options;
      options.name = "peer" + std::to_string(peers_.size());
      options.organization = letter == 'o' ? "Org2MSP" : "Org1MSP";
      options.has_external_endpoint = has_external_endpoints;
      options.gossip.channel.announces_blocks = std::string("Ggs").contains(letter);
      if (!peers_.empty() && letter != 'o') options.gossip.membership.bootstrap = {peers_[0].endpoint()};
      peers_.emplace_back(world_, authority_, options);
      if (letter != 'o') identities.push_back(peers_.back().identity());
    }
    std::ranges::sort(identities, {},
                      [](const base::Bytes& identity) { return *simulation::Authority::PkiIdOf(identity); });
    channel::JoinMessage join;
    join.organizations = {"Org1MSP", "Org2MSP"};
    join.anchor_peers.push_back({.endpoint = peers_[0].endpoint(), .organization = "Org1MSP"});
    authority_.SetReaders(kName, {"Org1MSP", "Org2MSP"});
    for (std::size_t i = 0; i < peers_.size(); ++i) {
      if (i < identities.size()) peers_[i].SetIdentity(identities[i]);
      if (letters_[i] != 'x') peers_[i].Join(kName, join);
      peers_[i].Start();
    }
  }

  std::string letters_;
  std::size_t leader_;
  std::uint64_t sequence_ = 0;
  simulation::World world_{1};
  simulation::Authority authority_{1};
  std::deque<simulation::GossipPeer> peers_;

 public:
  std::string successors;  // It has a digit for each peer that has become the leader.
  std::map<std::size_t, LeaderElection> elections;

 private:
  std::map<std::size_t, Standby> standbys_;
};

struct LeaderEnd {
  const char* name;
  const char* letters;
  simulation::CrashKind crash;
  const char* successor;
  base::Duration earliest, latest;
};
constexpr auto kKilledLeader = simulation::CrashKind::kProcess;
constexpr auto kSilentLeader = simulation::CrashKind::kMachine;
// Times count from 50 ms after the last declaration. A killed leader has left the view when the next one is late.
constexpr LeaderEnd kLeaderEnds[] = {
    {"AStandbyReplacesAGreaterFabricLeader", "sF", kKilledLeader, "0", 0s, 1s},
    {"AStandbyReplacesAnyGrapevineLeader", "Gsf", kKilledLeader, "1", 0s, 1s},
    {"AFabricPeerBetweenGrapevinePeersMakesAStandby", "sfG", kKilledLeader, "0", 0s, 1s},
    {"OnlyTheSmallestWithTheRoleIsTheStandby", "gssF", kKilledLeader, "1", 0s, 1s},
    {"AFabricFollowerMakesNoSecondStandby", "fssF", kKilledLeader, "1", 0s, 1s},
    {"ASmallerFabricLeaderIsLeftToAnElection", "Fs", kKilledLeader, "1", 5900ms, 6600ms},
    {"OnlyAMixedOrganisationHasAStandby", "Gsxo", kKilledLeader, "1", 5900ms, 6600ms},
    {"TheSmallestFollowerWinsTheElection", "Ggg", kKilledLeader, "1", 5900ms, 6600ms},
    {"ASmallerFollowerGetsTimeToOutbid", "Gfg", kKilledLeader, "2", 10900ms, 11600ms},
    {"AFailedDialEndsASilentGreaterFabricLeader", "sF", kSilentLeader, "0", 6s, 9700ms},
    {"AFailedDialEndsASilentGrapevineLeader", "Gsf", kSilentLeader, "1", 6s, 9700ms},
    {"ASilentSmallerFabricLeaderGetsTwentySeconds", "Fs", kSilentLeader, "1", 19s, 21s},
};

class LeaderEndTest : public ::testing::TestWithParam<LeaderEnd> {};

TEST_P(LeaderEndTest, HasOneSuccessorInTime) {
  Succession peers(GetParam().letters);
  peers.Lead(15s);
  peers.leader().Crash(GetParam().crash);
  peers.ExpectSuccessor(GetParam().successor, GetParam().earliest, GetParam().latest);
}

INSTANTIATE_TEST_SUITE_P(All, LeaderEndTest, ::testing::ValuesIn(kLeaderEnds),
                         [](const auto& row) { return row.param.name; });

TEST(LeaderSuccession, AStandbyTakesAnOfferAtOnce) {
  Succession peers("Gsf");
  peers.Lead(15s);
  EXPECT_EQ(peers.successors, "");
  peers.Send(false);
  peers.scheduler().RunFor(200ms);
  EXPECT_EQ(peers.successors, "1");
}

TEST(LeaderSuccession, AMessageQueuedForAKilledLeaderDoesNotDelayTheStandby) {
  Succession peers("sF");
  peers.Lead(15s);
  const comm::RemotePeer leader{peers.leader().endpoint(), peers.leader().pki_id()};
  peers.leader().Crash(kKilledLeader);
  peers.scheduler().RunFor(10ms);  // The streams have ended, so the message starts a dial.
  peers.standby_comm().Send(wire::UnsignedEnvelope(wire::NewMessage(wire::LeadershipMessage())), {leader});
  peers.ExpectSuccessor("0", 0s, 1s);
}

TEST(LeaderSuccession, ALateLeaderIsReplacedBeforeTheDialAfterItsResetHasFailed) {
  Succession peers("Gg");
  peers.Lead(15s);
  peers.scheduler().RunFor(5s);
  peers.leader().Crash(kKilledLeader);
  peers.ExpectSuccessor("1", 900ms, 2s);
}

TEST(LeaderSuccession, ALateLeaderThatAnswersADialGetsTenSeconds) {
  for (const bool has_external_endpoints : {false, true}) {
    SCOPED_TRACE(has_external_endpoints);
    Succession peers("Gg", has_external_endpoints);
    peers.Lead(15s);
    EXPECT_LT(peers.scheduler().Now() - peers.elections.at(1).last_declaration(), 1s);
    peers.ExpectSuccessor("1", 9700ms, 11s);
  }
}

TEST(LeaderSuccession, ABrokenConnectionDeposesNoLeaderNearOrFar) {
  for (const base::Duration latency : {1ms, 200ms}) {
    Succession peers("sF");
    peers.network().SetDefaultLink({.latency_min = latency, .latency_max = latency});
    for (int round = 0; round < 3; ++round) {
      peers.Lead(15s);
      peers.scheduler().RunFor(300ms);
      peers.network().ResetConnections(peers.standby(), peers.leader().host());
      peers.scheduler().RunFor(2s);
    }
    EXPECT_EQ(peers.successors, "") << latency / 1ms;
  }
}

TEST(LeaderSuccession, AStandbyTakesOverOnlyIfItsLastDialHasSucceeded) {
  for (const bool firewall_ends : {false, true}) {
    SCOPED_TRACE(firewall_ends);
    Succession peers("sF");
    peers.network().SetDialable(peers.standby(), peers.leader().host(), false);
    peers.Lead(15s);
    peers.network().SetDialable(peers.standby(), peers.leader().host(), firewall_ends);
    peers.Lead(1min);
    peers.leader().Crash(kKilledLeader);
    peers.ExpectSuccessor("0", firewall_ends ? 0ms : 5900ms, firewall_ends ? 1s : 10s);
  }
}

TEST(LeaderSuccession, AStandbyDialsEachNewLeader) {
  for (const bool is_dialable : {false, true}) {
    SCOPED_TRACE(is_dialable);
    Succession peers("sfF");
    peers.Lead(15s);
    peers.SetLeader(1);
    peers.network().SetDialable(peers.standby(), peers.leader().host(), is_dialable);
    peers.Lead(5s);
    peers.leader().Crash(kKilledLeader);
    peers.ExpectSuccessor("0", is_dialable ? 0ms : 5900ms, is_dialable ? 1s : 10s);
  }
}

TEST(LeaderSuccession, AFollowerWaitsWhileALargeMessageOfTheLeaderArrivesUnlessItIgnoresTheLeader) {
  for (const bool is_ignored : {false, true}) {
    Succession peers("Gs");
    peers.Lead(15s);
    peers.network().AddSite({&peers.standby()}, {.download = 20'000});
    const spreading::Peer follower = peers.leader().gossip().Peers().at(0);
    const auto large = wire::NewMessage(wire::LeadershipMessage(), std::string(400'000, 'x'));
    peers.leader().gossip().comm().Send(wire::UnsignedEnvelope(large), {{follower.endpoint, follower.pki_id}});
    peers.scheduler().RunFor(7s);
    peers.elections.at(1).SetIgnored(peers.leader().pki_id(), is_ignored);
    peers.ExpectSuccessor("1", is_ignored ? 0s : 8s, is_ignored ? 4s : 33s);
  }
}

TEST(LeaderSuccession, AnIgnoredLeaderIsReplacedAndDoesNotWinBackByItsPkiId) {
  Succession peers("Gg");
  LeaderElection& follower = peers.elections.at(1);
  peers.Lead(15s);
  follower.SetIgnored(peers.leader().pki_id(), true);
  peers.Lead(10s);
  EXPECT_TRUE(follower.is_leader());
  EXPECT_FALSE(follower.OfferLeadership()) << "an ignored peer is no follower";
  follower.SetIgnored(peers.leader().pki_id(), false);
  peers.Lead(50s);
  EXPECT_TRUE(follower.is_leader());
  peers.Lead(15s);
  EXPECT_EQ(follower.leader(), peers.leader().pki_id()) << "the successor concedes after a minute";
}

TEST(LeaderSuccession, AStandbyDialsAConnectedLeaderOnceAndDoesNotDeposeOneThatReconnects) {
  Succession peers("sF");
  peers.Lead(15s);
  EXPECT_EQ(peers.standby().metrics().CounterValue("gossip_comm_dials", {{"result", "probed"}}), 1U);
  peers.network().SetDialable(peers.standby(), peers.leader().host(), false);
  peers.network().ResetConnections(peers.standby(), peers.leader().host());
  peers.scheduler().RunFor(150ms);
  peers.Lead(5s);
  EXPECT_EQ(peers.successors, "");
}

TEST(LeaderSuccession, AStandbyBehindAFirewallDialsOnceAMinuteAndConcludesNothing) {
  Succession peers("sF");
  peers.network().SetDialable(peers.standby(), peers.leader().host(), false);
  peers.Lead(1min);
  peers.leader().Crash(kKilledLeader);  // The second dial is under way.
  peers.scheduler().RunFor(4s);
  EXPECT_EQ(peers.standby().metrics().CounterValue("gossip_comm_dials", {{"result", "probe_failed"}}), 2U);
  EXPECT_EQ(peers.successors, "");
}

}  // namespace
}  // namespace grapevine::election
