#include "scenario/swarm_parts.h"

#include <array>
#include <cstdint>

#include "scenario/scenario.h"

namespace grapevine::scenario {

std::string DrawCalls(base::Random& random) {
  constexpr std::array kWritingCalls = {"transfer", "transfer", "privateTransfer", "privateTransfer", "open"};
  const std::uint64_t one_in = random.Chance(1, 2) ? 2 : 8;
  std::string calls = kWritingCalls[random.Below(kWritingCalls.size())];
  for (const CallKind& kind : kCallKinds) {
    if (random.Chance(1, one_in)) calls.append(", ").append(kind.name);
  }
  return calls;
}

}  // namespace grapevine::scenario
