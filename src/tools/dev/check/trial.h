// What one new process of a chaincode is to execute for a check, and what comes of it.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "dev/check/conditions.h"
#include "dev/check/replay.h"
#include "dev/check/uses.h"

namespace grapevine::tools::check {

struct TrialStep {
  bool executes_part = true;    // the one that is checked
  const Part* other = nullptr;  // It belongs to another transaction, and is executed at the same time.
};

struct Trial {
  Conditions conditions{};
  std::vector<TrialStep> steps = std::vector<TrialStep>(1);  // The last one executes the part.
};

struct TrialResult {
  // Each execution of the part has an entry. The first one is always there: if the process has crashed in it, it has
  // failed.
  std::vector<Replay> replays{};
  std::string same_date_reason{};  // why the clock was the real one, or nothing
  std::string replaced_event{};    // the name of an event that the part has replaced by another one, or nothing
  std::vector<Use> uses{};
  Hints hints{};
};

// An error means that nothing is known about the chaincode, and says why.
using TrialDone = std::move_only_function<void(base::Result<TrialResult>)>;

}  // namespace grapevine::tools::check
