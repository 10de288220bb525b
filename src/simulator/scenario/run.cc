#include "scenario/run.h"

#include <algorithm>
#include <memory>
#include <optional>

#include "scenario/block_meter.h"
#include "scenario/call_meter.h"
#include "scenario/checkup.h"
#include "scenario/claim_meter.h"
#include "scenario/cut_meter.h"
#include "scenario/detection_meter.h"
#include "scenario/director.h"
#include "scenario/leader_meter.h"
#include "scenario/life_meter.h"
#include "scenario/machines.h"
#include "scenario/neighbour_meter.h"
#include "scenario/recorder.h"
#include "scenario/sort_by_time.h"
#include "scenario/stage.h"
#include "scenario/state_meter.h"
#include "scenario/traffic_meter.h"
#include "scenario/wait_meter.h"

namespace grapevine::scenario {
namespace {

constexpr base::Duration kSettlesWithin = 2min;

class OneRun {
 public:
  OneRun(const Scenario& scenario, std::uint64_t seed, const RunOptions& options)
      : scenario_(WithStrictExpectations(scenario)),
        options_(options),
        stage_(scenario_, seed),
        director_(
            stage_, seed,
            [this](const Event& event) {
              outcome_.events.push_back(event);
              life_.Happened(event);
              calls_.Happened(event);
              waits_.Happened(event);
              neighbours_.Happened(event);
              if (recorder_) recorder_->Happened(event);
            },
            [this] {
              blocks_.Mark();
              last_change_ = stage_.Now();
            }) {
    outcome_.seed = seed;
    if (options_.record != nullptr) {
      recorder_ = std::make_unique<Recorder>(stage_, *options_.record);
      meters_.push_back(recorder_.get());
    }
    for (Meter* meter : meters_) stage_.Observe(*meter);
    const auto is_inspected = [](const Expectation& one) {
      return std::ranges::count(kInspectedFigures, one.figure) > 0;
    };
    if (std::ranges::any_of(scenario_.expectations, is_inspected)) {
      stage_.Observe(wire_.emplace(stage_, inspection_.emplace(stage_)));
    }
  }

  Outcome Execute() {
    const base::SteadyTime started = stage_.Now();
    stage_.StartAll();
    Settle();
    begun_ = last_change_ = stage_.Now();
    for (Meter* meter : meters_) meter->Begin();
    director_.Begin();
    for (std::size_t looks = 0; !outcome_.interrupted && !IsOver(); ++looks) {
      Advance();
      for (Meter* meter : meters_) {
        meter->Look();
        if (looks % Meter::kLooksApart == 0) meter->LookClosely();
      }
    }
    if (!outcome_.interrupted) {
      for (const BrokenGuarantee& broken : calls_.Check()) {
        List(outcome_.broken_guarantees, {broken.time, broken.peer, broken.text}, webui::Severity::kError);
      }
      SortByTime(outcome_.broken_guarantees, &Remark::time);
    }
    for (const Meter* meter : meters_) meter->AddTo(outcome_.figures);
    outcome_.figures["recovery"] = {.value = (well_since_.value_or(stage_.Now()) - last_change_).count(),
                                    .is_open = !well_since_};
    if (outcome_.figures.contains("missingPrivate")) {
      outcome_.figures["privateCatchUp"] = {.value = (complete_since_.value_or(stage_.Now()) - last_change_).count(),
                                            .is_open = !complete_since_};
    }
    if (inspection_) Inspect();
    if (!outcome_.interrupted) neighbours_.RemoveGrapevine(outcome_.figures);
    if (recorder_) recorder_->AddTo(outcome_.figures);  // It shows the later figures too.
    outcome_.simulated = stage_.Now() - started;
    if (!outcome_.interrupted) CheckExpectations();
    return std::move(outcome_);
  }

 private:
  void List(std::vector<Remark>& calls, Remark call, webui::Severity severity) {
    if (recorder_) recorder_->AddCall(call.machine, call.text, severity);
    if (calls.size() < kMaxListedCalls) calls.push_back(std::move(call));
  }

  void Advance() {
    stage_.world().scheduler().RunFor(Meter::kLook);
    if (options_.stop && options_.stop()) outcome_.interrupted = true;
  }

  // The checkup follows all other figures, so that its blocks and faults do not change them.
  void Inspect() {
    if (well_since_ && !outcome_.interrupted && FindViolations(scenario_.expectations, outcome_.figures).empty()) {
      RunCheckup(stage_, *wire_, *inspection_, [this] {
        Advance();
        neighbours_.Look();
        if (recorder_) recorder_->Look();
        return !outcome_.interrupted;
      });
    }
    inspection_->AddTo(outcome_, begun_);
  }

  void Settle() {
    constexpr int kBetweenViews = 5;  // looking at everybody's view is work
    const base::SteadyTime started = stage_.Now();
    const auto expected = std::ranges::find(scenario_.expectations, "settled", &Expectation::figure);
    const base::Duration limit =
        std::max(kSettlesWithin, base::Duration(expected == scenario_.expectations.end() ? 0 : expected->most));
    bool settled = false;
    for (int i = 1; !settled && !outcome_.interrupted && stage_.Now() - started < limit; ++i) {
      Advance();
      settled = i % kBetweenViews == 0 && leaders_.OneEach() && life_.AllKnowAll() && calls_.AllAreReady();
    }
    outcome_.figures["settled"] = {.value = (stage_.Now() - started).count(), .is_open = !settled};
    if (settled) return;
    const std::string organization = leaders_.FindWithoutOneLeader();
    outcome_.figures["settled"].where = organization.empty() ? life_.FindUnknownMember() : organization;
  }

  bool IsOver() {
    if (!director_.is_over()) return false;
    if (!complete_since_ && blocks_.AllHaveAll() && states_.AllIsValidated()) complete_since_ = stage_.Now();
    if (!well_since_ && AllIsWell()) well_since_ = stage_.Now();
    if (stage_.Now() - begun_ < scenario_.at_least || !calls_.is_over()) return false;
    return (well_since_ && cuts_.AllHaveAll()) || stage_.Now() - last_change_ >= scenario_.patience;
  }

  bool AllIsWell() const {
    return blocks_.AllHaveAll() && leaders_.OneEach() && states_.AllIsValidated() && life_.AllKnowAll();
  }

  void CheckExpectations() {
    outcome_.violations = FindViolations(scenario_.expectations, outcome_.figures);
    for (const Stage::Machine& machine : stage_.machines()) {
      if (machine.peer && machine.running && machine.obstacles > machine.partial_cuts) {
        outcome_.isolated.push_back(machine.name);
      }
    }
    std::vector<std::string> involved;
    for (const Violation& violation : outcome_.violations) {
      if (!violation.found.where.empty()) involved.push_back(violation.found.where);
    }
    TellLastLines(Named(scenario_, involved));
  }

  void TellLastLines(const std::vector<std::string>& names) {
    constexpr std::size_t kMachines = 5;
    constexpr std::size_t kLines = 8;
    for (std::size_t i = 0; i < std::min(kMachines, names.size()); ++i) {
      const auto machine = std::ranges::find(stage_.machines(), names[i], &Stage::Machine::name);
      const auto& lines = machine->log->lines();
      for (std::size_t k = lines.size() - std::min(kLines, lines.size()); k < lines.size(); ++k) {
        outcome_.remarks.push_back({.time = lines[k].time - begun_, .machine = machine->name, .text = lines[k].text});
      }
    }
    SortByTime(outcome_.remarks, &Remark::time);
  }

  const Scenario scenario_;
  const RunOptions& options_;
  Outcome outcome_;
  base::SteadyTime begun_{};
  base::SteadyTime last_change_{};
  std::optional<base::SteadyTime> well_since_;      // behind the last change
  std::optional<base::SteadyTime> complete_since_;  // all peers have all blocks and private data
  Stage stage_;
  std::optional<InspectionMeter> inspection_;
  std::optional<WireCheck> wire_;
  BlockMeter blocks_{stage_};
  CutMeter cuts_{stage_};
  WaitMeter waits_{stage_};
  LeaderMeter leaders_{stage_};
  LifeMeter life_{stage_};
  DetectionMeter detections_{stage_};
  ClaimMeter claims_{stage_};
  StateMeter states_{stage_};
  TrafficMeter traffic_{stage_};
  NeighbourMeter neighbours_{stage_};
  CallMeter calls_{stage_, [this](const ClientCall& call) {
                     List(outcome_.failed_calls, {call.ended, call.peer, DescribeCall(call)},
                          webui::Severity::kWarning);
                   }};
  std::unique_ptr<Recorder> recorder_;  // null: nobody wants a record
  std::vector<Meter*> meters_ = {
      &blocks_,  &cuts_,  &leaders_, &life_,       &claims_,    &states_,
      &traffic_, &calls_, &waits_,   &neighbours_, &detections_};  // the recorder behind them
  Director director_;
};

}  // namespace

Scenario WithStrictExpectations(Scenario scenario) {
  if (!scenario.is_strict) return scenario;
  for (const char* figure : kInspectedFigures) scenario.ExpectByDefault({figure, 0});
  scenario.ExpectByDefault({"cutMissing", 0});
  return scenario;
}

std::vector<Violation> FindViolations(const std::vector<Expectation>& expectations, const Figures& figures) {
  std::vector<Violation> violations;
  for (const Expectation& expectation : expectations) {
    const auto figure = figures.find(expectation.figure);
    if (figure == figures.end()) continue;
    Figure found = figure->second;
    // The blocks that a cut peer lacks have a bound of their own.
    if (figure->first == "missing" && figures.contains("cutMissing")) found.value -= figures.at("cutMissing").value;
    const bool reaches_it = found.is_open && found.value >= expectation.most;
    if (found.value > expectation.most || reaches_it) violations.push_back({expectation, found});
  }
  return violations;
}

Outcome Run(const Scenario& scenario, std::uint64_t seed, const RunOptions& options) {
  return OneRun(scenario, seed, options).Execute();
}

}  // namespace grapevine::scenario
