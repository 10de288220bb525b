#include "scenario/summary.h"

#include <algorithm>
#include <utility>

#include "scenario/history_check.h"

namespace grapevine::scenario {
namespace {

// These are names given to base::MarkRecovery. List one if at least one seed in twenty reaches it: chance then fails
// fewer than one sweep in 25,000 for it.
constexpr const char* kSwarmRecoveries[] = {"block-copy-from-orderer", "block-copy-from-peer",    "block-repaired",
                                            "block-write-retried",     "crossed-stream-trimmed",  "message-requeued",
                                            "peer-unreachable",        "pull-session-renewed",    "quick-redial",
                                            "repair-next-source",      "declared-channel-joined", "ledger-opened-again",
                                            "store-written-again"};

}  // namespace

std::vector<std::string> Summary::FindUnreached() const {
  std::vector<std::string> unreached;
  for (const char* name : kSwarmRecoveries) {
    if (runs >= kSeedsForAllRecoveries && !recoveries.contains(name)) unreached.emplace_back(name);
  }
  return unreached;
}

Figures Summary::Medians() const {
  Figures medians;
  for (const auto& [name, spread] : figures) medians[name] = spread.median;
  return medians;
}

Summary Summarize(const std::vector<Outcome>& outcomes) {
  struct Found {
    Figure figure;
    std::uint64_t seed;
  };
  Summary summary;
  std::map<std::string, std::vector<Found>, std::less<>> all;
  for (const Outcome& outcome : outcomes) {
    if (outcome.interrupted) continue;
    ++summary.runs;
    if (!outcome.violations.empty()) summary.failed.push_back(outcome.seed);
    if (outcome.figures.contains(kKnownLimitFigure)) summary.limited.push_back(outcome.seed);
    for (const auto& [name, figure] : outcome.figures) all[name].push_back({figure, outcome.seed});
    for (const auto& [name, times] : outcome.recoveries) {
      ++summary.recoveries[name].runs;
      summary.recoveries[name].times += times;
    }
  }
  for (auto& [name, found] : all) {
    std::ranges::sort(found, {}, [](const Found& one) { return std::pair(one.figure.value, one.seed); });
    summary.figures[name] = {
        .median = found[(found.size() - 1) / 2].figure, .worst = found.back().figure, .worst_seed = found.back().seed};
  }
  return summary;
}

}  // namespace grapevine::scenario
