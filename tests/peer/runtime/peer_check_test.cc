// A peer's configuration is checked against its files and its machine, without starting it.
#include "runtime/peer_check.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/opensslv.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "datafolder/data_folder.h"
#include "msp/certificate_maker.h"
#include "os/folder_owner.h"
#include "os/posix_files.h"
#include "runtime/key_exchange_check.h"
#include "support/listener.h"
#include "support/peer_folder.h"

namespace grapevine::runtime {
namespace {

using namespace std::chrono_literals;
using test::FreePort;
using test::Listener;
using test::PeerFolder;
using ::testing::HasSubstr;

constexpr base::WallTime kIssued = std::chrono::sys_days{2026y / 11 / 22} + 14h + 14min;
constexpr base::WallTime kExpiry = std::chrono::sys_days{2036y / 11 / 19} + 14h + 14min;
constexpr base::WallTime kNow = kIssued + 24h;

class PeerCheckTest : public ::testing::Test {
 protected:
  // Nothing is to be said about it.
  config::Configuration Good() const {
    config::Configuration c;
    c.organization = "Org1MSP";
    c.address = "peer0.org1.example.com:7051";
    c.listen_address = fmt::format("127.0.0.1:{}", FreePort());
    c.msp_folder = folder_ / "msp";
    c.data_folder = folder_ / "data/below";
    c.admin_socket = folder_ / "admin.sock";
    c.tls.enabled = true;
    c.tls.cert_file = folder_ / "tls/server.crt";
    c.tls.key_file = folder_ / "tls/server.key";
    c.tls.root_cert_file = folder_ / "tls/ca.crt";
    c.gossip.endpoint = c.address;
    c.election.org_leader = true;
    c.private_data.push_ack_timeout = 3s;
    c.private_data.pull_retry_threshold = 60s;
    return c;
  }

  static std::vector<std::string> Check(const config::Configuration& configuration, base::WallTime now = kNow) {
    std::vector<std::string> lines;
    for (const config::ConfigFinding& finding : CheckPeer(configuration, now)) {
      lines.push_back(std::string(ToString(finding.severity)) + ": " + ToString(finding));
    }
    return lines;
  }
  std::vector<std::string> CheckWith(const std::function<void(config::Configuration&)>& change) const {
    config::Configuration configuration = Good();
    change(configuration);
    return Check(configuration);
  }

  PeerFolder folder_;
};

using Lines = std::vector<std::string>;

TEST_F(PeerCheckTest, AGoodPeerHasNoFindings) { EXPECT_EQ(Check(Good()), Lines()); }

TEST_F(PeerCheckTest, CertificatesThatExpireSoonAreWarnedAbout) {
  EXPECT_EQ(Check(Good(), kExpiry - 30 * 24h), Lines());
  const auto lines = Check(Good(), kExpiry - 30 * 24h + 1s);
  ASSERT_FALSE(lines.empty());
  EXPECT_EQ(lines.front(), "warning: peer.mspConfigPath = " + folder_ / "msp/signcerts" +
                               ": the certificate expires on 2036-11-19 14:14 UTC; have it renewed");
  EXPECT_NE(std::ranges::find(lines, "warning: peer.tls.cert.file = " + folder_ / "tls/server.crt" +
                                         ": the certificate expires on 2036-11-19 14:14 UTC; have it renewed"),
            lines.end());
}

// With the own identity expired a peer does not start; without TLS certificates that others accept it waits for new
// ones.
TEST_F(PeerCheckTest, ExpiredCertificatesAreTold) {
  const auto lines = Check(Good(), kExpiry + 1s);
  EXPECT_NE(std::ranges::find(lines, "warning: peer.tls.cert.file = " + folder_ / "tls/server.crt" +
                                         ": the certificate expired on 2036-11-19 14:14 UTC, and connections with it "
                                         "fail; have it renewed"),
            lines.end());
  EXPECT_TRUE(lines.front().starts_with("error: peer.mspConfigPath = " + folder_ / "msp" + ": ")) << lines.front();
  const auto early = Check(Good(), kIssued - 1s);
  EXPECT_NE(std::ranges::find(early, "warning: peer.tls.cert.file = " + folder_ / "tls/server.crt" +
                                         ": the certificate is not valid before 2026-11-22 14:14 UTC; set the "
                                         "machine's clock, or have it reissued"),
            early.end());
}

TEST_F(PeerCheckTest, TheKeyInTheMspBelongsToItsCertificate) {
  std::filesystem::copy(folder_ / "tls/server.key", folder_ / "msp/keystore/priv_sk",
                        std::filesystem::copy_options::overwrite_existing);
  const auto lines = Check(Good());
  ASSERT_EQ(lines.size(), 1u);
  EXPECT_TRUE(lines[0].starts_with("error: peer.mspConfigPath = " + folder_ / "msp" + ": ")) << lines[0];
  EXPECT_TRUE(lines[0].ends_with("; it must be the folder with the certificate, key and CAs of a member of Org1MSP"))
      << lines[0];
}

TEST_F(PeerCheckTest, PrivateKeysAreForTheirOwnerOnly) {
  namespace fs = std::filesystem;
  fs::permissions(folder_ / "tls/server.key", fs::perms{0644});
  fs::permissions(folder_ / "msp/keystore/priv_sk", fs::perms{0604});
  EXPECT_EQ(Check(Good()),
            (Lines{"warning: peer.tls.key.file = " + folder_ / "tls/server.key" +
                       ": every user of the machine can read or write the private key (mode 0644); chmod 600; for a "
                       "Kubernetes secret, defaultMode: 0400",
                   "warning: peer.mspConfigPath = " + folder_ / "msp/keystore/priv_sk" +
                       ": every user of the machine can read or write the private key (mode 0604); chmod 600; for a "
                       "Kubernetes secret, defaultMode: 0400"}));
}

TEST_F(PeerCheckTest, AddressesCanBeListenedOn) {
  const Listener other;
  const std::string taken = fmt::format("127.0.0.1:{}", other.port());
  EXPECT_EQ(CheckWith([&](auto& c) { c.listen_address = taken; }),
            Lines{"error: peer.listenAddress = " + taken + ": listen address '" + taken +
                  "' is in use by another program; stop that one, or choose another port"});
  EXPECT_EQ(CheckWith([&](auto& c) { c.operations.listen_address = taken; }).size(), 1u);
  EXPECT_EQ(CheckWith([&](auto& c) { c.chaincode.listen_address = taken; }), Lines()) << "nothing listens there";
  const auto with_chaincodes = CheckWith([&](auto& c) {
    c.chaincode.listen_address = taken;
    c.chaincode.mode = config::kDevelopmentMode;
  });
  ASSERT_EQ(with_chaincodes.size(), 1U);
  EXPECT_THAT(with_chaincodes[0], HasSubstr("peer.chaincodeListenAddress = " + taken));
  EXPECT_EQ(CheckWith([](auto& c) { c.listen_address = "192.0.2.1:7051"; }),
            Lines{"error: peer.listenAddress = 192.0.2.1:7051: listen on '192.0.2.1:7051': Cannot assign requested "
                  "address; set it to an address of this machine, as 0.0.0.0:7051"});
  const auto malformed = CheckWith([](auto& c) { c.listen_address = "7051"; });
  ASSERT_EQ(malformed.size(), 1u);
  EXPECT_TRUE(malformed[0].starts_with("error: peer.listenAddress = 7051: ")) << malformed[0];
  EXPECT_EQ(CheckWith([](auto& c) { c.operations.listen_address = "http://0.0.0.0:9443"; }),
            Lines{"error: operations.listenAddress = http://0.0.0.0:9443: has a scheme; it must be host:port, without "
                  "http://; correct it"});
  EXPECT_EQ(CheckWith([](auto& c) { c.listen_address = ""; }),
            Lines{"error: peer.listenAddress is not set: the peer listens nowhere; set it or peer.address to "
                  "host:port"});
  EXPECT_EQ(CheckWith([](auto& c) { c.listen_address = fmt::format("[::1]:{}", FreePort()); }), Lines());
}

TEST_F(PeerCheckTest, TwoAddressesCannotBeOne) {
  const auto lines = CheckWith([](auto& c) { c.operations.listen_address = c.listen_address; });
  ASSERT_EQ(lines.size(), 1u);
  EXPECT_TRUE(lines[0].starts_with("error: operations.listenAddress = ")) << lines[0];
}

// The configuration of a running node is checked before it is started again.
TEST_F(PeerCheckTest, TheNodeThatRunsWithTheFolderIsNoError) {
  PosixFileSystem files;
  const auto running = datafolder::DataFolder::Open(files, folder_ / "data/below");
  ASSERT_TRUE(running) << running.error().message;
  const Listener listener;
  const auto lines = CheckWith([&](auto& c) { c.listen_address = fmt::format("127.0.0.1:{}", listener.port()); });
  EXPECT_EQ(lines, Lines{"warning: peer.fileSystemPath = " + folder_ / "data/below" +
                         ": a peer runs with this folder, so no second one can start, and its ports are not checked; "
                         "if it is not this one, stop it or choose another folder"});
}

TEST_F(PeerCheckTest, TheTlsCertificateNamesTheHostsThatOthersDial) {
  for (const std::string host : {"peer0", "localhost", "127.0.0.1"}) {
    EXPECT_EQ(CheckWith([&](auto& c) {
                c.gossip.external_endpoint = host + ":7051";
                c.always_listed = true;
              }),
              Lines())
        << host;
  }
  const std::string rule =
      ": the certificate in peer.tls.cert.file is not for this host, so others refuse the connection; have one issued "
      "that names it, or set it to a host that the certificate names";
  EXPECT_EQ(CheckWith([](auto& c) { c.gossip.endpoint = "peer1.org1.example.com:7051"; }),
            Lines{"warning: peer.gossip.endpoint = peer1.org1.example.com:7051" + rule});
  EXPECT_EQ(CheckWith([](auto& c) {
              c.gossip.external_endpoint = "[::1]:7051";
              c.always_listed = true;
            }),
            Lines{"warning: peer.gossip.externalEndpoint = [::1]:7051" + rule});
  EXPECT_EQ(CheckWith([](auto& c) {
              c.gossip.endpoint = "peer1.org1.example.com:7051";
              c.tls.enabled = false;
            }).size(),
            1u);
}

// Certificates of a CA of one's own, in the place of the recorded ones.
class TlsCertificateCheckTest : public PeerCheckTest {
 protected:
  // What is said about a certificate with these extensions and, behind it in the file, `chain`.
  Lines CheckLeaf(const msp::TestIdentity& issuer, std::vector<std::pair<std::string, std::string>> extensions,
                  const std::string& chain = {}) const {
    msp::CertificateSpec spec = msp::CaSpec("peer0");
    spec.is_ca = false;
    spec.extensions = std::move(extensions);
    const auto leaf = msp::Issue(issuer, spec);
    folder_.Write("tls/ca.crt", root_.pem());
    folder_.Write("tls/server.crt", leaf.pem() + chain);
    folder_.Write("tls/server.key", leaf.key_pem());
    return CheckWith([](auto& c) { c.gossip.endpoint = "10.0.0.7:7051"; });
  }

  const msp::TestIdentity root_ = msp::MakeRoot(msp::CaSpec("root"));
};

TEST_F(TlsCertificateCheckTest, AnAddressMustStandThereAsOne) {
  EXPECT_EQ(CheckLeaf(root_, {{"subjectAltName", "IP:10.0.0.7"}}), Lines());
  EXPECT_EQ(
      CheckLeaf(root_, {{"subjectAltName", "DNS:10.0.0.7"}}),
      Lines{"warning: peer.gossip.endpoint = 10.0.0.7:7051: the certificate in peer.tls.cert.file has this address "
            "as a DNS name, where it must be an IP address (IP.1 in openssl.cnf), so others refuse the "
            "connection; have one issued that names it, or set it to a host that the certificate names"});
  const auto nameless = CheckLeaf(root_, {});
  ASSERT_EQ(nameless.size(), 1u);
  EXPECT_THAT(nameless[0], HasSubstr("names no host: it has no subject alternative names"));
}

TEST_F(TlsCertificateCheckTest, IssuersBetweenItAndTheRootComeWithIt) {
  const auto intermediate = msp::Issue(root_, msp::CaSpec("intermediate"));
  EXPECT_EQ(CheckLeaf(intermediate, {{"subjectAltName", "IP:10.0.0.7"}}, intermediate.pem()), Lines());
  const auto alone = CheckLeaf(intermediate, {{"subjectAltName", "IP:10.0.0.7"}});
  ASSERT_EQ(alone.size(), 1u);
  EXPECT_TRUE(alone[0].starts_with("warning: peer.tls.cert.file = ")) << alone[0];
  EXPECT_THAT(alone[0], HasSubstr("refuse it as a server's: its issuer '/CN=intermediate' is not among them"));
}

TEST_F(TlsCertificateCheckTest, ItIsForServersAndKeysThatGoKnows) {
  const auto client = CheckLeaf(root_, {{"subjectAltName", "IP:10.0.0.7"}, {"extendedKeyUsage", "clientAuth"}});
  ASSERT_EQ(client.size(), 1u);
  EXPECT_THAT(client[0], HasSubstr("the extended key usage of '/CN=peer0' has no serverAuth"));
  msp::CertificateSpec spec = msp::CaSpec("peer0");
  spec.is_ca = false;
  spec.extensions = {{"subjectAltName", "IP:10.0.0.7"}};
  const auto leaf = msp::Issue(root_, spec, msp::MakeKey("secp256k1"));
  folder_.Write("tls/server.crt", leaf.pem());
  folder_.Write("tls/server.key", leaf.key_pem());
  const auto curve = CheckWith([](auto& c) { c.gossip.endpoint = "10.0.0.7:7051"; });
  ASSERT_EQ(curve.size(), 1u);
  EXPECT_THAT(curve[0], HasSubstr("must be an uncompressed point of P-224, P-256, P-384 or P-521"));
}

TEST_F(PeerCheckTest, TheRootFileHasTheCaOfTheTlsCertificate) {
  const auto lines =
      CheckWith([&](auto& c) { c.tls.root_cert_file = folder_ / "msp/cacerts/ca.org1.example.com-cert.pem"; });
  ASSERT_EQ(lines.size(), 1u);
  EXPECT_TRUE(lines[0].starts_with("warning: peer.tls.rootcert.file = ")) << lines[0];
}

// fabric-ca-client register without --id.type peer.
TEST_F(PeerCheckTest, TheIdentityIsThatOfAPeer) {
  namespace fs = std::filesystem;
  const fs::path user =
      testing::TestData() / "fabric-2.5.5/crypto/peerOrganizations/org1.example.com/users/User1@org1.example.com/msp";
  for (const std::string part : {"signcerts", "keystore"}) {
    fs::remove_all(folder_ / ("msp/" + part));
    fs::copy(user / part, folder_ / ("msp/" + part));
  }
  fs::permissions(folder_ / "msp/keystore/priv_sk", fs::perms{0600});
  EXPECT_EQ(
      Check(Good()),
      Lines{"warning: peer.mspConfigPath = " + folder_ / "msp" +
            ": the certificate in signcerts is that of a client, so that policies and collections for the peers "
            "of Org1MSP leave this one out; have one issued for a peer: fabric-ca-client register --id.type peer"});
}

TEST_F(PeerCheckTest, AProxyIsTold) {
  EXPECT_EQ(
      CheckWith([](auto& c) {
        c.proxy = {.https_proxy = "http://me:secret@proxy:3128", .no_proxy = "peer1"};
        c.gossip.bootstrap = {"peer1:7051", "peer2:7051"};
      }),
      Lines{"note: HTTPS_PROXY = proxy:3128: other peers and orderers are reached through this proxy, as Fabric's "
            "peers do it, peer2:7051 too; list in NO_PROXY the hosts that are to be reached without it"});
  EXPECT_EQ(CheckWith([](auto& c) { c.proxy = {.https_proxy = "http://proxy:3128", .no_proxy = "*"}; }), Lines());
}

TEST_F(PeerCheckTest, ValuesForServicesWhoseQuotesAShellRemovedAreTold) {
  EXPECT_THAT(CheckWith([](auto& c) { c.chaincode.service_values = "{peername:x}"; }),
              ::testing::ElementsAre(::testing::StartsWith("warning: CHAINCODE_AS_A_SERVICE_BUILDER_CONFIG")));
  EXPECT_EQ(CheckWith([](auto& c) { c.chaincode.service_values = R"({"peername": "x"})"; }), Lines());
}

TEST_F(PeerCheckTest, TheDataFolderCanBeWritten) {
  EXPECT_EQ(CheckWith([](auto& c) { c.data_folder = ""; }),
            Lines{"error: peer.fileSystemPath is not set: there is no place for ledgers; set it to a folder"});
  EXPECT_EQ(CheckWith([&](auto& c) { c.data_folder = folder_ / "tls/ca.crt/data"; }),
            Lines{"error: peer.fileSystemPath = " + folder_ / "tls/ca.crt/data" + ": '" + folder_ / "tls/ca.crt" +
                  "' is not a folder; set it to a folder"});
}

TEST_F(PeerCheckTest, TheFolderOfAFabricPeerIsNoDataFolder) {
  std::filesystem::create_directories(folder_ / "data/below/ledgersData/ledgerProvider");
  const auto lines = Check(Good());
  ASSERT_EQ(lines.size(), 1u);
  EXPECT_TRUE(lines[0].starts_with("error: peer.fileSystemPath = " + folder_ / "data/below" +
                                   ": it holds the ledgers of a Fabric peer"))
      << lines[0];
}

TEST_F(PeerCheckTest, TheAdminSocketHasAShortName) {
  EXPECT_EQ(CheckWith([](auto& c) { c.admin_socket = std::string(107, 'x'); }), Lines());
  EXPECT_EQ(CheckWith([this](auto& c) { c.admin_socket = folder_ / ("data" + std::string(300, '/') + "a.sock"); }),
            Lines());
  const auto lines = CheckWith([](auto& c) { c.admin_socket = std::string(108, 'x'); });
  ASSERT_EQ(lines.size(), 1u);
  EXPECT_TRUE(lines[0].starts_with("error: grapevine.admin.socket = xxx")) << lines[0];
}

TEST_F(PeerCheckTest, ErrorsComeFirstThenWarnings) {
  const auto lines = CheckWith([](auto& c) {
    c.tls.enabled = false;
    c.gossip.pull_interval = 1s;
    c.data_folder = "";
  });
  ASSERT_EQ(lines.size(), 3u);
  EXPECT_TRUE(lines[0].starts_with("error: peer.gossip.pullInterval")) << lines[0];
  EXPECT_TRUE(lines[1].starts_with("error: peer.fileSystemPath")) << lines[1];
  EXPECT_TRUE(lines[2].starts_with("warning: peer.tls.enabled")) << lines[2];
}

TEST_F(PeerCheckTest, AKeyThatCannotBeReadIsNotCalledMissing) {
  namespace fs = std::filesystem;
  constexpr uid_t kNobody = 65534;
  fs::permissions(folder_.path(), fs::perms::others_read | fs::perms::others_exec, fs::perm_options::add);
  fs::permissions(folder_ / "msp/keystore/priv_sk", fs::perms::none);
  ActingUser user;  // root reads everything
  if (geteuid() == 0) {
    ASSERT_TRUE(user.Become({.user = kNobody, .group = kNobody, .name = "nobody"}));
  }
  const std::vector<std::string> lines = Check(Good());
  EXPECT_THAT(lines, ::testing::Contains(HasSubstr("let the user of this process read the file")));
  EXPECT_THAT(lines, ::testing::Each(::testing::Not(HasSubstr("there is no file"))));
}

TEST(KeyExchangeCheckTest, NotesAnOpenSslWithoutThePostQuantumKeyExchange) {
  config::Configuration configuration;
  configuration.tls.enabled = false;
  EXPECT_TRUE(CheckKeyExchange(configuration).empty());
  configuration.tls.enabled = true;
  EXPECT_EQ(CheckKeyExchange(configuration).size(), OPENSSL_VERSION_PREREQ(3, 5) ? 0U : 1U);
}

}  // namespace
}  // namespace grapevine::runtime
