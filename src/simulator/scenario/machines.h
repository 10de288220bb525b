// The machines of a scenario by name, and the words that stand for several of them. Pure functions.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "scenario/scenario.h"

namespace grapevine::scenario {

template <typename Range, typename Element>
bool Has(const Range& range, const Element& element) {
  return std::ranges::find(range, element) != range.end();
}

std::string PeerName(const Organization& organization, std::size_t index);  // peer0.org1
// Returns the name of a peer's relay, which is empty if it has none.
std::string RelayOf(const Organization& organization, std::size_t index);
std::string OrdererName(std::size_t index);  // orderer0

// The machines that a word stands for.
struct Meaning {
  enum class Kind {
    kNamed,   // `machines`
    kLeader,  // the current leader of `organization`; if that is empty, of any
    kShare    // any `count` peers; with `percent` so many of a hundred
  };
  Kind kind = Kind::kNamed;
  std::vector<std::string> machines{};
  std::string organization{};
  std::size_t count = 0;
  bool percent = false;
};

// A machine; an organisation, a region; all (peers), orderers, leaders, leader.ORGANISATION, 3, 30%. kNotFound names
// what there is.
base::Result<Meaning> Understand(const Scenario& scenario, std::string_view word);
// All of a group whose words are kNamed, each once.
std::vector<std::string> Named(const Scenario& scenario, const Group& group);
// Returns the names of the machines that an event has hit, once the director has chosen them.
std::vector<std::string> AffectedMachines(const Scenario& scenario, const Event& event);

// The one of `known` that `word` was probably meant to be; empty: none.
std::string Nearest(std::string_view word, const std::vector<std::string>& known);

}  // namespace grapevine::scenario
