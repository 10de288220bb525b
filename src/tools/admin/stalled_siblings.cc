#include "admin/stalled_siblings.h"

#include <fmt/format.h>

#include <chrono>

#include "config/siblings.h"
#include "delivery/orderer_endpoints.h"

namespace grapevine::tools {
namespace {

constexpr base::Duration kSiblingSampleInterval = std::chrono::seconds(10);
// These samples span 30 s, in which a follower with state transfer would have asked for blocks several times.
constexpr std::uint64_t kSamplesOfStall = 4;

// No peer pushes with BFT ordering, whatever the key says.
bool CouldPushIn(runtime::RealPeer& peer, const std::string& name) {
  const node::Channel* const channel = peer.FindChannel(name);
  const auto current = peer.FindConfig(name);
  return channel != nullptr && current != nullptr && channel->status().leader &&
         !delivery::IsByzantine(peer.configuration().deliver, delivery::MakeOrdererSources(*current));
}

std::string DescribeStalledSibling(const std::string& endpoint, std::uint64_t height) {
  return fmt::format(
      "{} stays at height {}, and this peer pushes no blocks because {} is false. If that peer is a follower, set the "
      "key to true here, or make it a static leader; otherwise see its log "
      "(docs/operate/beside-fabric.md#gossip-settings)",
      endpoint, height, config::kBlockGossipKey);
}

}  // namespace

StalledSiblings::StalledSiblings(base::Executor& executor, runtime::RealPeer& peer, base::Logger log)
    : executor_(executor), peer_(peer), log_(std::move(log)) {
  if (peer_.configuration().deliver.block_gossip_enabled) return;
  timer_ = executor_.After(kSiblingSampleInterval, [this] { Sample(); });
}

std::vector<std::string> StalledSiblings::Warnings(const std::string& channel) const {
  std::vector<std::string> lines;
  for (const auto& [sibling, lag] : lags_) {
    if (sibling.first != channel || lag.samples < kSamplesOfStall) continue;
    lines.push_back(DescribeStalledSibling(sibling.second, lag.height));
  }
  return lines;
}

void StalledSiblings::Sample() {
  timer_ = executor_.After(kSiblingSampleInterval, [this] { Sample(); });
  auto earlier = std::exchange(lags_, {});
  if (!peer_.running()) return;
  for (const std::string& name : peer_.Channels()) {
    const ledger::Ledger* const ledger = peer_.FindLedger(name);
    if (ledger == nullptr || !CouldPushIn(peer_, name)) continue;
    const channel::GossipService& service = peer_.node()->gossip();
    for (const channel::ChannelMember& member : service.PeersOfChannel(name)) {
      const std::uint64_t height = member.properties.ledger_height;
      if (!service.IsInMyOrg(member.peer) || height >= ledger->height()) continue;
      const Lag& last = earlier[{name, member.peer.endpoint}];
      const Lag lag{.height = height, .samples = last.height == height ? last.samples + 1 : 1};
      lags_[{name, member.peer.endpoint}] = lag;
      if (lag.samples != kSamplesOfStall) continue;
      log_.Warn("channel {}: {}", name, DescribeStalledSibling(member.peer.endpoint, height));
    }
  }
}

}  // namespace grapevine::tools
