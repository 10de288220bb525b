// Finds out by experiment why a part of a transaction is not deterministic. Two processes with equal conditions and a
// stopped clock are the control. Each further process differs from them in one condition. That condition is the cause
// if it changes the result each time, and the control still gives its own result afterwards.
//
// Pure logic, one executor.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "dev/check/trial.h"

namespace grapevine::app::check {

inline constexpr std::string_view kMemoryCause =
    "a global variable, or a field of the contract: earlier calls in the same process change the result. Keep the "
    "value in the world state";
inline constexpr std::string_view kUnconfirmedCause =
    "not known: no further execution has confirmed one. Look for values that outlast a call, for chance, and for files "
    "or services that the chaincode uses";

// How many executions a language can afford.
struct TrialEffort {
  std::size_t repetitions = 1;    // in one process
  std::size_t confirmations = 2;  // processes that must show a cause
};

class CauseSearch {
 public:
  struct Task {
    const TrialResult& first;          // under the default conditions
    std::vector<const Part*> earlier;  // what the peer's process has executed before, the oldest first
    TrialEffort effort;
  };
  using RunTrial = std::function<void(Trial, TrialDone)>;
  // Gets the cause with its remedy, and may destroy the search.
  using Done = std::move_only_function<void(std::string)>;

  // What the task refers to must outlive the search. `run` answers in an event of its own, and not after the search
  // has been destroyed.
  CauseSearch(Task task, RunTrial run, Done done);
  CauseSearch(const CauseSearch&) = delete;
  CauseSearch& operator=(const CauseSearch&) = delete;

 private:
  struct Suspect {
    std::string_view cause;
    Trial trial;
  };

  void Run(Trial trial, void (CauseSearch::*next)(TrialResult&));
  void RanControl(TrialResult& result);
  void RanOnOwnMachine(TrialResult& result);
  void TryNextSuspect();
  void RanSuspect(TrialResult& result);
  void RanLastControl(TrialResult& result);
  bool IsLikeControl(const TrialResult& result) const { return result.replays.front().Equals(control_.front()); }
  std::string DescribeChance(const TrialResult& other) const;
  void Finish(std::string_view cause);

  const Task task_;
  const RunTrial run_;
  Done done_;
  std::vector<Replay> control_;
  std::deque<Suspect> suspects_;  // The first one is being tried.
  std::size_t confirmations_ = 0;
};

}  // namespace grapevine::app::check
