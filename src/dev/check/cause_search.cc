#include "dev/check/cause_search.h"

#include <algorithm>
#include <utility>

namespace grapevine::app::check {

namespace {

Trial ControlTrial(std::size_t repetitions = 1) {
  return {.conditions = {.is_clock_stopped = true}, .steps = std::vector<TrialStep>(repetitions)};
}

Trial ControlWithout(std::initializer_list<bool Conditions::*> conditions) {
  Trial trial = ControlTrial();
  for (const auto condition : conditions) trial.conditions.*condition = false;
  return trial;
}

}  // namespace

CauseSearch::CauseSearch(Task task, RunTrial run, Done done)
    : task_(std::move(task)), run_(std::move(run)), done_(std::move(done)) {
  Run(ControlTrial(task_.effort.repetitions), &CauseSearch::RanControl);
}

void CauseSearch::Run(Trial trial, void (CauseSearch::*next)(TrialResult&)) {
  run_(std::move(trial),
       [this, next](base::Result<TrialResult> result) { result ? (this->*next)(*result) : Finish(kUnconfirmedCause); });
}

void CauseSearch::RanControl(TrialResult& result) {
  if (control_.empty()) {
    control_ = std::move(result.replays);
    return Run(ControlTrial(task_.effort.repetitions), &CauseSearch::RanControl);
  }
  for (std::size_t i = 0; i < std::min(control_.size(), result.replays.size()); ++i) {
    if (!control_[i].Equals(result.replays[i])) return Finish(DescribeChance(result));
  }
  if (!IsLikeControl(task_.first)) {
    if (!result.same_date_reason.empty()) return Finish(DescribeChance(task_.first));
    suspects_.push_back(
        {"the clock: new processes agree only while it stands still. Use the transaction's timestamp", {}});
    confirmations_ = 1;
    return TryNextSuspect();
  }
  // One process usually clears five suspects.
  Run(ControlWithout({&Conditions::has_other_zone, &Conditions::has_other_locale, &Conditions::has_other_host,
                      &Conditions::has_only_fabric_variables, &Conditions::has_empty_folder}),
      &CauseSearch::RanOnOwnMachine);
}

void CauseSearch::RanOnOwnMachine(TrialResult& result) {
  if (!IsLikeControl(result)) {
    suspects_ = {
        {"the time zone: the result changes with it. Calculate dates in UTC",
         ControlWithout({&Conditions::has_other_zone})},
        {"the locale: the result changes with it. Name a locale wherever texts are formatted or compared",
         ControlWithout({&Conditions::has_other_locale})},
        {"an environment variable of your shell, which Fabric does not pass on. Keep settings in the world state",
         ControlWithout({&Conditions::has_only_fabric_variables})},
        {"the host name: the result changes with it, and each peer's container has another one",
         ControlWithout({&Conditions::has_other_host})},
        {"the temporary folder: the result changes when it is empty. Keep the data in the world state",
         ControlWithout({&Conditions::has_empty_folder})}};
    return TryNextSuspect();
  }
  // Both controls have changed their result in the same way from one execution to the next. Another order proves
  // nothing, since a process may schedule its first execution differently.
  const auto is_changed = [this](const Replay& replay) {
    return !replay.Equals(control_.front()) && !replay.IsReorderingOf(control_.front());
  };
  if (std::ranges::any_of(control_, is_changed)) return Finish(kMemoryCause);
  Trial trial = ControlTrial(0);
  for (const Part* part : task_.earlier) trial.steps.push_back({.executes_part = false, .other = part});
  trial.steps.emplace_back();
  if (!task_.earlier.empty()) suspects_.push_back({kMemoryCause, std::move(trial)});
  TryNextSuspect();
}

void CauseSearch::TryNextSuspect() {
  suspects_.empty() ? Finish(kUnconfirmedCause) : Run(suspects_.front().trial, &CauseSearch::RanSuspect);
}

void CauseSearch::RanSuspect(TrialResult& result) {
  if (IsLikeControl(result)) {
    if (confirmations_ > 0) return Finish(kUnconfirmedCause);
    suspects_.pop_front();
  } else if (suspects_.front().cause == kMemoryCause && result.replays.front().IsReorderingOf(control_.front())) {
    return Finish(kUnconfirmedCause);
  } else if (++confirmations_ >= task_.effort.confirmations) {
    return Run(ControlTrial(), &CauseSearch::RanLastControl);
  }
  TryNextSuspect();
}

void CauseSearch::RanLastControl(TrialResult& result) {
  IsLikeControl(result) ? Finish(suspects_.front().cause) : Finish(DescribeChance(result));
}

// Two random numbers can have the same digits, so an order is named only if many executions show nothing else.
std::string CauseSearch::DescribeChance(const TrialResult& other) const {
  constexpr std::size_t kMinReorderings = 3;
  std::size_t differing = 0;
  std::size_t reordered = 0;
  for (const std::vector<Replay>* replays : {&control_, &other.replays}) {
    for (const Replay& replay : *replays) {
      differing += replay.Equals(control_.front()) ? 0 : 1;
      reordered += replay.IsReorderingOf(control_.front()) ? 1 : 0;
    }
  }
  if (reordered >= kMinReorderings && reordered == differing) {
    return "the order of a map or of concurrent work: executions under equal conditions give the same content in "
           "another order. Sort it first";
  }
  return fmt::format(
      "chance{}. Look for random numbers, the order of a map or of concurrent work, and files or services that the "
      "chaincode uses",
      other.same_date_reason.empty() ? ": executions differ under equal conditions, even while the clock stands still"
                                     : " or the clock: executions differ under equal conditions");
}

void CauseSearch::Finish(std::string_view cause) {
  auto done = std::move(done_);
  done(std::string(cause));
}

}  // namespace grapevine::app::check
