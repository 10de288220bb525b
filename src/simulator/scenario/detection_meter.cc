#include "scenario/detection_meter.h"

#include <utility>

namespace grapevine::scenario {
namespace {

// A late alive message can put a dead peer back on a list, so it is watched for this long after it has left the last.
constexpr base::Duration kWatchAfterDetection = 10s;

}  // namespace

bool DetectionMeter::Lists(MachineIndex witness, MachineIndex peer) const {
  const auto& machines = stage_.machines();
  const auto member = machines[witness].peer->gossip().membership().Lookup(machines[peer].peer->pki_id());
  return member && member->alive;
}

void DetectionMeter::Reachable(MachineIndex machine, bool reachable) {
  if (const auto ended = absences_.extract(machine)) Count(ended.mapped(), first_, last_);
  const auto& machines = stage_.machines();
  if (reachable || machines[machine].peer == nullptr) return;
  for (auto& [peer, absence] : absences_) absence.witnesses.erase(machine);
  if (machines[machine].running) return;
  Absence absence{.since = stage_.Now(), .witnesses = {}};
  for (MachineIndex i = 0; i < machines.size(); ++i) {
    if (machines[i].peer != nullptr && stage_.IsReachable(i) && Lists(i, machine)) absence.witnesses.insert(i);
  }
  if (!absence.witnesses.empty()) absences_[machine] = std::move(absence);
}

void DetectionMeter::Look() {
  for (auto& [peer, absence] : absences_) {
    const base::Duration elapsed = stage_.Now() - absence.since;
    const bool was_listed = std::exchange(absence.last.is_open, false);
    if (was_listed) absence.last.value = elapsed.count();
    for (const MachineIndex witness : absence.witnesses) {
      if (Lists(witness, peer)) {
        absence.last = {.value = elapsed.count(), .is_open = true, .where = stage_.machines()[witness].name};
      } else if (!absence.first) {
        absence.first = elapsed;
      }
    }
  }
  std::erase_if(absences_, [this](const auto& entry) {
    const Absence& absence = entry.second;
    if (stage_.Now() - absence.since - base::Duration(absence.last.value) < kWatchAfterDetection) return false;
    Count(absence, first_, last_);
    return true;
  });
}

void DetectionMeter::Count(const Absence& absence, Longest& first, Longest& last) const {
  const base::Duration listed(absence.last.value);
  first.Take(absence.first.value_or(listed), "", /*is_open=*/!absence.first);
  last.Take(listed, absence.last.where, absence.last.is_open);
}

void DetectionMeter::AddTo(Figures& figures) const {
  Longest first = first_;
  Longest last = last_;
  for (const auto& [peer, absence] : absences_) Count(absence, first, last);
  if (last.figure().value == 0) return;
  figures["firstDetection"] = first.figure();
  figures["detection"] = last.figure();
}

}  // namespace grapevine::scenario
