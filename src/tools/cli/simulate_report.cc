#include "cli/simulate_report.h"

#include <fmt/ostream.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <span>

#include "cli/text_table.h"
#include "client/printable.h"
#include "scenario/event_kinds.h"
#include "scenario/figures.h"
#include "scenario/settings.h"

namespace grapevine::tools {
namespace {

using nlohmann::json;
using scenario::FigureKind;
using scenario::FigureText;
using scenario::Unit;

constexpr std::size_t kShownSeeds = 10;
constexpr std::size_t kShownRemarks = 40;

std::string NetworkSize(const scenario::Scenario& scenario) {
  std::size_t peers = 0;
  for (const auto& organization : scenario.organizations) peers += organization.peers;
  return fmt::format("{} peers of {} organisation{}, {} orderer{}", peers, scenario.organizations.size(),
                     scenario.organizations.size() == 1 ? "" : "s", scenario.orderers,
                     scenario.orderers == 1 ? "" : "s");
}

std::string TimeText(base::Duration time) {
  return (time < base::Duration::zero() ? "-" : "") + FigureText(Unit::kTime, std::abs(time.count()));
}

void PrintFigures(const scenario::Summary& summary, std::ostream& out) {
  const bool many = summary.runs > 1;
  TextTable table = {{"", many ? "median" : "", many ? "worst" : "", ""}};
  for (const FigureKind& kind : scenario::FigureKinds()) {
    const auto found = summary.figures.find(kind.name);
    if (found == summary.figures.end()) continue;
    const scenario::Spread& spread = found->second;
    std::string remark = spread.worst.where;
    if (many && spread.worst.value != spread.median.value) {
      remark = fmt::format("seed {}{}{}", spread.worst_seed, remark.empty() ? "" : ", ", remark);
    }
    table.push_back({fmt::format("  {}", kind.meaning), FigureText(kind.unit, spread.median),
                     many ? FigureText(kind.unit, spread.worst) : "", spread.worst.value == 0 ? "" : remark});
  }
  if (!many) table.erase(table.begin());
  PrintRows(table, out);
}

void PrintRecoveries(const scenario::Summary& summary, const std::vector<std::string>& unreached, std::ostream& out) {
  TextTable table = {{"Recovery paths:", "seeds", "times"}};
  for (const std::string& name : unreached) table.push_back({"  " + name, "0", "0"});
  for (const auto& [name, count] : summary.recoveries) {
    table.push_back({"  " + name, std::to_string(count.runs), std::to_string(count.times)});
  }
  if (table.size() == 1) return;
  fmt::print(out, "\n");
  PrintRows(table, out);
}

void PrintLimitedSeeds(const scenario::Summary& summary, std::ostream& out) {
  if (summary.runs < 2 || summary.limited.empty()) return;
  const std::span shown(summary.limited.data(), std::min(kShownSeeds, summary.limited.size()));
  fmt::print(out, "\n{} of {} seeds met a known limit: {}{}\n", summary.limited.size(), summary.runs,
             fmt::join(shown, ", "), shown.size() < summary.limited.size() ? " ..." : "");
}

void PrintRemarks(const char* title, const std::vector<scenario::Remark>& remarks, std::ostream& out) {
  if (remarks.empty()) return;
  fmt::print(out, "\n{}:\n", title);
  TextTable lines;
  for (const auto& remark : remarks) {
    if (lines.size() < kShownRemarks) lines.push_back({"  " + TimeText(remark.time), remark.machine, remark.text});
  }
  PrintRows(lines, out);
  if (lines.size() < remarks.size()) fmt::print(out, "  ... (--json lists more)\n");
}

void PrintFailure(const SimulateReport& report, const scenario::Outcome& failed, std::ostream& out) {
  fmt::print(out, "\nFAILED with seed {}:\n", failed.seed);
  for (const auto& violation : failed.violations) fmt::print(out, "  {}\n", ViolationText(violation));
  PrintRemarks("Calls that broke a guarantee", failed.broken_guarantees, out);
  PrintRemarks("Findings of the strict checks", failed.findings, out);
  PrintRemarks("Last log lines of the affected peers", failed.remarks, out);
  if (report.shortest.empty()) {
    fmt::print(out, "\nIt fails without any event.\n");
  } else {
    fmt::print(out, "\nThe shortest list of events with which it fails:\n");
    for (const auto& event : report.shortest) fmt::print(out, "  - {}\n", ToYaml(event));
  }
  fmt::print(out, "\nSee it again:\n  {}\n", report.replay);
}

json FigureJson(const scenario::Figure& figure) {
  json description = {{"value", figure.value}};
  if (figure.is_open) description["atLeast"] = true;
  if (!figure.where.empty()) description["where"] = figure.where;
  return description;
}

const char* UnitName(Unit unit) {
  switch (unit) {
    case Unit::kTime:
      return "ns";
    case Unit::kBytes:
      return "bytes";
    case Unit::kCount:
      break;
  }
  return "count";
}

json EventsJson(const std::vector<scenario::Event>& events) {
  json list = json::array();
  for (const auto& event : events) list.push_back(ToYaml(event));
  return list;
}

json RemarksJson(const std::vector<scenario::Remark>& remarks) {
  json list = json::array();
  for (const auto& remark : remarks) {
    list.push_back({{"time", remark.time.count()}, {"machine", remark.machine}, {"text", remark.text}});
  }
  return list;
}

json FailureJson(const scenario::Outcome& failed) {
  json violations = json::array();
  for (const auto& violation : failed.violations) {
    violations.push_back({{"figure", violation.expectation.figure},
                          {"most", violation.expectation.most},
                          {"found", FigureJson(violation.found)}});
  }
  return {{"seed", failed.seed},
          {"violations", violations},
          {"findings", RemarksJson(failed.findings)},
          {"log", RemarksJson(failed.remarks)},
          {"calls", RemarksJson(failed.broken_guarantees)}};
}

json VerdictJson(const SimulateReport& report) {
  json changes = json::array();
  for (const scenario::KeyChange& change : report.verdict.changes) {
    changes.push_back({{"key", change.key}, {"from", change.from}, {"to", change.to}, {"where", change.where}});
  }
  return {{"text", fmt::format("{}", fmt::join(report.verdict.sentences, " "))},
          {"changes", changes},
          {"warnings", report.scenario.warnings},
          {"notModelled", scenario::UnmodelledKeys(report.scenario)}};
}

const scenario::Outcome* FirstFailed(const SimulateReport& report) {
  const auto failed = std::ranges::find_if(report.outcomes, [](const auto& run) { return !run.violations.empty(); });
  return failed == report.outcomes.end() ? nullptr : &*failed;
}

}  // namespace

void PrintReport(const SimulateReport& report, std::ostream& out) {
  const scenario::Summary summary = scenario::Summarize(report.outcomes);
  const scenario::Scenario& scenario = report.scenario;
  for (const std::string& sentence : report.verdict.sentences) fmt::print(out, "{}\n", Printable(sentence));
  if (!scenario.question.empty() || !scenario.answer.empty()) fmt::print(out, "\n");
  if (!scenario.question.empty()) fmt::print(out, "{}\n", Printable(scenario.question));
  if (summary.runs > 0 && !scenario.answer.empty()) {
    fmt::print(out, "{}\n", Printable(FillIn(scenario.answer, summary.Medians())));
  }
  if (report.interrupted) fmt::print(out, "\nInterrupted: only {} run(s) count.\n", summary.runs);
  if (summary.runs == 0) return;
  const scenario::Outcome& first = report.outcomes.front();
  fmt::print(out, "\n{}, ", report.has_many_networks ? "Another network with each seed" : NetworkSize(scenario));
  if (summary.runs == 1) {
    fmt::print(out, "{} simulated, seed {}\n", TimeText(first.simulated), first.seed);
    for (const auto& event : first.events) fmt::print(out, "  {}\n", ToYaml(event));
  } else {
    fmt::print(out, "{} seeds from {} on\n", summary.runs, first.seed);
  }
  fmt::print(out, "\n");
  PrintFigures(summary, out);
  PrintRecoveries(summary, report.unreached, out);
  PrintLimitedSeeds(summary, out);
  for (const std::string& note : report.verdict.notes) fmt::print(out, "\n{}\n", Printable(note));
  if (summary.runs == 1) PrintRemarks("Failed calls", first.failed_calls, out);
  if (const scenario::Outcome* failed = FirstFailed(report)) {
    PrintFailure(report, *failed, out);
    if (summary.failed.size() > 1) {
      const std::size_t shown = std::min(kShownSeeds, summary.failed.size());
      fmt::print(out, "\n{} of {} seeds failed: {}{}\n", summary.failed.size(), summary.runs,
                 fmt::join(summary.failed.begin(), summary.failed.begin() + static_cast<std::ptrdiff_t>(shown), ", "),
                 shown < summary.failed.size() ? " ..." : "");
    }
  }
}

json ToJson(const SimulateReport& report) {
  const scenario::Summary summary = scenario::Summarize(report.outcomes);
  json figures = json::object();
  for (const auto& [name, spread] : summary.figures) {
    figures[name] = {{"unit", UnitName(scenario::FindFigure(name)->unit)},
                     {"median", FigureJson(spread.median)},
                     {"worst", FigureJson(spread.worst)},
                     {"worstSeed", spread.worst_seed}};
  }
  json description = {{"scenario", report.scenario.name},
                      {"verdict", VerdictJson(report)},
                      {"question", report.scenario.question},
                      {"answer", FillIn(report.scenario.answer, summary.Medians())},
                      {"runs", summary.runs},
                      {"interrupted", report.interrupted},
                      {"figures", figures},
                      {"failedSeeds", summary.failed}};
  for (const auto& [name, count] : summary.recoveries) {
    description["recoveries"][name] = {{"seeds", count.runs}, {"times", count.times}};
  }
  if (!summary.limited.empty()) description["knownLimitSeeds"] = summary.limited;
  if (!report.unreached.empty()) description["unreachedRecoveries"] = report.unreached;
  if (summary.runs == 1) description["events"] = EventsJson(report.outcomes.front().events);
  if (summary.runs == 1 && summary.figures.contains("calls")) {
    description["failedCalls"] = RemarksJson(report.outcomes.front().failed_calls);
  }
  if (const scenario::Outcome* failed = FirstFailed(report)) {
    description["failure"] = FailureJson(*failed);
    description["failure"]["events"] = EventsJson(report.shortest);
    description["failure"]["replay"] = report.replay;
  }
  return description;
}

void PrintComparison(const std::vector<scenario::ComparedSituation>& situations, std::uint64_t seed,
                     std::ostream& out) {
  TextTable table = {{fmt::format("SIMULATED, with seed {}", seed), "Grapevine", "model of Fabric"}};
  for (const scenario::ComparedSituation& situation : situations) {
    table.push_back({"", "", ""});
    table.push_back({situation.description, "", ""});
    for (const auto& [kind, grapevine, fabric] : situation.figures) {
      table.push_back(
          {fmt::format("  {}", kind.meaning), FigureText(kind.unit, grapevine), FigureText(kind.unit, fabric)});
    }
  }
  PrintRows(table, out);
  fmt::print(out,
             "\nGrapevine's code ran on virtual time, beside a model of Fabric's rules. No Fabric peer ran.\n"
             "bench/gossip/real_peers.py in the sources measures real peers of both programs.\n");
}

json SituationsToJson(const std::vector<scenario::ComparedSituation>& situations, std::uint64_t seed) {
  json figures = json::object();
  for (const scenario::ComparedSituation& situation : situations) {
    for (const auto& [kind, grapevine, fabric] : situation.figures) {
      figures[std::string(kind.name)] = {{"situation", situation.description},
                                         {"unit", UnitName(kind.unit)},
                                         {"grapevine", FigureJson(grapevine)},
                                         {"modelOfFabric", FigureJson(fabric)}};
    }
  }
  return {{"simulated", true}, {"seed", seed}, {"figures", figures}};
}

}  // namespace grapevine::tools
