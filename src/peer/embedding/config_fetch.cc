#include "embedding/config_fetch.h"

#include <chrono>
#include <utility>
#include <vector>

namespace grapevine::embedding {

ConfigFetch::ConfigFetch(base::Environment environment, channel::GossipService& gossip, std::string channel,
                         std::uint64_t number, std::function<void(const msp::Block&)> answered)
    : environment_(std::move(environment)), gossip_(gossip), channel_(std::move(channel)), number_(number) {
  answers_ = gossip_.dispatcher().Register<wire::StateResponse>(
      channel_, [this, report = std::move(answered)](const comm::ReceivedMessagePtr& received) {
        const auto& payloads = received->message().As<wire::StateResponse>()->payloads;
        if (asked_.erase(received->connection().pki_id) == 0 || payloads.empty()) return;
        const auto kept = report;  // NOLINT(performance-unnecessary-copy-initialization): the call may destroy it.
        kept(payloads.front().block);
      });
  Ask();
}

void ConfigFetch::Ask() {
  constexpr base::Duration kRequestInterval = std::chrono::seconds(10);
  timer_ = environment_.executor.After(kRequestInterval, [this] { Ask(); });
  std::vector<channel::ChannelMember> holders = gossip_.PeersOfChannel(channel_);
  std::erase_if(holders, [this](const auto& member) { return member.properties.ledger_height <= number_; });
  if (holders.empty()) return;
  const gossip::Peer& holder = holders[environment_.random.Below(holders.size())].peer;
  if (gossip_.comm().IsArriving(holder.pki_id) && asked_.contains(holder.pki_id)) return;
  asked_.insert(holder.pki_id);
  gossip_.Send(wire::NewMessage(wire::StateRequest{.start = number_, .end = number_}, channel_), {holder.remote()});
}

}  // namespace grapevine::embedding
