#include "project/compose_nodes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <string_view>

#include "base/ascii.h"
#include "project/names.h"
#include "project/shell/values.h"
#include "project/yaml_tree.h"

namespace grapevine::tools::project {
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

// Returns the path in the project that is mounted at a path of the container; an empty text if there is none.
std::string MountedAt(const ComposeService& service, const std::string& inner, const ProjectFiles& files) {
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

// Returns the command as the container's shell sees it.
std::vector<std::string> ExpandedCommand(const ComposeService& service) {
  std::size_t work = 0;
  ShellValues values([](std::string_view) { return UnknownValue("command"); }, work);
  for (const auto* variables : {&service.file_environment, &service.environment}) {
    for (const auto& [name, value] : *variables) values.Set(name, value);
  }
  std::vector<std::string> words;
  for (const std::string& word : service.command) values.AddFields(word, words);
  return words;
}

SubjectParts RootSubject(const YamlNode& file, const std::string& common_name) {
  SubjectParts parts;
  if (!file) parts = {{"C", "US"}, {"ST", "North Carolina"}, {"O", "Hyperledger"}, {"OU", "Fabric"}};
  for (const YamlNode* name : AtPath(file, "csr.names").Elements()) {
    for (const YamlNode& part : name->Entries()) {
      if (IsOneOf(UpperCase(part.key), {"C", "ST", "L", "O", "OU"}) && IsSubjectText(part.Text()))
        parts.emplace(UpperCase(part.key), part.text);
    }
  }
  parts["CN"] = IsSubjectText(common_name) ? common_name : "fabric-ca-server";
  return parts;
}

// The server uses -b only to write its file if there is none.
void ReadCaIdentities(const YamlNode& list, FoundCa& ca) {
  bool is_first = true;
  for (const YamlNode* node : list.Elements()) {
    if (ca.identities.size() == kMaxFoundCount) list.Fail(fmt::format("has more than {} entries", kMaxFoundCount));
    Enrollment identity{
        .id = AtPath(*node, "name").Text(),
        .secret = AtPath(*node, "pass").Text(),
        .type = FirstGiven({AtPath(*node, "type").Text(), "client"}),
        .affiliation = AtPath(*node, "affiliation").Text(),
        .max_enrollments = std::max(-1, base::ParseNumber<int>(AtPath(*node, "maxenrollments").Text()).value_or(0)),
        .has_hf_attributes = false};
    bool is_usual = identity.type == "client" && identity.affiliation.empty() && identity.max_enrollments <= 0;
    for (const YamlNode& one : AtPath(*node, "attrs").Entries()) {
      identity.attributes.push_back({one.key, CutAt(one.Text(), ':').first, one.text.ends_with(":ecert")});
      is_usual &= one.key.starts_with("hf.") && !identity.attributes.back().ecert &&
                  (one.text == "*" || SwitchOf(one.text) == true);
    }
    if (is_first) ca.admin = identity.id + ":" + identity.secret;
    if (!std::exchange(is_first, false) || !is_usual) ca.identities.push_back(std::move(identity));
  }
}

}  // namespace

std::optional<ComposeNode> NodeOf(const ComposeService& service, const ProjectFiles& files) {
  const std::string image = CutAt(LastPartOf(service.image), ':').first;
  const bool is_peer = fmt::format("{}", fmt::join(service.command, " ")).contains("node start") ||
                       (service.command.empty() && image.contains("grapevine")) ||
                       (image.contains("fabric-peer") && !service.name.starts_with("cli"));
  if (!is_peer && (image.contains("fabric-tools") ||
                   (!image.contains("fabric-orderer") && service.Variable("ORDERER_GENERAL_LOCALMSPID").empty())))
    return std::nullopt;
  const std::string file = MountedAt(service,
                                     FirstGiven({service.Variable("FABRIC_CFG_PATH"), "/etc/hyperledger/fabric"}) +
                                         (is_peer ? "/core.yaml" : "/orderer.yaml"),
                                     files);
  const auto read = [&](const YamlNode& root) {
    const auto setting = [&](const std::string& path) {
      return FirstGiven({service.Variable((is_peer ? "CORE_" : "ORDERER_") + UpperCase(ReplaceAll(path, ".", "_"))),
                         AtPath(root, path).Text()});
    };
    const std::string section = is_peer ? "peer." : "general.";
    const std::uint16_t inner = is_peer ? PortOr(setting("peer.listenaddress"), kUsualPeerPort)
                                        : PortOr(setting("general.listenport"), kUsualOrdererPort);
    return ComposeNode{
        .node = {FirstGiven({is_peer ? service.Variable("CORE_PEER_ID") : "", service.container_name, service.name}),
                 service.HostPort(inner)},
        .msp_id = setting(section + "localmspid"),
        .is_orderer = !is_peer,
        .has_tls = SwitchOf(setting(section + "tls.enabled")),
        .has_couchdb = setting("ledger.state.statedatabase") == "CouchDB"};
  };
  const auto node = ReadYaml(files.TextOf(file), file, read);
  if (!node) files.problems.insert(node.error().message);
  return node ? *node : read({});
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
  const std::vector<std::string> arguments = ArgumentsOfCa(ExpandedCommand(service));
  const std::string home = MountedAt(
      service,
      FirstGiven({OptionOf(arguments, "--home"), OptionOf(arguments, "-H"), service.Variable("FABRIC_CA_SERVER_HOME"),
                  service.Variable("FABRIC_CA_HOME"), "/etc/hyperledger/fabric-ca-server"}),
      files);
  std::string file = home + "/fabric-ca-server-config.yaml";
  for (const ComposeService::Volume& volume : service.volumes) {
    if (volume.target.ends_with("/fabric-ca-server-config.yaml")) file = volume.source;
  }
  if (const std::string named = FirstGiven({OptionOf(arguments, "--config"), OptionOf(arguments, "-c")});
      IsYamlFile(named))
    file = MountedAt(service, named, files);
  return ReadYaml(files.TextOf(file), file, [&](const YamlNode& root) {
    const auto setting = [&](const std::string& path, const char* short_option, bool is_switch = false) {
      const std::string variable = "FABRIC_CA_SERVER_" + UpperCase(ReplaceAll(path, ".", "_"));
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
    ReadCaIdentities(AtPath(root, "registry.identities"), ca);
    if (!IsKnown(ca.admin) || ca.admin.starts_with(':') || ca.admin.ends_with(':')) {
      ca.notes.emplace_back("TODO: the CA's administrator comes from a variable that nothing sets; correct `admin`.");
      ca.admin = FoundCa{}.admin;
    }
    if (ca.port == 0)
      ca.notes.push_back(fmt::format("GUESS: {} publishes no port for the CA, so it gets a free one.", service.file));
    if (!IsKnown(ca.name))
      ca.notes.push_back(fmt::format("TODO: the CA's name is {}; correct `name`.", std::exchange(ca.name, "")));
    ca.max_enrollments = base::ParseNumber<int>(setting("registry.maxenrollments", "")).value_or(-1);
    if (!setting("ca.certfile", "").contains('/')) ca.subject = RootSubject(root, setting("csr.cn", ""));
    if (is_on("ldap.enabled") || !setting("intermediate.parentserver.url", "-u").empty()) {
      ca.notes.emplace_back("GAP: the CA uses LDAP or a parent server. Here it is a root with its own registry.");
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
  constexpr int kNoMatch = 6;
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
    // A word such as "org", which fits several organisations, tells nothing.
    const auto is_part = [&](const std::string& word) {
      const auto fits = [&](const FoundOrganization& one) {
        return !one.peers.empty() && Folded(one.msp_id + CutAt(LastPartOf(one.folder), '.').first).contains(word);
      };
      return word.size() > 2 && fits(organization) && std::ranges::count_if(organizations, fits) == 1;
    };
    if (organization.ca && organization.ca->name != ca.name) return kNoMatch;
    if (std::ranges::any_of(SplitAt(base::ToLower(service.name), "._-"), is_part)) return 4;
    return has_label ? 5 : kNoMatch;
  };
  const auto best = std::ranges::min_element(organizations, {}, rank);
  return best == organizations.end() || rank(*best) == kNoMatch ? nullptr : &*best;
}

}  // namespace grapevine::tools::project
