#include "standalone/orderer.h"

#include <gmock/gmock.h>

#include <fstream>

#include "orderer/ab.pb.h"
#include "ordering/test_channel.h"
#include "os/throwaway_data.h"
#include "rpc/client.h"
#include "rpc/stream_probe.h"
#include "runtime/curl.h"
#include "runtime/peer_world.h"

namespace grapevine::runtime {
namespace {

using ordering::TestChannel;

class RealOrderer : public ::testing::Test, public test::PeerWorld {
 public:
  standalone::OrdererOptions Usual() const {
    const testnet::Organization& organization = TestChannel::network().orderer_organization();
    return {.msp_id = organization.msp_id,
            .msp = testnet::LocalMspFolder(organization, TestChannel::orderer()),
            .tls_certificate = TestChannel::orderer().tls_certificate,
            .tls_key = TestChannel::orderer().tls_key.PrivatePem(),
            .admin_client_authorities = {organization.tls_ca.certificate},
            .listen_address = "127.0.0.1:0",
            .admin_listen_address = "127.0.0.1:0",
            .data_folder = (folder / "orderer").string()};
  }
  base::Result<std::unique_ptr<standalone::Orderer>> OpenOrderer(standalone::OrdererOptions options) {
    return standalone::Orderer::Open({.loop = manual_time, .workers = workers, .files = files, .log = log},
                                     std::move(options));
  }
  std::string RefusalOf(standalone::OrdererOptions options) {
    const auto opened = OpenOrderer(std::move(options));
    return opened ? "opened" : opened.error().message;
  }
  base::Result<std::string> JoinGenesis(standalone::Orderer& orderer) {
    std::optional<base::Result<std::string>> outcome;
    orderer.JoinChannel(base::Bytes(channel.blocks.genesis()), [&](auto joined) { outcome = std::move(joined); });
    loop.RunUntil([&] { return outcome.has_value(); }, test::kDeadline);
    return outcome.value();
  }
  // Sends one message without a client certificate, and waits for the first response.
  std::unique_ptr<rpc::StreamProbe> Call(const standalone::Orderer& orderer, const char* method,
                                         const std::string& message) {
    std::optional<base::Result<std::unique_ptr<base::Connection>>> dialled;
    const base::Handle dial =
        transport.Dial(orderer.endpoint(), test::kDeadline, [&](auto made) { dialled = std::move(made); });
    loop.RunUntil([&] { return dialled.has_value(); }, test::kDeadline);
    connections.push_back(std::move(dialled.value().value()));
    auto probe = std::make_unique<rpc::StreamProbe>(connections.back()->Open(method, {}));
    probe->ReadAll();
    probe->stream().Send(base::Bytes(message));
    EXPECT_TRUE(loop.RunUntil([&] { return probe->received() > 0; }, test::kDeadline));
    return probe;
  }

  static rpc::ClientOptions Client() {
    const auto trust = rpc::TlsTrust::FromPem({TestChannel::network().orderer_organization().tls_ca.certificate});
    rpc::ClientOptions options;
    options.tls = {.identity = [] { return nullptr; }, .trust = [trusted = trust.value()] { return trusted; }};
    return options;
  }

  TestChannel channel;
  rpc::GrpcTransport transport{manual_time, workers, Client()};
  std::vector<std::unique_ptr<base::Connection>> connections;
};

TEST_F(RealOrderer, OrdersAndDeliversAndIsOpenedAgainAtOnceAtTheSameAddresses) {
  standalone::OrdererOptions options = Usual();
  for (const std::uint64_t before : {1U, 2U, 3U}) {
    std::optional<ThrowawayData> unsynced;
    if (before == 2) unsynced.emplace();
    const auto orderer = OpenOrderer(options).value();
    options.listen_address = orderer->endpoint();
    options.admin_listen_address = orderer->admin_endpoint();
    EXPECT_EQ(JoinGenesis(*orderer).has_value(), before == 1);
    EXPECT_THAT(orderer->Channels(), ::testing::ElementsAre("mychannel"));
    EXPECT_EQ(orderer->height("other"), 0U);

    const auto reader = Call(*orderer, "/orderer.AtomicBroadcast/Deliver", channel.Seek(before - 1, loop.WallNow()));
    const auto writer = Call(*orderer, "/orderer.AtomicBroadcast/Broadcast", channel.Transaction());
    ::orderer::BroadcastResponse response;
    ASSERT_TRUE(response.ParseFromString(writer->messages().at(0)));
    EXPECT_EQ(response.status(), ::common::SUCCESS) << response.info();
    EXPECT_EQ(orderer->height("mychannel"), before + 1);
    EXPECT_TRUE(loop.RunUntil([&] { return reader->received() == 2; }, test::kDeadline));
  }
}

TEST_F(RealOrderer, TheAdminPortServesOnlyClientsOfItsAuthorities) {
  const auto orderer = OpenOrderer(Usual()).value();
  const std::string list = "--insecure https://" + orderer->admin_endpoint() + "/participation/v1/channels";
  const auto list_as = [&](const testnet::Member& client) {
    const std::string file = (folder / "client.pem").string();
    std::ofstream(file) << client.tls_certificate << client.tls_key.PrivatePem();
    return test::RunCurl(loop, list + " --cert '" + file + "'");
  };
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(test::RunCurl(loop, list), " 000");
    EXPECT_EQ(list_as(TestChannel::network().peer(0, 0)), " 000");
    EXPECT_THAT(list_as(TestChannel::orderer()), ::testing::EndsWith(" 200"));
  }
}

TEST_F(RealOrderer, WithoutTlsTheAdminPortGivesNoBlockUnderAForeignName) {
  standalone::OrdererOptions options = Usual();
  options.admin_client_authorities.clear();
  const auto orderer = OpenOrderer(options).value();
  ASSERT_TRUE(JoinGenesis(*orderer));
  const auto get = [&](const std::string& host, const std::string& path) {
    return test::RunCurl(loop, "-o /dev/null -H 'Host: " + host + "' http://" + orderer->admin_endpoint() + path);
  };
  EXPECT_EQ(get("localhost:7053", "/participation/v1/channels/mychannel/blocks/0"), " 200");
  EXPECT_EQ(get("evil.example", "/participation/v1/channels/mychannel/blocks/0"), " 403");
  EXPECT_EQ(get("orderer.example.com", "/participation/v1/channels/mychannel"), " 200");
  EXPECT_EQ(get("localhost", "/other"), " 404");
}

TEST_F(RealOrderer, SaysWhatKeepsItFromStarting) {
  const auto first = OpenOrderer(Usual()).value();
  EXPECT_THAT(RefusalOf(Usual()), ::testing::HasSubstr("data folder"));
  standalone::OrdererOptions options = Usual();
  options.listen_address = first->endpoint();
  EXPECT_THAT(RefusalOf(options), ::testing::HasSubstr(first->endpoint()));
  options = Usual();
  options.admin_client_authorities.clear();
  options.admin_listen_address = "0.0.0.0:0";
  EXPECT_THAT(RefusalOf(options), ::testing::HasSubstr("would let any client remove channels"));
}

}  // namespace
}  // namespace grapevine::runtime
