// Joins the gossip of a Fabric channel, without a ledger, and prints its members and its newest blocks.
// docs/reference/embedding.md explains the arguments.
#include <cstdio>
#include <cstdlib>
#include <random>
#include <utility>

#include "channel/gossip_service.h"
#include "msp/msp_message_crypto.h"
#include "msp/pem.h"
#include "os/event_loop.h"
#include "os/read_file.h"
#include "os/worker_pool.h"
#include "rpc/client.h"
#include "rpc/server.h"

// `using namespace grapevine` would be ambiguous: Fabric's messages have the namespaces `msp` and `gossip` too.
namespace grapevine::example {

template <typename T>
T Need(base::Result<T> result, const char* subject) {
  if (result) return *std::move(result);
  fmt::print(stderr, "error: {}: {}\n", subject, result.error().message);
  std::_Exit(1);  // std::exit would free OpenSSL's state while the workers use it.
}

struct Warnings : base::LogSink {
  bool Enabled(base::LogLevel level, std::string_view) const override { return level >= base::LogLevel::kWarn; }
  void Write(base::LogLevel, std::string_view, std::string_view line) override { fmt::print(stderr, "{}\n", line); }
};

// Applies a channel's configuration, and returns its TLS CAs.
auto Configure(channel::GossipService& service, msp::MspMessageCrypto& crypto, const msp::ChannelConfigPtr& config) {
  channel::JoinMessage join;
  join.sequence = config->sequence();
  for (const auto& [msp_id, organization] : config->application_organizations()) {
    join.organizations.push_back(msp_id);
    for (const auto& [host, port] : organization.anchor_peers) {
      const std::string endpoint = fmt::format("{}:{}", host.contains(':') ? "[" + host + "]" : host, port);
      join.anchor_peers.push_back({.endpoint = endpoint, .organization = msp_id});
    }
  }
  crypto.SetChannel(config->channel_id(), config);
  if (!service.JoinChannel(config->channel_id(), join)) std::_Exit(1);  // The log has the reason.
  service.SuspectPeers([] {});
  std::vector<std::string> pems;
  for (const auto& ca : config->application_tls_authorities()) pems.push_back(msp::EncodePem("CERTIFICATE", ca->der()));
  return Need(rpc::TlsTrust::FromPem(pems), "TLS");
}

void Run(char** argv) {
  const std::string msp_id = argv[1], folder = argv[2];
  const auto read = [](const std::string& path) { return Need(runtime::ReadFile(path, "the file"), "arguments"); };

  // All callbacks run on the loop. The workers sign and verify.
  runtime::EventLoop loop;
  runtime::WorkerPool workers(loop, 2);
  base::Random random(std::random_device{}());
  base::Metrics metrics;
  Warnings log;
  const base::Environment environment{
      .executor = loop, .workers = workers, .random = random, .metrics = metrics, .log = {&log, "gossip"}};
  const auto files = Need(runtime::ReadMspFolder(folder + "/msp"), "MSP");
  msp::MspMessageCrypto crypto(environment,
                               Need(msp::LoadLocalMsp(files, msp_id, msp::MspVersion::kV1_4_3, loop.WallNow()), "MSP"));

  // Connections use mutual TLS, and trust the CAs of the channel's current configuration.
  auto tls = Need(rpc::TlsIdentity::FromPem(read(folder + "/tls/server.crt"), read(folder + "/tls/server.key")), "TLS");
  std::shared_ptr<const rpc::TlsTrust> trust;
  rpc::ServerOptions listening;
  listening.listen_address = argv[4];
  listening.tls = rpc::TlsServerConfig{
      .identity = [&] { return tls; }, .client_trust = [&] { return trust; }, .require_client_certificate = true};
  const auto server = Need(rpc::GrpcServer::Listen(loop, listening), "LISTEN");
  rpc::ClientOptions dialling;
  dialling.tls = rpc::TlsClientConfig{.identity = [&] { return tls; }, .trust = [&] { return trust; }};
  rpc::GrpcTransport transport(loop, workers, dialling);

  channel::GossipConfig settings;
  settings.membership.endpoint = settings.membership.external_endpoint = server->address();
  settings.membership.bootstrap.emplace_back(argv[5]);
  channel::GossipService service(environment, {.transport = transport, .server = *server, .crypto = crypto},
                                 crypto.own_identity(), settings);
  service.Start();
  auto config = Need(msp::ChannelConfig::FromBlock(read(argv[3])), argv[3]);
  trust = Configure(service, crypto, config);
  service.UpdateLedgerHeight(config->channel_id(), 1);

  std::string printed;
  const base::Handle watch = service.membership().OnChange([&] {
    std::string members;
    for (const gossip::Peer& peer : service.Peers()) members += " " + peer.endpoint + " (" + peer.organization + ")";
    if (std::exchange(printed, members) != members) fmt::print("members:{}\n", members);
  });
  // A block has been verified when it arrives here. Blocks may arrive out of order.
  auto blocks = service.Accept("blocks", [](const comm::ReceivedMessage& received) {
    return received.message().As<wire::DataMessage>() != nullptr;
  });
  blocks.ReceiveAll([&](const comm::ReceivedMessagePtr& received) {
    const auto& payload = received->message().As<wire::DataMessage>()->payload;
    const msp::Block block = payload.block;
    fmt::print("block {}: {} transactions\n", payload.number, block.view()->transactions.size());
    const auto next = block.is_config() ? Need(msp::ChannelConfig::FromBlock(block.bytes()), "configuration") : config;
    if (next->sequence() > config->sequence()) {
      config = next;
      trust = Configure(service, crypto, config);
    }
    // This gives up blocks that gossip no longer holds. Other peers are told height 1, so they ask for no old blocks.
    const std::uint64_t window = settings.channel.block_window;
    if (payload.number > window) service.UpdateLedgerHeight(config->channel_id(), payload.number - window, 1);
  });
  loop.Run();
}

}  // namespace grapevine::example

int main(int argc, char** argv) {
  if (argc != 6) return std::fputs("gossip_member MSP_ID PEER_FOLDER CONFIG_BLOCK LISTEN BOOTSTRAP\n", stderr), 2;
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  grapevine::example::Run(argv);
}
