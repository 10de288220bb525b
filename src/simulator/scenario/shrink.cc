#include "scenario/shrink.h"

#include <algorithm>

namespace grapevine::scenario {
namespace {

using Events = std::vector<Event>;

class Shrinker {
 public:
  Shrinker(const Scenario& scenario, const Outcome& failed, const ShrinkOptions& options)
      : scenario_(scenario), failed_(failed), options_(options) {}

  Events Shorten(Events events) {
    for (std::size_t chunk = std::max<std::size_t>(1, events.size()); chunk > 0; chunk /= 2) {
      for (std::size_t i = 0; i < events.size();) {
        Events fewer = Without(events, i, chunk);
        if (fewer.size() < events.size() && Fails(fewer)) {
          events = std::move(fewer);
        } else {
          i += chunk;
        }
      }
    }
    for (std::size_t i = 0; i < events.size(); ++i) {
      while (events[i].lasts > kShort) {
        Events shorter = events;
        shorter[i].lasts = std::chrono::ceil<std::chrono::seconds>(*events[i].lasts / 2);
        if (!Fails(shorter)) break;
        events = std::move(shorter);
      }
    }
    return events;
  }

 private:
  static constexpr base::Duration kShort = 1s;

  static Events Without(const Events& events, std::size_t first, std::size_t count) {
    Events left;
    for (std::size_t i = 0; i < events.size(); ++i) {
      if (i < first || i >= first + count || events[i].action == Action::kJoin) left.push_back(events[i]);
    }
    return left;
  }

  bool Fails(const Events& events) {
    if (runs_++ >= options_.max_runs) return false;
    scenario_.events = events;
    const Outcome outcome = Run(scenario_, failed_.seed, {.stop = options_.stop});
    return std::ranges::any_of(outcome.violations, [this](const Violation& violation) {
      return std::ranges::any_of(failed_.violations, [&](const Violation& wanted) {
        return wanted.expectation.figure == violation.expectation.figure;
      });
    });
  }

  Scenario scenario_;
  const Outcome& failed_;
  const ShrinkOptions& options_;
  std::size_t runs_ = 0;
};

}  // namespace

std::vector<Event> Shrink(const Scenario& scenario, const Outcome& failed, const ShrinkOptions& options) {
  return Shrinker(scenario, failed, options).Shorten(failed.events);
}

}  // namespace grapevine::scenario
