#include "config/siblings.h"

#include <fmt/format.h>

#include "config/key_group.h"

namespace grapevine::config {

ConfigFindings FindSiblingHazards(Configuration configuration) {
  DeriveLeaderDefaults(configuration);
  ConfigFindings findings;
  const auto add = [&](Severity severity, const char* key, const char* value, const char* rule, const char* remedy) {
    findings.push_back({severity, key, value, rule, fmt::format("{} ({})", remedy, kSiblingsPage)});
  };
  const bool pushes = configuration.deliver.block_gossip_enabled;
  const bool elects = configuration.election.use_leader_election;
  if (pushes && elects) {
    add(Severity::kNote, kBlockGossipKey, "true", "can strand a Fabric 3 sibling that is a static leader",
        "unless the siblings elect too, set it and peer.gossip.useLeaderElection to false, and peer.gossip.orgLeader "
        "to true");
  } else if (pushes && configuration.election.org_leader) {
    add(Severity::kWarning, kBlockGossipKey, "true", "can strand a Fabric 3 sibling that pulls from the orderers",
        "set it to false, unless followers depend on this peer");
  } else if (elects) {
    add(Severity::kWarning, kBlockGossipKey, "false",
        "strands followers without peer.gossip.state.enabled while this peer is their elected leader",
        "set it to true if the siblings elect too");
  }
  if (configuration.state.rescue) {
    add(Severity::kWarning, kRescueKey, "true", "can strand a Fabric 3 sibling that pulls from the orderers",
        "beside such peers, set it to false, or restart each one that was rescued");
  }
  return findings;
}

ConfigFindings FindSiblingHazards(const Configuration& configuration, const Configuration& sibling) {
  const bool pulls = sibling.election.org_leader || sibling.election.use_leader_election;
  const bool both_elect = configuration.election.use_leader_election && sibling.election.use_leader_election;
  ConfigFindings findings = FindSiblingHazards(configuration);
  std::erase_if(findings, [&](const ConfigFinding& finding) {
    if (finding.key == kRescueKey) return !pulls;
    if (configuration.deliver.block_gossip_enabled) return !pulls || both_elect;
    return sibling.election.org_leader || sibling.state.enabled;
  });
  return findings;
}

void CompleteLeaderVariables(const ConfigValues& variables, ConfigValues& values) {
  if (!HasBoolean(values, "grapevine.leaderVariables", true)) return;
  // An install script may switch on elections without knowing that the file names a static leader.
  const bool is_edited = HasBoolean(values, kElectionKey, true) && HasBoolean(values, kStaticLeaderKey, true);
  const bool chooses = variables.contains(kElectionKey) || HasBoolean(variables, kStaticLeaderKey, false) || is_edited;
  if (!chooses || HasBoolean(variables, kElectionKey, false)) return;
  if (!variables.contains(kElectionKey)) values[kElectionKey] = "true";
  if (!variables.contains(kStaticLeaderKey)) values[kStaticLeaderKey] = "false";
  if (!variables.contains(kBlockGossipKey)) values[kBlockGossipKey] = "true";
}

void PushForElectionVariables(const ConfigValues& variables, ConfigValues& values, ConfigFindings& findings) {
  if (!HasBoolean(variables, kElectionKey, true) || variables.contains(kBlockGossipKey)) return;
  if (HasBoolean(values, kStaticLeaderKey, true)) return;  // Check refuses this contradiction.
  if (!HasBoolean(values, kBlockGossipKey, false) || HasBoolean(values, "peer.gossip.state.enabled", true)) return;
  values[kBlockGossipKey] = "true";
  findings.push_back({Severity::kWarning, kBlockGossipKey, "false",
                      "counts as true, as in Fabric 2.5's file, because a variable chooses elections and the followers "
                      "would get no blocks",
                      "set CORE_PEER_DELIVERYCLIENT_BLOCKGOSSIPENABLED to true or false"});
}

}  // namespace grapevine::config
