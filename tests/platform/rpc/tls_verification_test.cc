// Certificates are accepted and refused as in Go, and so in every Fabric program.
#include <gmock/gmock.h>

#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include "msp/certificate_maker.h"
#include "rpc/raw_peer.h"
#include "rpc/rpc_fixture.h"
#include "rpc/tls.h"
#include "rpc/tls_probe.h"
#include "support/scratch_folder.h"

namespace grapevine::rpc {
namespace {

using ::testing::HasSubstr;
using Extensions = std::vector<std::pair<std::string, std::string>>;

msp::CertificateSpec LeafSpec(Extensions extensions) {
  msp::CertificateSpec spec;
  spec.common_name = "peer0";
  spec.extensions = std::move(extensions);
  return spec;
}

std::shared_ptr<const TlsIdentity> IdentityOf(const msp::TestIdentity& leaf, const std::string& chain = {}) {
  return TlsIdentity::FromPem(leaf.pem() + chain, leaf.key_pem()).value();
}
std::shared_ptr<const TlsTrust> TrustIn(const std::vector<std::string>& certificates) {
  return TlsTrust::FromPem(certificates).value();
}

TEST(NamesHost, AsGoDecidesIt) {
  const auto root = msp::MakeRoot(msp::CaSpec("ca"));
  const auto named = IdentityOf(msp::Issue(
      root, LeafSpec({{"subjectAltName", "DNS:*.local,DNS:Peer0.Org1.Example.com,DNS:127.0.0.1,IP:10.0.0.7"}})));
  for (const char* host : {"peer0.local", "peer0.org1.example.com", "peer0.org1.example.com.", "10.0.0.7"}) {
    EXPECT_TRUE(NamesHost(named->certificate(), host)) << host;
  }
  for (const char* host : {"", "local", "a.b.local", "peer0", "example.com", "127.0.0.1", "10.0.0.8", "::1"}) {
    EXPECT_FALSE(NamesHost(named->certificate(), host)) << host;
  }
  EXPECT_FALSE(NamesHost(IdentityOf(msp::Issue(root, LeafSpec({})))->certificate(), "peer0")) << "a common name only";
  EXPECT_FALSE(NamesHost("no certificate", "peer0"));
}

TEST(TlsIdentityTest, IsCheckedWithItsChain) {
  const auto root = msp::MakeRoot(msp::CaSpec("root"));
  const auto intermediate = msp::Issue(root, msp::CaSpec("intermediate"));
  const auto leaf = msp::Issue(intermediate, LeafSpec({}));
  const auto trust = TrustIn({root.pem()});
  EXPECT_TRUE(IdentityOf(leaf, intermediate.pem())->CheckFor(TlsRole::kServer, *trust));
  EXPECT_TRUE(IdentityOf(leaf)->CheckFor(TlsRole::kServer, *TrustIn({intermediate.pem()})));
  const auto refused = IdentityOf(leaf)->CheckFor(TlsRole::kServer, *trust);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().message, "its issuer '/CN=intermediate' is not among them");
  const auto turned = TlsIdentity::FromPem(intermediate.pem() + leaf.pem(), leaf.key_pem());
  ASSERT_FALSE(turned);
  EXPECT_THAT(turned.error().message, HasSubstr("must stand first in the file"));
}

TEST(TlsIdentityTest, IsCheckedForItsUse) {
  const auto root = msp::MakeRoot(msp::CaSpec("root"));
  const auto trust = TrustIn({root.pem()});
  const auto check = [&](Extensions extensions, TlsRole role) {
    const auto checked = IdentityOf(msp::Issue(root, LeafSpec(std::move(extensions))))->CheckFor(role, *trust);
    return checked ? "" : checked.error().message;
  };
  for (const TlsRole role : {TlsRole::kServer, TlsRole::kClient}) {
    EXPECT_EQ(check({}, role), "");
    EXPECT_EQ(check({{"extendedKeyUsage", "anyExtendedKeyUsage"}}, role), "");
    EXPECT_EQ(check({{"extendedKeyUsage", "serverAuth,clientAuth"}, {"keyUsage", "digitalSignature"}}, role), "");
    EXPECT_THAT(check({{"keyUsage", "keyEncipherment"}}, role), HasSubstr("no digitalSignature"));
  }
  EXPECT_EQ(check({{"extendedKeyUsage", "serverAuth"}}, TlsRole::kClient),
            "the extended key usage of '/CN=peer0' has no clientAuth");
  EXPECT_EQ(check({{"extendedKeyUsage", "clientAuth"}}, TlsRole::kServer),
            "the extended key usage of '/CN=peer0' has no serverAuth");
  msp::CertificateSpec weak = LeafSpec({});
  weak.digest = "SHA1";
  EXPECT_FALSE(IdentityOf(msp::Issue(root, weak))->CheckFor(TlsRole::kServer, *trust)) << "SHA-1";
}

class GoCertificates : public RpcFixture {
 protected:
  base::Result<std::unique_ptr<base::Connection>> DialServerWith(const msp::TestIdentity& leaf,
                                                                 const std::vector<std::string>& trusted,
                                                                 const std::string& server_name = {}) {
    ServerOptions server = SecureServer();
    server.tls->identity = [identity = IdentityOf(leaf)] { return identity; };
    server_ = Listen(server);
    ClientOptions client = SecureClient();
    client.tls->trust = [trust = TrustIn(trusted)] { return trust; };
    client.tls->server_name = server_name;
    transport_ = Transport(client);
    return TryDial(*transport_, "localhost:" + std::to_string(PortOf(server_->address())));
  }
  bool AcceptsClient(const msp::TestIdentity& leaf, const msp::TestIdentity& root) {
    ServerOptions server = SecureServer();
    server.tls->client_trust = [trust = TrustIn({root.pem()})] { return trust; };
    server_ = Listen(server);
    const test::ScratchFolder folder;
    const std::string file = folder.path() / "client.pem";
    std::ofstream(file) << leaf.pem() << leaf.key_pem();
    const TlsProbe probe(loop_, ConnectTo(PortOf(server_->address())), {.identity = {file, file, {}}});
    Wait([&] { return probe.over() || !probe.received().empty(); }, "an answer");
    return !probe.received().empty();
  }
  // Valid now, whenever the test runs.
  static msp::CertificateSpec ServerSpec(Extensions extensions) {
    msp::CertificateSpec spec = LeafSpec(std::move(extensions));
    spec.not_before = std::chrono::sys_days(std::chrono::year(2025) / 2 / 1);
    spec.lifetime = std::chrono::hours(24 * 3000);
    return spec;
  }

  std::unique_ptr<GrpcServer> server_;
  std::unique_ptr<base::Transport> transport_;
};

// OpenSSL by itself refuses both: a star without two labels behind it, and no use that it knows.
TEST_F(GoCertificates, WhatOnlyOpenSslMindsIsAccepted) {
  const auto root = msp::MakeRoot(msp::CaSpec("root"));
  const auto leaf =
      msp::Issue(root, ServerSpec({{"subjectAltName", "DNS:*"}, {"extendedKeyUsage", "critical,anyExtendedKeyUsage"}}));
  const auto connection = DialServerWith(leaf, {root.pem()});
  EXPECT_TRUE(connection) << connection.error().message;
  const auto other = msp::Issue(root, ServerSpec({{"subjectAltName", "DNS:*.local"}}));
  EXPECT_FALSE(DialServerWith(other, {root.pem()}));
  const auto client_only =
      msp::Issue(root, ServerSpec({{"subjectAltName", "DNS:localhost"}, {"extendedKeyUsage", "clientAuth"}}));
  EXPECT_FALSE(DialServerWith(client_only, {root.pem()}));
}

TEST_F(GoCertificates, AClientMayHaveAnRsaKeyOf1024Bits) {
  const auto root = msp::MakeRoot(msp::CaSpec("root"));
  for (const std::size_t bits : {1024UL, 1016UL}) {
    const std::shared_ptr<EVP_PKEY> key(EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", bits), EVP_PKEY_free);
    EXPECT_EQ(AcceptsClient(msp::Issue(root, ServerSpec({}), key), root), bits == 1024) << bits;
  }
}

TEST_F(GoCertificates, DnsConstraintsDoNotApplyToAClientsCommonName) {
  msp::CertificateSpec constrained = msp::CaSpec("root");
  constrained.extensions.emplace_back("nameConstraints", "critical,permitted;DNS:example.com");
  const auto root = msp::MakeRoot(constrained);
  msp::CertificateSpec client = ServerSpec({});
  client.common_name = "user.example.org";
  const auto leaf = msp::Issue(root, client);
  EXPECT_TRUE(AcceptsClient(leaf, root));
  EXPECT_TRUE(IdentityOf(leaf)->CheckFor(TlsRole::kClient, *TrustIn({root.pem()})));
  EXPECT_FALSE(AcceptsClient(msp::Issue(root, ServerSpec({{"subjectAltName", "DNS:user.example.org"}})), root));
}

TEST_F(GoCertificates, ARefusalSaysWhatWasComparedWithWhat) {
  const auto root = msp::MakeRoot(msp::CaSpec("root"));
  const auto refusal = [&](const msp::CertificateSpec& spec, const msp::TestIdentity& trusted, const char* name = "") {
    const auto connection = DialServerWith(msp::Issue(root, spec), {trusted.pem()}, name);
    return connection ? "accepted" : connection.error().message;
  };
  const auto named = ServerSpec({{"subjectAltName", "DNS:localhost,DNS:a\x1b,IP:10.0.0.7"}});
  EXPECT_THAT(refusal(named, root, "peer1"),
              HasSubstr("'/CN=peer0' is valid for localhost, a?, IP 10.0.0.7, not for peer1"));
  EXPECT_THAT(refusal(named, root, "10.0.0.8"), HasSubstr("IP 10.0.0.7, not for IP 10.0.0.8"));
  EXPECT_THAT(refusal(ServerSpec({}), root), HasSubstr("no subject alternative names, and needs one for localhost"));
  EXPECT_THAT(refusal(named, msp::MakeRoot(msp::CaSpec("other"))),
              HasSubstr("is issued by '/CN=root', but the trusted CAs are '/CN=other'"));
  EXPECT_THAT(refusal(named, msp::MakeRoot(msp::CaSpec("root"))),
              HasSubstr("the trusted CA of that name has another key"));
  auto expired = named;
  expired.lifetime = std::chrono::hours(24);
  EXPECT_THAT(refusal(expired, root),
              HasSubstr("is valid from 2025-02-01T00:00:00Z to 2025-02-02T00:00:00Z, not at 20"));
  EXPECT_THAT(refusal(ServerSpec({{"subjectAltName", "DNS:localhost"}, {"extendedKeyUsage", "clientAuth"}}), root),
              HasSubstr("has no serverAuth"));
}

// Certificates that openssl issues without an authority key identifier do not tell the two apart.
TEST_F(GoCertificates, AnAuthorityMayHaveAnotherKeyThanBefore) {
  const auto before = msp::MakeRoot(msp::CaSpec("root"));
  const auto now = msp::MakeRoot(msp::CaSpec("root"));
  const Extensions localhost = {{"subjectAltName", "DNS:localhost"}};
  for (const auto* issuer : {&before, &now}) {
    const auto connection = DialServerWith(msp::Issue(*issuer, ServerSpec(localhost)), {before.pem(), now.pem()});
    EXPECT_TRUE(connection) << connection.error().message;
  }
}

}  // namespace
}  // namespace grapevine::rpc
