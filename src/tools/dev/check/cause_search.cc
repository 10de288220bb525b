#include "dev/check/cause_search.h"

#include <algorithm>
#include <utility>

namespace grapevine::tools::check {

namespace {

constexpr std::string_view kZoneCause = "the time zone: the result changes with it. Calculate dates in UTC";
constexpr std::string_view kClockCause =
    "the clock: new processes agree only while it stands still. Use the transaction's timestamp";
constexpr std::pair<bool Conditions::*, std::string_view> kMachineCauses[] = {
    {&Conditions::has_other_peer, "the MSP id of the peer: the result changes with it. Use that of the client"},
    {&Conditions::has_other_zone, kZoneCause},
    {&Conditions::has_other_locale,
     "the locale: the result changes with it. Name a locale wherever texts are formatted or compared"},
    {&Conditions::has_only_fabric_variables,
     "an environment variable of your shell, which Fabric does not pass on. Keep settings in the world state"},
    {&Conditions::has_other_host, "the host name: the result changes with it, and each peer's container has another"},
    {&Conditions::has_empty_folder, "the temporary folder: the result changes when it is empty. Use the world state"}};

Trial ControlTrial(std::size_t repetitions = 1) {
  return {.conditions = {.is_clock_stopped = true}, .steps = std::vector<TrialStep>(repetitions)};
}

// Returns the cause of the first use that was seen with this kind, or else `otherwise`.
std::string CauseOfUse(const TrialResult& result, FindingKind kind, const std::string& otherwise) {
  const auto use = std::ranges::find(result.uses, kind, [](const Use& one) { return one.finding.kind; });
  return use == result.uses.end() ? otherwise : use->cause;
}

// Two random numbers can have the same digits, so an order is named only if many executions show nothing else.
std::string DescribeChance(const std::vector<Replay>& control, const TrialResult& other) {
  constexpr std::size_t kMinReorderings = 3;
  std::size_t differing = 0;
  std::size_t reordered = 0;
  for (const std::vector<Replay>* replays : {&control, &other.replays}) {
    for (const Replay& replay : *replays) {
      differing += replay.Equals(control.front()) ? 0 : 1;
      reordered += replay.IsReorderingOf(control.front()) ? 1 : 0;
    }
  }
  std::string cause =
      "the order of a map or of concurrent work: equal executions give the same content in another order. Sort it "
      "first" +
      DescribeHints(other.hints, {"order"});
  if (reordered < kMinReorderings || reordered < differing) {
    cause = fmt::format(
        "chance{}: executions differ under equal conditions. Look for the order of a map or of concurrent work, and "
        "for random numbers",
        other.same_date_reason.empty() ? "" : " or the clock");
    cause += DescribeHints(other.hints, {"random", "order", other.same_date_reason.empty() ? "" : "clock"});
    cause = CauseOfUse(other, FindingKind::kOpensConnection, cause);
  }
  return CauseOfUse(other, FindingKind::kReadsRandom, cause);
}

}  // namespace

std::variant<std::string, Trial> SearchCause(const std::vector<TrialResult>& results,
                                             const std::vector<const Part*>& earlier, TrialEffort effort) {
  using enum FindingKind;
  std::size_t next = 3;  // The first result and those of the controls come before it.
  if (results.size() < next) return ControlTrial(effort.repetitions);
  const std::vector<Replay>& control = results[1].replays;
  for (std::size_t i = 0; i < std::min(control.size(), results[2].replays.size()); ++i) {
    if (!control[i].Equals(results[2].replays[i])) return DescribeChance(control, results[2]);
  }
  const auto is_usual = [&](std::size_t i) { return results[i].replays.front().Equals(control.front()); };
  // Another order proves nothing about memory, since a process may schedule its first execution differently.
  const auto is_changed = [&](const Replay& one) { return !one.Equals(control[0]) && !one.IsReorderingOf(control[0]); };
  std::vector<std::pair<std::string_view, Trial>> suspects;
  if (!is_usual(0)) {
    std::string seen = CauseOfUse(results[0], kReadsClock, CauseOfUse(results[0], kOpensConnection, ""));
    if (!seen.empty()) return seen;
    if (!results[0].same_date_reason.empty()) return DescribeChance(control, results[0]);
    suspects = {{kClockCause, {}}};
  } else if (Trial trial = ControlTrial(); results.size() == next) {
    for (const auto& [condition, cause] : kMachineCauses) trial.conditions.*condition = false;
    return trial;  // One process usually clears all of these.
  } else if (!is_usual(next++)) {
    for (const auto& [condition, cause] : kMachineCauses)
      suspects.emplace_back(cause, trial).second.conditions.*condition = false;
  } else if (std::ranges::any_of(control, is_changed)) {
    return std::string(kMemoryCause);  // Both controls have changed in the same way from one execution to the next.
  } else if (!earlier.empty()) {
    for (const Part* part : earlier) trial.steps.insert(trial.steps.end() - 1, {.executes_part = false, .other = part});
    suspects = {{kMemoryCause, trial}};
  }
  for (const auto& [cause, trial] : suspects) {
    std::size_t shown = 0;
    for (; shown < effort.confirmations; ++shown) {
      if (results.size() == next) return trial;
      const std::size_t tried = next++;
      if (is_usual(tried) || (cause == kMemoryCause && !is_changed(results[tried].replays.front()))) break;
    }
    if (shown == 0) continue;
    if (shown < effort.confirmations) break;
    if (results.size() == next) return ControlTrial();
    if (!is_usual(next)) return DescribeChance(control, results[next]);
    const char* const topic = cause == kZoneCause ? "zone" : cause == kClockCause ? "clock" : "";
    return std::string(cause) + DescribeHints(results[next].hints, {topic});
  }
  return std::string(kUnconfirmedCause);
}

}  // namespace grapevine::tools::check
