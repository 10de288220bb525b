// What may happen in a scenario, by name, and what each kind of event needs.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "scenario/scenario.h"

namespace grapevine::scenario {

enum class Targets { kPeers, kOrderers, kMachines, kChannels, kShare, kLink };
enum class Need { kNo, kMay, kMust };

struct EventKind {
  std::string_view name;
  Action action;
  Targets targets;
  Need lasts;  // the field `for`
  Need by = Need::kNo;
  Need every = Need::kNo;
  Need from = Need::kNo;
};

std::span<const EventKind> EventKinds();
const EventKind& KindOf(Action action);

// Returns whether only a scenario with applications can have such an event.
inline bool NeedsApplications(Action action) { return action >= Action::kDrain; }
// Returns whether an event's effect lasts until the end of the run.
inline bool IsPermanent(const Event& event) { return !event.lasts && KindOf(event.action).lasts != Need::kNo; }

// Formats an event as a scenario has it: "{at: 10s, crash: peer1.org1, for: 5s}".
std::string ToYaml(const Event& event);
// Formats a link: "between: [europe, asia], latency: 80ms".
std::string ToYaml(const Link& link);

}  // namespace grapevine::scenario
