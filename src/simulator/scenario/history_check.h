// Checks what the clients of a channel have seen against the guarantees for applications. These are pure functions.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "scenario/history.h"

namespace grapevine::scenario {

// Each of these figures counts the violations of one guarantee.
inline constexpr std::array kGuaranteeFigures = {"wrongTransactions", "wrongAnswers", "staleReads",
                                                 "wrongEvents",       "leakedCalls",  "unprovokedFailures"};
// Only a strict run has this further one.
inline constexpr char kReadinessFigure[] = "wrongReadiness";
// This one counts the calls of a strict run that have met a limit of docs/reference/limits.md. It fails no run.
inline constexpr char kKnownLimitFigure[] = "knownLimits";

struct BrokenGuarantee {
  std::string_view figure;  // one of the above
  base::Duration time;
  std::string peer;
  std::string text;
};

std::vector<BrokenGuarantee> CheckHistory(const ClientHistory& history);

// Returns whether a call must be refused, because its client is no member of the collection.
bool IsForbidden(const ClientHistory& history, const ClientCall& call);
// Returns a line such as "Endorse of transfer a1 by org1: ABORTED after 15 ms: ...".
std::string DescribeCall(const ClientCall& call);

}  // namespace grapevine::scenario
