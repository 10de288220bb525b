#include "scenario/settings_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/ascii.h"
#include "config/siblings.h"
#include "config/source.h"
#include "scenario/machines.h"
#include "scenario/settings.h"

namespace grapevine::scenario {
namespace {

class CoreReader {
 public:
  CoreReader(const LoadFile& load, std::vector<std::string>& warnings) : load_(load), warnings_(warnings) {}

  // Applies keys, a file, or a list of a file and keys. Returns whether a file has replaced the earlier keys.
  bool Read(const YamlValue& value, config::ConfigValues& core) {
    std::string file;
    bool is_first = true;
    for (const YamlValue& part : value.Elements()) {
      if (part.is_scalar()) {
        if (!is_first) part.Fail("a file replaces all keys before it, so it must be the first of the list");
        file = part.Text();
        core = ReadFile(part, file);
      } else {
        ReadKeys(part, core);
      }
      is_first = false;
    }
    for (const config::ConfigFinding& finding : CheckCore(core)) Report(value, file, finding);
    return !file.empty();
  }

 private:
  void Report(const YamlValue& value, const std::string& file, const config::ConfigFinding& finding) {
    std::string text = (file.empty() ? "" : file + ": ") + ToString(finding);
    if (finding.severity == config::Severity::kError) value.Fail(text);
    if (finding.severity == config::Severity::kNote || file.empty() || Has(warnings_, text)) return;
    warnings_.push_back(std::move(text));
  }

  // A peer starts with an unknown key in its file, so that is only a warning.
  config::ConfigValues ReadFile(const YamlValue& value, const std::string& file) {
    if (!load_) value.Fail("no file can be read here; write the keys, as peer: {gossip: {pullInterval: 4s}}");
    const auto text = load_(file);
    if (!text) value.Fail(text.error().message);
    auto core = config::ReadCoreYaml(*text);
    if (!core) value.Fail(fmt::format("{}: {}", file, core.error().message));
    if (!IsCoreYaml(*text)) value.Fail(fmt::format("{} is not a core.yaml: it has no section 'peer'", file));
    for (const config::ConfigFinding& finding : config::ReadConfiguration(*core).findings) Report(value, file, finding);
    return std::move(*core);
  }

  void ReadKeys(const YamlValue& value, config::ConfigValues& core) {
    if (!value.is_map()) value.Fail("must be the path of a core.yaml, or keys, as peer: {gossip: {pullInterval: 4s}}");
    const auto given = config::ReadCoreYaml(base::WriteYamlTree(value.node()));
    if (!given) value.Fail(given.error().message);
    for (const auto& [key, text] : *given) core.insert_or_assign(key, text);
    for (const config::ConfigFinding& finding : config::ReadConfiguration(core).findings) {
      if (finding.severity == config::Severity::kNote || !given->contains(finding.key)) continue;
      if (config::FindReplacedPart(finding.key) == nullptr) value.Fail(ToString(finding));
      Report(value, "core", finding);
    }
  }

  const LoadFile& load_;
  std::vector<std::string>& warnings_;
};

std::size_t IndexOfOwnPeer(const YamlValue& value, const Organization& organization, const std::string& name) {
  for (std::size_t i = 0; i < organization.peers; ++i) {
    const std::string peer = PeerName(organization, i);
    if (peer == name || peer == name + "." + organization.name) return i;
  }
  value.Fail(fmt::format("'{}' is not a peer of {}, which has peer0 to peer{}", name, organization.name,
                         organization.peers - 1));
}

// Returns the different configurations of the organisation's Fabric peers, or of its other peers.
std::vector<config::Configuration> ConfigurationsOf(const Organization& organization, bool is_fabric) {
  std::vector<config::Configuration> configurations;
  bool has_common = false;
  for (std::size_t peer = 0; peer < organization.peers; ++peer) {
    if (Has(organization.fabric_peers, peer) != is_fabric) continue;
    if (organization.peer_core.contains(peer) || !std::exchange(has_common, true)) {
      configurations.push_back(ConfigurationOf(organization, peer));
    }
  }
  return configurations;
}

// Where the scenario has no Fabric peers, a real network may have any.
void WarnOfStrandedSiblings(const Organization& organization, std::vector<std::string>& warnings) {
  std::set<std::string> texts;
  const auto add = [&](const config::ConfigFindings& hazards) {
    for (const config::ConfigFinding& hazard : hazards) texts.insert(organization.name + ": " + ToString(hazard));
  };
  const auto siblings = ConfigurationsOf(organization, /*is_fabric=*/true);
  for (const config::Configuration& own : ConfigurationsOf(organization, /*is_fabric=*/false)) {
    if (siblings.empty()) add(config::FindSiblingHazards(own));
    for (const config::Configuration& sibling : siblings) add(config::FindSiblingHazards(own, sibling));
  }
  warnings.insert(warnings.end(), texts.begin(), texts.end());
}

}  // namespace

bool HasCoreSections(const base::YamlNode& root) {
  std::set<std::string> sections;
  for (const base::YamlNode& entry : root.Entries()) {
    sections.insert(base::ToLower(entry.key.substr(0, entry.key.find('.'))));
  }
  const std::set<std::string> others = {"chaincode", "grapevine", "ledger", "metrics", "operations", "vm"};
  return sections.contains("peer") || (!sections.empty() && std::ranges::includes(others, sections));
}

void ReadSettings(const SettingsFields& fields, const LoadFile& load, Organization& organization,
                  std::vector<std::string>& warnings) {
  CoreReader reader(load, warnings);
  bool has_file = fields.core && reader.Read(*fields.core, organization.core);
  if (has_file && fields.names_supply && organization.supply != Supply::kRelays) {
    fields.core->Fail("the file says which peers pull from the orderers; remove supply");
  }
  for (const YamlValue& entry : fields.peer_core ? fields.peer_core->Entries() : std::vector<YamlValue>()) {
    const auto [own, is_new] =
        organization.peer_core.emplace(IndexOfOwnPeer(entry, organization, entry.key()), organization.core);
    if (!is_new) entry.Fail("appears twice; remove one of them");
    has_file |= reader.Read(entry, own->second);
  }
  if (has_file || !organization.fabric_peers.empty()) WarnOfStrandedSiblings(organization, warnings);
  if (!fields.anchors) return;
  organization.anchors.clear();
  for (const YamlValue& anchor : fields.anchors->Elements()) {
    organization.anchors.push_back(IndexOfOwnPeer(anchor, organization, anchor.Text()));
  }
}

}  // namespace grapevine::scenario
