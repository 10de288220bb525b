#include "cli/network_folder.h"

#include <fmt/format.h>

#include <filesystem>

#include "os/read_file.h"

namespace grapevine::tools {

namespace fs = std::filesystem;
using base::ErrorCode;

namespace {

// Adds the TLS files in the node's folder. Messages call them `whose` TLS certificate and key.
base::Result<NodeFiles> WithTls(NodeFiles node, const std::string& whose) {
  GRAPEVINE_ASSIGN(auto&& certificate,
                   runtime::ReadTextFile(node.folder + "/tls/server.crt", whose + " TLS certificate"));
  node.tls_certificate = std::move(certificate);
  GRAPEVINE_ASSIGN(node.tls_key, runtime::ReadTextFile(node.folder + "/tls/server.key", whose + " TLS key"));
  return node;
}

// Folders whose name begins with `prefix`, in order of name.
std::vector<fs::path> FoldersLike(const fs::path& parent, const std::string& prefix) {
  std::vector<fs::path> folders;
  for (const fs::path entry : runtime::ListFolder(parent).value_or(std::vector<std::string>())) {
    if (entry.filename().string().starts_with(prefix)) folders.push_back(entry);
  }
  return folders;
}

}  // namespace

base::Result<std::vector<NodeFiles>> ReadPeers(const std::string& network, std::size_t organization,
                                               std::size_t count) {
  const fs::path organizations = fs::path(network) / "crypto" / "peerOrganizations";
  const auto matching = FoldersLike(organizations, fmt::format("org{}.", organization));
  if (matching.empty()) {
    return base::Fail(ErrorCode::kNotFound,
                      "organisation {} is not in '{}': there is no folder org{}.*; make a larger "
                      "network with grapevine testnet and name it with --network",
                      organization, organizations.string(), organization);
  }
  std::vector<NodeFiles> peers;
  for (std::size_t i = 0; i < count; ++i) {
    const auto folders = FoldersLike(matching.front() / "peers", fmt::format("peer{}.", i));
    if (folders.empty()) {
      return base::Fail(
          ErrorCode::kNotFound,
          "'{}' has {} peers, {} are wanted; make a larger network with grapevine testnet and name it with "
          "--network",
          matching.front().string(), i, count);
    }
    GRAPEVINE_ASSIGN(auto&& msp, runtime::ReadMspFolder(folders.front() / "msp"));
    auto peer =
        WithTls({.name = fmt::format("peer{}.org{}", i, organization), .folder = folders.front(), .msp = msp}, "the");
    if (!peer) return std::unexpected(peer.error());
    peers.push_back(std::move(*peer));
  }
  return peers;
}

base::Result<NodeFiles> ReadOrderer(const std::string& network) {
  const fs::path organizations = fs::path(network) / "crypto" / "ordererOrganizations";
  for (const auto& organization : FoldersLike(organizations, "")) {
    const auto folders = FoldersLike(organization / "orderers", "");
    if (!folders.empty()) return WithTls({.folder = folders.front()}, "the orderer's");
  }
  return base::Fail(ErrorCode::kNotFound, "no orderer in '{}': there is no folder */orderers/*",
                    organizations.string());
}

}  // namespace grapevine::tools
