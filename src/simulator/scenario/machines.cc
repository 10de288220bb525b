#include "scenario/machines.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <optional>

#include "base/ascii.h"
#include "config/edit_distance.h"

namespace grapevine::scenario {
namespace {

std::vector<std::string> PeersOf(const Organization& organization) {
  std::vector<std::string> names;
  for (std::size_t i = 0; i < organization.peers; ++i) names.push_back(PeerName(organization, i));
  return names;
}

std::vector<std::string> AllPeers(const Scenario& scenario) {
  std::vector<std::string> names;
  for (const Organization& organization : scenario.organizations) {
    std::ranges::move(PeersOf(organization), std::back_inserter(names));
  }
  return names;
}

std::vector<std::string> AllOrderers(const Scenario& scenario) {
  std::vector<std::string> names;
  for (std::size_t i = 0; i < scenario.orderers; ++i) names.push_back(OrdererName(i));
  return names;
}

// "3" or "30%".
std::optional<Meaning> AsShare(std::string_view word) {
  const bool percent = word.ends_with('%');
  if (percent) word.remove_suffix(1);
  const auto count = base::ParseNumber<std::size_t>(word);
  if (!count || (percent && *count > 100)) return std::nullopt;
  return Meaning{.kind = Meaning::Kind::kShare, .count = *count, .percent = percent};
}

}  // namespace

std::string PeerName(const Organization& organization, std::size_t index) {
  return fmt::format("peer{}.{}", index, organization.name);
}

std::string OrdererName(std::size_t index) { return fmt::format("orderer{}", index); }

std::string Nearest(std::string_view word, const std::vector<std::string>& known) {
  constexpr std::size_t kLongestWord = 40;
  if (word.size() > kLongestWord) return {};
  const auto distance = [&](const std::string& name) { return config::EditDistance(word, name); };
  const auto nearest = std::ranges::min_element(known, {}, distance);
  return nearest != known.end() && distance(*nearest) <= std::max<std::size_t>(1, word.size() / 3) ? *nearest
                                                                                                   : std::string();
}

base::Result<Meaning> Understand(const Scenario& scenario, std::string_view word) {
  using Kind = Meaning::Kind;
  if (word == "all") return Meaning{.machines = AllPeers(scenario)};
  if (word == "orderers") return Meaning{.machines = AllOrderers(scenario)};
  if (word == "leaders") return Meaning{.kind = Kind::kLeader};
  if (auto share = AsShare(word)) return *share;
  std::vector<std::string> known = {"all", "orderers", "leaders"};
  for (const Organization& organization : scenario.organizations) {
    if (word == organization.name) return Meaning{.machines = PeersOf(organization)};
    if (word == "leader." + organization.name) return Meaning{.kind = Kind::kLeader, .organization = organization.name};
    known.push_back(organization.name);
    known.push_back("leader." + organization.name);
  }
  for (const Region& region : scenario.regions) {
    if (word == region.name) return Meaning{.machines = Named(scenario, region.members)};
    known.push_back(region.name);
  }
  std::vector<std::string> machines = AllPeers(scenario);
  std::ranges::move(AllOrderers(scenario), std::back_inserter(machines));
  if (Has(machines, word)) return Meaning{.machines = {std::string(word)}};
  const std::string list = fmt::format("{}", fmt::join(known, ", "));
  std::ranges::move(machines, std::back_inserter(known));
  const std::string nearest = Nearest(word, known);
  return base::Fail(base::ErrorCode::kNotFound,
                    "'{}' is not in this scenario; {}there are {}, and single machines as {}", word,
                    nearest.empty() ? "" : fmt::format("did you mean {}? ", nearest), list, machines.front());
}

std::vector<std::string> Named(const Scenario& scenario, const Group& group) {
  std::vector<std::string> names;
  for (const std::string& word : group) {
    const auto meaning = Understand(scenario, word);
    if (!meaning) continue;
    for (const std::string& name : meaning->machines) {
      if (!Has(names, name)) names.push_back(name);
    }
  }
  return names;
}

std::string RelayOf(const Organization& organization, std::size_t index) {
  const bool has_relay = organization.supply == Supply::kRelays && index >= organization.relays;
  return has_relay ? PeerName(organization, index % organization.relays) : "";
}

std::vector<std::string> AffectedMachines(const Scenario& scenario, const Event& event) {
  if (event.action != Action::kLink) return event.who;
  Group ends = event.link.from;
  ends.insert(ends.end(), event.link.to.begin(), event.link.to.end());
  for (const Group& group : event.link.between) ends.insert(ends.end(), group.begin(), group.end());
  return Named(scenario, ends.empty() ? Group{"all", "orderers"} : ends);
}

}  // namespace grapevine::scenario
