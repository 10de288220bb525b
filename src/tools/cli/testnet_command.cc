#include "cli/testnet_command.h"

#include <fmt/format.h>
#include <fmt/ostream.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <filesystem>
#include <fstream>
#include <limits>
#include <system_error>
#include <utility>
#include <vector>

#include "base/result.h"
#include "cli/subcommands.h"
#include "ledger/block.h"
#include "testnet/assets.h"
#include "testnet/block_maker.h"
#include "testnet/chaincode_definition.h"
#include "testnet/channel_config.h"
#include "testnet/network.h"

namespace grapevine::tools {
namespace {

namespace fs = std::filesystem;
using base::ErrorCode;
using base::Fail;
using base::Result;

constexpr std::uint64_t kPortsPerNode = 10;

// The core.yaml of a peer, for the folder nodes/NAME beside crypto/: it runs on this machine, keeps its data there, and
// is told of the other peers of its organisation.
std::string TestnetCoreYaml(const testnet::Network& network, std::uint16_t base_port, std::size_t organization,
                            std::size_t peer) {
  const auto endpoint_of = [&](std::size_t which) {
    const testnet::Endpoint endpoint = testnet::PeerEndpoint(network, base_port, organization, which);
    return fmt::format("{}:{}", endpoint.host, endpoint.port);
  };
  const testnet::Organization& own = network.organizations()[organization];
  std::vector<std::string> others;
  for (std::size_t other = 0; other < own.nodes.size(); ++other) {
    if (other != peer) others.push_back(endpoint_of(other));
  }
  const std::string& name = own.nodes[peer].name;
  return fmt::format(
      R"(peer:
  id: {name}
  localMspId: {msp_id}
  address: {endpoint}
  mspConfigPath: {files}/msp
  fileSystemPath: data
  tls:
    enabled: true
    cert: {{file: {files}/tls/server.crt}}
    key: {{file: {files}/tls/server.key}}
    rootcert: {{file: {files}/tls/ca.crt}}
  gossip:
    bootstrap: [{others}]
    externalEndpoint: {endpoint}
    useLeaderElection: true
    orgLeader: false
    sendBuffSize: 200
    state: {{enabled: true}}
operations:
  listenAddress: {operations}
metrics:
  provider: prometheus
)",
      fmt::arg("name", name), fmt::arg("msp_id", own.msp_id), fmt::arg("endpoint", endpoint_of(peer)),
      fmt::arg("files", fmt::format("../../crypto/peerOrganizations/{}/peers/{}", own.domain, name)),
      fmt::arg("others", fmt::join(others, ", ")),
      fmt::arg("operations",
               fmt::format("127.0.0.1:{}", testnet::PeerEndpoint(network, base_port, organization, peer).port + 1)));
}

// Private keys are for their owner only.
Result<void> WriteFile(const fs::path& path, std::string_view content) {
  std::error_code error;
  fs::create_directories(path.parent_path(), error);
  if (error)
    return Fail(ErrorCode::kIo, "cannot make the folder '{}': {}", path.parent_path().string(), error.message());
  std::ofstream file(path, std::ios::binary | std::ios::trunc);
  const std::string name = path.filename().string();
  if (name.ends_with("_sk") || name.ends_with(".key")) {
    fs::permissions(path, fs::perms::owner_read | fs::perms::owner_write, error);
  }
  file.write(content.data(), static_cast<std::streamsize>(content.size()));
  file.close();
  if (!file || error) return Fail(ErrorCode::kIo, "cannot write '{}'", path.string());
  return {};
}

// Block files in Fabric's format: a record is never split.
class ChainWriter {
 public:
  ChainWriter(fs::path folder, std::uint64_t file_bytes) : folder_(std::move(folder)), file_bytes_(file_bytes) {}

  Result<void> Add(std::string_view block) {
    GRAPEVINE_ASSIGN(auto&& view, ledger::ParseBlock(block));
    std::string filter;
    ledger::FillTransactionsFilter(view, filter);
    std::string record;
    ledger::AppendRecord(record, view);
    if (!pending_.empty() && pending_.size() + record.size() > file_bytes_) {
      GRAPEVINE_TRY(Flush());
    }
    pending_ += record;
    return {};
  }
  Result<void> Flush() {
    auto written = WriteFile(folder_ / fmt::format("blockfile_{:06}", file_), pending_);
    pending_.clear();
    ++file_;
    return written;
  }

 private:
  fs::path folder_;
  std::uint64_t file_bytes_;
  std::string pending_;
  std::uint64_t file_ = 0;
};

Result<void> Check(const TestnetOptions& options) {
  if (options.folder.empty()) return Fail(ErrorCode::kInvalid, "name the folder that the network is written to");
  if (options.organizations == 0 || options.orderers == 0 || options.transactions == 0) {
    return Fail(ErrorCode::kInvalid,
                "a network has at least one organisation, one orderer and one transaction a block");
  }
  const std::uint64_t nodes = options.orderers + options.organizations * options.peers;
  if (options.base_port + kPortsPerNode * nodes > std::numeric_limits<std::uint16_t>::max()) {
    return Fail(ErrorCode::kInvalid, "{} nodes with ten ports each from {} on: there are only {} ports", nodes,
                options.base_port, std::numeric_limits<std::uint16_t>::max());
  }
  if (fs::exists(fs::path(options.folder) / "crypto")) {
    return Fail(ErrorCode::kInvalid, "'{}' holds a network already: remove it or name another folder", options.folder);
  }
  return {};
}

Result<void> WriteCrypto(const testnet::Network& network, const fs::path& folder) {
  for (const auto& [path, content] : testnet::CryptoTree(network)) {
    GRAPEVINE_TRY(WriteFile(folder / path, content));
  }
  return {};
}

// The first block defines the chaincode that the others invoke.
std::vector<testnet::Invocation> Define(const testnet::Network& network) {
  std::vector<std::string> organizations;
  for (const testnet::Organization& organization : network.organizations()) {
    organizations.push_back(organization.msp_id);
  }
  return {testnet::CommitDefinition(testnet::Assets::kChaincode, organizations)};
}

Result<void> WriteChainAndUpdates(const TestnetOptions& options, const testnet::Network& network,
                                  const testnet::ChannelOptions& channel, const fs::path& folder) {
  testnet::BlockMaker maker(network, channel);
  GRAPEVINE_TRY(WriteFile(folder / (options.channel + ".block"), maker.genesis()));
  ChainWriter chain(folder / "chain", options.block_file_bytes);
  GRAPEVINE_TRY(chain.Add(maker.genesis()));
  std::uint32_t max_message_count = channel.max_message_count;
  const auto make_config = [&] {
    return maker.NextConfig({{{"Orderer"}, "BatchSize", testnet::BatchSizeValue(++max_message_count)}});
  };
  testnet::Assets assets({.block = maker.height()});
  for (std::uint64_t i = 1; i <= options.blocks; ++i) {
    const std::string block = maker.Invoke(
        i == 1 ? Define(network) : assets.Trade(maker.height(), options.transactions, options.value_bytes));
    GRAPEVINE_TRY(chain.Add(block));
    if (options.config_every == 0 || i % options.config_every != 0) continue;
    GRAPEVINE_TRY(chain.Add(make_config()));
  }
  for (std::uint64_t i = 1; i <= options.updates; ++i) {
    make_config();
    const fs::path path = folder / "updates" / fmt::format("{}.tx", i);
    GRAPEVINE_TRY(WriteFile(path, maker.last_update()));
  }
  return chain.Flush();
}

Result<void> WriteNodes(const TestnetOptions& options, const testnet::Network& network, const fs::path& folder) {
  for (std::size_t i = 0; i < network.organizations().size(); ++i) {
    const auto& peers = network.organizations()[i].nodes;
    for (std::size_t k = 0; k < peers.size(); ++k) {
      const std::string configuration = TestnetCoreYaml(network, options.base_port, i, k);
      GRAPEVINE_TRY(WriteFile(folder / peers[k].name / "core.yaml", configuration));
    }
  }
  return {};
}

std::string Endpoints(const TestnetOptions& options, const testnet::Network& network) {
  std::string lines;
  const auto add = [&](const testnet::Member& node, const testnet::Endpoint& endpoint) {
    lines += fmt::format("{} {} {}:{}\n", node.name, node.msp_id, endpoint.host, endpoint.port);
  };
  const auto& orderers = network.orderer_organization().nodes;
  for (std::size_t i = 0; i < orderers.size(); ++i) add(orderers[i], testnet::OrdererEndpoint(options.base_port, i));
  for (std::size_t i = 0; i < network.organizations().size(); ++i) {
    const auto& peers = network.organizations()[i].nodes;
    for (std::size_t k = 0; k < peers.size(); ++k) {
      add(peers[k], testnet::PeerEndpoint(network, options.base_port, i, k));
    }
  }
  return lines;
}

}  // namespace

Result<void> MakeTestnet(const TestnetOptions& options) {
  GRAPEVINE_TRY(Check(options));
  testnet::NetworkConfig config;
  config.seed = options.seed;
  config.organizations = options.organizations;
  config.peers = options.peers;
  config.users = options.users;
  config.orderers = options.orderers;
  const testnet::Network network(config);
  testnet::ChannelOptions channel = testnet::LoopbackChannel(network, options.base_port);
  channel.name = options.channel;
  const fs::path folder = options.folder;
  GRAPEVINE_TRY(WriteCrypto(network, folder / "crypto"));
  GRAPEVINE_TRY(WriteNodes(options, network, folder / "nodes"));
  GRAPEVINE_TRY(WriteChainAndUpdates(options, network, channel, folder));
  return WriteFile(folder / "endpoints.txt", Endpoints(options, network));
}

int RunTestnet(const TestnetOptions& options, std::ostream& out, std::ostream& err) {
  if (auto written = MakeTestnet(options); !written) {
    fmt::print(err, "Error: {}\n", written.error().message);
    return 1;
  }
  fmt::print(out, "{} organisations with {} peers each and {} orderers, channel {}, in {}\n", options.organizations,
             options.peers, options.orderers, options.channel, options.folder);
  return 0;
}

void AddTestnetCommand(CLI::App& app, CommandContext& context) {
  const auto shared = std::make_shared<TestnetOptions>();
  TestnetOptions& options = *shared;
  CLI::App* testnet = app.add_subcommand("testnet", "Make identities, a genesis block and a chain of signed blocks");
  testnet->add_option("--out", options.folder, "Folder to make; it must not hold a network yet")->required();
  testnet->add_option("--orgs", options.organizations, "Organisations with peers")->capture_default_str();
  testnet->add_option("--peers", options.peers, "Peers of each organisation")->capture_default_str();
  testnet->add_option("--users", options.users, "Users of each organisation, besides the admin")->capture_default_str();
  testnet->add_option("--orderers", options.orderers, "Ordering service nodes")->capture_default_str();
  testnet
      ->add_option("--blocks", options.blocks,
                   "Blocks of transactions after the genesis block; the first one defines the chaincode")
      ->capture_default_str();
  testnet
      ->add_option("--config-every", options.config_every,
                   "Insert a configuration block after this many blocks; 0: never")
      ->capture_default_str();
  testnet->add_option("--updates", options.updates, "Configuration updates to submit to a running ordering service")
      ->capture_default_str();
  testnet
      ->add_option("--transactions", options.transactions,
                   "Transactions per block, after the block that defines the chaincode")
      ->capture_default_str();
  testnet->add_option("--value-bytes", options.value_bytes, "Bytes that each transaction writes")
      ->capture_default_str();
  testnet->add_option("--channel", options.channel, "Name of the channel")->capture_default_str();
  testnet->add_option("--base-port", options.base_port, "First port of the endpoints")->capture_default_str();
  testnet->add_option("--seed", options.seed, "Random seed; the same seed gives the same network")
      ->capture_default_str();
  testnet->footer(
      "Examples:\n"
      "  grapevine testnet --out net --orgs 3 --peers 4 --blocks 100\n"
      "  grapevine testnet --out big --blocks 2000 --transactions 10 --value-bytes 100000");
  testnet->callback([&context, shared] { context.status = RunTestnet(*shared, context.out, context.err); });
}

}  // namespace grapevine::tools
