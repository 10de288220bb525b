#include "scenario/neighbour_meter.h"

#include <algorithm>

#include "scenario/disturbances.h"
#include "scenario/machines.h"
#include "scenario/settings.h"
#include "simulation/model_fabric_channel.h"

namespace grapevine::scenario {

NeighbourMeter::NeighbourMeter(Stage& stage) : Meter(stage), network_(stage) {
  if (!stage.scenario().is_strict) return;
  for (const Organization& organization : stage.scenario().organizations) {
    const bool has_leader = std::ranges::any_of(organization.fabric_peers, [&](std::size_t peer) {
      const auto election = ConfigurationOf(organization, peer).election;
      return election.use_leader_election || election.org_leader;
    });
    for (MachineIndex i = 0; has_leader && i < stage.machines().size(); ++i) {
      const Stage::Machine& machine = stage.machines()[i];
      if (machine.is_fabric && machine.organization == organization.name && machine.relay.empty()) {
        neighbours_.push_back(i);
      }
    }
  }
}

void NeighbourMeter::Happened(const Event& event) {
  if (neighbours_.empty()) return;
  const std::vector<std::string> orderers = Named(stage_.scenario(), {"orderers"});
  const base::Duration rejoin_time = RejoinTime(stage_.scenario());
  for (const Disturbance& disturbance : DisturbancesOf(stage_.scenario(), event, event.channel)) {
    if (Has(orderers, disturbance.machine) || Has(orderers, disturbance.other)) continue;
    rivals_until_ = std::max(rivals_until_, stage_.Now() + disturbance.period.until - event.at + rejoin_time);
  }
}

void NeighbourMeter::Committed(MachineIndex peer, const std::string& channel, std::uint64_t number) {
  const Stage::Machine& ours = stage_.machines()[peer];
  for (const MachineIndex index : neighbours_) {
    const Stage::Machine& neighbour = stage_.machines()[index];
    if (ours.is_fabric || neighbour.organization != ours.organization || !neighbour.peer->Leads(channel)) continue;
    const node::Channel* const joined = ours.peer->Find(channel);
    if (joined == nullptr) return;
    const node::ChannelStatus status = joined->status();
    const bool is_rival = ours.elects && status.leader && stage_.Now() <= rivals_until_;
    if (status.deliver && !is_rival) pulled_twice_.emplace(index, channel, number);
  }
}

// State transfer or a rival strands an elected leader among Fabric's own peers too. An operator then restarts it.
void NeighbourMeter::Look() {
  for (const MachineIndex index : neighbours_) {
    const Stage::Machine& machine = stage_.machines()[index];
    for (const auto& [channel, state] : stage_.chains()) {
      simulation::ModelFabricChannel* const model = machine.peer->FindModel(channel);
      const auto skipped = model != nullptr ? model->skipped_block() : std::nullopt;
      if (skipped && machine.elects && !pulled_twice_.contains({index, channel, *skipped})) model->SetLeader(true);
    }
  }
}

Figure NeighbourMeter::FindStranded() const {
  Figure stranded;
  for (const MachineIndex index : neighbours_) {
    const Stage::Machine& machine = stage_.machines()[index];
    // State transfer from another organisation must not hide a leader that rejects its orderers' blocks.
    const auto is_stranded = [&](const auto& chain) {
      const simulation::ModelFabricChannel* const model = machine.peer->FindModel(chain.first);
      return model != nullptr &&
             (model->skipped_block() || machine.peer->height(chain.first) < stage_.HeightOf(chain.first));
    };
    if (!stage_.IsReachable(index) || std::ranges::none_of(stage_.chains(), is_stranded)) continue;
    if (stranded.value++ == 0) stranded.where = machine.name;
  }
  return stranded;
}

void NeighbourMeter::RemoveGrapevine(Figures& figures) {
  if (neighbours_.empty()) return;
  for (MachineIndex i = 0; i < stage_.machines().size(); ++i) {
    if (stage_.machines()[i].peer && !stage_.machines()[i].is_fabric) network_.Stop(i);
  }
  for (const auto& [channel, state] : stage_.chains()) network_.Order(channel, /*bytes=*/1);
  const base::SteadyTime until = stage_.Now() + stage_.scenario().patience;
  while (stage_.Now() < until && FindStranded().value > 0) {
    network_.world().scheduler().RunFor(kLook);
    Look();
  }
  figures["stranded"] = FindStranded();
}

}  // namespace grapevine::scenario
