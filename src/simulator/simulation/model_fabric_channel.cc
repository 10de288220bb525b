#include "simulation/model_fabric_channel.h"

#include <algorithm>
#include <utility>

#include "node/channels/channel_table.h"
#include "statetransfer/nonces.h"

namespace grapevine::simulation {

void ConfigureAsFabric(node::NodeConfig& config, bool is_strict) {
  config.gossip.models_fabric = true;
  config.gossip.emitter.batches_blocks = true;
  config.gossip.channel.pull.waits_full_time = true;
  config.gossip.channel.handles_blocks_once = true;
  config.gossip.channel.repair_attempts = 0;
  config.gossip.channel.max_uncommitted_blocks = 0;
  node::ChannelSettings& channel = config.channel;
  channel.appender.window = std::max(channel.state.buffer_blocks, channel.state.batch_blocks + 1);
  channel.election.use_leader_election = channel.state.enabled = channel.state.rescue = false;
  if (!is_strict) return;
  channel.appender.max_commits = 1;
  channel.election.org_leader = false;
}

ModelFabricChannel::ModelFabricChannel(base::Environment environment, node::Incarnation& node, std::string channel,
                                       const node::ChannelSettings& config, base::Duration election_delay,
                                       std::optional<ModelFabricDelivery::Setup> delivery)
    : environment_(std::move(environment)),
      node_(node),
      channel_(std::move(channel)),
      election_config_(config.election),
      state_config_(config.state),
      delivery_setup_(std::move(delivery)) {
  spreading::Dispatcher& dispatcher = node_.gossip().dispatcher();
  if (election_config_.use_leader_election) {
    election_delay_ = environment_.executor.After(election_delay, [this] { JoinElection(); });
    declarations_ =
        dispatcher.Register<wire::LeadershipMessage>(channel_, [this](const comm::ReceivedMessagePtr& received) {
          if (received->message().As<wire::LeadershipMessage>()->is_declaration) JoinElection();
        });
  }
  if (!state_config_.enabled) return;
  responses_ = dispatcher.Register<wire::StateResponse>(
      channel_, [this](const comm::ReceivedMessagePtr& received) { HandleResponse(received->message()); });
  AwaitCheck();
}

void ModelFabricChannel::JoinElection() {
  if (election_) return;
  election_.emplace(environment_, node_.gossip(), channel_, election_config_, [this](bool leads) { SetLeader(leads); });
}

void ModelFabricChannel::SetLeader(bool leads) {
  delivery_.reset();
  if (delivery_setup_) {
    if (leads) delivery_.emplace(node_, *delivery_setup_);
  } else if (node::Channel* peer = node_.channels().Find(channel_)) {
    peer->SetStaticLeader(leads);
  }
}

void ModelFabricChannel::AwaitCheck() {
  timer_ = environment_.executor.After(state_config_.check_interval, [this] {
    goal_ = 0;
    for (const auto& member : node_.gossip().PeersOfChannel(channel_))
      goal_ = std::max(goal_, member.properties.ledger_height);
    Request(0);
  });
}

// Asks one random peer that has the whole batch.
void ModelFabricChannel::Request(std::uint64_t retries) {
  nonce_.reset();
  last_offer_.Reset();
  node::Channel* const peer = node_.channels().Find(channel_);
  if (peer == nullptr || peer->blocks().next() >= goal_ || retries > state_config_.max_retries) return AwaitCheck();
  const std::uint64_t first = peer->blocks().next();
  const wire::StateRequest request{.start = first, .end = std::min(goal_ - 1, first + state_config_.batch_blocks)};
  auto members = node_.gossip().PeersOfChannel(channel_);
  std::erase_if(members, [&](const auto& member) { return member.properties.ledger_height <= request.end; });
  if (members.empty()) return AwaitCheck();
  nonce_ = statetransfer::TransferNonce(environment_.random);
  node_.gossip().Send(wire::NewMessage(request, channel_, *nonce_),
                      {members[environment_.random.Below(members.size())].peer.remote()});
  timer_ = environment_.executor.After(state_config_.response_timeout, [this, retries] { Request(retries + 1); });
}

// Unlike Fabric's peer, the model uses a late response. Otherwise it could never catch up behind a thin link.
void ModelFabricChannel::HandleResponse(const wire::Message& message) {
  node::Channel* const peer = node_.channels().Find(channel_);
  if (peer == nullptr || statetransfer::IsComparisonNonce(message.nonce)) return;
  for (const wire::BlockPayload& payload : message.As<wire::StateResponse>()->payloads) {
    last_offer_ = peer->blocks().Offer(payload.number, payload.block, ledger::BlockOrigin::kStateTransfer,
                                       [this, nonce = message.nonce](const base::Result<void>& result) {
                                         if (result && nonce == nonce_) Request(0);
                                       });
  }
}

}  // namespace grapevine::simulation
