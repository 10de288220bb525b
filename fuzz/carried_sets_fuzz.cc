// Reads the private data of a state response. It stays within its bound, and all its memory is free after its lifetime.
#include "carried_set.h"
#include "privatedata/asking/carried_sets.h"
#include "simulation/scheduler.h"
#include "target.h"

namespace grapevine::fuzz {

std::vector<std::string> Seeds() {
  return {CarriedSet("cc", "a", "set").ToString() + CarriedSet("cc", "b", std::string(400, 'x')).ToString()};
}

bool Fuzz(std::string_view input) {
  constexpr std::size_t kMaxBytes = 1000;
  constexpr std::chrono::seconds kLifetime(1);
  simulation::Scheduler scheduler;
  simulation::SimulatedExecutor executor(scheduler, 1);
  privatedata::CarriedSets sets(executor, kMaxBytes, kLifetime);
  const auto add = [&](std::uint64_t block, const base::Bytes& payload) {
    sets.Add({}, {.payloads = {{.number = block, .private_data = {payload, payload}}}});
  };
  const auto take = [&](std::uint64_t block) { return sets.Take({block, 0, "cc", "a"}); };
  const auto fits = [&](std::size_t bytes) {
    add(2, CarriedSet("cc", "a", std::string(bytes, 'x')));
    return take(2).has_value();
  };
  static const std::size_t capacity = [&] {
    std::size_t bytes = kMaxBytes;
    while (!fits(bytes)) --bytes;
    return bytes;
  }();
  add(1, base::Bytes::Copy(input));
  const bool is_empty = fits(capacity);
  const auto set = take(1);
  Require(!set || (!is_empty && set->rwset.size() <= capacity), "a set counts towards the bound");
  Require(!set || (input.contains(set->rwset.view()) && !take(1)), "a set is returned unchanged, and once");
  scheduler.RunFor(2 * kLifetime);
  Require(fits(capacity) && !fits(capacity + 1), "expiry frees exactly what was taken");
  return set.has_value();
}

}  // namespace grapevine::fuzz
