// Reads a core.yaml and variables. Reading and checking end, and each finding says what to do.
#include "config/check.h"
#include "config/effective.h"
#include "config/source.h"
#include "target.h"

namespace grapevine::fuzz {

std::vector<std::string> Seeds() {
  return {
      JoinParts({"x: &tls {enabled: true, cert: {file: a}}\npeer:\n  tls: {<<: *tls}\n"
                 "  gossip: {bootstrap: [a:1, b:2], pullInterval: 4s, aliveExpirationTimeout: 1h}\n"
                 "  handlers: {authFilters: [{name: DefaultAuth}]}\nchaincode: {system: {qscc: enable}}\n",
                 "CORE_GRAPEVINE_CHANNELS=[{name: a, block: b}]"})};
}

bool Fuzz(std::string_view input) {
  const auto file = config::ReadCoreYaml(TakePart(input));
  if (!file) return false;
  const auto variables = config::ReadEnvironmentFile(TakePart(input));
  config::ConfigValues values = *file;
  config::OverrideFromEnvironment(variables, values);
  for (const config::ConfigFinding& finding : config::Check(config::ReadConfiguration(values).configuration)) {
    Require(!finding.rule.empty() && !finding.remedy.empty(), "a finding has a cause and a remedy");
  }
  const config::EffectiveSettings settings = config::ListEffectiveSettings({*file, variables});
  Require(settings.contains("peer.gossip.orgLeader"), "each key has a value");
  return true;
}

}  // namespace grapevine::fuzz
