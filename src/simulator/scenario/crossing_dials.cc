#include "scenario/crossing_dials.h"

#include "comm/comm.h"
#include "msp/identity_mapper.h"
#include "simulation/authority.h"
#include "simulation/model_fabric_peer.h"
#include "simulation/simulated_crypto.h"
#include "simulation/world.h"

namespace grapevine::scenario {
namespace {

// Every handshake has ended after this time, if only by its timeout.
constexpr base::Duration kCrossingTime = 5s;

class GrapevineDialler {
 public:
  GrapevineDialler(simulation::Host& host, const simulation::Authority& authority, const base::Bytes& identity)
      : crypto_(host.environment(), authority, identity),
        mapper_(host.environment(), crypto_, identity),
        comm_(host.environment(), host.transport(), host.server(), mapper_, crypto_),
        messages_(comm_.Accept("crossing", [](const comm::ReceivedMessage&) { return true; })) {
    messages_.ReceiveAll([this](const comm::ReceivedMessagePtr&) { ++received_; });
  }

  const wire::PkiId& pki_id() const { return mapper_.own_pki_id(); }
  void Send(const base::Endpoint& endpoint, const wire::PkiId& peer, const wire::Envelope& message) {
    comm_.Send(message, peer, endpoint);
  }
  bool LiveConnection(const wire::PkiId& peer) const {
    const auto state = comm_.Peer(peer);
    return state && (state->outgoing || state->incoming > 0);
  }
  std::uint64_t messages_received() const { return received_; }

 private:
  simulation::SimulatedCrypto crypto_;
  msp::IdentityMapper mapper_;
  comm::Comm comm_;
  comm::AcceptedMessages messages_;
  std::uint64_t received_ = 0;
};

template <typename Dialler>
void CrossOnePair(std::uint64_t seed, CrossingLosses& losses) {
  simulation::World world(seed);
  simulation::Authority authority(seed);
  simulation::Host& left_host = world.AddHost("left");
  simulation::Host& right_host = world.AddHost("right");
  Dialler left(left_host, authority, authority.Issue("org1", left_host.name()));
  Dialler right(right_host, authority, authority.Issue("org1", right_host.name()));
  const wire::Envelope message = wire::UnsignedEnvelope(wire::NewMessage(wire::PullDigest()));
  left.Send(right_host.endpoint(), right.pki_id(), message);
  right.Send(left_host.endpoint(), left.pki_id(), message);
  world.scheduler().RunFor(kCrossingTime);
  if (!left.LiveConnection(right.pki_id()) || !right.LiveConnection(left.pki_id())) ++losses.connections;
  if (left.messages_received() == 0) ++losses.messages;
  if (right.messages_received() == 0) ++losses.messages;
}

}  // namespace

CrossingLosses CrossDials(Program program, std::size_t pairs, std::uint64_t seed) {
  const auto cross =
      program == Program::kFabric ? CrossOnePair<simulation::ModelFabricPeer> : CrossOnePair<GrapevineDialler>;
  base::Random random(seed);
  CrossingLosses losses;
  for (std::size_t i = 0; i < pairs; ++i) cross(random.Next(), losses);
  return losses;
}

}  // namespace grapevine::scenario
