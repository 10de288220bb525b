#include "simulation/mixed_network.h"

#include <algorithm>

#include "comm/arrival.h"

namespace grapevine::simulation {
namespace {

PeerNetworkOptions ToNetworkOptions(const MixedOptions& mixed) {
  using enum MixedOptions::Leaders;
  PeerNetworkOptions options{.peers = {mixed.programs.size()}};
  if (mixed.foreign_peers > 0) options.peers.push_back(mixed.foreign_peers);
  options.adjust = [mixed](std::size_t index, NodePeerOptions& peer) {
    const char program = index < mixed.programs.size() ? mixed.programs[index] : 'g';
    peer.is_fabric = program == 'f';
    peer.lets_others_lead = index > 0;
    peer.gossip.channel.announces_blocks = program != 'u';
    peer.channel.election.standby_delivery = program == 'g';
    peer.channel.state.rescue = mixed.rescue && program == 'g';
    peer.channel.election.use_leader_election = mixed.leaders == kElected;
    peer.channel.election.org_leader = mixed.leaders == kAll || (mixed.leaders == kStatic && index == 0);
    peer.channel.deliver.block_gossip_enabled = peer.channel.state.enabled = mixed.leaders != kAll;
    if (mixed.adjust) mixed.adjust(index, peer);
  };
  return options;
}

}  // namespace

MixedNetwork::MixedNetwork(std::uint64_t seed, const MixedOptions& options)
    : PeerNetwork(seed, ToNetworkOptions(options)) {
  network().Observe([this](const Host& from, const Host& to, const base::Bytes& message, bool) {
    const comm::Arrival head = comm::DescribeMessage(message.view());
    if (head.cargo != comm::Cargo::kPushedBlock) return;
    pushed_.emplace(to.id(), head.block);
    ++received_[to.id()];
    ++sent_[from.id()];
  });
  for (std::size_t i = 0; i < size(); ++i) {
    peer(i).OnBlock([this](NodePeer& at, const std::string&, std::uint64_t number) {
      committed_[{at.host().id(), number}] = world().scheduler().Now();
    });
  }
}

MixedNetwork::~MixedNetwork() {
  network().Observe({});
  // A write that is still under way must not outlive its peer's disk.
  for (std::size_t i = 0; i < size(); ++i) {
    if (peer(i).running()) peer(i).Crash(CrashKind::kProcess);
  }
}

bool MixedNetwork::Settle() {
  constexpr int kMaxSeconds = 120;
  const auto is_settled = [this] {
    for (std::size_t i = 0; i < size(); ++i) {
      if (peer(i).gossip().PeersOfChannel(kChannel).size() + 1 < size()) return false;
    }
    return peer(0).Find(kChannel)->status().leader;
  };
  StartAll();
  for (int second = 0; second < kMaxSeconds && !is_settled(); ++second) RunFor(std::chrono::seconds(1));
  RunFor(spreading::kSettledAfter);
  return is_settled();
}

MixedFigures MixedNetwork::Measure(std::size_t blocks, std::size_t bytes, base::Duration every) {
  received_.clear();
  sent_.clear();
  std::map<std::uint64_t, base::SteadyTime> ordered;
  for (std::size_t i = 0; i < blocks; ++i) {
    ordered[chain_height()] = world().scheduler().Now();
    Order(1, bytes);
    RunFor(every);
  }
  RunUntil([this] { return AllHave(chain_height()); }, std::chrono::seconds(30));
  MixedFigures figures;
  std::vector<base::Duration> delays;
  std::map<std::uint64_t, base::Duration> shortest;
  for (std::size_t i = 0; i < size(); ++i) {
    if (!peer(i).running()) continue;
    figures.copies += static_cast<double>(PushedTo(i)) / static_cast<double>(blocks * size());
    for (const auto& [number, time] : ordered) {
      const Delivery delivery{peer(i).host().id(), number};
      if (!pushed_.contains(delivery) && !Pulls(i)) ++figures.missed;
      delays.push_back(committed_.try_emplace(delivery, world().scheduler().Now()).first->second - time);
      base::Duration& least = shortest.try_emplace(number, delays.back()).first->second;
      least = std::min(least, delays.back());
    }
  }
  for (const auto& [number, delay] : shortest) figures.gap = std::max(figures.gap, delay);
  std::ranges::sort(delays);
  figures.p99 = delays.at(delays.size() * 99 / 100);
  figures.longest = delays.back();
  return figures;
}

void MixedNetwork::SetOrdererReachable(std::size_t index, bool reachable) {
  network().SetDialable(peer(index).host(), orderer_host(0), reachable);
  if (!reachable) network().ResetConnections(peer(index).host(), orderer_host(0));
  RunFor(LinkModel().latency_max);  // Both ends learn of the reset.
}

bool MixedNetwork::Pulls(std::size_t index) {
  const node::Channel* const channel = peer(index).Find(kChannel);
  return channel != nullptr && !channel->status().deliver.value_or(delivery::DeliverState()).endpoint.empty();
}

}  // namespace grapevine::simulation
