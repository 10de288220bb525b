#include "reconfig/config_parts.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/ascii.h"
#include "client/policy_text.h"
#include "config/value.h"
#include "msp/certificate_bundle.h"
#include "msp/config_values.h"
#include "msp/pem.h"
#include "msp/pem_problem.h"
#include "rpc/socket.h"
#include "runtime/server_certificate.h"

namespace grapevine::tools::reconfig {

using base::ErrorCode;
using base::Fail;
using base::Result;

void PutBytes(ConfigGroup& group, const std::string& key, std::string value) {
  ::common::ConfigValue& entry = (*group.mutable_values())[key];
  if (entry.mod_policy().empty()) entry.set_mod_policy(kAdminsPolicy);
  entry.set_value(std::move(value));
}

void PutPolicy(ConfigGroup& group, const std::string& name, ::common::Policy policy) {
  ::common::ConfigPolicy& entry = (*group.mutable_policies())[name];
  if (entry.mod_policy().empty()) entry.set_mod_policy(kAdminsPolicy);
  *entry.mutable_policy() = std::move(policy);
}

Result<::common::Policy> ParseSignatureRule(const std::string& rule) {
  GRAPEVINE_ASSIGN(const auto& envelope, ParsePolicyText(rule));
  ::common::Policy policy;
  policy.set_type(::common::Policy::SIGNATURE);
  policy.set_value(testnet::Encode(envelope));
  return policy;
}

Result<::common::Policy> ParseImplicitRule(const std::string& rule) {
  const std::size_t blank = rule.find(' ');
  ::common::ImplicitMetaPolicy::Rule quantity{};
  if (std::ranges::count(rule, ' ') != 1 ||
      !::common::ImplicitMetaPolicy::Rule_Parse(rule.substr(0, blank), &quantity)) {
    return Fail(
        ErrorCode::kInvalid,
        "'{}' is no Rule of Type ImplicitMeta; write ANY, ALL or MAJORITY and the name of a policy, as \"ANY Readers\"",
        rule);
  }
  ::common::ImplicitMetaPolicy implicit;
  implicit.set_rule(quantity);
  implicit.set_sub_policy(rule.substr(blank + 1));
  ::common::Policy policy;
  policy.set_type(::common::Policy::IMPLICIT_META);
  policy.set_value(testnet::Encode(implicit));
  return policy;
}

std::map<std::string, std::string> DefaultOrganizationRules(const std::string& msp_id, bool has_roles) {
  const auto rule = [&](const char* with_roles) {
    return fmt::format(fmt::runtime(has_roles ? with_roles : "OR('{0}.member')"), msp_id);
  };
  return {{"Readers", rule("OR('{0}.admin','{0}.peer','{0}.client')")},
          {"Writers", rule("OR('{0}.admin','{0}.client')")},
          {kAdminsPolicy, fmt::format("OR('{}.admin')", msp_id)},
          {"Endorsement", rule("OR('{0}.peer')")}};
}

std::set<std::string> CapabilitiesIn(const ConfigGroup& group) {
  const auto value = ValueOf<::common::Capabilities>(group, kCapabilitiesValue);
  std::set<std::string> names;
  for (const auto& entry : value.capabilities()) names.insert(entry.first);
  return names;
}

std::vector<std::string> AddressesIn(const ConfigGroup& group, const std::string& key) {
  const auto value = ValueOf<::common::OrdererAddresses>(group, key);
  return {value.addresses().begin(), value.addresses().end()};
}

void PutAddresses(ConfigGroup& group, const std::string& key, const std::vector<std::string>& addresses) {
  if (addresses == AddressesIn(group, key)) return;
  ::common::OrdererAddresses value;
  value.mutable_addresses()->Add(addresses.begin(), addresses.end());
  PutValue(group, key, value);
}

::msp::FabricMSPConfig MspOf(const ConfigGroup& organization) {
  const auto wrapper = ValueOf<::msp::MSPConfig>(organization, "MSP");
  ::msp::FabricMSPConfig definition;
  if (wrapper.type() != 0 || !definition.ParseFromString(wrapper.config())) definition.Clear();
  return definition;
}

void PutMsp(ConfigGroup& organization, const ::msp::FabricMSPConfig& definition) {
  ::msp::MSPConfig wrapper;
  wrapper.set_config(testnet::Encode(definition));
  if (wrapper.config() != testnet::Encode(MspOf(organization))) PutValue(organization, "MSP", wrapper);
}

std::vector<ConfigGroup*> FindOrganizations(ConfigGroup& channel, const char* section, const std::string& msp_id) {
  std::vector<ConfigGroup*> found;
  if (!channel.groups().contains(section)) return found;
  for (auto& entry : *channel.mutable_groups()->at(section).mutable_groups()) {
    if (msp::MspIdOfGroup(entry.second) == msp_id) found.push_back(&entry.second);
  }
  return found;
}

std::map<std::string, ::msp::FabricMSPConfig> ListMsps(const ConfigGroup& channel) {
  std::map<std::string, ::msp::FabricMSPConfig> msps;
  for (const auto& section : channel.groups()) {
    for (const auto& entry : section.second.groups()) {
      const ::msp::FabricMSPConfig definition = MspOf(entry.second);
      if (!definition.name().empty()) msps.emplace(definition.name(), definition);
    }
  }
  return msps;
}

Result<std::vector<msp::CertificatePtr>> ReadCertificates(const std::string& text) {
  std::vector<msp::CertificatePtr> certificates;
  for (auto block = msp::DecodePem(text); block; block = msp::DecodePem(block->rest)) {
    if (block->type != "CERTIFICATE") continue;
    GRAPEVINE_ASSIGN(auto&& certificate, msp::Certificate::FromDer(block->content));
    certificates.push_back(std::move(certificate));
  }
  if (!certificates.empty()) return certificates;
  return Fail(ErrorCode::kInvalid, "there is no certificate in PEM: {}",
              msp::DecodePem(text) ? "it has only other blocks" : msp::DescribeNonPem(text));
}

std::string PemOf(const msp::Certificate& certificate) { return msp::EncodePem("CERTIFICATE", certificate.der()); }

std::vector<msp::CertificatePtr> ListAuthorities(const ::msp::FabricMSPConfig& definition, bool for_tls) {
  std::vector<msp::CertificatePtr> authorities;
  for (const auto* list : {for_tls ? &definition.tls_root_certs() : &definition.root_certs(),
                           for_tls ? &definition.tls_intermediate_certs() : &definition.intermediate_certs()}) {
    for (const std::string& pem : *list) {
      if (for_tls) {
        std::ranges::move(msp::ReadBundle(pem), std::back_inserter(authorities));
      } else if (const auto first = msp::Certificate::FromPem(pem)) {
        authorities.push_back(*first);
      }
    }
  }
  return authorities;
}

std::string SubjectAndKeyOf(const msp::Certificate& authority) {
  return authority.subject() + authority.public_key().ski().ToHex();
}

bool HasTlsIssuer(const ::msp::FabricMSPConfig& definition, const std::string& pem) {
  std::vector<std::string> authorities(definition.tls_root_certs().begin(), definition.tls_root_certs().end());
  authorities.insert(authorities.end(), definition.tls_intermediate_certs().begin(),
                     definition.tls_intermediate_certs().end());
  const auto certificate = msp::Certificate::FromPem(pem);
  return certificate && runtime::HasIssuer(**certificate, authorities);
}

Result<HostAndPort> ParseAddress(const std::string& address) {
  if (const auto valid = config::CheckEndpoint(address); !valid)
    return Fail(ErrorCode::kInvalid, "'{}' {}", address, valid.error().message);
  if (config::IsUnspecified(address))
    return Fail(ErrorCode::kInvalid, "'{}' is an address to listen on; name the one that others dial", address);
  GRAPEVINE_ASSIGN(const auto& parts, rpc::SplitEndpoint(address));
  return HostAndPort{parts.host, base::ParseNumber<std::uint16_t>(parts.port).value_or(0)};
}

std::string JoinAddress(const std::string& host, std::int64_t port) {
  return host.contains(':') && !host.starts_with('[') ? fmt::format("[{}]:{}", host, port)
                                                      : fmt::format("{}:{}", host, port);
}

}  // namespace grapevine::tools::reconfig
