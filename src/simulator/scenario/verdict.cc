#include "scenario/verdict.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <span>

#include "scenario/settings.h"
#include "scenario/standard_faults.h"

namespace grapevine::scenario {
namespace {

// A verdict has at most so many symptoms, and a sentence so many names.
constexpr std::size_t kMaxInVerdict = 3;

std::string SomeNames(const std::vector<std::string>& names) {
  const std::size_t shown = std::min(names.size(), kMaxInVerdict);
  return fmt::format("{}{}", fmt::join(std::span(names).first(shown), ", "),
                     shown < names.size() ? fmt::format(" and {} more", names.size() - shown) : "");
}

std::string SymptomText(const Violation& violation) {
  const std::string& figure = violation.expectation.figure;
  const std::string value = FigureText(FindFigure(figure)->unit, violation.found);
  const std::string& peer = violation.found.where;
  if (figure == "missing" || figure == "cutMissing")
    return fmt::format("{} never caught up; blocks missing on all peers: {}.", peer, value);
  if (figure == "standStill") return fmt::format("{} got no block for {}.", peer, value);
  if (figure == "cutOff")
    return fmt::format("{} got no block for {} while it was cut off from some machines.", peer, value);
  if (figure == "unprovokedDeaths")
    return fmt::format("{} took healthy peers for dead; false deaths on all peers: {}.", peer, value);
  if (figure == "settled") return fmt::format("The peers needed {} to find each other and become ready.", value);
  if (figure == "recovery") return fmt::format("The network needed {} to recover.", value);
  return ViolationText(violation) + ".";
}

std::string RemedyText(const std::vector<KeyChange>& changes) {
  if (changes.empty()) return "No key was found at fault: the recommended settings do not pass this run either.";
  std::vector<std::string> parts;
  for (const KeyChange& change : changes) {
    parts.push_back(fmt::format("{} from {} to {} in {}", change.key, change.from,
                                change.to.empty() ? "no value" : change.to, SomeNames(change.where)));
  }
  return fmt::format("Change {}: the same run then has no such problem.", fmt::join(parts, ", and "));
}

void AddCause(const Scenario& scenario, const Outcome& run, const VerdictOptions& options, Verdict& verdict) {
  const std::vector<Violation> violations = FindViolations(scenario.expectations, run.figures);
  for (const Violation& violation : std::span(violations).first(std::min(violations.size(), kMaxInVerdict))) {
    verdict.sentences.push_back(SymptomText(violation));
  }
  if (!options.finds_keys) return;
  if (const auto changes = FindRemedy(scenario, run.seed, options.stop)) {
    verdict.changes = *changes;
    verdict.sentences.push_back(RemedyText(*changes));
    AddCautions(*changes, verdict.sentences);
  }
}

void AddPass(const Scenario& scenario, const std::vector<Outcome>& outcomes, const VerdictOptions& options,
             Verdict& verdict) {
  // These figures are worth a warning unless the scenario has its own bounds for them.
  Scenario strict = scenario;
  strict.ExpectByDefault({"unprovokedDeaths", 0});
  strict.ExpectByDefault({"cutMissing", 0});
  strict.ExpectByDefault({"cutOff", kLongStandStill.count()});
  const auto warned = std::ranges::find_if(
      outcomes, [&](const Outcome& run) { return !FindViolations(strict.expectations, run.figures).empty(); });
  const auto& isolated = outcomes.front().isolated;
  const std::string seeds = outcomes.size() > 1 ? fmt::format(" with all {} seeds", outcomes.size()) : "";
  const bool has_warning = warned != outcomes.end() || !isolated.empty();
  verdict.sentences.push_back(
      fmt::format("PASSED{}{}", seeds, has_warning ? ", with a warning." : ": every expectation was met."));
  if (warned != outcomes.end()) AddCause(strict, *warned, options, verdict);
  if (!isolated.empty()) {
    verdict.sentences.push_back(
        fmt::format("Nothing was expected of {}, which the scenario isolates for good.", SomeNames(isolated)));
  }
}

void AddSettingsNotes(const Scenario& scenario, Verdict& verdict) {
  for (const std::string& warning : scenario.warnings) verdict.notes.push_back("Warning: " + warning);
  if (!scenario.warnings.empty()) verdict.sentences.emplace_back("A peer would warn of some keys; see below.");
  const std::vector<std::string> unmodelled = UnmodelledSections(scenario);
  if (unmodelled.empty()) return;
  verdict.sentences.emplace_back("The verdict covers neither CORE_ variables nor the keys listed as not modelled.");
  verdict.notes.push_back(
      fmt::format("Not modelled: {}. Every simulated peer has an external endpoint, and bootstraps from peer0 and "
                  "peer1 of its organisation.",
                  fmt::join(unmodelled, ", ")));
}

}  // namespace

std::string ViolationText(const Violation& violation) {
  const FigureKind& kind = *FindFigure(violation.expectation.figure);
  return fmt::format("{} ({}) is {}{}, and should be {} at most", kind.name, kind.meaning,
                     FigureText(kind.unit, violation.found),
                     violation.found.where.empty() ? "" : " at " + violation.found.where,
                     FigureText(kind.unit, violation.expectation.most));
}

Verdict ReachVerdict(const Scenario& scenario, const std::vector<Outcome>& outcomes, const VerdictOptions& options) {
  Verdict verdict;
  const auto has_failed = [](const Outcome& run) { return !run.violations.empty(); };
  const auto failed = std::ranges::find_if(outcomes, has_failed);
  if (outcomes.empty()) {
    verdict.sentences.emplace_back("NO VERDICT: no run was finished.");
    return verdict;
  }
  if (failed == outcomes.end() && !options.unreached.empty()) {
    verdict.sentences.push_back(
        fmt::format("FAILED: no seed took these recovery paths: {}.", fmt::join(options.unreached, ", ")));
  } else if (failed == outcomes.end()) {
    AddPass(scenario, outcomes, options, verdict);
  } else {
    verdict.sentences.push_back(outcomes.size() == 1 ? "FAILED."
                                                     : fmt::format("FAILED in {} of {} runs, first with seed {}.",
                                                                   std::ranges::count_if(outcomes, has_failed),
                                                                   outcomes.size(), failed->seed));
    AddCause(WithStrictExpectations(scenario), *failed, options, verdict);
  }
  if (const Outcome& run = outcomes.front(); outcomes.size() == 1 && !run.failed_calls.empty()) {
    verdict.sentences.push_back(
        FillIn("{failedCalls} of the applications' {calls} calls failed; see below.", run.figures));
  }
  AddSettingsNotes(scenario, verdict);
  return verdict;
}

}  // namespace grapevine::scenario
