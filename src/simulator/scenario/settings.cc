#include "scenario/settings.h"

#include <algorithm>
#include <set>

#include "config/check.h"
#include "config/source.h"
#include "scenario/library.h"

namespace grapevine::scenario {
namespace {

enum class Modelled { kNever, kAlways, kWithValidation, kWithApplications };

struct KeyModel {
  std::string_view prefix;
  Modelled when;
};

// The first match counts, and a key without one is not modelled.
constexpr KeyModel kKeyModels[] = {{"peer.gossip.bootstrap", Modelled::kNever},
                                   {"peer.gossip.endpoint", Modelled::kNever},
                                   {"peer.gossip.externalEndpoint", Modelled::kNever},
                                   {"peer.gossip.maxConnectionAttempts", Modelled::kNever},
                                   {"peer.gossip.pvtData.", Modelled::kWithValidation},
                                   {"peer.gossip.", Modelled::kAlways},
                                   {"peer.deliveryclient.addressOverrides", Modelled::kNever},
                                   {"peer.deliveryclient.", Modelled::kAlways},
                                   {"grapevine.gossip.", Modelled::kAlways},
                                   {"ledger.state.stateDatabase", Modelled::kWithValidation},
                                   {"ledger.state.totalQueryLimit", Modelled::kWithApplications},
                                   {"chaincode.executetimeout", Modelled::kWithApplications},
                                   {"grapevine.discovery.", Modelled::kWithApplications},
                                   {"grapevine.drain.", Modelled::kWithApplications},
                                   {"peer.authentication.", Modelled::kWithApplications},
                                   {"peer.discovery.", Modelled::kWithApplications},
                                   {"peer.gateway.", Modelled::kWithApplications},
                                   {"peer.limits.", Modelled::kWithApplications}};

// Returns the widest section of `key` that has no modelled key, with its final dot. It is empty if there is none.
std::string UnmodelledSectionOf(const Scenario& scenario, const std::string& key) {
  for (auto dot = key.find('.'); dot != std::string::npos; dot = key.find('.', dot + 1)) {
    std::string section = key.substr(0, dot + 1);
    const auto is_modelled = [&](const config::ConfigKey& other) {
      return other.name.starts_with(section) && IsModelled(scenario, other.name);
    };
    if (std::ranges::none_of(config::ConfigKeys(), is_modelled)) return section;
  }
  return {};
}

const config::ConfigValues& PackagedKeys() {
  static const config::ConfigValues kKeys = config::ReadCoreYaml(std::string(PackagedCoreYaml())).value();
  return kKeys;
}

bool HasPackagedValue(const std::string& key, const auto& text) {
  const auto found = PackagedKeys().find(key);
  return found != PackagedKeys().end() && found->second == text;
}

}  // namespace

config::ConfigValues CoreOf(Supply supply) {
  if (supply == Supply::kPackaged) return PackagedKeys();
  const bool elects = supply == Supply::kLeader;
  return {{"peer.gossip.useLeaderElection", elects ? "true" : "false"},
          {"peer.gossip.orgLeader", elects ? "false" : "true"},
          {"peer.gossip.state.enabled", elects ? "true" : "false"},
          {"peer.deliveryclient.blockGossipEnabled", elects ? "true" : "false"}};
}

config::Configuration ConfigurationOf(const Organization& organization, std::size_t peer) {
  const auto own = organization.peer_core.find(peer);
  config::Configuration configuration =
      config::ReadConfiguration(own == organization.peer_core.end() ? organization.core : own->second).configuration;
  configuration.tls.client_auth_required = false;  // Only strict runs ask clients for TLS certificates.
  return configuration;
}

config::ConfigFindings CheckCore(const config::ConfigValues& core) {
  config::Configuration configuration = config::ReadConfiguration(core).configuration;
  // The simulator gives each peer its addresses.
  configuration.gossip.endpoint = configuration.gossip.external_endpoint = "peer:7051";
  configuration.gossip.bootstrap = {"sibling:7051"};
  configuration.deliver.address_overrides.clear();
  config::ConfigFindings findings = config::Check(configuration);
  std::erase_if(findings, [](const config::ConfigFinding& finding) {
    return !finding.key.starts_with("peer.gossip.") && !finding.key.starts_with("peer.deliveryclient.");
  });
  return findings;
}

bool IsModelled(const Scenario& scenario, std::string_view key) {
  const config::ConfigKey* known = config::FindConfigKey(key);
  if (known == nullptr || known->rule == config::ReadingRule::kIgnored) return false;
  for (const KeyModel& model : kKeyModels) {
    if (!known->name.starts_with(model.prefix)) continue;
    if (scenario.has_applications()) return model.when != Modelled::kNever;
    return model.when == Modelled::kAlways ||
           (model.when == Modelled::kWithValidation && !scenario.private_data.empty());
  }
  return false;
}

std::vector<std::string> UnmodelledKeys(const Scenario& scenario) {
  std::set<std::string, config::KeyLess> keys;
  const auto add = [&](const config::ConfigValues& core, Supply supply) {
    for (const auto& [key, text] : core) {
      if (supply == Supply::kPackaged && HasPackagedValue(key, text)) continue;  // The scenario has not set it.
      const config::ConfigKey* known = config::FindConfigKey(key);
      if (!IsModelled(scenario, key)) keys.insert(known == nullptr ? key : std::string(known->name));
    }
  };
  for (const Organization& organization : scenario.organizations) {
    add(organization.core, organization.supply);
    for (const auto& [peer, core] : organization.peer_core) add(core, organization.supply);
  }
  return {keys.begin(), keys.end()};
}

std::vector<std::string> UnmodelledSections(const Scenario& scenario) {
  std::vector<std::string> names;
  std::string section;
  for (const std::string& key : UnmodelledKeys(scenario)) {
    if (!section.empty() && key.starts_with(section)) {
      names.back() = section + "*";
    } else {
      section = UnmodelledSectionOf(scenario, key);
      names.push_back(key);
    }
  }
  return names;
}

}  // namespace grapevine::scenario
