// Who may connect to whom.
#include <gmock/gmock.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "rpc/raw_peer.h"
#include "rpc/rpc_fixture.h"
#include "rpc/tls_native.h"
#include "rpc/tls_probe.h"
#include "testnet/network.h"

namespace grapevine::rpc {
namespace {

using base::ErrorCode;

class Tls : public RpcFixture {
 protected:
  void Serve(ServerOptions options = SecureServer()) {
    server_ = Listen(std::move(options));
    service_ = std::make_unique<TestService>(*server_);
    port_ = PortOf(server_->address());
  }

  // The reason why our client did not get a connection to our server.
  base::Error RefusedDial(ClientOptions options) {
    auto transport = Transport(std::move(options));
    auto connection = TryDial(*transport, server_->address());
    EXPECT_FALSE(connection.has_value());
    return connection.has_value() ? base::Error{} : connection.error();
  }
  std::unique_ptr<TlsProbe> Probe(TlsProbeOptions options) {
    options.identity = PeerIdentity(1, 1);
    return std::make_unique<TlsProbe>(loop_, ConnectTo(port_), options);
  }
  // A client that the server lets in: it receives SETTINGS.
  void ExpectAccepted(const TlsProbeOptions& options, const std::string& version) {
    auto probe = Probe(options);
    EXPECT_TRUE(Wait([&] { return probe->over() || !probe->received().empty(); }, "an answer"));
    EXPECT_FALSE(probe->over());
    EXPECT_EQ(probe->version(), version);
    EXPECT_EQ(probe->tickets(), 0) << "session tickets are off";
  }
  void ExpectRefused(const TlsProbeOptions& options) {
    std::uint64_t before = ServerCount("rpc_failed_handshakes");
    auto probe = Probe(options);
    EXPECT_TRUE(Wait([&] { return probe->over(); }, "the end of the connection"));
    EXPECT_TRUE(probe->received().empty());
    EXPECT_TRUE(Wait([&] { return ServerCount("rpc_failed_handshakes") == before + 1; }, "the server to count it"));
  }
  // Our client against a server of OpenSSL alone.
  base::Result<std::unique_ptr<base::Connection>> DialProbe(TlsProbeOptions options) {
    options.identity = PeerIdentity(1, 0);
    options.is_server = true;
    RawListener listener(
        loop_, [&](int descriptor) { probes_.push_back(std::make_unique<TlsProbe>(loop_, descriptor, options)); });
    transport_ = Transport(SecureClient());
    return TryDial(*transport_, "127.0.0.1:" + std::to_string(listener.port()));
  }

  std::unique_ptr<GrpcServer> server_;
  std::unique_ptr<TestService> service_;
  int port_ = 0;
  std::unique_ptr<base::Transport> transport_;
  std::vector<std::unique_ptr<TlsProbe>> probes_;
};

// Limits are shared out by it.
TEST_F(Tls, TheServerKnowsWhichRootAuthorityVouchesForAClient) {
  Serve();
  auto transport = Transport(SecureClient());
  auto connection = Dial(*transport, server_->address());
  ExpectEcho(*connection);
  EXPECT_EQ(service_->last_peer().root_authority.size(), 32U);
  EXPECT_EQ(service_->last_peer().root_authority, connection->peer().root_authority) << "two certificates of one CA";
}

TEST_F(Tls, BothSidesKnowTheOthersCertificate) {
  Serve();
  auto transport = Transport(SecureClient());
  auto connection = Dial(*transport, server_->address());
  EXPECT_EQ(connection->peer().certificate, PeerIdentity(1, 0).der());
  EXPECT_EQ(connection->peer().local_certificate, PeerIdentity(1, 1).der());
  ExpectEcho(*connection);
  auto stream = Open(*connection, "/oracle.Test/Wait");
  ASSERT_TRUE(Wait([&] { return service_->accepted() == 2; }, "the stream"));
  EXPECT_EQ(service_->last_peer().certificate, PeerIdentity(1, 1).der());
  EXPECT_EQ(service_->last_peer().local_certificate, PeerIdentity(1, 0).der());
}

TEST_F(Tls, NamesAreCheckedLikeAddresses) {
  Serve();
  auto transport = Transport(SecureClient());
  auto connection = Dial(*transport, "localhost:" + std::to_string(port_));
  ExpectEcho(*connection);
}

TEST_F(Tls, ServerRefusesAClientWithoutCertificate) {
  Serve();
  ClientOptions options = SecureClient();
  options.tls->identity = [] { return nullptr; };
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(RefusedDial(options).code, ErrorCode::kDenied);
  }
  EXPECT_GE(ServerCount("rpc_failed_handshakes"), 1U);
}

TEST_F(Tls, ServerRefusesAClientOfAnotherCa) {
  Serve();
  ClientOptions options = SecureClient();
  options.tls->identity = PeerIdentity(2, 0).source();
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(RefusedDial(options).code, ErrorCode::kDenied);
  }
  EXPECT_GE(ServerCount("rpc_failed_handshakes"), 1U);
}

TEST_F(Tls, WhoeverIsRefusedIsToldWithAddressAndReason) {
  std::vector<std::string> refused;
  ServerOptions server = SecureServer();
  server.refused = [&](const std::string& client, const base::Error& reason) {
    refused.push_back(client + " " + reason.message);
  };
  Serve(server);
  RawPeer::Connect(loop_, port_)->Close();  // as health probes do
  ClientOptions options = SecureClient();
  options.tls->identity = PeerIdentity(2, 0).source();
  RefusedDial(options);
  ASSERT_TRUE(Wait([&] { return ServerCount("rpc_failed_handshakes") == 2; }, "both to be counted"));
  ASSERT_EQ(refused.size(), 1U);
  EXPECT_THAT(refused[0], ::testing::MatchesRegex("127\\.0\\.0\\.1:[0-9]+ TLS handshake: .*certificate.*"));

  server.tls->identity = [] { return nullptr; };
  Serve(server);
  const auto client = RawPeer::Connect(loop_, port_);
  ASSERT_TRUE(Wait([&] { return refused.size() == 2; }, "the refusal"));
  EXPECT_THAT(refused[1], ::testing::HasSubstr("TLS server configuration has no certificate"));
}

// clientAuthRequired false: asked for, shown, not verified.
TEST_F(Tls, ServerThatDoesNotRequireCertificatesTakesAny) {
  ServerOptions server = SecureServer();
  server.tls->require_client_certificate = false;
  Serve(server);
  ClientOptions options = SecureClient();
  options.tls->identity = PeerIdentity(2, 0).source();
  auto other = Transport(options);
  auto connection = Dial(*other, server_->address());
  ExpectEcho(*connection);
  EXPECT_EQ(service_->last_peer().certificate, PeerIdentity(2, 0).der());

  options.tls->identity = [] { return nullptr; };
  auto nobody = Transport(options);
  auto anonymous = Dial(*nobody, server_->address());
  ExpectEcho(*anonymous);
  EXPECT_TRUE(service_->last_peer().certificate.empty());
}

TEST_F(Tls, ClientRefusesAServerOfAnotherCa) {
  Serve();
  ClientOptions options = SecureClient();
  options.tls->trust = PeerIdentity(2, 0).trust();
  EXPECT_EQ(RefusedDial(options).code, ErrorCode::kDenied);
}

TEST_F(Tls, ClientRefusesAServerOfAnotherName) {
  ServerOptions options = SecureServer();
  options.listen_address = "127.0.0.2:0";  // the certificate names 127.0.0.1 and localhost
  Serve(options);
  base::Error error = RefusedDial(SecureClient());
  EXPECT_EQ(error.code, ErrorCode::kDenied);
  EXPECT_THAT(error.message, ::testing::HasSubstr("127.0.0.2"));
}

// Without a name OpenSSL would check none.
TEST_F(Tls, HostThatNoCertificateCanNameIsNotDialled) {
  Serve();
  auto transport = Transport(SecureClient());
  const std::string port = ":" + std::to_string(port_);
  for (const std::string& host : {std::string(), std::string("localhost\0.example.com", 22)}) {
    const auto outcome = TryDial(*transport, host + port);
    ASSERT_FALSE(outcome.has_value());
    EXPECT_EQ(outcome.error().code, ErrorCode::kInvalid) << outcome.error().message;
  }
}

// As renewed by a program that names the same key otherwise than the one before.
std::string WithOtherKeyIdentifier(const testnet::Authority& authority, const std::string& id = "01:02:03") {
  const auto read = [](const std::string& text) { return BioPtr(BIO_new_mem_buf(text.data(), -1)); };
  const X509Ptr certificate(PEM_read_bio_X509(read(authority.certificate).get(), nullptr, nullptr, nullptr));
  const std::string key_text = authority.issuer.key.PrivatePem();
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      PEM_read_bio_PrivateKey(read(key_text).get(), nullptr, nullptr, nullptr), EVP_PKEY_free);
  X509* const native = certificate.get();
  const int old = X509_get_ext_by_NID(native, NID_subject_key_identifier, -1);
  EXPECT_GE(old, 0);
  X509_EXTENSION_free(X509_delete_ext(native, old));
  X509_EXTENSION* const added = X509V3_EXT_conf_nid(nullptr, nullptr, NID_subject_key_identifier, id.c_str());
  X509_add_ext(native, added, -1);
  X509_EXTENSION_free(added);
  EXPECT_GT(X509_sign(native, key.get(), EVP_sha256()), 0);
  const BioPtr text(BIO_new(BIO_s_mem()));
  PEM_write_bio_X509(text.get(), native);
  char* begin = nullptr;
  const auto size = BIO_get_mem_data(text.get(), &begin);
  return {begin, static_cast<std::size_t>(size)};
}

TEST_F(Tls, ARenewedAuthorityMayNameItsKeyOtherwise) {
  const testnet::Network network({});
  const testnet::Network others({.seed = 2});
  const testnet::Member& peer = network.peer(0, 0);
  const auto identity = TlsIdentity::FromPem(peer.tls_certificate, peer.tls_key.PrivatePem()).value();
  // Another authority of the same name comes first.
  const auto trust = TlsTrust::FromPem({WithOtherKeyIdentifier(others.organizations()[0].tls_ca),
                                        WithOtherKeyIdentifier(network.organizations()[0].tls_ca)})
                         .value();
  ServerOptions server = SecureServer();
  server.tls->identity = [identity] { return identity; };
  server.tls->client_trust = [trust] { return trust; };
  Serve(server);
  ClientOptions client = SecureClient();
  client.tls->identity = [identity] { return identity; };
  client.tls->trust = [trust] { return trust; };
  transport_ = Transport(client);
  ExpectEcho(*Dial(*transport_, server_->address()));

  const auto strangers = TlsTrust::FromPem({WithOtherKeyIdentifier(others.organizations()[0].tls_ca)}).value();
  client.tls->trust = [strangers] { return strangers; };
  EXPECT_EQ(RefusedDial(client).code, ErrorCode::kDenied);
}

TEST_F(Tls, AnAuthorityDoesNotHideAnotherOfItsNameAndKeyIdentifier) {
  const testnet::Network network({});
  const testnet::Network others({.seed = 2});
  const testnet::Authority& own = network.organizations()[0].tls_ca;
  const std::string id = base::ToHex(own.issuer.key.Ski());
  const std::string lookalike = WithOtherKeyIdentifier(others.organizations()[0].tls_ca, id);
  const testnet::Member& peer = network.peer(0, 0);
  const auto identity = TlsIdentity::FromPem(peer.tls_certificate, peer.tls_key.PrivatePem()).value();
  const auto first = TlsTrust::FromPem({lookalike, own.certificate}).value();
  const auto last = TlsTrust::FromPem({own.certificate, lookalike}).value();
  ServerOptions server = SecureServer();
  server.tls->identity = [identity] { return identity; };
  server.tls->client_trust = [first] { return first; };
  Serve(server);
  ClientOptions client = SecureClient();
  client.tls->identity = [identity] { return identity; };
  client.tls->trust = [last] { return last; };
  transport_ = Transport(client);
  ExpectEcho(*Dial(*transport_, server_->address()));
}

TEST_F(Tls, BothSidesRefuseExpiredCertificates) {
  testnet::NetworkConfig config;
  config.organizations = 1;
  config.lifetime = std::chrono::hours(24);  // from 2025-01-01
  testnet::Network network(config);
  const testnet::Member& peer = network.peer(0, 0);
  auto identity = TlsIdentity::FromPem(peer.tls_certificate, peer.tls_key.PrivatePem()).value();
  auto trust = TlsTrust::FromPem({network.organizations()[0].tls_ca.certificate}).value();

  ServerOptions server = SecureServer();
  server.tls->client_trust = [trust] { return trust; };
  Serve(server);
  ClientOptions client = SecureClient();
  client.tls->identity = [identity] { return identity; };
  EXPECT_EQ(RefusedDial(client).code, ErrorCode::kDenied);

  server = SecureServer();
  server.tls->identity = [identity] { return identity; };
  Serve(server);
  client = SecureClient();
  client.tls->trust = [trust] { return trust; };
  base::Error error = RefusedDial(client);
  EXPECT_EQ(error.code, ErrorCode::kDenied);
  EXPECT_THAT(error.message, ::testing::HasSubstr("expired"));
}

TEST_F(Tls, ServerAcceptsTls12And13) {
  Serve();
  ExpectAccepted({.min_version = TLS1_2_VERSION, .max_version = TLS1_2_VERSION}, "TLSv1.2");
  ExpectAccepted({.min_version = TLS1_3_VERSION}, "TLSv1.3");
}

TEST_F(Tls, ServerAcceptsFabricsSuitesOfTls12) {
  Serve();
  for (const char* suite : {"ECDHE-ECDSA-AES128-GCM-SHA256", "ECDHE-ECDSA-AES256-GCM-SHA384"}) {
    ExpectAccepted({.max_version = TLS1_2_VERSION, .ciphers = suite}, "TLSv1.2");
  }
  ExpectRefused({.max_version = TLS1_2_VERSION, .ciphers = "ECDHE-ECDSA-AES128-SHA"});
}

TEST_F(Tls, ServerRefusesOlderVersions) {
  Serve();
  ExpectRefused({.min_version = TLS1_VERSION, .max_version = TLS1_1_VERSION, .ciphers = "ALL:@SECLEVEL=0"});
}

TEST_F(Tls, ServerRefusesOnlyClientsThatAskForAnotherProtocol) {
  Serve();
  ExpectAccepted({.alpn = ""}, "TLSv1.3");
  ExpectAccepted({.max_version = TLS1_2_VERSION, .alpn = ""}, "TLSv1.2");
  ExpectRefused({.alpn = "http/1.1"});
}

TEST_F(Tls, ServerRefusesPlaintext) {
  Serve();
  auto peer = RawPeer::Connect(loop_, port_);
  peer->Send(Hello());
  EXPECT_TRUE(Wait([&] { return peer->closed(); }, "the server to close the connection"));
  EXPECT_EQ(ServerCount("rpc_failed_handshakes"), 1U);
}

TEST_F(Tls, ClientAcceptsTls12And13) {
  auto older = DialProbe({.max_version = TLS1_2_VERSION});
  EXPECT_TRUE(older.has_value()) << older.error().message;
  EXPECT_EQ(probes_.back()->version(), "TLSv1.2");
  auto newer = DialProbe({.min_version = TLS1_3_VERSION});
  EXPECT_TRUE(newer.has_value()) << newer.error().message;
  EXPECT_EQ(probes_.back()->version(), "TLSv1.3");
}

TEST_F(Tls, ClientRefusesOlderVersions) {
  auto dialled = DialProbe({.min_version = TLS1_VERSION, .max_version = TLS1_1_VERSION, .ciphers = "ALL:@SECLEVEL=0"});
  ASSERT_FALSE(dialled.has_value());
  EXPECT_EQ(dialled.error().code, ErrorCode::kDenied);
}

TEST_F(Tls, ClientRefusesServersWithoutHttp2) {
  auto dialled = DialProbe({.alpn = ""});
  ASSERT_FALSE(dialled.has_value());
  EXPECT_EQ(dialled.error().code, ErrorCode::kDenied);
}

// Handshakes that never end are bounded in time and do not keep others out.
TEST_F(Tls, SilentConnectionsAreDropped) {
  ServerOptions options = SecureServer();
  options.handshake_timeout = std::chrono::milliseconds(100);
  rpc_loop_ = &manual_time_;
  Serve(options);
  std::vector<std::unique_ptr<RawPeer>> silent;
  for (int i = 0; i < 20; ++i) silent.push_back(RawPeer::Connect(loop_, port_));
  auto transport = Transport(SecureClient());
  auto connection = Dial(*transport, server_->address());
  ExpectEcho(*connection);
  manual_time_.Advance(options.handshake_timeout);
  for (auto& peer : silent) EXPECT_TRUE(Wait([&] { return peer->closed(); }, "silent connections to be dropped"));
  ExpectEcho(*connection);
}

}  // namespace
}  // namespace grapevine::rpc
