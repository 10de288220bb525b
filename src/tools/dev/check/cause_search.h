// Finds out why a part of a transaction is not deterministic. Two processes with equal conditions and a stopped clock
// are the control. They are enough if the chaincode was seen to use the clock, random numbers or a connection. Else
// each further process differs from them in one condition. That condition is the cause if it changes the result each
// time, and the control still gives its own result afterwards. Pure logic.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "dev/check/trial.h"

namespace grapevine::tools::check {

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

// Returns the cause with its remedy, or the trial whose result it needs next. The first of `results` is from the
// default conditions. `earlier` is what the peer's process has executed before, the oldest first.
std::variant<std::string, Trial> SearchCause(const std::vector<TrialResult>& results,
                                             const std::vector<const Part*>& earlier, TrialEffort effort);

}  // namespace grapevine::tools::check
