// A network of complete nodes that push to one another while blocks come and nodes die.
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>

#include "simulation/peer_network.h"
#include "support/private_sets.h"
#include "support/seeds.h"

namespace grapevine::privatedata {
namespace {

using namespace std::chrono_literals;
using simulation::NodePeer;
using simulation::PeerNetwork;

class Keepers {
 public:
  explicit Keepers(std::uint64_t seed) : network_(seed, {.peers = {3, 2}}) {
    network_.StartAll();
    for (std::size_t i = 0; i < network_.size(); ++i) Listen(i);
  }

  // Everybody sees everybody in the channel.
  bool Settled() {
    return network_.RunUntil(
        [&] {
          for (std::size_t i = 0; i < network_.size(); ++i) {
            if (network_.peer(i).gossip().PeersOfChannel(PeerNetwork::kChannel).size() != network_.size() - 1) {
              return false;
            }
          }
          return true;
        },
        120s);
  }
  // As an endorser does: to one random member of an organisation, which must acknowledge.
  void Push(std::size_t from, const std::string& tx_id, const std::string& organization) {
    network_.peer(from)
        .gossip()
        .SendByCriteria(wire::NewMessage(testing::PushOf(tx_id, tx_id, {organization}), PeerNetwork::kChannel),
                        {.timeout = 3s,
                         .min_ack = 1,
                         .max_peers = 1,
                         .is_eligible = [&](const spreading::Peer& peer) { return peer.organization == organization; },
                         .channel = PeerNetwork::kChannel},
                        [this, tx_id](base::Result<std::vector<comm::AckResult>> results) {
                          if (results) keeper_[tx_id] = results->front().peer;
                        })
        .Detach();
  }
  void Listen(std::size_t index) {
    answers_[index] =
        network_.peer(index).gossip().AcceptUnvalidated("answers", [](const comm::ReceivedMessage& received) {
          return received.message().As<wire::PrivateDataResponse>() != nullptr;
        });
    answers_[index].ReceiveAll([this](const comm::ReceivedMessagePtr& answer) {
      ++answered_;
      for (const auto& element : answer->message().As<wire::PrivateDataResponse>()->elements) {
        if (element.rwsets.empty()) continue;
        EXPECT_EQ(element.rwsets, std::vector{base::Bytes(testing::PrivateSet(element.digest.tx_id))});
        ++found_;
      }
    });
  }
  // How many of the acknowledged sets their keepers give to peer `index`, or to `other` if it is the keeper.
  std::size_t FoundBy(std::size_t index, std::size_t other) {
    // What is sent first on a stream whose other end has died is lost.
    EXPECT_TRUE(AllAnswer(index, other) || AllAnswer(index, other));
    return found_;
  }
  bool AllAnswer(std::size_t index, std::size_t other) {
    found_ = 0;
    answered_ = 0;
    for (const auto& [tx_id, keeper] : keeper_) {
      network_.peer(network_.peer(index).pki_id() == keeper.pki_id ? other : index)
          .gossip()
          .Send(
              wire::NewMessage(wire::PrivateDataRequest{{testing::DigestOf(tx_id, 1'000'000)}}, PeerNetwork::kChannel),
              {keeper});
    }
    return network_.RunUntil([&] { return answered_ >= keeper_.size(); }, 30s);
  }

  PeerNetwork network_;
  std::map<std::string, comm::RemotePeer> keeper_;  // of acknowledged sets
  std::map<std::size_t, comm::AcceptedMessages> answers_;
  std::size_t answered_ = 0;
  std::size_t found_ = 0;
};

TEST(KeepersTest, WhatWasAcknowledgedIsThereForMembersAfterCrashes) {
  for (const std::uint64_t seed : testing::Seeds(5)) {
    SCOPED_TRACE("GRAPEVINE_SEED=" + std::to_string(seed) + " GRAPEVINE_SEEDS=1");
    Keepers keepers(seed);
    PeerNetwork& network = keepers.network_;
    ASSERT_TRUE(keepers.Settled());
    constexpr std::size_t kSets = 100;
    for (std::size_t i = 0; i < kSets; ++i) {
      keepers.Push(3, "tx" + std::to_string(i), "Org1MSP");
      network.RunFor(1ms);
      if (i % 10 == 0) network.Order();
      if (i == kSets / 2) network.peer(1).Crash(simulation::CrashKind::kMachine);
    }
    network.RunFor(5s);
    EXPECT_GT(keepers.keeper_.size(), kSets / 3);
    ASSERT_TRUE(network.peer(1).Restart());
    ASSERT_TRUE(keepers.Settled());
    EXPECT_EQ(keepers.FoundBy(0, 2), keepers.keeper_.size());
    EXPECT_EQ(keepers.FoundBy(4, 4), 0U);
  }
}

}  // namespace
}  // namespace grapevine::privatedata
