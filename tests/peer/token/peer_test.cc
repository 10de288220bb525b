// Peers that have no private key in a file.
#include <gmock/gmock.h>

#include <latch>
#include <thread>

#include "http/http_server.h"
#include "runtime/operations_peer.h"
#include "runtime/peer_check.h"
#include "runtime/peer_world.h"
#include "runtime/token/token.h"
#include "token/played_device.h"
#include "token/soft_token.h"

namespace grapevine::runtime {
namespace {

namespace fs = std::filesystem;
using test::kDeadline;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class TokenPeerTest : public ::testing::Test {
 protected:
  TokenPeerTest() {
    soft_.UseIn(configuration_);
    configuration_.msp_folder = (world_.folder / "msp").string();
    configuration_.tls.cert_file = Write("tls/server.crt", member_.tls_certificate);
    configuration_.tls.key_file = (world_.folder / "tls/server.key").string();
    configuration_.tls.root_cert_file = Write("tls/ca.crt", organization_.tls_ca.certificate);
    for (const auto& [subfolder, files] : testnet::LocalMspFolder(organization_, member_)) {
      if (subfolder == "keystore" || subfolder == "signcerts") continue;
      for (const auto& [name, content] : files) Write(fs::path("msp") / subfolder / name, content);
    }
    Write("msp/signcerts/cert.pem", member_.certificate);
  }

  std::string Write(const fs::path& name, const std::string& content) const {
    fs::create_directories((world_.folder / name).parent_path());
    std::ofstream(world_.folder / name) << content;
    return (world_.folder / name).string();
  }
  std::unique_ptr<RealPeer> StartWithToken() {
    soft_.Import(member_.key);
    soft_.Import(member_.tls_key, "tls");
    RealPeerOptions options;
    options.configuration = configuration_;
    options.files = ReadValidPeerFiles(configuration_).value();
    return world_.Start(std::move(options));
  }
  std::unique_ptr<RealPeer> StartNeighbour(const RealPeer& known) {
    RealPeerOptions options = world_.Options(0, 1, "neighbour");
    options.configuration.gossip.bootstrap = {known.endpoint()};
    return world_.Start(std::move(options));
  }
  bool Until(const std::function<bool()>& holds) { return world_.loop.RunUntil(holds, kDeadline); }
  bool SeeEachOther(RealPeer& one, RealPeer& other) {
    return Until([&] { return !one.node()->gossip().Peers().empty() && !other.node()->gossip().Peers().empty(); });
  }
  std::vector<std::string> TokenErrors() const {
    std::vector<std::string> errors;
    for (const auto& finding : CheckPeer(configuration_, world_.loop.WallNow())) {
      const bool counts = finding.severity == config::Severity::kError && finding.rule.contains("token");
      if (counts) errors.push_back(ToString(finding));
    }
    return errors;
  }

  test::SoftToken soft_;
  test::PeerWorld world_;
  const testnet::Organization& organization_ = world_.network.organizations()[0];
  const testnet::Member& member_ = world_.network.peer(0, 0);
  config::Configuration configuration_ = world_.Options(0, 0, "peer").configuration;
};

TEST_F(TokenPeerTest, IsDialledByAPeerWithFiles) {
  const auto peer = StartWithToken();
  const auto neighbour = StartNeighbour(*peer);
  EXPECT_TRUE(SeeEachOther(*peer, *neighbour));
}

TEST_F(TokenPeerTest, DialsAPeerWithFiles) {
  const auto neighbour = world_.Start(world_.Options(0, 1, "neighbour"));
  configuration_.gossip.bootstrap = {neighbour->endpoint()};
  const auto peer = StartWithToken();
  EXPECT_TRUE(SeeEachOther(*peer, *neighbour));
}

TEST_F(TokenPeerTest, ATokenThatIsPulledOutIsATroubleUntilItIsBack) {
  world_.peer_loop = &world_.loop;  // The token's own thread reconnects by the real clock.
  configuration_.gossip.conn_timeout = kDeadline;
  const auto peer = StartWithToken();
  soft_.PullOut();
  EXPECT_FALSE(peer->identity().key.Sign("message"));
  constexpr const char* kCause = "no token with the label 'ForFabric'";
  ASSERT_TRUE(Until([&] {
    return ::testing::Value(world_.log.lines, Contains(HasSubstr(std::string("the peer cannot sign: ") + kCause)));
  }));
  const std::vector<FailedCheck> troubles = CheckHealth(*peer);
  ASSERT_EQ(troubles.size(), 1U);
  EXPECT_EQ(troubles[0].component, "token");
  EXPECT_THAT(troubles[0].reason, HasSubstr(kCause));
  EXPECT_TRUE(CheckLiveness(*peer).empty());
  EXPECT_TRUE(peer->Reload(ReadValidPeerFiles(configuration_).value())) << "keys in use need no token";

  soft_.PutBack();
  ASSERT_TRUE(Until([&] { return CheckHealth(*peer).empty(); }));
  world_.peer_loop = &world_.manual_time;
  const auto neighbour = StartNeighbour(*peer);
  EXPECT_TRUE(SeeEachOther(*peer, *neighbour));
}

TEST_F(TokenPeerTest, ARenewedCertificateIsTakenUpOnceItsKeyIsInTheToken) {
  const auto peer = StartWithToken();
  const testnet::Member renewed = world_.network.Issue(organization_, testnet::Role::kPeer, "renewed");
  Write("msp/signcerts/cert.pem", renewed.certificate);
  EXPECT_THAT(peer->Reload(ReadValidPeerFiles(configuration_).value()).error().message,
              HasSubstr("has no private key"));
  EXPECT_EQ(peer->token_trouble(), "");
  EXPECT_TRUE(peer->identity().key.Sign("message"));

  soft_.Import(renewed.key);
  soft_.Import(renewed.tls_key);
  Write("tls/server.crt", renewed.tls_certificate);
  ASSERT_TRUE(peer->Reload(ReadValidPeerFiles(configuration_).value()));
  EXPECT_EQ(peer->identity().serialized_identity, renewed.SerializedIdentity());
  EXPECT_EQ(peer->tls().server->ChainPem(), renewed.tls_certificate);
  const auto neighbour = StartNeighbour(*peer);
  EXPECT_TRUE(SeeEachOther(*peer, *neighbour));
}

// The token changes just before the reload, which shows that the reload does not ask it.
TEST_F(TokenPeerTest, APreparedReloadDoesNotWaitForTheToken) {
  const auto peer = StartWithToken();
  const auto reload_after = [&](const std::function<void()>& change) {
    std::optional<base::Result<void>> taken;
    peer->PrepareReload([&](const base::Result<void>&) {
      change();
      const auto files = ReadValidPeerFiles(configuration_);
      taken = files ? peer->Reload(*files) : std::unexpected(files.error());
    });
    EXPECT_TRUE(Until([&] { return taken.has_value(); }));
    return taken.value() ? "" : taken->error().message;
  };
  const testnet::Member renewed = world_.network.Issue(organization_, testnet::Role::kPeer, "renewed");
  Write("msp/signcerts/cert.pem", renewed.certificate);
  EXPECT_THAT(reload_after([&] { soft_.Import(renewed.key); }), HasSubstr("has no private key"));
  soft_.Import(renewed.tls_key);
  EXPECT_THAT(reload_after([&] { Write("tls/server.crt", renewed.tls_certificate); }), HasSubstr("has changed since"));
  EXPECT_EQ(reload_after([&] { soft_.PullOut(); }), "");
  EXPECT_EQ(peer->identity().serialized_identity, renewed.SerializedIdentity());
  EXPECT_EQ(peer->tls().server->ChainPem(), renewed.tls_certificate);
}

TEST_F(TokenPeerTest, TheCheckSaysWhatIsMissing) {
  Write("msp/keystore/priv_sk", member_.key.PrivatePem());
  EXPECT_THAT(TokenErrors(), ElementsAre(HasSubstr("names no file, so the key is looked for in the token"),
                                         HasSubstr("is used only if peer.BCCSP.Default is SW")));
  soft_.Import(member_.key);
  configuration_.pkcs11.label = "Other";
  EXPECT_THAT(TokenErrors(), ElementsAre(HasSubstr("peer.BCCSP.Default = PKCS11: no token with the label 'Other'")));
  soft_.UseIn(configuration_);
  Write("tls/server.key", member_.tls_key.PrivatePem());
  EXPECT_THAT(TokenErrors(), ElementsAre());
  EXPECT_NE(LoadLocalMsp(configuration_, world_.loop.WallNow()).value().key.external(), nullptr);
}

TEST_F(TokenPeerTest, TheOperationsEndpointHasItsKeyInTheTokenToo) {
  soft_.Import(member_.tls_key);
  configuration_.tls.client_cert_file = configuration_.tls.cert_file;
  const auto server =
      HttpServer::Listen(
          world_.manual_time,
          {.listen_address = "127.0.0.1:0",
           .identity = LoadClientTlsIdentity(configuration_).value(),
           .client_authorities = {organization_.tls_ca.certificate},
           .require_client_certificate = true},
          [](const base::HttpRequest& request, HttpServer::Respond respond) {
            respond({.status = request.has_trusted_certificate ? 200U : 401U, .headers = {}, .body = ""});
            return base::Handle();
          })
          .value();
  const testnet::Member& user = organization_.admin();
  for (const char* version : {"1.2", "1.3"}) {
    const std::string command =
        fmt::format("curl -sSf --noproxy '*' --tls-max {} --cacert '{}' --cert '{}' --key '{}' https://{}/", version,
                    configuration_.tls.root_cert_file, Write("user.crt", user.tls_certificate),
                    Write("user.key", user.tls_key.PrivatePem()), server->address());
    bool has_ended = false;
    const base::Handle call = world_.workers.Run(
        base::WorkKind::kDisk, [command] { return std::system(command.c_str()); },
        [&](int status) {
          EXPECT_EQ(status, 0) << command;
          has_ended = true;
        });
    ASSERT_TRUE(Until([&] { return has_ended; }));
  }
}

TEST_F(TokenPeerTest, TheLoopGoesOnWhileTheOperationsEndpointWaitsForTheToken) {
  const auto device = std::make_shared<test::PlayedDevice>(member_.tls_key);
  const auto token = std::make_shared<Token>(device->Plug(), "played", TokenLimits{.patience = std::chrono::hours(1)});
  const auto signatures = std::make_shared<std::latch>(2);
  const auto sign = [key = token->FindKey(test::PublicKeyOf(member_.tls_key)).value(),
                     signatures](base::ByteView digest) {
    auto signature = key.SignDigest(digest);
    signatures->count_down();
    return signature;
  };
  const auto handler = [loops = std::this_thread::get_id()](const base::HttpRequest&, HttpServer::Respond respond) {
    EXPECT_EQ(std::this_thread::get_id(), loops);
    respond({});
    return base::Handle();
  };
  auto server = HttpServer::Listen(world_.manual_time,
                                   {.listen_address = "127.0.0.1:0",
                                    .identity = rpc::TlsIdentity::FromSigner(member_.tls_certificate, sign).value()},
                                   handler)
                    .value();
  const std::string command = fmt::format("curl -sf --noproxy '*' --cacert '{}' https://{}/",
                                          configuration_.tls.root_cert_file, server->address());
  // Returns curl's status. `meanwhile` runs while the handshake waits for the token.
  const auto ask = [&](const std::function<void()>& meanwhile) {
    const std::size_t before = device->calls();
    device->SetHanging(true);
    std::optional<int> status;
    const base::Handle call = world_.workers.Run(
        base::WorkKind::kDisk, [command] { return std::system(command.c_str()); }, [&](int ended) { status = ended; });
    device->AwaitCalls(before + 1);
    test::RunOneTurn(world_.loop);
    EXPECT_GE(server->connections(), 1U);
    meanwhile();
    EXPECT_TRUE(Until([&] { return status.has_value(); }));
    return status.value();
  };
  EXPECT_EQ(ask([&] { device->SetHanging(false); }), 0);
  EXPECT_NE(ask([&] { server.reset(); }), 0) << "a server is replaced on the loop when its certificate is renewed";
  device->SetHanging(false);
  signatures->wait();
}

// The loop would never turn again if a handshake waited for the token on it.
TEST_F(TokenPeerTest, TheLoopGoesOnWhileAHandshakeWaitsForTheToken) {
  const auto device = std::make_shared<test::PlayedDevice>(member_.tls_key);
  const auto token = std::make_shared<Token>(device->Plug(), "played", TokenLimits{.patience = std::chrono::hours(1)});
  const crypto::PrivateKey key = token->FindKey(test::PublicKeyOf(member_.tls_key)).value();
  RealPeerOptions options = world_.Options(0, 0, "peer");
  options.files.find_key = [this](const crypto::PublicKey&) {
    return crypto::PrivateKey::FromPem(member_.key.PrivatePem());
  };
  options.files.tls.server = rpc::TlsIdentity::FromSigner(member_.tls_certificate, [key](base::ByteView digest) {
                               return key.SignDigest(digest);
                             }).value();
  const auto peer = world_.Start(std::move(options));
  // A call of the device is no event of the loop, so a worker waits for it.
  const auto is_called = [&](std::size_t times) {
    bool has_ended = false;
    const base::Handle wait = world_.workers.Submit(
        base::WorkKind::kResolve, [device, times] { device->AwaitCalls(times); }, [&] { has_ended = true; });
    return Until([&] { return has_ended; });
  };
  const std::size_t before = device->calls();
  device->SetHanging(true);
  auto neighbour = StartNeighbour(*peer);
  EXPECT_TRUE(is_called(before + 1));
  neighbour.reset();  // its connection ends in the middle of the step
  neighbour = StartNeighbour(*peer);
  EXPECT_TRUE(is_called(before + 2));
  device->SetHanging(false);
  EXPECT_TRUE(SeeEachOther(*peer, *neighbour));
}

}  // namespace
}  // namespace grapevine::runtime
