#include "dev/planned_identities.h"

#include <algorithm>

#include "ca/x509.h"
#include "crypto/hash.h"
#include "project/project_files.h"

namespace grapevine::tools {
namespace {

ca::Subject NameOfParts(const project::SubjectParts& parts) {
  const auto part = [&](const char* key) {
    return parts.contains(key) ? std::vector{parts.at(key)} : std::vector<std::string>();
  };
  return {part("C"), part("ST"), part("L"), part("O"), part("OU"), part("CN")};
}

testnet::CertificateRequest RequestOfIdentity(const project::Enrollment& identity) {
  const project::SubjectParts usual = {{"C", "US"}, {"ST", "North Carolina"}, {"O", "Hyperledger"}};
  ca::Subject name = NameOfParts(identity.subject.empty() ? usual : identity.subject);
  name.common_names = {identity.id};
  name.units = project::SplitAt(identity.affiliation, ".");
  name.units.insert(name.units.begin(), identity.type);
  std::map<std::string, std::string> attributes;
  const ca::Identity record = RecordOf(identity);
  for (const auto& [key, attribute] : record.attributes) {
    if (attribute.ecert) attributes[key] = attribute.value;
  }
  testnet::CertificateRequest request;
  request.subject.der = crypto::x509::EncodeName(name);
  if (!attributes.empty()) request.fabric_attributes = ca::EncodeAttributes(attributes);
  return request;
}

}  // namespace

ca::Identity RecordOf(const project::Enrollment& identity) {
  ca::Identity record{.id = identity.id,
                      .secret_hash = identity.secret.empty() ? "" : ca::HashSecret(identity.id, identity.secret),
                      .type = identity.type,
                      .affiliation = identity.affiliation,
                      .max_enrollments = identity.max_enrollments == 0 ? ca::kUnlimited : identity.max_enrollments};
  for (const auto& one : identity.attributes) ca::SetAttribute(record.attributes, one.name, one.value, one.ecert);
  return identity.has_hf_attributes ? ca::WithFixedAttributes(record) : record;
}

std::string RootSubjectOf(const DevOrganization& organization) {
  if (!organization.ca || organization.ca->subject.empty()) return {};
  return crypto::x509::EncodeName(NameOfParts(organization.ca->subject));
}

void CertifyPlannedUsers(const testnet::NetworkConfig& config, const DevOrganization& planned,
                         testnet::Organization& made) {
  for (const project::Enrollment& identity : planned.identities) {
    const auto user = std::ranges::find(made.users, identity.user + "@" + made.domain, &testnet::Member::name);
    if (user == made.users.end()) continue;
    testnet::CertificateRequest request = RequestOfIdentity(identity);
    request.serial = user->serial;
    request.not_before = config.not_before;
    request.not_after = config.not_before + config.lifetime;
    user->certificate = testnet::IssueCertificate(request, user->key, made.ca.issuer);
  }
}

std::string HashChannelCertificates(const DevOrganization& organization, bool runs_orderer) {
  constexpr std::size_t kHashDigits = 12;
  std::string settings = RootSubjectOf(organization);
  for (const std::string& name : organization.tls_names) {
    if (runs_orderer) settings += name + ",";
  }
  for (const project::Enrollment& identity : organization.identities) {
    if (organization.has_node_ous || identity.user != kDevAdmin) continue;
    const testnet::CertificateRequest request = RequestOfIdentity(identity);
    settings += request.subject.der + request.fabric_attributes;
  }
  return settings.empty() ? "" : crypto::Sha256(settings).ToHex().substr(0, kHashDigits);
}

}  // namespace grapevine::tools
