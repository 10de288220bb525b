// The plan of a development network, from grapevine-dev.yaml to the files that applications read. No node runs here.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <filesystem>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "client/collections_file.h"
#include "client/temporary_folder.h"
#include "dev/connection_profiles.h"
#include "dev/dev_setup.h"
#include "dev/plan_file.h"
#include "dev/stored_plan.h"
#include "os/posix_files.h"
#include "os/read_file.h"
#include "project/texts.h"
#include "project/yaml_tree.h"

namespace grapevine::tools {
namespace {

constexpr char kMillAndShop[] = R"(organizations:
  - msp_id: MillMSP
    folder: keys/peerOrganizations/mill.test
    peers: {peer0.mill.test: 7051, peer1.mill.test: 7052}
    ca: {name: flour, port: 7054, home: ca/mill, affiliations: [mill.sales]}
  - {msp_id: ShopMSP, peers: [peer0.shop.test], ca: false}
)";

class DevPlanTest : public ::testing::Test {
 protected:
  std::string Path(const std::string& name) const { return FullPath(folder_->path()) + "/project/" + name; }
  void Put(const std::string& name, const std::string& content) const { ASSERT_TRUE(PutFile(Path(name), content)); }
  std::string Get(const std::string& name) const { return runtime::ReadFile(Path(name), "a file").value_or("missing"); }
  std::vector<std::string> List(const std::string& name) const {
    std::vector<std::string> names;
    for (const std::filesystem::path path : runtime::ListFolder(Path(name)).value_or(std::vector<std::string>())) {
      names.push_back(path.filename());
    }
    return names;
  }

  // Takes the steps of a start that write into the project, and returns the error or the warnings.
  std::string Write(const std::string& yaml, DevWishes wishes = {}) {
    Put(kPlanFileName, yaml);
    wishes.file = Path(kPlanFileName);
    wishes.first_port = 0;
    const auto setup = tools::SetUp(files_, wishes);
    if (!setup) return setup.error().message;
    plan_ = setup->plan;
    const DevKeys keys = MakeKeys(setup->layout, plan_).value();
    const auto written = WriteKeys(setup->layout, plan_, keys);
    if (!written) return written.error().message;
    EXPECT_TRUE(PutFiles(setup->layout, ConnectionProfiles(setup->layout, plan_, keys)));
    const auto copied = MakeCopies(setup->layout, plan_);
    if (!copied) return copied.error().message;
    if (auto linked = LinkKeys(setup->layout, plan_); !linked) return linked.error().message;
    std::ostringstream told;
    if (auto renewed = RenewProfiles(setup->layout, plan_, keys, told); !renewed) return renewed.error().message;
    return (written->empty() ? "" : written->front()) + (copied->empty() ? "" : copied->front()) + told.str();
  }

  const std::unique_ptr<TemporaryFolder> folder_ = TemporaryFolder::Make("test").value();
  runtime::PosixFileSystem files_;
  DevPlan plan_;
};

TEST_F(DevPlanTest, WhatTheFileLeavesOutHasDefaults) {
  const DevPlan plan = ParsePlanFile(kMillAndShop, "f").value();
  const DevOrganization& shop = plan.organization("ShopMSP");
  EXPECT_EQ(shop.folder, "organizations/peerOrganizations/shop.example.com");
  EXPECT_THAT(shop.users, ::testing::ElementsAre("Admin", "User1"));
  EXPECT_FALSE(shop.ca);
  EXPECT_THAT(plan.organization("MillMSP").ca->affiliations, ::testing::ElementsAre("mill", "mill.sales"));
  EXPECT_EQ(plan.Address(plan.orderer().port), "localhost:7050");
  EXPECT_EQ(plan.channels.at(0).name, "mychannel");
}

TEST_F(DevPlanTest, AKeyMayRepeatItsValueOrOverrideAMergedOne) {
  const auto plan = ParsePlanFile(
      kMillAndShop + std::string("tls: false\ntls: false\nchannels: [&a {name: a}, {<<: *a, name: b}]"), "f");
  EXPECT_FALSE(plan.value().has_tls);
  EXPECT_EQ(plan.value().channels.at(1).name, "b");
}

TEST_F(DevPlanTest, AWrongFileIsRefusedWithItsLineAndTheRemedy) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"TLS: false", "7: there is no key 'TLS' here, but configtx, tls,"},
      {"tls: maybe", "7: tls:"},
      {"tls: true\ntls: false\ntls: false", "9: tls appears twice with different values"},
      {"chaincodes: [{name: a}]\nchaincodes:\n- name: b", "8: chaincodes appears twice with different values"},
      {"chaincodes: [{name: a, collections: [{memberOnlyRead: true, memberOnlyRead: false}]}]",
       "7: memberOnlyRead appears twice"},
      {"chaincodes: [{name: a, path: ., calls: [[]]}]", "a call needs a function"},
      {"chaincodes: [{name: a, path: ., collections: /dev/null}]", "'/dev/null' is not a regular file"},
      {"  - {folder: a}", "7: organizations: this entry needs `msp_id`"},
      {"  - {msp_id: ShopMSP}", "7: msp_id: ShopMSP is listed twice"},
      {"  - {msp_id: a/b}", "7: msp_id: 'a/b' is not a name"},
      {"  - {msp_id: C, folder: a/../../c.test}", "7: folder: 'a/../../c.test' is not inside the project's folder"},
      {"  - {msp_id: C, folder: /c.test}", "7: folder: '/c.test' is not inside"},
      {"  - {msp_id: Shop}", "7: organizations: two organisations have the folder"},
      {"  - {msp_id: C, key_file: ../key}", "7: key_file: '../key' is not a name"},
      {"  - {msp_id: C, peers: {p: 7054}}", "7: p: port 7054 is named in line 5, too"},
      {"  - {msp_id: C, peers: {p: 70000}}", "7: p:"},
      {"  - {msp_id: C, orderers: [peer0.shop.test]}", "7: orderers: two nodes are called peer0.shop.test"},
      {"  - {msp_id: C, ca: {admin: adminpw}}", "7: admin: write the id and the secret"},
      {"channels: [{name: Bread}]", "7: name: 'Bread': the name of a channel begins with a small letter"},
      {"channels: [a, a]", "7: channels: two channels are called a"},
      {"channels: [{name: a, profile: P}]", "7: profile: name its file"},
      {"channels: [{name: a, members: [Mill]}]", "7: members: this file has no 'Mill', but MillMSP, ShopMSP"},
      {"channels: [{name: a, members: [OrdererMSP]}]", "7: no member of channel a has a peer"},
      {"channels: [{name: a, members: MillMSP, peers: peer0.shop.test}]", "7: peer0.shop.test belongs to ShopMSP"},
      {"chaincodes: [{name: a.b}]", "7: name: 'a.b' is not a name of a chaincode"},
      {"chaincodes: [{name: a, channel: b}]", "7: channel: this file has no 'b', but mychannel"},
      {"chaincodes: [{name: a}, {name: a}]", "entries with one name need different channels"},
      {"chaincodes: [{name: a, path: nowhere}]", "7: there is no folder or program"},
      {"chaincodes: [{name: a, policy: OR(Mill)}]", "7: policy:"},
      {"chaincodes: [{name: a, collections: [{name: b}]}]", "7: collections: collection 1 ('b'): it needs"},
      {"chaincodes: [{name: a, calls: [[f, {b: 1}]]}]", "each argument is a text"},
      {"chaincodes: [{name: a, calls: [{args: f, user: Eve}]}]", "7: a call names the user Eve"},
      {"chaincodes: [{name: a, calls: [Create, a]}]", "7: calls: give each call its own brackets"},
      {"copies: [{from: keys, to: app\\keys}]", "7: to: write a path with /"},
      {"copies: [{from: keys, to: keys/again}]", "7: to: it lies inside `from`"},
      {"copies: [{from: keys, to: a/.git/hooks}]", "7: to: the folders grapevine-dev and .git"},
      {"configtx: nowhere.yaml", "nowhere.yaml"},
      {"copies: &a [*a]", "grapevine-dev.yaml:7: "},
      {"copies: " + std::string(100, '[') + std::string(100, ']'), "grapevine-dev.yaml:7: "},
      {std::string(1 << 20, '#'), "has more than 1048576 bytes"}};
  for (const auto& [addition, message] : cases) {
    EXPECT_THAT(Write(kMillAndShop + addition), ::testing::HasSubstr(message)) << addition.substr(0, 100);
  }
  EXPECT_THAT(Write(""), ::testing::HasSubstr("1: no organisation has a peer"));
  EXPECT_THAT(Write(kMillAndShop, {.channels = {"a"}}), ::testing::HasSubstr("edit it, and leave --org"));
  EXPECT_THAT(List(""), ::testing::ElementsAre("grapevine-dev", kPlanFileName));
}

TEST_F(DevPlanTest, OptionsChangeTheChaincodesOfTheFile) {
  Put("cc/collections_config.json", R"j([{"name": "own", "policy": "OR('A.member')"}])j");
  const std::string yaml = kMillAndShop + std::string(R"(channels: [a, b]
chaincodes:
  - {name: cc, path: cc}
  - {name: cc, path: cc, channel: b, collections: [{name: 7, policy: OR('A.peer'), blockToLive: 9, memberOnlyRead: yes}]}
)");
  ASSERT_EQ(Write(yaml, {.chaincodes = {.chaincodes = {"new@b="}, .policies = {"cc@b=/P"}, .init_required = {"cc"}}}),
            "");
  ASSERT_EQ(plan_.chaincodes.size(), 3U);
  EXPECT_EQ(plan_.chaincodes[0].collections_file, Path("cc/collections_config.json"));
  EXPECT_EQ(plan_.chaincodes[1].collections_file, "");
  EXPECT_EQ(
      plan_.chaincodes[1].collections,
      ParseCollections(R"j([{"name":"7","policy":"OR('A.peer')","blockToLive":9,"memberOnlyRead":true}])j").value());
  EXPECT_FALSE(plan_.chaincodes[0].policy);
  EXPECT_EQ(plan_.chaincodes[1].policy, ParseApplicationPolicy("/P").value());
  EXPECT_TRUE(plan_.chaincodes[0].is_init_required && plan_.chaincodes[1].is_init_required);
  EXPECT_EQ(plan_.chaincodes[2].channel, "b");
  EXPECT_THAT(Write(yaml, {.chaincodes = {.chaincodes = {"new@c="}}}), ::testing::HasSubstr("no channel 'c'"));
}

TEST_F(DevPlanTest, KeysHaveTheNamesOfCryptogenAndWithACaThoseOfItsClient) {
  ASSERT_EQ(Write(kMillAndShop), "");
  const std::string mill = "keys/peerOrganizations/mill.test/";
  const std::string shop = "organizations/peerOrganizations/shop.example.com/";
  EXPECT_THAT(List(mill + "users/User1@mill.test/msp/signcerts"),
              ::testing::ElementsAre("User1@mill.test-cert.pem", "cert.pem"));
  EXPECT_THAT(List(shop + "users/User1@shop.example.com/msp/signcerts"), ::testing::SizeIs(1));
  const std::string root = Get("ca/mill/ca-cert.pem");
  EXPECT_EQ(Get(mill + "peers/peer1.mill.test/tls/ca.crt"), root);
  const auto profile = nlohmann::json::parse(Get(mill + "connection-mill.json"));
  EXPECT_EQ(profile["organizations"]["Mill"]["peers"].size(), 2U);
  EXPECT_EQ(profile["certificateAuthorities"]["ca.mill.test"]["caName"], "flour");
  EXPECT_EQ(profile["certificateAuthorities"]["ca.mill.test"]["tlsCACerts"]["pem"][0], root);

  const std::string msp = mill + "users/User1@mill.test/msp";
  const std::string key = Get(msp + "/keystore/priv_sk");
  ASSERT_EQ(Write("tls: false\norganizations: [{msp_id: MillMSP, folder: " + mill +
                  ", peers: p, node_ous: false, key_file: key.pem, connection_profile: all}]"),
            "");
  EXPECT_THAT(List(msp), ::testing::ElementsAre("admincerts", "cacerts", "keystore", "signcerts", "tlscacerts"));
  EXPECT_THAT(List(msp + "/keystore"), ::testing::ElementsAre("key.pem"));
  EXPECT_EQ(Get(msp + "/keystore/key.pem"), key);
  EXPECT_EQ(nlohmann::json::parse(Get("all.yaml"))["orderers"]["orderer.example.com"]["url"],
            "grpc://" + plan_.Address(plan_.orderer().port));
}

TEST_F(DevPlanTest, KeysOfOthersStayUntouched) {
  const std::string foreign = "-----BEGIN PRIVATE KEY-----";
  const std::string certificate =
      "organizations/peerOrganizations/shop.example.com/peers/peer0.shop.test/tls/server.crt";
  Put(certificate, "another");
  EXPECT_THAT(Write(kMillAndShop), ::testing::HasSubstr("keys of another network, which stay untouched"));
  EXPECT_THAT(List("keys"), ::testing::IsEmpty());
  std::filesystem::remove(Path(certificate));
  Put("ca/mill/ca-cert.pem", "another");
  EXPECT_THAT(Write(kMillAndShop), ::testing::HasSubstr("is the root of another CA"));
  EXPECT_EQ(Get("ca/mill/ca-cert.pem"), "another");

  const std::string copying =
      kMillAndShop + std::string("copies: [{from: keys/peerOrganizations/mill.test/ca, to: app}]");
  Put("app/ca.mill.test-cert.pem", "stale");
  Put("app/priv_sk", foreign);
  EXPECT_THAT(Write(copying), ::testing::HasSubstr("priv_sk' is a key of another network"));
  std::filesystem::remove(Path("app/priv_sk"));
  EXPECT_THAT(Write(copying), ::testing::HasSubstr(":7: the copy to 'app' has replaced 1 file"));
  EXPECT_EQ(std::filesystem::status(Path("app/priv_sk")).permissions(), kSecretFile);
  Put("keys/peerOrganizations/mill.test/ca/priv_sk", foreign);
  EXPECT_THAT(Write(kMillAndShop), ::testing::HasSubstr("for example ca/priv_sk"));
}

TEST_F(DevPlanTest, AProjectsProfileKeepsAllButItsCertificatesPathsAndAddresses) {
  const std::string yaml =
      "organizations: [{msp_id: A, folder: keys/a.test, peers: {peer0.a.test: 7151}, ca: {name: ca.a, port: "
      "7154}}]\nprofiles: [api/p.yaml, api/p.json]";
  const auto as_yaml = [](const std::string& pem, const std::string& key) {
    return "# ours\nchannels: {bread: {}}\npeers:\n  peer0.a.test:\n    tlsCACerts:\n      pem: |\n        " +
           project::ReplaceAll(pem, "\n", "\n        ") +
           "\n  far.b.test: {url: 'grpcs://far:1'}\nadmin: {path: " + key +
           "}\nroot: {path: ../keys/a.test/msp/cacerts/ca.a.test-cert.pem}\n";
  };
  const auto as_json = [](const std::string& pem, const std::string& url, const std::string& path) {
    return fmt::format(
        R"({{"certificateAuthorities":{{"ours":{{"caName":"ca.a","url":"{}","tlsCACerts":{{"pem":["{}"],"path":"{}"}}}}}}}})",
        url, project::ReplaceAll(pem, "\n", "\\n"), path);
  };
  const std::string old = "-----BEGIN CERTIFICATE-----\nMIIC\nold\n-----END CERTIFICATE-----\n";
  const std::string original = as_yaml(old, "/home/ann/a.test/users/Admin@a.test/msp/keystore/0f_sk");
  Put("api/p.yaml", original);
  Put("api/p.json", as_json(old, "http://ca:7054", "gone.pem"));
  EXPECT_THAT(Write(yaml), ::testing::HasSubstr(":2: 'api/p.json' is renewed"));
  const std::string root = "keys/a.test/tlsca/tlsca.a.test-cert.pem";
  EXPECT_EQ(Get("api/p.yaml"),
            as_yaml(Get(root), FullPath(Path("keys/a.test/users/Admin@a.test/msp/keystore/priv_sk"))));
  const auto port = [this] { return std::to_string(plan_.organization("A").ca->port); };
  EXPECT_EQ(Get("api/p.json"), as_json(Get(root), "https://localhost:" + port(), FullPath(Path(root))));
  // The next start has other ports.
  EXPECT_THAT(Write(yaml), ::testing::Not(::testing::HasSubstr("p.yaml")));
  EXPECT_EQ(Get("grapevine-dev/profiles/api/p.yaml"), original);
  EXPECT_THAT(List("keys/a.test/msp/cacerts"),
              ::testing::ElementsAre("ca.a.test-cert.pem", "localhost-" + port() + "-ca-a.pem"));
  Put("api/p.json", "{\n\"peers\": 7}");
  EXPECT_THAT(Write(yaml), ::testing::HasSubstr("api/p.json:2: "));
  EXPECT_THAT(Write(project::ReplaceAll(yaml, "api/p.json", "../p.json")),
              ::testing::HasSubstr("grapevine-dev.yaml:2: profiles"));
}

TEST_F(DevPlanTest, APlaceholderInAProfileGetsTheCertificateOrAWarning) {
  const std::string yaml = "organizations: [{msp_id: A, folder: a.test, peers: [p]}]\nprofiles: [p.yaml]";
  for (const char* profile :
       {R"({"a": "\u00e9\u00e9", "peers": {"p": {"tlsCACerts": {"pem": "${PEM}"}}}})",
        R"(peers: {p: {tlsCACerts: {pem: "PEM"}}})", "peers:\n p:\n  tlsCACerts:\n   pem: |\n     ${PEM}\nb: 1"}) {
    Put("p.yaml", profile);
    EXPECT_THAT(Write(yaml), ::testing::HasSubstr("is renewed"));
    const std::string pem = base::ParseYamlTree(Get("p.yaml"))["peers"]["p"]["tlsCACerts"]["pem"].text;
    EXPECT_EQ(pem.ends_with('\n') ? pem : pem + "\n", Get("a.test/tlsca/tlsca.a.test-cert.pem"));
    EXPECT_EQ(Write(yaml), "");
  }
  Put("p.yaml", "peers: {p: {tlsCACerts: {pem: TODO}}}");
  EXPECT_THAT(Write(yaml), ::testing::StartsWith("Warning: p.yaml:1: `pem` is no certificate"));
}

TEST_F(DevPlanTest, AProfileWithEscapedSurrogatesIsRefusedWithTheRemedy) {
  Put("p.json", R"({"a": "\ud83d\ude00"})");
  EXPECT_THAT(Write("organizations: [{msp_id: A, folder: a.test, peers: [p]}]\nprofiles: [p.json]"),
              ::testing::HasSubstr("write the character itself"));
}

TEST_F(DevPlanTest, TheApplicationsFolderGetsLinksAndLosesNothing) {
  const std::string yaml = "organizations: [{msp_id: A, folder: a.test, peers: [p]}]\nkeys_folder: ../test-network";
  const std::string link = "../test-network/organizations/peerOrganizations/a.test";
  EXPECT_EQ(Write(yaml, {.folder = Path("../elsewhere")}), "");
  EXPECT_FALSE(std::filesystem::exists(Path("../test-network")));
  Put(link + "/key", "of another network");
  EXPECT_THAT(Write(yaml), ::testing::HasSubstr("move away what is there"));
  EXPECT_THAT(List(link), ::testing::ElementsAre("key"));
  std::filesystem::remove_all(Path(link));
  for (int start = 0; start < 2; ++start) EXPECT_EQ(Write(yaml), "");
  EXPECT_THAT(Get(link + "/users/User1@a.test/msp/keystore/priv_sk"), ::testing::HasSubstr("PRIVATE KEY"));
}

TEST_F(DevPlanTest, NoLinkLeadsAWriteOutOfTheProject) {
  Put("../outside/file", "untouched");
  const std::string yaml = kMillAndShop + std::string("copies: [{from: ca, to: app/ca}]");
  ASSERT_EQ(Write(yaml), "");
  for (const char* link :
       {"keys/peerOrganizations/mill.test/users", "ca", "app", "grapevine-dev/logs", "grapevine-dev"}) {
    std::filesystem::remove_all(Path(link));
    std::filesystem::create_directory_symlink(Path("../outside"), Path(link));
    EXPECT_THAT(Write(yaml), ::testing::HasSubstr("link")) << link;
    std::filesystem::remove(Path(link));
  }
  std::filesystem::create_symlink(Path("../outside/file"), Path("file.new"));
  Put("file", "written");
  EXPECT_THAT(List("../outside"), ::testing::ElementsAre("file"));
  EXPECT_EQ(Get("../outside/file"), "untouched");
}

TEST_F(DevPlanTest, LinksThatDangleOrLeadIntoGuardedFoldersAreRefused) {
  Put("payload/a/file", "payload");
  Put("payload/b/file", "payload");
  Put(".git/config", "untouched");
  const std::string yaml = kMillAndShop + std::string("copies: [{from: payload, to: out}]");
  std::filesystem::create_directory(Path("out"));
  for (const char* target : {"a/../../..", "../.git", "../grapevine-dev"}) {
    std::filesystem::create_directory_symlink(target, Path("out/b"));
    EXPECT_THAT(Write(yaml), ::testing::HasSubstr("link")) << target;
    std::filesystem::remove(Path("out/b"));
  }
  EXPECT_EQ(Get("../file") + Get(".git/file") + Get("grapevine-dev/file"), "missingmissingmissing");
  Put("grapevine-dev/nodes/peer/data/grapevine/file", "");
  std::filesystem::create_directory_symlink(Path("payload"),
                                            Path("grapevine-dev/nodes/peer/data/grapevine/private_data"));
  EXPECT_THAT(Write(yaml), ::testing::HasSubstr("private_data' is a link"));
}

TEST_F(DevPlanTest, AnIdentityThatWasEnrolledIntoAUsersFolderKeepsItsCertificate) {
  ASSERT_EQ(Write(kMillAndShop), "");
  const std::string msp = "keys/peerOrganizations/mill.test/users/Admin@mill.test/msp/";
  Put(msp + "keystore/0a_sk", "-----BEGIN PRIVATE KEY-----");
  Put(msp + "signcerts/cert.pem", "enrolled");
  ASSERT_EQ(Write(kMillAndShop), "");
  EXPECT_EQ(Get(msp + "signcerts/cert.pem"), "enrolled");
}

TEST_F(DevPlanTest, TheCasOfAMovedNetworkKeepTheirPorts) {
  DevPlan moved = TestNetworkPlan({"A"}, {"c"});
  ASSERT_TRUE(AssignPorts(20000, moved));
  EXPECT_EQ(moved.organizations[0].ca->port, 0);  // The following ports may be another network's.
  moved.organizations[0].ca->port = 30000;
  DevPlan plan = TestNetworkPlan({"A"}, {"c"});
  KeepPorts(moved, true, plan);
  EXPECT_EQ(plan.organizations[0].ca->port, 30000);
}

TEST_F(DevPlanTest, PortsAreThoseOfFabricsTestNetwork) {
  DevPlan plan = TestNetworkPlan({"A", "B", "C", "D"}, {"c"});
  std::vector<int> ports = {plan.orderer().port, plan.orderer_admin_port};
  for (const DevNode& peer : plan.peers)
    ports.insert(ports.end(), {peer.port, peer.chaincode_port, peer.operations_port});
  for (const DevOrganization& organization : plan.organizations) ports.push_back(organization.ca->port);
  EXPECT_THAT(ports, ::testing::ElementsAre(7050, 7053, 7051, 7052, 9444, 9051, 9052, 9445, 11051, 11052, 9446, 11061,
                                            11062, 9447, 7054, 8054, 11054, 11064, 9054));
  EXPECT_TRUE(AssignPorts(65522, plan));
  EXPECT_FALSE(AssignPorts(65523, plan));
}

TEST_F(DevPlanTest, APreferredPortGivesWayToAPeer) {
  DevPlan plan = TestNetworkPlan({"A", "B"}, {"c"});
  ASSERT_TRUE(AssignPorts(0, plan));
  ASSERT_TRUE(PortReservation::Make(plan));
  const std::uint16_t port = plan.peers[0].chaincode_port = plan.organizations[0].ca->port = plan.peers[1].port;
  ASSERT_TRUE(PortReservation::Make(plan));
  EXPECT_EQ(plan.peers[1].port, port);
  EXPECT_NE(plan.peers[0].chaincode_port, port);
  EXPECT_NE(plan.organizations[0].ca->port, port);
}

// Linux chooses a port for a program only if a socket without SO_REUSEADDR could be bound to it.
bool MayBeChosenBySystem(std::uint16_t port) {
  const int descriptor = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const sockaddr_in address{
      .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
  const bool is_bound = bind(descriptor, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  close(descriptor);
  return is_bound;
}

TEST_F(DevPlanTest, FreePortsStayReservedForARestart) {
  DevPlan plan = TestNetworkPlan({"A"}, {"c"});
  ASSERT_TRUE(AssignPorts(0, plan));
  for (const char* start : {"the first start", "a restart"}) {
    ASSERT_TRUE(PortReservation::Make(plan)) << start;
    if (plan.peers[0].port < 32768) GTEST_SKIP() << "this system has its own range of ephemeral ports";
    EXPECT_FALSE(MayBeChosenBySystem(plan.peers[0].port)) << start;
  }
}

TEST_F(DevPlanTest, AChainGoesOnUnlessWhatItsChannelsNameHasChanged) {
  const DevPlan plan = TestNetworkPlan({"A", "B"}, {"c", "d"});
  const DevPlan stored = ParsePlan(PlanText(plan)).value();
  EXPECT_EQ(PlanText(stored), PlanText(plan));
  DevPlan other = plan;
  other.organizations[0].users.emplace_back("Eve");
  other.organizations[0].ca.reset();
  other.peers[0].operations_port = 1;
  EXPECT_EQ(FindDifference(stored, other), "");
  other.channels[0].peers.pop_back();
  EXPECT_EQ(FindDifference(stored, other), "it has peer peer0.org2.example.com in channel " + plan.channels[0].name);
  other.channels = plan.channels;
  other.channels.push_back({.name = "e"});
  EXPECT_EQ(FindDifference(stored, other), "it has no channel e");
  other.peers[1].port = 1;
  EXPECT_EQ(FindDifference(stored, other), "it has peer peer0.org2.example.com of B at port 9051");
  other.peers.pop_back();
  EXPECT_FALSE(ParsePlan(PlanText(other)));
}

}  // namespace
}  // namespace grapevine::tools
