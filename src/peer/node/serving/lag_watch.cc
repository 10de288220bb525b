#include "node/serving/lag_watch.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace grapevine::node {

namespace {
constexpr base::Duration kPeerRatePeriod = std::chrono::seconds(20);
}  // namespace

LagWatch::LagWatch(base::Environment environment, std::string channel, SupplyConfig config,
                   channel::GossipService& gossip)
    : environment_(std::move(environment)),
      channel_(std::move(channel)),
      config_(config),
      gossip_(gossip),
      behind_(environment_.metrics.GetGauge("grapevine_supply_blocks_behind",
                                            "Blocks that others have and this peer lacks", {{"channel", channel_}})),
      rate_(environment_.metrics.GetGauge("grapevine_supply_bytes_per_second",
                                          "The rate of the fastest source of blocks", {{"channel", channel_}})),
      stalled_(environment_.metrics.GetGauge("grapevine_supply_stalled",
                                             "1 while the peer is behind others and does not advance, else 0",
                                             {{"channel", channel_}})),
      advanced_(environment_.executor.Now()) {}

LagWatch::~LagWatch() {
  behind_.Set(0);
  rate_.Set(0);
  stalled_.Set(0);
}

void LagWatch::Look(std::uint64_t height, std::uint64_t known, const delivery::DeliverClient* deliver) {
  const base::SteadyTime now = environment_.executor.Now();
  const delivery::DeliverState delivery = deliver != nullptr ? deliver->state() : delivery::DeliverState();
  const bool has_grown = std::exchange(height_, height) != height;
  // Signed headers stay true when the orderer changes, unlike the claims of peers.
  orderers_height_ = std::max(orderers_height_, delivery.orderers_height);
  status_ = {.known_height = std::max({height, known, orderers_height_}),
             .source = delivery.endpoint,
             .bytes_per_second = delivery.bytes_per_second};
  const std::uint64_t missing = status_.known_height - height;
  if (has_grown || missing == 0) advanced_ = now;
  if (missing == 0) {
    peers_.clear();
  } else {
    MeasurePeers();
  }
  if (missing > 0 && now - advanced_ >= config_.cut_off_after) {
    status_.trouble = DescribeTrouble(delivery);
    if (!std::exchange(is_logged_, true)) environment_.log.Warn("channel {} {}", channel_, status_.trouble);
  } else if (has_grown && missing == 0 && std::exchange(is_logged_, false)) {
    environment_.log.Info("channel {} has caught up, at height {}", channel_, height);
  }
  behind_.Set(static_cast<std::int64_t>(std::min<std::uint64_t>(missing, INT64_MAX)));
  rate_.Set(static_cast<std::int64_t>(status_.bytes_per_second));
  stalled_.Set(status_.trouble.empty() ? 0 : 1);
}

void LagWatch::MeasurePeers() {
  auto before = std::exchange(peers_, {});
  const channel::Channel* channel = gossip_.FindChannel(channel_);
  if (channel == nullptr) return;
  for (const spreading::Peer& peer : gossip_.Peers()) {
    if (channel->HeightOf(peer.pki_id).value_or(0) <= height_) continue;
    const auto link = gossip_.comm().Peer(peer.pki_id);
    if (!link) continue;
    peers_.insert(before.extract(peer.pki_id));
    delivery::RateMeter& meter = peers_.try_emplace(peer.pki_id, kPeerRatePeriod).first->second;
    meter.Sample(environment_.executor.Now(), link->received_bytes);
    // Every peer sends a little, without being a source of blocks.
    if (meter.bytes_per_second() <= std::max(status_.bytes_per_second, base::kLowestRate)) continue;
    status_.source = peer.endpoint;
    status_.bytes_per_second = meter.bytes_per_second();
  }
}

std::string LagWatch::DescribeTrouble(const delivery::DeliverState& delivery) const {
  std::string source = "no peer sends blocks; check the links to them and peer.gossip.state.enabled";
  if (!status_.source.empty()) {
    source = fmt::format("{} sends {} kB/s", status_.source, status_.bytes_per_second / 1000);
  } else if (!delivery.last_failure.empty()) {
    source = "no orderer delivers; the last failure: " + delivery.last_failure;
  }
  return fmt::format("is behind and does not advance: height {} of {} for {} s; {}", height_, status_.known_height,
                     (environment_.executor.Now() - advanced_) / std::chrono::seconds(1), source);
}

}  // namespace grapevine::node
