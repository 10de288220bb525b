#include "app/dev/dev_layout.h"

#include <fmt/ranges.h>
#include <strings.h>

namespace grapevine::app {

ClientProfile DevProfile(const DevLayout& layout, const DevPlan& plan, std::size_t organization,
                         const std::string& user) {
  return {.address = DevAddress(plan.organizations[organization].peer_port),
          .msp_id = plan.organizations[organization].msp_id,
          .msp_folder = layout.UserMsp(organization, user),
          .tls_root_file = layout.TlsRoot(organization)};
}

base::Result<std::size_t> FindDevOrganization(const DevPlan& plan, const std::string& name) {
  std::vector<std::string> known;
  for (const DevOrganization& organization : plan.organizations) {
    if (strcasecmp(organization.msp_id.c_str(), name.c_str()) == 0) return known.size();
    known.push_back(organization.msp_id);
  }
  for (std::size_t i = 0; i < known.size(); ++i) {
    if (strcasecmp(fmt::format("Org{}", i + 1).c_str(), name.c_str()) == 0) return i;
  }
  return base::Fail(base::ErrorCode::kNotFound, "the network has no organisation '{}', but {}", name,
                    fmt::join(known, ", "));
}

DevVariables VariablesOf(const DevLayout& layout, const DevPlan& plan, std::size_t organization) {
  const ClientProfile admin = DevProfile(layout, plan, organization, "Admin");
  const std::string user = layout.UserMsp(organization, "User1");
  DevVariables variables = {{"GRAPEVINE_DEV", layout.root},
                            {"CHANNEL_NAME", plan.channel},
                            {"MSP_ID", admin.msp_id},
                            {"PEER_ENDPOINT", admin.address},
                            {"PEER_HOST_ALIAS", DevLayout::PeerName(organization)},
                            {"CRYPTO_PATH", layout.Organization(organization)},
                            {"TLS_CERT_PATH", admin.tls_root_file},
                            {"CERT_DIRECTORY_PATH", user + "/signcerts"},
                            {"KEY_DIRECTORY_PATH", user + "/keystore"},
                            {"CORE_PEER_ADDRESS", admin.address},
                            {"CORE_PEER_LOCALMSPID", admin.msp_id},
                            {"CORE_PEER_MSPCONFIGPATH", admin.msp_folder},
                            {"CORE_PEER_TLS_ENABLED", "true"},
                            {"CORE_PEER_TLS_ROOTCERT_FILE", admin.tls_root_file},
                            {"ORDERER_ADDRESS", DevAddress(plan.orderer_port)},
                            {"ORDERER_ADMIN_ADDRESS", DevAddress(plan.orderer_admin_port)},
                            {"ORDERER_CA", layout.orderer_tls_root()}};
  for (std::size_t i = 0; i < plan.organizations.size(); ++i) {
    variables.emplace_back(fmt::format("PEER0_ORG{}_ADDRESS", i + 1), DevAddress(plan.organizations[i].peer_port));
    variables.emplace_back(fmt::format("PEER0_ORG{}_CA", i + 1), layout.TlsRoot(i));
  }
  return variables;
}

}  // namespace grapevine::app
