#include "scenario/inspection_meter.h"

#include <fmt/format.h>

#include <string_view>

namespace grapevine::scenario {

InspectionMeter::InspectionMeter(Stage& stage) : stage_(stage) {
  for (const char* name : kInspectedFigures) figures_[name] = {};
  stage_.world().scheduler().OnEvent([this](const simulation::TraceEvent& event) { host_ = event.process; });
}

InspectionMeter::~InspectionMeter() { stage_.world().scheduler().OnEvent({}); }

std::string InspectionMeter::NameOfHost(std::uint32_t host) const {
  for (const Stage::Machine& machine : stage_.machines()) {
    if (machine.host->id() == host) return machine.name;
  }
  return {};
}

void InspectionMeter::Report(const char* figure, const std::string& machine, const std::string& text) {
  if (!reported_.emplace(machine, text).second) return;
  if (Figure& count = figures_.at(figure); count.value++ == 0) count.where = machine;
  if (findings_.size() < kMaxListedCalls) findings_.push_back({stage_.Now().time_since_epoch(), machine, text});
}

void InspectionMeter::OnViolation(const char* condition, const char* file, int line) {
  const std::string_view path = file;
  Report("brokenInvariants", NameOfHost(host_),
         fmt::format("{}:{}: does not hold: {}", path.substr(path.rfind('/') + 1), line, condition));
}

void InspectionMeter::OnHeld(const void* owner, const char* what, std::size_t amount) {
  if (amount == 0) {
    held_.erase(owner);
  } else {
    held_.try_emplace(owner, host_, what);
  }
}

Complaints InspectionMeter::FindHeld() const {
  Complaints found;
  for (const auto& [owner, held] : held_) found.emplace(NameOfHost(held.first), fmt::format("holds {}", held.second));
  return found;
}

void InspectionMeter::AddTo(Outcome& outcome, base::SteadyTime begun) const {
  outcome.figures.insert(figures_.begin(), figures_.end());
  outcome.findings = findings_;
  for (Remark& finding : outcome.findings) finding.time -= begun.time_since_epoch();
  outcome.recoveries = recoveries_;
}

}  // namespace grapevine::scenario
