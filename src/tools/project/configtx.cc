#include "project/configtx.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <initializer_list>
#include <limits>
#include <string_view>
#include <utility>

#include "base/ascii.h"
#include "base/duration.h"
#include "client/printable.h"
#include "project/found_network.h"
#include "project/yaml_tree.h"

namespace grapevine::tools::project {
namespace {

constexpr std::uint64_t kMaxUint32 = std::numeric_limits<std::uint32_t>::max();
constexpr std::size_t kMaxConfigtxWarnings = 20;

// The names of fields may be in any case; the exact spelling wins.
const YamlNode& Field(const YamlNode& map, std::string_view name) {
  if (const YamlNode& exact = map[name]) return exact;
  const std::string lower = base::ToLower(name);
  for (const YamlNode& entry : map.Entries()) {
    if (entry && entry.key.size() == name.size() && base::ToLower(entry.key) == lower) return entry;
  }
  return map[name];
}

// Returns the entries that have a value. A list of maps stands for one map with all their entries.
std::vector<const YamlNode*> NamedValues(const YamlNode& node) {
  std::vector<const YamlNode*> values;
  for (const YamlNode* map : node.Elements()) {
    for (const YamlNode& entry : map->Entries()) {
      if (entry) values.push_back(&entry);
    }
  }
  return values;
}

// Reads a number, or digits with k, m or g.
std::uint32_t SizeOr(const YamlNode& node, std::uint32_t absent) {
  const std::string text = base::ToLower(node.Text());
  const std::size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
  std::string_view unit = base::Trim(std::string_view(text).substr(digits));
  if (unit.size() == 2 && unit.ends_with('b')) unit.remove_suffix(1);
  const unsigned shift = unit == "k" ? 10 : unit == "m" ? 20 : unit == "g" ? 30 : 0;
  YamlNode number = node;
  if (shift != 0 && digits != 0) number.text.resize(digits);
  try {
    const std::uint64_t size = number.Number(kMaxUint32 >> shift) << shift;
    return size == 0 ? absent : static_cast<std::uint32_t>(size);
  } catch (const YamlError&) {
    node.Fail(fmt::format("'{}' is not a whole number below 4 GB; write it like 500, 512 KB or 99 MB", node.text));
  }
}

base::Duration TimeoutOr(const YamlNode& node, base::Duration absent) {
  if (!node) return absent;
  const auto timeout = base::ParseDuration(node.Text());
  if (!timeout || *timeout < base::Duration::zero() ||
      (node.is_quoted && base::LacksUnit(node.text) && node.text != "0")) {
    node.Fail(fmt::format("'{}' is not a duration; write it like 2s or 500ms", node.text));
  }
  return *timeout == base::Duration::zero() ? absent : *timeout;
}

std::vector<NodeAddress> Addresses(const YamlNode& node) {
  std::vector<std::string> texts = node.Texts();
  // A list may also stand in quotes: "[a:7050, b:7050]".
  if (node.text.starts_with('[') && node.text.ends_with(']')) {
    texts = {""};
    for (const char letter : node.text.substr(1, node.text.size() - 2)) {
      letter == ',' ? void(texts.emplace_back()) : texts.back().push_back(letter);
    }
  }
  std::vector<NodeAddress> addresses;
  for (const std::string& text : texts) {
    const std::string_view address = base::Trim(text);
    if (address.empty()) continue;
    const std::size_t colon = address.rfind(':');
    addresses.push_back({.host = std::string(address.substr(0, colon)),
                         .port = base::ParseNumber<std::uint16_t>(address.substr(colon + 1)).value_or(0)});
  }
  return addresses;
}

class ConfigtxReader {
 public:
  explicit ConfigtxReader(const std::string& file) { configtx_.file = file; }

  Configtx Read(const YamlNode& root) {
    CheckFields(root, {"Profiles", "Organizations", "Channel", "Application", "Orderer", "Capabilities"});
    ReadOrganizations(Field(root, "Organizations"));
    for (const YamlNode* node : NamedValues(Field(root, "Profiles"))) configtx_.profiles.push_back(ReadProfile(*node));
    return std::move(configtx_);
  }

 private:
  void Warn(const YamlNode& node, const std::string& problem) {
    std::vector<std::string>& warnings = configtx_.warnings;
    if (warnings.size() == kMaxConfigtxWarnings) return;
    std::string text = Printable(fmt::format("{}:{}: {}", configtx_.file, node.line, problem));
    if (std::ranges::find(warnings, text) == warnings.end()) warnings.push_back(std::move(text));
  }

  void CheckFields(const YamlNode& map, std::initializer_list<std::string_view> known) {
    for (const YamlNode& entry : map.Entries()) {
      if (!entry || std::ranges::find(known, entry.key) != known.end()) continue;
      const std::string lower = base::ToLower(entry.key);
      if (std::ranges::any_of(known, [&](std::string_view name) { return base::ToLower(name) == lower; })) continue;
      Warn(entry, fmt::format("{} is ignored, and configtxgen refuses it; the keys here are {}", entry.key,
                              fmt::join(known.begin(), known.end(), ", ")));
    }
  }

  WrittenPolicies ReadPolicies(const YamlNode& group) {
    WrittenPolicies policies;
    for (const YamlNode* node : NamedValues(Field(group, "Policies"))) {
      CheckFields(*node, {"Type", "Rule"});
      const YamlNode& rule = Field(*node, "Rule");
      policies[node->key] = {Field(*node, "Type").Text(), rule.Text(), rule ? rule.line : node->line};
    }
    return policies;
  }

  void ReadGroup(const YamlNode& node, ProfileGroup& group) {
    group.line = node.line;
    group.policies = ReadPolicies(node);
    for (const YamlNode* capability : NamedValues(Field(node, "Capabilities"))) {
      if (capability->Flag()) group.capabilities.insert(capability->key);
    }
  }

  static NodeAddress ReadNode(const YamlNode& node) {
    return {.host = Field(node, "Host").Text(),
            .port = static_cast<std::uint16_t>(Field(node, "Port").Number(std::numeric_limits<std::uint16_t>::max())),
            .msp_id = Field(node, "MSPID").Text(),
            .tls_file = Field(node, "ServerTLSCert").Text()};
  }

  std::vector<ConfigtxOrganization> ReadOrganizations(const YamlNode& list) {
    std::vector<ConfigtxOrganization> organizations;
    for (const YamlNode* element : list.Elements()) {
      const YamlNode& node = *element;
      CheckFields(node, {"Name", "ID", "MSPDir", "MSPType", "Policies", "AnchorPeers", "OrdererEndpoints",
                         "AdminPrincipal", "SkipAsForeign"});
      ConfigtxOrganization organization{.name = Field(node, "Name").Text(),
                                        .id = Field(node, "ID").Text(),
                                        .msp_dir = Field(node, "MSPDir").Text(),
                                        .is_idemix = Field(node, "MSPType").Text() == "idemix",
                                        .policies = ReadPolicies(node),
                                        .anchor_peers = {},
                                        .orderer_endpoints = Addresses(Field(node, "OrdererEndpoints")),
                                        .line = node.line};
      for (const YamlNode* peer : Field(node, "AnchorPeers").Elements()) {
        CheckFields(*peer, {"Host", "Port"});
        organization.anchor_peers.push_back(ReadNode(*peer));
      }
      if (organization.id.empty()) {
        Warn(node, fmt::format("the organisation '{}' is ignored; give it an ID", organization.name));
        continue;
      }
      if (ids_.insert(organization.id).second) configtx_.organizations.push_back(organization);
      if (std::max(ids_.size(), organizations.size() + 1) > kMaxFoundCount) {
        node.Fail(fmt::format("there are more than {} organisations; remove some", kMaxFoundCount));
      }
      organizations.push_back(std::move(organization));
    }
    return organizations;
  }

  void ReadApplication(const YamlNode& node, ApplicationSection& application) {
    CheckFields(node, {"Organizations", "Policies", "Capabilities", "ACLs"});
    ReadGroup(node, application);
    application.organizations = ReadOrganizations(Field(node, "Organizations"));
    for (const YamlNode* acl : NamedValues(Field(node, "ACLs"))) application.acls[acl->key] = acl->Text();
  }

  void ReadOrderer(const YamlNode& node, OrdererSection& orderer) {
    CheckFields(node, {"Organizations", "Policies", "Capabilities", "OrdererType", "Addresses", "BatchTimeout",
                       "BatchSize", "MaxChannels", "EtcdRaft", "ConsenterMapping", "SmartBFT", "Kafka"});
    ReadGroup(node, orderer);
    orderer.organizations = ReadOrganizations(Field(node, "Organizations"));
    orderer.batch_timeout = TimeoutOr(Field(node, "BatchTimeout"), orderer.batch_timeout);
    orderer.max_channels = Field(node, "MaxChannels").Number(std::numeric_limits<std::uint64_t>::max());
    const YamlNode& size = Field(node, "BatchSize");
    CheckFields(size, {"MaxMessageCount", "AbsoluteMaxBytes", "PreferredMaxBytes"});
    orderer.max_message_count = SizeOr(Field(size, "MaxMessageCount"), orderer.max_message_count);
    orderer.absolute_max_bytes = SizeOr(Field(size, "AbsoluteMaxBytes"), orderer.absolute_max_bytes);
    orderer.preferred_max_bytes = SizeOr(Field(size, "PreferredMaxBytes"), orderer.preferred_max_bytes);

    const YamlNode& type_node = Field(node, "OrdererType");
    const std::string& type = type_node.Text();
    if (type == "etcdraft" || type == "BFT") {
      const YamlNode& consenters =
          type == "BFT" ? Field(node, "ConsenterMapping") : Field(Field(node, "EtcdRaft"), "Consenters");
      for (const YamlNode* consenter : consenters.Elements()) orderer.nodes.push_back(ReadNode(*consenter));
    } else if (!type.empty() && type != "solo" && type != "kafka") {
      Warn(type_node, fmt::format("configtxgen refuses the OrdererType '{}'; write etcdraft, BFT or solo", type));
    }
    for (NodeAddress& address : Addresses(Field(node, "Addresses"))) {
      orderer.nodes.push_back(std::move(address));
      orderer.has_addresses = true;
    }
    // An orderer may be named twice: as a consenter, and in Addresses.
    if (orderer.nodes.size() > 2 * kMaxFoundCount) {
      node.Fail(fmt::format("names more than {} orderers; remove some", kMaxFoundCount));
    }
  }

  Profile ReadProfile(const YamlNode& node) {
    CheckFields(node, {"Policies", "Capabilities", "Orderer", "Application", "Consortium", "Consortiums"});
    Profile profile;
    ReadGroup(node, profile);
    profile.name = node.key;
    profile.consortium = Field(node, "Consortium").Text();
    if (const YamlNode& orderer = Field(node, "Orderer")) ReadOrderer(orderer, profile.orderer);
    if (const YamlNode& application = Field(node, "Application")) ReadApplication(application, profile.application);
    for (const YamlNode* consortium : NamedValues(Field(node, "Consortiums"))) {
      profile.consortiums.insert(consortium->key);
      ReadOrganizations(Field(*consortium, "Organizations"));
    }
    return profile;
  }

  Configtx configtx_;
  std::set<std::string> ids_;
};

// Returns the profile that defines the consortium; failing that, the first that has an Orderer.
const Profile* FindSystemProfile(const Configtx& configtx, const std::string& consortium) {
  const Profile* first = nullptr;
  for (const Profile& profile : configtx.profiles) {
    if (profile.orderer.line == 0) continue;
    if (profile.consortiums.contains(consortium)) return &profile;
    if (first == nullptr) first = &profile;
  }
  return first;
}

}  // namespace

base::Result<Configtx> ReadConfigtx(const std::string& text, const std::string& file) {
  return ReadYaml(text, file, [&](const YamlNode& root) { return ConfigtxReader(file).Read(root); });
}

base::Result<Profile> ChannelProfile(const Configtx& configtx, const std::string& name) {
  const auto found = std::ranges::find_if(configtx.profiles, [&](const Profile& profile) {
    return name.empty() ? !profile.application.organizations.empty() : profile.name == name;
  });
  if (found == configtx.profiles.end()) {
    std::vector<std::string> names;
    for (const Profile& profile : configtx.profiles) names.push_back(Printable(profile.name));
    return base::Fail(base::ErrorCode::kNotFound, "{} has no profile {}; {}", configtx.file,
                      name.empty() ? "with application organisations" : "'" + Printable(name) + "'",
                      names.empty() ? "add one below Profiles:" : fmt::format("it has {}", fmt::join(names, ", ")));
  }
  Profile profile = *found;
  const Profile* const system = FindSystemProfile(configtx, profile.consortium);
  if (profile.orderer.line == 0 && system != nullptr) {
    profile.orderer = system->orderer;
    if (profile.policies.empty()) profile.policies = system->policies;
    if (profile.capabilities.empty()) profile.capabilities = system->capabilities;
  }
  return profile;
}

}  // namespace grapevine::tools::project
