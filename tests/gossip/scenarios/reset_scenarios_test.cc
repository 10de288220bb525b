// What members make of a connection that is reset (docs/protocol/connections.md#after-a-reset).
#include <gtest/gtest.h>

#include <cstdint>
#include <utility>
#include <vector>

#include "scenarios/few_seeds.h"
#include "simulation/connection.h"
#include "simulation/gossip_network.h"

namespace grapevine::scenarios {
namespace {

using namespace std::chrono_literals;

// Idle peers, of which all pairs are connected. The last peer meets the faults.
class ResetNetwork : public simulation::GossipNetwork {
 public:
  static constexpr std::size_t kOthers = 5;

  explicit ResetNetwork(std::uint64_t seed, base::Duration latency = 500us,
                        std::vector<std::size_t> peers = {kOthers + 1})
      : GossipNetwork(seed, {.peers = std::move(peers), .network = {.link = {latency, latency}}}) {
    StartAll();
    EXPECT_TRUE(
        RunUntil([&] { return ViewsComplete() && network().connections() == (kOthers + 1) * kOthers / 2; }, 5min));
    RunFor(20s);
  }

  simulation::GossipPeer& last() { return peer(kOthers); }
  void ResetLast() {
    for (std::size_t i = 0; i < kOthers; ++i) network().ResetConnections(peer(i).host(), last().host());
  }
  std::size_t CountListingLast() const {
    std::size_t count = 0;
    for (std::size_t i = 0; i < kOthers; ++i) count += AliveAt(i).count(kOthers);
    return count;
  }
  std::uint64_t Deaths() { return Sum("gossip_membership_deaths", {}); }
  std::uint64_t Dials() {
    std::uint64_t dials = 0;
    for (const char* result : {"authenticated", "not_authenticated", "failed", "ping_failed"}) {
      dials += Sum("gossip_comm_dials", {{"result", result}});
    }
    return dials;
  }

 private:
  std::uint64_t Sum(const std::string& metric, const base::Labels& labels) {
    std::uint64_t sum = 0;
    for (std::size_t i = 0; i < size(); ++i) sum += peer(i).host().metrics().CounterValue(metric, labels);
    return sum;
  }
};

TEST(ResetScenario, AKilledSiblingIsDeadWithinFourSeconds) {
  for (const std::uint64_t seed : FewSeeds()) {
    SCOPED_TRACE(::testing::Message() << "seed " << seed);
    ResetNetwork network(seed);
    network.last().Crash(simulation::CrashKind::kProcess);
    network.RunFor(4s);
    EXPECT_EQ(network.CountListingLast(), 0U);
  }
}

TEST(ResetScenario, AKilledForeignPeerIsDeadWithinFourSeconds) {
  for (const std::uint64_t seed : FewSeeds()) {
    SCOPED_TRACE(::testing::Message() << "seed " << seed);
    ResetNetwork network(seed, 500us, {ResetNetwork::kOthers, 1});
    network.last().Crash(simulation::CrashKind::kProcess);
    network.RunFor(4s);
    EXPECT_EQ(network.CountListingLast(), 0U);
  }
}

TEST(ResetScenario, AProxyMayRestart) {
  for (const std::uint64_t seed : FewSeeds()) {
    SCOPED_TRACE(::testing::Message() << "seed " << seed);
    ResetNetwork network(seed, 500us, {2, ResetNetwork::kOthers - 1});
    const std::uint64_t deaths = network.Deaths();
    // The first reset makes the other peers the initiators of all streams.
    for (std::size_t i = 0; i < ResetNetwork::kOthers; ++i) {
      network.network().SetDialable(network.last().host(), network.peer(i).host(), false);
    }
    network.ResetLast();
    network.RunFor(20s);
    ASSERT_EQ(network.network().AcceptedBy(network.last().host()).size(), ResetNetwork::kOthers);
    network.last().host().SetListening(false);
    network.ResetLast();
    network.RunFor(1500ms);
    network.last().host().SetListening(true);
    network.RunFor(20s);
    EXPECT_EQ(network.Deaths(), deaths);
  }
}

TEST(ResetScenario, TheLastAliveMessageOfAKilledPeerDoesNotBringItBack) {
  for (const std::uint64_t seed : FewSeeds()) {
    SCOPED_TRACE(::testing::Message() << "seed " << seed);
    ResetNetwork network(seed);
    // The others relay messages more slowly than they notice the death.
    for (std::size_t from = 0; from < ResetNetwork::kOthers; ++from) {
      for (std::size_t to = 0; to < ResetNetwork::kOthers; ++to) {
        network.network().SetLink(network.peer(from).host(), network.peer(to).host(), {1s, 1s});
      }
    }
    const auto heartbeats = [&] {
      return network.last().host().metrics().CounterValue("gossip_membership_heartbeats");
    };
    const std::uint64_t before = heartbeats();
    ASSERT_TRUE(network.RunUntil([&] { return heartbeats() > before; }, 10s));
    network.RunFor(20ms);
    network.last().Crash(simulation::CrashKind::kProcess);
    network.RunFor(20s);
    EXPECT_EQ(network.Deaths(), ResetNetwork::kOthers);
  }
}

TEST(ResetScenario, AMemberBehindAFirewallConnectsAgainBeforeItIsMissed) {
  for (const std::uint64_t seed : FewSeeds()) {
    for (const base::Duration latency : {1ms, 30ms, 400ms}) {
      SCOPED_TRACE(::testing::Message() << "seed " << seed << ", latency " << latency.count());
      ResetNetwork network(seed, latency);
      // Only the initiator of each stream can dial the other peer.
      for (std::size_t i = 0; i < ResetNetwork::kOthers; ++i) {
        simulation::Host* responder = &network.peer(i).host();
        simulation::Host* initiator = &network.last().host();
        if (network.peer(i).gossip().comm().Peer(network.last().pki_id())->outgoing) std::swap(responder, initiator);
        network.network().SetDialable(*responder, *initiator, false);
      }
      const std::uint64_t deaths = network.Deaths();
      const std::uint64_t dials = network.Dials();
      network.ResetLast();
      network.RunFor(40s);
      EXPECT_EQ(network.Deaths(), deaths);
      EXPECT_LE(network.Dials() - dials, 2 * ResetNetwork::kOthers);
    }
  }
}

TEST(ResetScenario, AProxyThatRetiresConnectionsCausesAboutOneDialForEach) {
  constexpr std::size_t kRetirements = 10;
  for (const std::uint64_t seed : FewSeeds()) {
    SCOPED_TRACE(::testing::Message() << "seed " << seed);
    ResetNetwork network(seed);
    const std::uint64_t dials = network.Dials();
    for (std::size_t i = 0; i < kRetirements; ++i) {
      network.ResetLast();
      network.RunFor(3s);
    }
    EXPECT_EQ(network.Deaths(), 0U);
    EXPECT_GE(network.Dials() - dials, kRetirements * ResetNetwork::kOthers);
    EXPECT_LE(network.Dials() - dials, kRetirements * ResetNetwork::kOthers * 5 / 4);
  }
}

TEST(ResetScenario, ASecondResetDuringTheDialIsNoDeath) {
  ResetNetwork network(FewSeeds().front());
  for (base::Duration delay = 3ms; delay < 7ms; delay += 500us) {
    network.ResetLast();
    network.RunFor(delay);
    network.ResetLast();
    network.RunFor(5s);
  }
  EXPECT_EQ(network.Deaths(), 0U);
}

TEST(ResetScenario, ARestartedPeerIsNotPresumedDeadOnceItIsBack) {
  for (const std::uint64_t seed : FewSeeds()) {
    ResetNetwork network(seed);
    for (const base::Duration downtime : {0ms, 500ms, 2000ms, 5000ms}) {
      SCOPED_TRACE(::testing::Message() << "seed " << seed << ", downtime " << downtime.count());
      network.last().Crash(simulation::CrashKind::kProcess);
      network.RunFor(downtime);
      network.last().Restart();
      const std::uint64_t dials = network.Dials();
      network.RunFor(1s);  // A dial that the earlier process has refused may end in this time.
      const std::uint64_t deaths = network.Deaths();
      EXPECT_TRUE(network.RunUntil([&] { return network.CountListingLast() == ResetNetwork::kOthers; }, 6s));
      network.RunFor(30s);
      EXPECT_TRUE(network.ViewsComplete());
      EXPECT_EQ(network.Deaths(), deaths);
      EXPECT_LE(network.Dials() - dials, 3 * ResetNetwork::kOthers);
    }
  }
}

}  // namespace
}  // namespace grapevine::scenarios
