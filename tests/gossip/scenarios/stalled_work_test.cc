// What a node does on its workers may take long, or never end: names, the disk, blocks. The others hear of it as
// before, nobody presumes it dead, and what was held up goes on by itself.
#include <gtest/gtest.h>

#include <cstddef>
#include <string>

#include "simulation/peer_network.h"

namespace grapevine {
namespace {

using namespace std::chrono_literals;
using base::WorkKind;
using simulation::PeerNetwork;
using simulation::PeerNetworkOptions;

constexpr std::size_t kSilentNames = 6;

// Five peers whose machines have one processor each.
class StalledWorkTest : public ::testing::Test {
 protected:
  static PeerNetworkOptions Options() {
    PeerNetworkOptions options;
    options.peers = {3, 2};
    options.host.workers = 1;
    for (std::size_t i = 0; i < kSilentNames; ++i) {
      options.gossip.membership.bootstrap.push_back("outside" + std::to_string(i) + ".example.com:7051");
    }
    return options;
  }

  void Stall(std::size_t peer, WorkKind kind, base::Duration duration) {
    network_.peer(peer).host().workers().Stall(kind, duration);
  }
  void StartAll() {
    network_.StartAll();
    network_.Order(3);
    ASSERT_TRUE(network_.RunUntil([&] { return network_.AllHave(4) && network_.OneLeaderEach(); }, 60s));
  }
  void ExpectNoDeaths() {
    for (std::size_t i = 0; i < network_.size(); ++i) {
      auto& peer = network_.peer(i);
      EXPECT_EQ(peer.gossip().membership().sizes().alive, network_.size() - 1) << "peer " << i;
      EXPECT_EQ(peer.host().metrics().Snapshot().at("gossip_membership_deaths"), 0) << "peer " << i;
    }
  }
  void ExpectAllBlocks() {
    EXPECT_TRUE(network_.RunUntil([&] { return network_.AllHave(network_.chain_height()); }, 30s));
  }
  // Blocks are ordered while work of that kind hangs at one peer, which leads its organisation, and then at another.
  void StallWhileBlocksCome(WorkKind kind, base::Duration duration) {
    StartAll();
    const std::size_t leader = network_.Leaders(0).front();
    for (const std::size_t peer : {leader, leader == 0 ? std::size_t{1} : std::size_t{0}}) {
      Stall(peer, kind, duration);
      for (int i = 0; i < 5; ++i) {
        network_.Order(2);
        network_.RunFor(duration / 5 - 1s);
      }
      EXPECT_LT(network_.height(peer), network_.chain_height());
      ExpectNoDeaths();
      ExpectAllBlocks();
      ExpectNoDeaths();
    }
  }

  PeerNetwork network_{11, Options()};
};

TEST_F(StalledWorkTest, ADiskThatHangsForHalfAMinute) { StallWhileBlocksCome(WorkKind::kDisk, 30s); }

TEST_F(StalledWorkTest, BlocksThatKeepTheWorkersBusyForAMinute) { StallWhileBlocksCome(WorkKind::kBlock, 60s); }

TEST_F(StalledWorkTest, ANameServerThatNeverAnswers) {
  for (std::size_t i = 0; i < network_.size(); ++i) Stall(i, WorkKind::kResolve, 24h);
  StartAll();
  network_.RunFor(120s);
  ExpectNoDeaths();
  network_.Order(3);
  ExpectAllBlocks();
}

}  // namespace
}  // namespace grapevine
