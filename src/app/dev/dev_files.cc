#include "app/dev/dev_files.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <cstring>
#include <map>
#include <nlohmann/json.hpp>
#include <random>

#include "app/dev/builder_script.h"
#include "app/printable.h"
#include "runtime/platform/read_file.h"

namespace grapevine::app {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr std::filesystem::perms kSecret{0600};
constexpr std::filesystem::perms kExecutable{0755};

// The keys let their holder install chaincodes, and so run programs as this user: no two folders have the same.
Result<std::uint64_t> KeepSeed(const DevLayout& layout) {
  const std::string path = layout.own() + "/seed";
  std::uint64_t seed = 0;
  const auto text = runtime::ReadFile(path, "the seed of the network's keys");
  if (text && std::from_chars(text->data(), text->data() + text->size(), seed).ec == std::errc()) return seed;
  std::random_device device;
  seed = (std::uint64_t{device()} << 32) | device();
  if (auto put = PutFile(path, fmt::format("{}\n", seed), kSecret); !put) return std::unexpected(put.error());
  return seed;
}

// JSON is YAML, too, so that one text serves as both.
std::string ConnectionProfile(const DevPlan& plan, const testnet::Organization& organization, std::size_t index) {
  const std::string name = fmt::format("Org{}", index + 1);
  const std::string peer = DevLayout::PeerName(index);
  nlohmann::ordered_json profile = {{"name", fmt::format("test-network-org{}", index + 1)}, {"version", "1.0.0"}};
  profile["client"]["organization"] = name;
  profile["client"]["connection"]["timeout"]["peer"]["endorser"] = "300";
  profile["organizations"][name] = {{"mspid", organization.msp_id}, {"peers", nlohmann::ordered_json::array({peer})}};
  profile["peers"][peer] = {{"url", "grpcs://" + DevAddress(plan.organizations[index].peer_port)},
                            {"tlsCACerts", {{"pem", organization.tls_ca.certificate}}},
                            {"grpcOptions", {{"ssl-target-name-override", peer}, {"hostnameOverride", peer}}}};
  return profile.dump(4) + "\n";
}

std::string DevCoreYaml(const DevLayout& layout, const DevPlan& plan, std::size_t index) {
  const DevOrganization& organization = plan.organizations[index];
  return fmt::format(
      R"(# `grapevine dev` writes this file anew at each start. `grapevine node start --config` runs this peer by itself.
peer:
  id: {name}
  localMspId: {msp_id}
  address: localhost:{port}
  listenAddress: 127.0.0.1:{port}
  chaincodeListenAddress: 127.0.0.1:{chaincode_port}
  mspConfigPath: {files}/msp
  fileSystemPath: data
  tls:
    enabled: true
    cert: {{file: {files}/tls/server.crt}}
    key: {{file: {files}/tls/server.key}}
    rootcert: {{file: {files}/tls/ca.crt}}
  gossip:
    externalEndpoint: localhost:{port}
    useLeaderElection: false
    orgLeader: true
    maxPropagationBurstLatency: 1ms
    pvtData:
      implicitCollectionDisseminationPolicy: {{requiredPeerCount: 0, maxPeerCount: 1}}
chaincode:
  mode: dev
  startuptimeout: 300s
  externalBuilders:
    - name: dev
      path: {builder}
      propagateEnvironment: [HOME]
ledger:
  state:
    stateDatabase: {database}
operations:
  listenAddress: 127.0.0.1:{operations_port}
metrics:
  provider: prometheus
grapevine:
  discovery:
    alwaysListed: true
)",
      fmt::arg("name", DevLayout::PeerName(index)), fmt::arg("msp_id", CompactJson(organization.msp_id)),
      fmt::arg("port", organization.peer_port), fmt::arg("chaincode_port", organization.chaincode_port),
      fmt::arg("operations_port", organization.operations_port), fmt::arg("builder", CompactJson(layout.builder())),
      fmt::arg("database", plan.has_couchdb_rules ? "CouchDB" : "goleveldb"),
      fmt::arg("files", fmt::format("../../../organizations/peerOrganizations/{}/peers/{}", DevLayout::Domain(index),
                                    DevLayout::PeerName(index))));
}

}  // namespace

Result<void> PutFile(const std::string& path, const std::string& content, std::filesystem::perms mode) {
  if (runtime::ReadFile(path, "a file") == content) return {};
  std::error_code error;
  std::filesystem::create_directories(std::filesystem::path(path).parent_path(), error);
  if (error) return Fail(ErrorCode::kIo, "cannot make the folder of '{}': {}", path, error.message());
  const std::string draft = path + ".new";
  const int file = open(draft.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, static_cast<mode_t>(mode));
  std::string_view rest = content;
  while (file >= 0 && !rest.empty()) {
    const ssize_t written = write(file, rest.data(), rest.size());
    if (written < 0) break;
    rest.remove_prefix(static_cast<std::size_t>(written));
  }
  const bool is_done = file >= 0 && rest.empty() && rename(draft.c_str(), path.c_str()) == 0;
  const int cause = errno;
  if (file >= 0) close(file);
  if (is_done) return {};
  unlink(draft.c_str());
  return Fail(ErrorCode::kIo, "cannot write '{}': {}", path, std::strerror(cause));
}

Result<testnet::Network> MakeIdentities(const DevLayout& layout, const DevPlan& plan) {
  const auto seed = KeepSeed(layout);
  if (!seed) return std::unexpected(seed.error());
  testnet::NetworkConfig config{.seed = *seed, .organizations = plan.organizations.size(), .peers = 1};
  for (const DevOrganization& organization : plan.organizations) config.msp_ids.push_back(organization.msp_id);
  testnet::Network identities(config);
  const auto root = runtime::ReadFile(layout.TlsRoot(0), "a certificate");
  if (root && *root != identities.organizations().front().tls_ca.certificate) {
    return Fail(ErrorCode::kInvalid,
                "'{}' has the keys of another network, which stay untouched: remove its peerOrganizations and "
                "ordererOrganizations (`./network.sh down` does), or name another --folder",
                layout.organizations());
  }
  return identities;
}

testnet::ChannelOptions DevChannel(const DevPlan& plan) {
  testnet::ChannelOptions options{.name = plan.channel,
                                  .orderers = {{.host = "localhost", .port = plan.orderer_port}},
                                  .anchor_peers = {},
                                  .batch_timeout = "2s",
                                  .absolute_max_bytes = 99U << 20,
                                  .application_capability = "V2_5"};
  for (const DevOrganization& organization : plan.organizations) {
    options.anchor_peers[organization.msp_id] = {{.host = "localhost", .port = organization.peer_port}};
  }
  return options;
}

Result<void> WriteNetworkFiles(const DevLayout& layout, const DevPlan& plan, const testnet::Network& identities) {
  for (const auto& [name, content] : testnet::CryptoTree(identities)) {
    const std::string path = layout.organizations() + "/" + name;
    const bool is_key = name.ends_with("_sk") || name.ends_with(".key");
    if (auto put = is_key ? PutFile(path, content, kSecret) : PutFile(path, content); !put) return put;
  }
  std::map<std::string, std::string> files = {{layout.own() + "/.gitignore", "*\n"}};
  for (std::size_t i = 0; i < plan.organizations.size(); ++i) {
    const std::string profile = fmt::format("{}/connection-org{}", layout.Organization(i), i + 1);
    files[profile + ".json"] = files[profile + ".yaml"] = ConnectionProfile(plan, identities.organizations()[i], i);
    // Applications that were written for a test network with certificate authorities look for this name.
    for (const testnet::Member& user : identities.organizations()[i].users) {
      files[fmt::format("{}/users/{}/msp/signcerts/cert.pem", layout.Organization(i), user.name)] = user.certificate;
    }
    files[layout.Node(DevLayout::PeerName(i)) + "/core.yaml"] = DevCoreYaml(layout, plan, i);
  }
  for (const auto& [path, content] : files) {
    if (auto put = PutFile(path, content); !put) return put;
  }
  for (const char* program : {"detect", "build", "run", "compile"}) {
    if (auto put = PutFile(layout.builder() + "/bin/" + program, kBuilderScript, kExecutable); !put) return put;
  }
  return {};
}

}  // namespace grapevine::app
