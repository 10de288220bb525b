#include "scenario/hostile_peer.h"

#include "simulation/simulated_block.h"

namespace grapevine::scenario {

HostilePeer::HostilePeer(Stage& stage, const std::string& organization, const std::string& name)
    : stage_(stage),
      adversary_(stage.world(), stage.authority(), name, stage.authority().Issue(organization, name)),
      organization_(organization),
      started_(Clock()) {
  Act();
}

std::uint64_t HostilePeer::Clock() {
  return static_cast<std::uint64_t>(adversary_.host().executor().WallNow().time_since_epoch().count());
}

void HostilePeer::SendAll(const wire::Envelope& message) {
  for (MachineIndex i = 0; i < stage_.machines().size(); ++i) {
    const Stage::Machine& machine = stage_.machines()[i];
    if (machine.peer && machine.running) {
      adversary_.Send(comm::RemotePeer{machine.peer->endpoint(), machine.peer->pki_id()}, message);
    }
  }
}

void HostilePeer::Act() {
  constexpr std::size_t kRemembered = 1000;
  ++sequence_;
  const wire::Envelope alive = adversary_.Signed(wire::NewMessage(adversary_.Alive(started_, sequence_)));
  SendAll(wire::UnsignedEnvelope(wire::NewMessage(wire::MembershipRequest{alive}, {}, sequence_)));
  for (const auto& [name, state] : stage_.chains()) {
    if (Stage::HasMember(state, organization_)) Attack(name);
  }
  const auto& overheard = adversary_.overheard();
  if (!overheard.empty()) SendAll(wire::Envelope(overheard[sequence_ % overheard.size()].envelope));
  if (overheard.size() > kRemembered) adversary_.Forget();
  stage_.world().After(kPause, lifetime_.Guard([this] { Act(); }));
}

void HostilePeer::Attack(const std::string& channel) {
  constexpr std::uint64_t kFarAhead = 1000;
  const std::uint64_t next = stage_.HeightOf(channel);
  const base::Bytes forged = simulation::MakeBlock(stage_.authority(), adversary_.identity(), channel, next,
                                                   std::string(32, 'x'), {"forged by " + adversary_.host().name()});
  SendAll(wire::UnsignedEnvelope(
      wire::NewMessage(wire::DataMessage{.payload = {.number = next, .block = forged}}, channel)));
  SendAll(adversary_.Signed(wire::NewMessage(adversary_.StateInfo(channel, started_, sequence_, next + kFarAhead))));
  SendAll(wire::UnsignedEnvelope(
      wire::NewMessage(wire::PullHello{.nonce = sequence_, .type = wire::PullType::kBlock}, channel)));
}

}  // namespace grapevine::scenario
