#include "dev/dev_layout.h"

#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <filesystem>
#include <string_view>

namespace grapevine::tools {

namespace {

// Returns "PEER0_ORG1", which is a word of the shell whatever the names are.
std::string VariableOfPeer(const DevNode& peer, const DevOrganization& organization) {
  std::string name = peer.name.substr(0, peer.name.find('.')) + "_" + organization.name;
  for (char& letter : name) {
    const auto byte = static_cast<unsigned char>(letter);
    letter = std::isalnum(byte) != 0 ? static_cast<char>(std::toupper(byte)) : '_';
  }
  return std::isdigit(static_cast<unsigned char>(name.front())) != 0 ? "PEER" + name : name;
}

// Returns the first chaincode of the first channel that has one and a peer of the organisation, or null.
const DevDefinition* FirstChaincodeOf(const DevPlan& plan, const std::string& msp_id) {
  for (const DevChannel& channel : plan.channels) {
    const auto chaincode = std::ranges::find(plan.chaincodes, channel.name, &DevDefinition::channel);
    if (chaincode != plan.chaincodes.end() && plan.PeerFor(msp_id, channel).msp_id == msp_id) return &*chaincode;
  }
  return nullptr;
}

}  // namespace

std::string OrderersFolder(const DevOrganization& organization) {
  const std::filesystem::path folder = organization.folder;
  return folder.parent_path().filename() == "peerOrganizations" ? "peers" : "orderers";
}

ClientProfile DevProfile(const DevLayout& layout, const DevPlan& plan, const DevNode& peer,
                         const DevOrganization& organization, const std::string& user) {
  return {.address = plan.Address(peer.port),
          .msp_id = organization.msp_id,
          .msp_folder = layout.UserMsp(organization, user),
          .tls_root_file = plan.has_tls ? layout.TlsRoot(plan.organization(peer.msp_id)) : ""};
}

DevVariables VariablesOf(const DevLayout& layout, const DevPlan& plan, const DevOrganization& organization) {
  const DevDefinition* const chaincode = FirstChaincodeOf(plan, organization.msp_id);
  const DevChannel& channel =
      chaincode != nullptr ? plan.channel(chaincode->channel) : plan.ChannelFor(organization.msp_id);
  // An organisation that is to join a channel later needs its own peer for that.
  const DevNode& in_channel = plan.PeerFor(organization.msp_id, channel);
  const auto own = std::ranges::find(plan.peers, organization.msp_id, &DevNode::msp_id);
  const DevNode& peer = in_channel.msp_id == organization.msp_id || own == plan.peers.end() ? in_channel : *own;
  const std::string tls_root = layout.TlsRoot(plan.organization(peer.msp_id));
  const std::string user = layout.UserMsp(organization, organization.default_user());
  DevVariables variables = {{"GRAPEVINE_DEV", layout.root},
                            {"CHANNEL_NAME", channel.name},
                            {"MSP_ID", organization.msp_id},
                            {"PEER_ENDPOINT", plan.Address(peer.port)},
                            {"PEER_HOST_ALIAS", peer.name},
                            {"CRYPTO_PATH", layout.Organization(organization)},
                            {"TLS_CERT_PATH", tls_root},
                            {"CERT_DIRECTORY_PATH", user + "/signcerts"},
                            {"KEY_DIRECTORY_PATH", user + "/keystore"},
                            {"CORE_PEER_ADDRESS", plan.Address(peer.port)},
                            {"CORE_PEER_LOCALMSPID", organization.msp_id},
                            {"CORE_PEER_MSPCONFIGPATH", layout.UserMsp(organization, kDevAdmin)},
                            {"CORE_PEER_TLS_ENABLED", plan.has_tls ? "true" : "false"},
                            {"CORE_PEER_TLS_ROOTCERT_FILE", tls_root},
                            {"ORDERER_ADDRESS", plan.Address(plan.orderer().port)},
                            {"ORDERER_ADMIN_ADDRESS", plan.Address(plan.orderer_admin_port)},
                            {"ORDERER_CA", layout.TlsRoot(plan.organization(plan.orderer().msp_id))}};
  // The shell may have this name for a real peer, and no certificate of this network would match it.
  if (constexpr const char* kOverride = "CORE_PEER_TLS_SERVERHOSTOVERRIDE"; std::getenv(kOverride) != nullptr)
    variables.emplace_back(kOverride, "");
  // Fabric's programs read their files in the working folder if the variable is not set.
  const char* const given = std::getenv("FABRIC_CFG_PATH");
  const bool has_own_files = access("core.yaml", F_OK) == 0 || access("configtx.yaml", F_OK) == 0;
  if (given == nullptr || *given == 0 ? !has_own_files : std::string_view(given).contains("/grapevine-dev/nodes/")) {
    variables.emplace_back("FABRIC_CFG_PATH", layout.Node(peer.name));
  }
  for (const DevNode& other : plan.peers) {
    const DevOrganization& owner = plan.organization(other.msp_id);
    variables.emplace_back(VariableOfPeer(other, owner) + "_ADDRESS", plan.Address(other.port));
    variables.emplace_back(VariableOfPeer(other, owner) + "_CA", layout.TlsRoot(owner));
  }
  return variables;
}

DevVariables RunVariables(const DevLayout& layout, const DevPlan& plan) {
  std::string msp_id = plan.PeerFor("", plan.channels.front()).msp_id;
  if (!plan.chaincodes.empty() && FirstChaincodeOf(plan, msp_id) == nullptr) {
    msp_id = plan.PeerFor("", plan.channel(plan.chaincodes.front().channel)).msp_id;
  }
  DevVariables variables = VariablesOf(layout, plan, plan.organization(msp_id));
  if (const DevDefinition* chaincode = FirstChaincodeOf(plan, msp_id))
    variables.emplace_back("CHAINCODE_NAME", chaincode->name);
  return variables;
}

}  // namespace grapevine::tools
