#include "cli/peer_choice.h"

#include <filesystem>
#include <optional>
#include <system_error>

#include "admin/moved_socket.h"
#include "cli/client_choice.h"
#include "dev/running_networks.h"
#include "runtime/configuration_file.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

struct ConfiguredPeer {
  std::string socket;
  bool is_meant = true;  // false: the machine has this configuration whether or not the user wants a peer
};

Result<ConfiguredPeer> FindConfiguredPeer(const NodeTarget& target, const runtime::ProcessEnvironment& environment) {
  const auto loaded = runtime::LoadConfiguration(target.config, environment);
  const std::string folder = runtime::ReadVariable(environment, "CORE_PEER_FILESYSTEMPATH");
  if (loaded && !loaded->reading.configuration.admin_socket.empty()) {
    const std::string& socket = loaded->reading.configuration.admin_socket;
    const bool is_stock = loaded->path.starts_with("/etc/") || socket.starts_with("/var/hyperledger/production/");
    std::error_code ignored;
    return ConfiguredPeer{socket,
                          !is_stock || !folder.empty() || std::filesystem::exists(ResolveAdminSocket(socket), ignored)};
  }
  if (target.config.empty() && !folder.empty()) return ConfiguredPeer{folder + "/grapevine/admin.sock"};
  return Fail(ErrorCode::kNotFound,
              "where is the peer? Name its core.yaml with --config or its socket with --socket, set FABRIC_CFG_PATH "
              "or CORE_PEER_FILESYSTEMPATH, or start a network with `grapevine dev` ({})",
              loaded ? "peer.fileSystemPath is not set" : loaded.error().message);
}

// Returns nothing if CORE_PEER_ADDRESS names a peer outside of the network.
Result<std::optional<ChosenPeer>> ChooseDevPeer(const NodeTarget& target, const RunningNetwork& network,
                                                const runtime::ProcessEnvironment& environment) {
  const auto client = ChooseClient({.given = {},
                                    .config = {},
                                    .folder = target.folder,
                                    .organization = target.organization,
                                    .user = {},
                                    .channel = target.channel,
                                    .chaincode = target.chaincode,
                                    .only_reads = true},
                                   environment, kDevAdmin);
  if (!client && !target.organization.empty()) return std::unexpected(client.error());
  if (!client || client->channel.empty()) return std::nullopt;
  ChosenPeer peer{.socket = client->admin_socket, .channel = client->channel};
  for (const DevChannel& channel : network.plan.channels) peer.planned_channels.push_back(channel.name);
  return peer;
}

}  // namespace

Result<ChosenPeer> ChoosePeer(const NodeTarget& target) {
  if (!target.socket.empty()) return ChosenPeer{.socket = target.socket};
  const auto environment = runtime::ReadProcessEnvironment();
  const auto configured = FindConfiguredPeer(target, environment);
  const bool names_network = !target.folder.empty() || !target.organization.empty();
  const bool is_meant = configured && configured->is_meant;
  const bool has_variable = !runtime::ReadVariable(environment, "GRAPEVINE_DEV").empty() &&
                            runtime::ReadVariable(environment, "CORE_PEER_FILESYSTEMPATH").empty();
  if (target.config.empty() && (names_network || has_variable || !is_meant)) {
    const auto network = FindRunningNetwork(target.folder);
    const bool is_starting = !network && runtime::ReadVariable(environment, "CORE_PEER_ADDRESS").empty() &&
                             FindRunningNetwork(target.folder, NetworkStage::kStartingOrReady);
    const bool is_unclear = !network && network.error().code == ErrorCode::kInvalid;
    if (!network && (names_network || (!is_meant && (has_variable || is_starting || is_unclear)))) {
      return std::unexpected(network.error());
    }
    if (network) {
      GRAPEVINE_ASSIGN(const auto& peer, ChooseDevPeer(target, *network, environment));
      if (peer) return *peer;
    }
  }
  if (!configured) return std::unexpected(configured.error());
  return ChosenPeer{.socket = configured->socket};
}

Result<void> CheckOwnPeer(const NodeTarget& target) {
  const auto peer = ChoosePeer(target);
  if (!peer || !(target.socket + target.config).empty()) return {};
  if (!peer->planned_channels.empty()) return CheckOwnNetwork(target.folder);
  return CheckForkIsNotMeant(peer->socket, "--socket " + peer->socket);
}

}  // namespace grapevine::tools
