#include "scenario/remedy.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "config/siblings.h"
#include "scenario/machines.h"
#include "scenario/run.h"
#include "scenario/settings.h"

namespace grapevine::scenario {
namespace {

using config::kElectionKey;
using config::kRescueKey;
using config::kStaticLeaderKey;

// The recommended values are the defaults, with every way of getting blocks switched on.
config::Configuration RecommendedFor(const Organization& organization) {
  config::ConfigValues core = CoreOf(organization.supply == Supply::kRelays ? Supply::kRelays : Supply::kLeader);
  core.emplace(kRescueKey, "true");
  return config::ReadConfiguration(core).configuration;
}

// One value that differs from the recommended one.
struct Deviation {
  std::size_t organization = 0;
  std::optional<std::size_t> peer;  // It is empty for the keys of the whole organisation.
  std::string_view key;
  std::string value;
  std::string recommended;

  // The two keys that choose the leader exclude each other, so they change together.
  std::string_view subject() const { return key == kStaticLeaderKey ? kElectionKey : key; }
};

using Deviations = std::vector<Deviation>;

Deviations FindDeviations(const Scenario& scenario) {
  Deviations found;
  for (std::size_t i = 0; i < scenario.organizations.size(); ++i) {
    const Organization& organization = scenario.organizations[i];
    const config::Configuration recommended = RecommendedFor(organization);
    const auto compare = [&](std::optional<std::size_t> peer, const config::ConfigValues& core) {
      const config::Configuration given = config::ReadConfiguration(core).configuration;
      for (const config::ConfigKey& key : config::ConfigKeys()) {
        Deviation one{i, peer, key.name, FormatValue(key, given), FormatValue(key, recommended)};
        if (one.value != one.recommended && IsModelled(scenario, key.name)) found.push_back(std::move(one));
      }
    };
    compare(std::nullopt, organization.core);
    for (const auto& [peer, core] : organization.peer_core) compare(peer, core);
  }
  return found;
}

// A peer starts with such settings, but they are never good advice.
bool ElectsWithoutSupply(const config::ConfigValues& core) {
  const config::Configuration read = config::ReadConfiguration(core).configuration;
  return read.election.use_leader_election && !read.deliver.block_gossip_enabled && !read.state.enabled;
}

class RemedySearch {
 public:
  RemedySearch(const Scenario& scenario, std::uint64_t seed, const std::function<bool()>& stop)
      : scenario_(scenario), seed_(seed), stop_(stop), needed_(FindDeviations(scenario)) {}

  std::optional<Deviations> Search() {
    if (!Passes(needed_)) needed_.clear();
    // What is taken back first is blamed last: the choice of leaders is deliberate, and rescue changes least.
    std::vector<std::string_view> subjects = {kElectionKey};
    for (const Deviation& one : needed_) {
      if (!Has(subjects, one.subject()) && one.key != kRescueKey) subjects.push_back(one.subject());
    }
    subjects.push_back(kRescueKey);
    for (const std::string_view subject : subjects) {
      TakeBack([&](const Deviation& one) { return one.subject() == subject; });
    }
    for (std::size_t i = scenario_.organizations.size(); i-- > 0;) {
      TakeBack([&](const Deviation& one) { return one.organization == i; });
    }
    return is_interrupted_ ? std::nullopt : std::optional(needed_);
  }

 private:
  void TakeBack(const std::function<bool(const Deviation&)>& matches) {
    Deviations fewer = needed_;
    if (std::erase_if(fewer, matches) > 0 && Passes(fewer)) needed_ = std::move(fewer);
  }

  bool Passes(const Deviations& corrected) {
    if (corrected.empty() || is_interrupted_ || runs_ == kMaxRemedyRuns) return false;
    Scenario changed = scenario_;
    const auto core_of = [&](const Deviation& one) -> config::ConfigValues& {
      Organization& organization = changed.organizations[one.organization];
      return one.peer ? organization.peer_core.at(*one.peer) : organization.core;
    };
    for (const Deviation& one : corrected) core_of(one).insert_or_assign(std::string(one.key), one.recommended);
    for (const Deviation& one : corrected) {
      if (config::HasError(CheckCore(core_of(one))) || ElectsWithoutSupply(core_of(one))) return false;
    }
    ++runs_;
    const Outcome outcome = Run(changed, seed_, {.stop = stop_});
    is_interrupted_ = outcome.interrupted;
    return !outcome.interrupted && outcome.violations.empty();
  }

  const Scenario& scenario_;
  const std::uint64_t seed_;
  const std::function<bool()>& stop_;
  Deviations needed_;
  std::size_t runs_ = 0;
  bool is_interrupted_ = false;
};

}  // namespace

std::optional<std::vector<KeyChange>> FindRemedy(const Scenario& scenario, std::uint64_t seed,
                                                 const std::function<bool()>& stop) {
  const std::optional<Deviations> needed = RemedySearch(scenario, seed, stop).Search();
  if (!needed) return std::nullopt;
  std::vector<KeyChange> changes;
  for (const Deviation& one : *needed) {
    auto change = std::ranges::find_if(changes, [&](const KeyChange& other) {
      return other.key == one.key && other.from == one.value && other.to == one.recommended;
    });
    if (change == changes.end()) {
      change = changes.insert(change, KeyChange{std::string(one.key), one.value, one.recommended, {}});
    }
    const Organization& organization = scenario.organizations[one.organization];
    if (Has(change->where, organization.name)) continue;
    change->where.push_back(one.peer ? PeerName(organization, *one.peer) : organization.name);
  }
  return changes;
}

void AddCautions(const std::vector<KeyChange>& changes, std::vector<std::string>& sentences) {
  for (const KeyChange& change : changes) {
    if (change.to != "true" || (change.key != kRescueKey && change.key != config::kBlockGossipKey)) continue;
    sentences.push_back(fmt::format("But {} can strand a Fabric 3 sibling that pulls from the orderers; see {}.",
                                    change.key, config::kSiblingsPage));
  }
}

}  // namespace grapevine::scenario
