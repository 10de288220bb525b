#include "testnet/network.h"

#include <fmt/format.h>

#include <utility>

#include "crypto/hash.h"
#include "crypto/x509_writer.h"
#include "msp/identities.pb.h"

namespace grapevine::testnet {
namespace {

constexpr std::size_t kSerialBytes = 16;
constexpr std::string_view kLoopback("\x7f\x00\x00\x01", 4);

CertificateRequest RequestOf(const NetworkConfig& config, CertificateKind kind, DistinguishedName subject,
                             std::string_view label) {
  CertificateRequest request;
  request.kind = kind;
  request.subject = std::move(subject);
  request.serial =
      crypto::Sha256(fmt::format("testnet serial {} {}", config.seed, label)).ToString().substr(0, kSerialBytes);
  request.not_before = config.not_before;
  request.not_after = config.not_before + config.lifetime;
  return request;
}

Authority MakeAuthority(const NetworkConfig& config, const std::string& prefix, const std::string& domain,
                        const std::string& subject = {}) {
  const std::string name = prefix + "." + domain;
  const Issuer self{{.organization = domain, .unit = {}, .common_name = name, .der = subject},
                    EcKey::Derive(config.seed, name)};
  return {self, IssueCertificate(RequestOf(config, CertificateKind::kAuthority, self.name, name), self.key, self)};
}

Organization MakeOrdererOrganization(const NetworkConfig& config) {
  OrganizationShape shape{.domain = config.domain, .msp_id = "OrdererMSP"};
  for (std::size_t i = 0; i < config.orderers; ++i) {
    shape.orderers.push_back(fmt::format("orderer{}.{}", config.orderers == 1 ? "" : std::to_string(i), shape.domain));
  }
  Organization organization = MakeOrganization(config, shape);
  organization.of_orderers = true;
  return organization;
}

}  // namespace

const char* ToString(Role role) {
  switch (role) {
    case Role::kPeer:
      return "peer";
    case Role::kOrderer:
      return "orderer";
    case Role::kAdmin:
      return "admin";
    case Role::kClient:
      return "client";
  }
  return "?";
}

base::Bytes Member::SerializedIdentity() const {
  ::msp::SerializedIdentity identity;
  identity.set_mspid(msp_id);
  identity.set_id_bytes(certificate);
  return base::Bytes(identity.SerializeAsString());
}

Network::Network(NetworkConfig config) : config_(std::move(config)), orderers_(MakeOrdererOrganization(config_)) {
  for (std::size_t i = 1; i <= config_.organizations; ++i) {
    OrganizationShape shape{
        .domain = fmt::format("org{}.{}", i, config_.domain),
        .msp_id = i <= config_.msp_ids.size() ? config_.msp_ids[i - 1] : fmt::format("Org{}MSP", i)};
    for (std::size_t k = 0; k < config_.peers; ++k) shape.peers.push_back(fmt::format("peer{}.{}", k, shape.domain));
    for (std::size_t k = 1; k <= config_.users; ++k) shape.users.push_back(fmt::format("User{}", k));
    organizations_.push_back(MakeOrganization(config_, shape));
  }
}

Member IssueMember(const NetworkConfig& config, const Organization& organization, Role role, const std::string& name) {
  const std::string unit = organization.has_node_ous ? ToString(role) : "";
  const CertificateRequest request =
      RequestOf(config, CertificateKind::kIdentity, {.organization = {}, .unit = unit, .common_name = name}, name);
  CertificateRequest tls_request =
      RequestOf(config, CertificateKind::kTls, {.organization = {}, .unit = {}, .common_name = name}, "tls " + name);
  if (role == Role::kPeer || role == Role::kOrderer) {
    tls_request.dns_names = {name, name.substr(0, name.find('.')), "localhost"};
    tls_request.ip_addresses = {std::string(kLoopback)};
    const auto more = crypto::x509::AlternativeNames::FromHosts(organization.tls_names);
    for (const std::string& host : more.dns_names) tls_request.dns_names.push_back(host);
    for (const std::string& address : more.ip_addresses) tls_request.ip_addresses.push_back(address);
  }
  const EcKey key = EcKey::Derive(config.seed, name);
  const EcKey tls_key = EcKey::Derive(config.seed, "tls " + name);
  return {.name = name,
          .role = role,
          .msp_id = organization.msp_id,
          .serial = request.serial,
          .key = key,
          .certificate = IssueCertificate(request, key, organization.ca.issuer),
          .tls_key = tls_key,
          .tls_certificate = IssueCertificate(tls_request, tls_key, organization.tls_ca.issuer)};
}

Organization MakeOrganization(const NetworkConfig& config, const OrganizationShape& shape) {
  const Authority root = MakeAuthority(config, "ca", shape.domain, shape.root_subject);
  Organization organization{.domain = shape.domain,
                            .msp_id = shape.msp_id,
                            .of_orderers = false,
                            .ca = root,
                            .tls_ca = shape.has_one_root ? root : MakeAuthority(config, "tlsca", shape.domain),
                            .nodes = {},
                            .users = {},
                            .has_node_ous = shape.has_node_ous,
                            .root_name = shape.root_name,
                            .tls_names = shape.tls_names};
  const auto add = [&](std::vector<Member>& members, Role role, const std::string& name) {
    members.push_back(IssueMember(config, organization, role, name));
  };
  for (const std::string& name : shape.peers) add(organization.nodes, Role::kPeer, name);
  for (const std::string& name : shape.orderers) add(organization.nodes, Role::kOrderer, name);
  add(organization.users, Role::kAdmin, "Admin@" + shape.domain);
  for (const std::string& name : shape.users) add(organization.users, Role::kClient, name + "@" + shape.domain);
  return organization;
}

}  // namespace grapevine::testnet
