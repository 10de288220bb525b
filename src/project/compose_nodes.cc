#include "project/compose_nodes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <initializer_list>
#include <string_view>

#include "base/ascii.h"
#include "project/yaml_tree.h"

namespace grapevine::app::project {
namespace {

constexpr std::uint16_t kUsualOrdererPort = 7050;
constexpr std::uint16_t kUsualPeerPort = 7051;
constexpr std::uint16_t kUsualCaPort = 7054;
constexpr std::size_t kMaxAffiliationBytes = 1000;

std::string FirstGiven(std::initializer_list<std::string> values) {
  const auto* const given = std::ranges::find_if_not(values, &std::string::empty);
  return given == values.end() ? "" : *given;
}

std::optional<bool> SwitchOf(const std::string& value) {
  if (value.empty()) return std::nullopt;
  const std::string word = base::ToLower(value);
  return word == "true" || word == "t" || word == "1";
}

std::uint16_t PortOr(std::string_view address, std::uint16_t absent) {
  return base::ParseNumber<std::uint16_t>(address.substr(address.rfind(':') + 1)).value_or(absent);
}

// Returns the arguments of fabric-ca-server. A shell line may also run other programs, as in `mkdir -p DIR && ...`.
std::vector<std::string> ArgumentsOfCa(const std::vector<std::string>& words) {
  std::vector<std::string> arguments;
  bool is_argument = false;
  for (std::size_t i = 1; i < words.size(); ++i) {
    is_argument |= words[i - 1].ends_with("fabric-ca-server") && (words[i] == "start" || words[i] == "init");
    is_argument &= words[i] != "&&" && words[i] != "||" && words[i] != "|" && words[i] != "&";
    if (is_argument) arguments.push_back(words[i]);
  }
  // An entry point or a script may pass all words on to the server.
  return arguments.empty() ? words : arguments;
}

// Returns the value of "--name VALUE" or "--name=VALUE". An option that is a switch has the value "true".
std::string OptionOf(const std::vector<std::string>& words, const std::string& name, bool is_switch = false) {
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (words[i].starts_with(name + "=")) return words[i].substr(name.size() + 1);
    if (words[i] == name) return is_switch ? "true" : i + 1 < words.size() ? words[i + 1] : "";
  }
  return "";
}

// The keys of the CA's file may be in any case.
const YamlNode& AtPath(const YamlNode& root, std::string_view path) {
  const YamlNode* node = &root;
  for (const std::string& key : SplitAt(path, ".")) {
    const auto found =
        std::ranges::find(node->Entries(), key, [](const YamlNode& at) { return base::ToLower(at.key); });
    node = found == node->children.end() ? &(*node)[key] : &*found;
  }
  return *node;
}

// Fabric's CA turns keys into lower case, but not the items of lists, and drops a key without a value.
void AddAffiliations(const YamlNode& node, const std::string& prefix, std::vector<std::string>& affiliations) {
  if (prefix.size() > kMaxAffiliationBytes) node.Fail("the affiliation's name is too long; shorten it");
  for (const YamlNode& child : node.children) {
    if (!child) continue;
    if (node.is_list() && child.is_map()) {
      AddAffiliations(child, prefix, affiliations);
      continue;
    }
    const std::string path = prefix + (node.is_map() ? base::ToLower(child.key) : child.Text());
    affiliations.push_back(path);
    if (!child.text.empty() && node.is_map()) affiliations.push_back(path + "." + child.text);
    AddAffiliations(child, path + ".", affiliations);
  }
}

// Returns the folder of the project that is mounted as the CA's home; an empty text if there is none.
std::string HomeOfCa(const ComposeService& service, const std::vector<std::string>& arguments,
                     const ProjectFiles& files) {
  const std::string inner =
      FirstGiven({OptionOf(arguments, "--home"), OptionOf(arguments, "-H"), service.Variable("FABRIC_CA_SERVER_HOME"),
                  service.Variable("FABRIC_CA_HOME"), "/etc/hyperledger/fabric-ca-server"});
  const std::string_view home = base::Trim(inner, "/");
  std::string source;
  std::size_t longest = 1;
  // The innermost mount hides the others, and the last one hides those with the same target.
  for (const ComposeService::Volume& volume : service.volumes) {
    const std::string_view target = base::Trim(volume.target, "/");
    if (target.size() < longest || !IsWithin(home, target)) continue;
    longest = target.size();
    source = files.Resolve(volume.source, "." + std::string(home.substr(longest))).value_or("");
  }
  return source;
}

bool HasWord(const std::string& name, const std::string& word) {
  const auto spaced = [](const std::string& text) {
    return fmt::format(" {} ", fmt::join(SplitAt(base::ToLower(text), "._-"), " "));
  };
  return spaced(name).contains(spaced(word));
}

}  // namespace

std::optional<ComposeNode> NodeOf(const ComposeService& service) {
  const std::string own_name = FirstGiven({service.container_name, service.name});
  const bool is_peer = service.image.contains("fabric-peer") ||
                       fmt::format("{}", fmt::join(service.command, " ")).contains("peer node start");
  if (const std::string id = service.Variable("CORE_PEER_LOCALMSPID"); is_peer && !id.empty()) {
    const std::uint16_t inner = PortOr(service.Variable("CORE_PEER_LISTENADDRESS"), kUsualPeerPort);
    return ComposeNode{.node = {FirstGiven({service.Variable("CORE_PEER_ID"), own_name}), service.HostPort(inner)},
                       .msp_id = id,
                       .has_tls = SwitchOf(service.Variable("CORE_PEER_TLS_ENABLED")),
                       .has_couchdb = service.Variable("CORE_LEDGER_STATE_STATEDATABASE") == "CouchDB"};
  }
  const std::string id = service.Variable("ORDERER_GENERAL_LOCALMSPID");
  if (id.empty() || service.image.contains("fabric-tools")) return std::nullopt;
  const std::uint16_t inner = PortOr(service.Variable("ORDERER_GENERAL_LISTENPORT"), kUsualOrdererPort);
  return ComposeNode{.node = {own_name, service.HostPort(inner)},
                     .msp_id = id,
                     .is_orderer = true,
                     .has_tls = SwitchOf(service.Variable("ORDERER_GENERAL_TLS_ENABLED"))};
}

bool IsCaService(const ComposeService& service) {
  const auto runs = [&](const char* program) {
    return std::ranges::any_of(service.command, [&](const std::string& word) { return word.ends_with(program); });
  };
  const std::string image = LastPartOf(service.image);
  return runs("fabric-ca-server") ||
         (HasWord(image.substr(0, image.find_first_of(":@")), "fabric-ca") && !runs("fabric-ca-client"));
}

base::Result<FoundCa> CaOf(const ComposeService& service, const ProjectFiles& files) {
  const std::vector<std::string> arguments = ArgumentsOfCa(service.command);
  const std::string home = HomeOfCa(service, arguments, files);
  std::string file = home + "/fabric-ca-server-config.yaml";
  for (const ComposeService::Volume& volume : service.volumes) {
    if (volume.target.ends_with("/fabric-ca-server-config.yaml")) file = volume.source;
  }
  return ReadYaml(files.TextOf(file), file, [&](const YamlNode& root) {
    const auto setting = [&](const std::string& path, const char* short_option, bool is_switch = false) {
      std::string variable = "FABRIC_CA_SERVER_" + path;
      for (char& c : variable) c = c == '.' ? '_' : static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
      return FirstGiven({OptionOf(arguments, "--" + path, is_switch),
                         is_switch ? "" : OptionOf(arguments, short_option), service.Variable(variable),
                         AtPath(root, path).Text()});
    };
    const auto is_on = [&](const char* path) { return SwitchOf(setting(path, "", true)).value_or(false); };
    FoundCa ca{.name = setting("ca.name", "-n"),
               .port = service.HostPort(PortOr(setting("port", "-p"), kUsualCaPort)),
               .has_tls = is_on("tls.enabled"),
               .home = home,
               .allows_removal = is_on("cfg.identities.allowremove") || is_on("cfg.affiliations.allowremove")};
    if (const std::string boot = setting("boot", "-b"); boot.contains(':')) ca.admin = boot;
    // The server uses -b only to write the file if there is none.
    if (const auto identities = AtPath(root, "registry.identities").Elements(); !identities.empty()) {
      ca.admin = AtPath(*identities.front(), "name").Text() + ":" + AtPath(*identities.front(), "pass").Text();
    }
    if (root) AddAffiliations(AtPath(root, "affiliations"), "", ca.affiliations.emplace());
    return ca;
  });
}

FoundOrganization* OwnerOfCa(const ComposeService& service, const FoundCa& ca,
                             std::vector<FoundOrganization>& organizations) {
  const auto is_named = [&](const std::string& word) {
    return HasWord(service.name, word) || HasWord(ca.name, word) || HasWord(LastPartOf(ca.home), word);
  };
  // Rank 0 is the surest sign. The label of example.com is also a word of ca.org1.example.com, so it comes last.
  constexpr int kNoMatch = 5;
  const auto rank = [&](const FoundOrganization& organization) {
    for (const ComposeService::Volume& volume : service.volumes) {
      if (IsWithin(volume.source, organization.folder)) return 0;
    }
    const std::string domain = LastPartOf(organization.folder);
    const std::string& id = organization.msp_id;
    const bool has_label = is_named(domain.substr(0, domain.find('.')));
    if (has_label && !organization.peers.empty()) return 1;
    if (is_named(base::ToLower(id).ends_with("msp") ? id.substr(0, id.size() - 3) : id)) return 2;
    if (!organization.orderers.empty() && (is_named("orderer") || is_named("ordererOrg"))) return 3;
    return has_label && !organization.ca ? 4 : kNoMatch;
  };
  const auto best = std::ranges::min_element(organizations, {}, rank);
  return best == organizations.end() || rank(*best) == kNoMatch ? nullptr : &*best;
}

}  // namespace grapevine::app::project
