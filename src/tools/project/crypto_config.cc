#include "project/crypto_config.h"

#include <fmt/format.h>

#include <cstdint>
#include <limits>
#include <map>
#include <string_view>

#include "base/ascii.h"
#include "project/found_network.h"
#include "project/names.h"
#include "project/texts.h"
#include "project/yaml_tree.h"

namespace grapevine::tools::project {
namespace {

constexpr std::size_t kMaxHostName = 253;

// Fills in a template of Go that has only {{.Field}}.
std::string FillTemplate(const YamlNode& node, std::string_view usual,
                         const std::map<std::string, std::string>& fields) {
  std::string_view rest = node.Text().empty() ? usual : node.text;
  std::string text;
  for (std::size_t open = 0; text.size() <= kMaxHostName && (open = rest.find("{{")) != std::string_view::npos;) {
    const std::size_t close = rest.find("}}", open);
    const auto field = fields.find(std::string(base::Trim(rest.substr(open + 2, close - open - 2), " \t-")));
    if (close == std::string_view::npos || field == fields.end()) {
      node.Fail(fmt::format("the template '{}' is not understood; use only fields such as {{{{{}}}}}", node.text,
                            fields.rbegin()->first));
    }
    text.append(rest.substr(0, open)).append(field->second);
    rest.remove_prefix(close + 2);
  }
  text += rest;
  if (text.size() > kMaxHostName) node.Fail(fmt::format("gives a name above {} characters; shorten it", kMaxHostName));
  return text;
}

CryptogenOrganization ReadCryptogenOrganization(const YamlNode& node, bool is_of_orderers) {
  CryptogenOrganization organization{.domain = node["Domain"].Text(),
                                     .is_of_orderers = is_of_orderers,
                                     .has_node_ous = node["EnableNodeOUs"].Flag(),
                                     .nodes = {},
                                     .users = {"Admin"}};
  if (organization.domain.empty() || organization.domain.size() > kMaxHostName) {
    node.Fail("an organisation needs a Domain, such as org1.example.com");
  }
  const auto add = [&](const YamlNode& common_name, const YamlNode& alternatives, const std::string& host) {
    YamlNode at = common_name;
    if (!at) at = {.line = node.line, .key = "Hostname", .text = {}, .children = {}};
    organization.nodes.push_back(
        FillTemplate(at, "{{.Hostname}}.{{.Domain}}", {{".Hostname", host}, {".Domain", organization.domain}}));
    for (const YamlNode* one : alternatives.Elements()) {
      const std::string& own = organization.nodes.back();
      const std::string name =
          FillTemplate(*one, "", {{".Hostname", host}, {".CommonName", own}, {".Domain", organization.domain}});
      if (IsOneOf(name, {"", "localhost", "127.0.0.1", own, host})) continue;
      if (!IsTlsName(name) || organization.tls_names.size() == kMaxFoundCount)
        one->Fail(fmt::format("takes up to {} host names and addresses", kMaxFoundCount));
      AddOnce(organization.tls_names, name);
    }
  };
  const YamlNode& ca = node["CA"];
  const std::string root = FillTemplate(ca["CommonName"], "{{.Hostname}}.{{.Domain}}",
                                        {{".Hostname", ca["Hostname"].TextOr("ca")}, {".Domain", organization.domain}});
  if (root != "ca." + organization.domain) organization.root_name = root;
  organization.has_own_subject = ca["Country"] || ca["Province"] || ca["Locality"] || ca["OrganizationalUnit"];
  for (const YamlNode* spec : node["Specs"].Elements())
    add((*spec)["CommonName"], (*spec)["SANS"], (*spec)["Hostname"].Text());
  const YamlNode& pattern = node["Template"];
  const std::uint64_t start = pattern["Start"].Number(std::numeric_limits<std::uint32_t>::max());
  for (std::uint64_t i = 0; i < pattern["Count"].Number(kMaxFoundCount); ++i) {
    add({}, pattern["SANS"],
        FillTemplate(pattern["Hostname"], "{{.Prefix}}{{.Index}}",
                     {{".Prefix", is_of_orderers ? "orderer" : "peer"},
                      {".Index", std::to_string(start + i)},
                      {".Domain", organization.domain}}));
  }
  const std::uint64_t users = is_of_orderers ? 0 : node["Users"]["Count"].Number(kMaxFoundCount);
  for (std::uint64_t i = 1; i <= users; ++i) organization.users.push_back(fmt::format("User{}", i));
  return organization;
}

}  // namespace

base::Result<std::vector<CryptogenOrganization>> ReadCryptoConfig(const std::string& text, const std::string& file) {
  return ReadYaml(text, file, [](const YamlNode& root) {
    std::vector<CryptogenOrganization> organizations;
    for (const bool is_of_orderers : {true, false}) {
      for (const YamlNode* node : root[is_of_orderers ? "OrdererOrgs" : "PeerOrgs"].Elements()) {
        if (organizations.size() == kMaxFoundCount) {
          node->Fail(fmt::format("there are more than {} organisations; remove some", kMaxFoundCount));
        }
        organizations.push_back(ReadCryptogenOrganization(*node, is_of_orderers));
      }
    }
    return organizations;
  });
}

}  // namespace grapevine::tools::project
