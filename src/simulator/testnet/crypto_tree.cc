// Files of a network, as cryptogen lays them out.
#include <fmt/format.h>

#include <utility>

#include "testnet/network.h"

namespace grapevine::testnet {
namespace {

using Files = std::map<std::string, std::string>;

std::string RootNameOf(const Organization& organization) {
  return organization.root_name.empty() ? "ca." + organization.domain : organization.root_name;
}

std::string NodeOus(const Organization& organization) {
  std::string yaml = "NodeOUs:\n  Enable: true\n";
  for (const char* unit : {"Client", "Peer", "Admin", "Orderer"}) {
    std::string lower = unit;
    lower[0] = static_cast<char>(lower[0] - 'A' + 'a');
    yaml +=
        fmt::format("  {}OUIdentifier:\n    Certificate: cacerts/{}-cert.pem\n    OrganizationalUnitIdentifier: {}\n",
                    unit, RootNameOf(organization), lower);
  }
  return yaml;
}

// What every MSP folder of the organisation has.
MspFolder VerifyingMspFolder(const Organization& organization) {
  MspFolder folder;
  folder["cacerts"][RootNameOf(organization) + "-cert.pem"] = organization.ca.certificate;
  folder["tlscacerts"]["tls" + RootNameOf(organization) + "-cert.pem"] = organization.tls_ca.certificate;
  if (organization.has_node_ous) {
    folder[""]["config.yaml"] = NodeOus(organization);
  } else {
    folder["admincerts"][organization.admin().name + "-cert.pem"] = organization.admin().certificate;
  }
  return folder;
}

void AddMspFolder(const MspFolder& msp, const std::string& folder, Files& files) {
  for (const auto& [subfolder, contents] : msp) {
    for (const auto& [name, content] : contents) {
      files[folder + "/" + (subfolder.empty() ? "" : subfolder + "/") + name] = content;
    }
  }
}

void AddAuthority(const Authority& authority, const std::string& folder, const std::string& name, Files& files) {
  files[fmt::format("{}/{}-cert.pem", folder, name)] = authority.certificate;
  files[folder + "/priv_sk"] = authority.issuer.key.PrivatePem();
}

void AddMember(const Organization& organization, const Member& member, const std::string& folder, Files& files) {
  AddMspFolder(LocalMspFolder(organization, member), folder + "/msp", files);
  const bool node = member.role == Role::kPeer || member.role == Role::kOrderer;
  const std::string tls = folder + (node ? "/tls/server" : "/tls/client");
  files[folder + "/tls/ca.crt"] = organization.tls_ca.certificate;
  files[tls + ".crt"] = member.tls_certificate;
  files[tls + ".key"] = member.tls_key.PrivatePem();
}

void AddOrganization(const Organization& organization, Files& files) {
  const std::string folder =
      fmt::format("{}Organizations/{}", organization.of_orderers ? "orderer" : "peer", organization.domain);
  for (auto& [path, content] : OrganizationTree(organization, "orderers")) {
    files[folder + "/" + path] = std::move(content);
  }
}

}  // namespace

MspFolder LocalMspFolder(const Organization& organization, const Member& member) {
  MspFolder folder = VerifyingMspFolder(organization);
  folder["signcerts"][member.name + "-cert.pem"] = member.certificate;
  folder["keystore"]["priv_sk"] = member.key.PrivatePem();
  return folder;
}

std::map<std::string, std::string> OrganizationTree(const Organization& organization,
                                                    const std::string& orderers_folder) {
  Files files;
  AddMspFolder(VerifyingMspFolder(organization), "msp", files);
  AddAuthority(organization.ca, "ca", RootNameOf(organization), files);
  AddAuthority(organization.tls_ca, "tlsca", "tls" + RootNameOf(organization), files);
  for (const Member& node : organization.nodes) {
    AddMember(organization, node, (node.role == Role::kOrderer ? orderers_folder : "peers") + "/" + node.name, files);
  }
  for (const Member& user : organization.users) AddMember(organization, user, "users/" + user.name, files);
  return files;
}

std::map<std::string, std::string> CryptoTree(const Network& network) {
  Files files;
  AddOrganization(network.orderer_organization(), files);
  for (const Organization& organization : network.organizations()) AddOrganization(organization, files);
  return files;
}

}  // namespace grapevine::testnet
