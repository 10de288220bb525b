#include "simulation/node_network.h"

#include <utility>

#include "simulation/peer_network.h"

namespace grapevine::simulation {

NodeNetwork::NodeNetwork(std::uint64_t seed, const NodeNetworkOptions& options) {
  PeerNetworkOptions all{.peers = options.peers,
                         .orderers = options.orderers,
                         .consensus_type = options.consensus_type,
                         .gossip = options.gossip,
                         .network = options.network,
                         .host = options.host};
  all.channel.election = options.election;
  all.channel.state = options.state;
  peers_ = std::make_unique<PeerNetwork>(seed, std::move(all));
}

NodeNetwork::~NodeNetwork() = default;

World& NodeNetwork::world() { return peers_->world(); }
Network& NodeNetwork::network() { return peers_->network(); }
std::size_t NodeNetwork::size() const { return peers_->size(); }
Host& NodeNetwork::host(std::size_t index) { return peers_->peer(index).host(); }
Host& NodeNetwork::orderer_host(std::size_t index) { return peers_->orderer_host(index); }
channel::GossipService& NodeNetwork::gossip(std::size_t index) { return peers_->peer(index).gossip(); }

std::size_t NodeNetwork::AddPeer(std::size_t organization) { return peers_->AddPeer(organization); }
void NodeNetwork::StartAll() { peers_->StartAll(); }
void NodeNetwork::Start(std::size_t index) { peers_->Start(index); }
void NodeNetwork::Stop(std::size_t index) { peers_->peer(index).Stop(); }
void NodeNetwork::Crash(std::size_t index, CrashKind kind) { peers_->peer(index).Crash(kind); }
base::Result<void> NodeNetwork::Restart(std::size_t index) { return peers_->peer(index).Restart(); }

void NodeNetwork::Order(std::size_t blocks, std::size_t bytes) { peers_->Order(blocks, bytes); }
std::uint64_t NodeNetwork::chain_height() const { return peers_->chain_height(); }

bool NodeNetwork::RunUntil(const std::function<bool()>& reached, base::Duration limit) {
  return peers_->RunUntil(reached, limit);
}
void NodeNetwork::RunFor(base::Duration duration) { peers_->RunFor(duration); }

std::uint64_t NodeNetwork::height(std::size_t index) const { return peers_->height(index); }
bool NodeNetwork::AllHave(std::uint64_t height) const { return peers_->AllHave(height); }
std::vector<std::size_t> NodeNetwork::Leaders(std::size_t organization) const { return peers_->Leaders(organization); }
bool NodeNetwork::OneLeaderEach() const { return peers_->OneLeaderEach(); }

}  // namespace grapevine::simulation
